package check_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"unicode/utf16"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/render"
)

// A file must give the same findings as a clean one, whichever editor or tool saved it.
func TestFileFormatsGiveSameFindings(t *testing.T) {
	t.Parallel()
	one := manifest("pay", 20, window, "steps: [{setWeight: 5}, {pause: {duration: 10s}}, {setWeight: 100}]")
	two := manifest("shop", 8, window, "steps:\n- setWeight: 100")
	clean := one + two
	asJSON := func(text string) string {
		raw, err := yaml.YAMLToJSON([]byte(strings.TrimSuffix(text, "---\n")))
		if err != nil {
			t.Fatal(err)
		}
		return string(raw)
	}
	units := utf16.Encode([]rune("\ufeff" + clean))
	wide := make([]byte, 0, 2*len(units))
	for _, u := range units {
		wide = append(wide, byte(u), byte(u>>8))
	}
	want := findingTexts(checked(t, "v1.8.2", clean))
	if len(want) != 2 {
		t.Fatalf("%q", want)
	}
	for name, files := range map[string]map[string]string{
		"a byte order mark, CRLF":   {"a.yaml": "\ufeff" + strings.ReplaceAll(clean, "\n", "\r\n")},
		"UTF-16":                    {"a.yaml": string(wide)},
		"old line ends":             {"a.yaml": strings.ReplaceAll(clean, "\n", "\r")},
		"JSON values in a row":      {"a.json": asJSON(one) + "\n" + asJSON(two)},
		"an exported List":          {"a.json": fmt.Sprintf(`{"apiVersion": "v1", "kind": "List", "items": [%s, %s]}`, asJSON(one), asJSON(two))},
		"comments, no last newline": {"a.yaml": "# exported\n\n---\n" + strings.TrimSuffix(clean, "\n---\n")},
		"upper-case extension":      {"A.YAML": clean},
		"several directories":       {"pay/rollout.yml": one, "shop/x/rollout.yaml": two, "notes.txt": "kind: Rollout", "ci.yaml": "on: push\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for file, text := range files {
				path := filepath.Join(dir, file)
				if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o755), os.WriteFile(path, []byte(text), 0o644)); err != nil {
					t.Fatal(err)
				}
			}
			if got := findingTexts(checkedAt(t, "v1.8.2", render.Options{BaseDir: dir}, ".")); strings.Join(got,
				"\n") != strings.Join(want, "\n") {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

// findingTexts returns the findings as text, without their locations.
func findingTexts(r *findings.Report) []string {
	var out []string
	for _, f := range r.Findings {
		edit, _ := json.Marshal(f.SuggestedEdit)
		out = append(out, fmt.Sprintln(f.Rule, f.WorkloadName, f.Violations, f.Replicas, string(edit)))
	}
	return out
}

// Input that cannot be checked may hide a violation, so it must be a finding.
func TestUncheckableInputIsAFinding(t *testing.T) {
	t.Parallel()
	good := manifest("good", 3, "", "steps: []")
	for text, want := range map[string]string{
		manifest("text", 3, "", `steps: [{setWeight: "${WEIGHT}"}]`):          "it is not valid: spec.strategy.canary.steps.setWeight is a string, expected int32",
		manifest("pong", 3, "", "pingPong: {pingService: a, pongService: b}"): "spec.strategy.canary.pingPong: supported only with ALB or one Istio",
		"kind: Rollout\na: [\n": "yaml: ",
		"apiVersion: argoproj.io/v1alpha1\nkind: rollout\nmetadata: {name: x}\n":                            `did you mean "Rollout"?`,
		"apiVersion: argoproj.io/v1alpha1\nkind: Rollout\nmetadata: {name: patch}\nspec: {replicas: 300}\n": "render it first",
	} {
		r := checked(t, "v1.8.2", good+text)
		if len(r.Findings) != 1 || r.Findings[0].Rule != findings.RuleIDUnchecked ||
			!strings.Contains(r.Findings[0].Violations[0].BadOutcome, want) {
			t.Errorf("%s\n%+v, want %s", text, r.Findings, want)
		}
	}
}
