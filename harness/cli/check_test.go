package cli_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/exit"
)

const unsafeRollout = `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: pay, namespace: shop}
spec:
  replicas: 8
  rollbackWindow: {revisions: 3}
  selector: {matchLabels: {app: pay}}
  template: {metadata: {labels: {app: pay}}, spec: {containers: [{name: app, image: x}]}}
  strategy:
    canary:
      canaryService: pay-canary
      stableService: pay
      trafficRouting: {istio: {virtualService: {name: pay}}}
      steps:
      - setWeight: 5
      - setWeight: 100
`

// safeRollout is unsafeRollout without its last setWeight step.
var safeRollout = strings.Replace(unsafeRollout, "      - setWeight: 100\n", "", 1)

// TestCheck checks the exit code and output of `reckon check`.
func TestCheck(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return path
	}
	bad, good := file("bad.yaml", unsafeRollout), file("good.yaml", safeRollout)
	accepted := file("accepted.yaml", "# reckon.dev/accept: rollback: we roll forward\n"+unsafeRollout)
	none := file("none.yaml", "apiVersion: v1\nkind: Service\nmetadata: {name: x}\n")
	sarif, known := filepath.Join(dir, "out.sarif"), filepath.Join(dir, "known.json")
	if code, _, stderr := inProcess(t, "check", bad, "-o", "json="+known); code != exit.CodeFail {
		t.Fatalf("code %d: %s", code, stderr)
	}
	for args, c := range map[string]struct {
		code int
		want string
	}{
		"good":                          {exit.CodePass, "Checked 1 of 1 Rollout against Argo Rollouts v1.8.2 (the default of --version). Exit code 0: 0 errors."},
		"bad":                           {exit.CodeFail, "-      - setWeight: 100"},
		"bad -o github":                 {exit.CodeFail, "::error file=" + bad + ",line=16,title=reckon rollback::shop/pay: A rollback sends"},
		"bad -o sarif=" + sarif:         {exit.CodeFail, "1 error"},
		"accepted":                      {exit.CodePass, "0 errors, 1 accepted"},
		"bad --baseline " + known:       {exit.CodePass, "0 errors, 1 accepted"},
		"good bad --version v1.9.2":     {exit.CodeFail, "2 Rollouts against Argo Rollouts v1.9.2 (from the command line). Exit code 1: 1 error"},
		"bad --from v1.8.3 --to v1.9.2": {exit.CodePass, "1 existing problem (1 error)"},
		"../../manifests/examples/shop --from v1.8.3 --to v1.9.2": {exit.CodeFail, "2 new errors since v1.8.3"},
		"none":                        {exit.CodeUsage, "the manifests contain no Rollout"},
		"gone":                        {exit.CodeUsage, "no such file"},
		"bad --baseline " + bad:       {exit.CodeUsage, "expected a file written by reckon check -o json="},
		"bad --from v1.8.3":           {exit.CodeUsage, "one of the two versions is missing"},
		"bad --version 1.9":           {exit.CodeUsage, `invalid version "1.9", expected a release such as v1.9.2`},
		"bad --from 1.8.3 --to 1.9.2": {exit.CodePass, "1 existing problem (1 error)"},
		"bad --from 1.8.3 --to 1.9":   {exit.CodeUsage, `--to: invalid version "1.9"`},
		"good --version 1.9.2":        {exit.CodePass, "against Argo Rollouts v1.9.2"},
		"bad -o json -o github":       {exit.CodeUsage, "json already goes to standard output, expected github=FILE"},
		"bad -o srif=x":               {exit.CodeUsage, `did you mean "sarif"?`},
	} {
		t.Run(args, func(t *testing.T) {
			t.Parallel()
			words := strings.Fields(args)
			for i, path := range map[string]string{"good": good, "bad": bad, "accepted": accepted, "none": none,
				"gone": filepath.Join(dir, "gone")} {
				if at := slices.Index(words, i); at >= 0 {
					words[at] = path
				}
			}
			code, stdout, stderr := inProcess(t, append([]string{"check"}, words...)...)
			if code != c.code || !strings.Contains(stdout+stderr, c.want) {
				t.Errorf("code %d, want %d and %q:\n%s%s", code, c.code, c.want, stdout, stderr)
			}
		})
	}
	t.Cleanup(func() {
		if text, err := os.ReadFile(sarif); err != nil || !json.Valid(text) {
			t.Errorf("%v: %s", err, text)
		}
	})
}

// With --against, check fails only on what the change makes unsafe, prints the edits, and removes
// its temporary files. The other state may be a commit or a directory.
func TestCheckAgainstAnotherState(t *testing.T) {
	temp := t.TempDir()
	t.Setenv("TMPDIR", temp)
	other := t.TempDir()
	write := func(dir, text string) {
		if err := os.WriteFile(filepath.Join(dir, "pay.yaml"), []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	write(other, safeRollout)
	for name, c := range map[string]struct {
		now  string
		code int
		want []string
	}{
		"worse": {unsafeRollout, exit.CodeFail, []string{
			"error  rollback  shop/pay", "changed: shop/pay: steps [5] → [5, 100]",
		}},
		"no worse": {strings.Replace(safeRollout, "setWeight: 5", "setWeight: 4", 1), exit.CodePass,
			[]string{"changed: shop/pay: steps [5] → [4]\n"}},
		"the same": {safeRollout, exit.CodePass, []string{"0 new errors"}},
	} {
		t.Run(name, func(t *testing.T) {
			here := t.TempDir()
			t.Chdir(here)
			write(here, safeRollout)
			for _, args := range []string{"init -q", "add pay.yaml", "-c user.name=x -c user.email=x@example.com commit -qm x"} {
				if out, err := exec.CommandContext(t.Context(), "git", strings.Fields(args)...).CombinedOutput(); err != nil {
					t.Skipf("git %s: %v: %s", args, err, out)
				}
			}
			write(here, c.now)
			for _, state := range []string{"HEAD", other} {
				code, stdout, stderr := inProcess(t, "check", "pay.yaml", "--against", state)
				for _, want := range c.want {
					if code != c.code || !strings.Contains(stdout, want) {
						t.Errorf("against %s: code %d, want %d and %q:\n%s%s", state, code, c.code, want, stdout, stderr)
					}
				}
			}
		})
	}
	if left, err := os.ReadDir(temp); err != nil || len(left) > 0 {
		t.Errorf("%v %v are left", err, left)
	}
}
