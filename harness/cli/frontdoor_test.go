package cli

import (
	"bytes"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// execute runs a command on Linux, as if standard output were a terminal or not.
func execute(t *testing.T, onTerminal bool, args ...string) (string, error) {
	t.Helper()
	var out bytes.Buffer
	top := newRoot(&app{goos: "linux", assumesTerminal: onTerminal,
		Environment: Environment{Out: &out, Err: &bytes.Buffer{}, Getenv: func(string) string { return "" }, Clock: clock.RealClock{}}})
	top.SetArgs(args)
	top.SetOut(&out)
	err := top.ExecuteContext(t.Context())
	return out.String(), err
}

func mustExecute(t *testing.T, onTerminal bool, args ...string) string {
	t.Helper()
	out, err := execute(t, onTerminal, args...)
	if err != nil {
		t.Fatalf("%q: %v", args, err)
	}
	return out
}

func TestReleasedFlagsAreStillAccepted(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("testdata/released-flags.txt")
	if err != nil {
		t.Fatal(err)
	}
	values := map[string]string{"bool": "true", "duration": "1s", "URL=DIR": "charts=."}
	for _, line := range strings.Split(strings.TrimSpace(string(text)), "\n")[1:] {
		command, flags, _ := strings.Cut(line, " | ")
		c, _, err := offlineRoot().Find(strings.Fields(command)[1:])
		if err != nil || c.CommandPath() != command {
			t.Fatalf("%s: found %s, %v", command, c.CommandPath(), err)
		}
		c.InitDefaultVersionFlag()
		for _, flag := range strings.Fields(flags) {
			names, kind, _ := strings.Cut(flag, ":")
			value, ok := values[kind]
			if !ok {
				value = "1"
			}
			for _, name := range strings.Split(names, ",") {
				arg := strings.Repeat("-", min(len(name), 2)) + name + "=" + value
				if err := c.ParseFlags([]string{arg}); err != nil {
					t.Errorf("%s %s: %v", command, arg, err)
				}
			}
		}
	}
}

func TestRenamedFlagsWorkUnderBothNames(t *testing.T) {
	t.Parallel()
	const manifests, gate = "../../manifests/fleet", "plan gate argo-rollouts v1.8.3 v1.9.2 --parallel 2 -o json "
	plan := func(flags string) string { return mustExecute(t, false, strings.Fields(gate+flags)...) }
	if renamed := plan("--manifests " + manifests); renamed != plan("--fleet "+manifests) || renamed == plan("") {
		t.Error("--manifests does not give the plan of --fleet")
	}
	known, unsafe := filepath.Join(t.TempDir(), "known.json"), writeRollout(t, rollbackHazard)
	if _, err := execute(t, false, "check", unsafe, "-o", "json="+known); err == nil {
		t.Fatal("the check passed without known findings")
	}
	mustExecute(t, false, "check", unsafe, "--known-findings", known)
	mustExecute(t, false, "check", unsafe, "--baseline", known)
	for args, want := range map[string]string{
		gate + "--fleet missing":                      "--fleet missing",
		gate + "--manifests missing":                  "--manifests missing",
		gate + "--manifests=":                         "--manifests: the path is missing",
		gate + "--manifests a --fleet b":              "none of the others can be",
		"plan gate istiod 1.29.5 1.30.2 --fleet=":     "--fleet: the path is missing",
		"gate --resume --manifests a":                 "cannot be combined with --manifests",
		"gate --resume --fleet a":                     "cannot be combined with --fleet",
		"check " + manifests + " --baseline no":       "--baseline: ",
		"check " + manifests + " --known-findings no": "--known-findings: ",
	} {
		if _, err := execute(t, false, strings.Fields(args)...); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want an error with %q", args, err, want)
		}
	}
}

func TestListsAreGroupedOnlyOnATerminal(t *testing.T) {
	t.Parallel()
	firstColumn := func(lines []string) []string {
		return lists.Map(lines, func(line string) string { return strings.Fields(line)[0] })
	}
	for command, l := range map[string]listing{"scenarios": scenarioListing, "drills": drillListing} {
		var all []listEntry
		if err := json.Unmarshal([]byte(mustExecute(t, true, command, "-o", "json")), &all); err != nil {
			t.Fatal(err)
		}
		plain := firstColumn(slices.Collect(strings.Lines(mustExecute(t, false, command))))
		if want := lists.Map(all, func(e listEntry) string { return e.Name }); !slices.Equal(plain, want) {
			t.Errorf("%s for a script: got %q, want %q", command, plain, want)
		}
		lines := slices.Collect(strings.Lines(mustExecute(t, true, command)))
		marked := firstColumn(lists.Filter(lines, func(line string) bool { return strings.HasPrefix(line, " ") }))
		if !slices.Contains(marked, "analysis"+sharedNameMark) {
			t.Errorf("%s does not mark a name that is both a drill and a scenario: %q", command, marked)
		}
		grouped := lists.Map(marked, func(name string) string { return strings.TrimSuffix(name, sharedNameMark) })
		if !slices.Equal(grouped[:len(l.featured)], l.featured) {
			t.Errorf("%s starts with %q, want %q", command, grouped[:len(l.featured)], l.featured)
		}
		if !slices.Equal(slices.Sorted(slices.Values(grouped)), slices.Sorted(slices.Values(plain))) {
			t.Errorf("%s on a terminal: got %q, want each of %q once", command, grouped, plain)
		}
	}
}

func TestEveryMoveIsListedInAGroup(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]int{"rollout": len(rolloutscript.Grammar.Moves), "statefulset": len(moves.Table), "scaling": 0} {
		var d scenarioDescription
		if err := json.Unmarshal([]byte(mustExecute(t, false, "scenarios", name, "-o", "json")), &d); err != nil {
			t.Fatal(err)
		}
		if len(d.Moves) != want {
			t.Errorf("%s lists %d of %d moves; each needs a Group", name, len(d.Moves), want)
		}
		text := mustExecute(t, false, "scenarios", name)
		for _, m := range d.Moves {
			_, section, _ := strings.Cut(text, strings.ToUpper(m.Group)+" MOVES")
			section, _, _ = strings.Cut(section, "\n\n")
			if !strings.Contains(section, "\n  "+m.Example+"  ") {
				t.Errorf("%s does not list %q under %s", name, m.Example, m.Group)
			}
		}
	}
}

const rollbackHazard = "rollbackWindow: {revisions: 3}"

// writeRollout writes a canary Rollout with one more line in its spec, and returns the file's path.
func writeRollout(t *testing.T, line string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "my app.yaml")
	text := `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: web}
spec:
  ` + line + `
  replicas: 20
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {containers: [{name: web, image: "web:1"}]}
  strategy:
    canary:
      stableService: web
      canaryService: web-canary
      trafficRouting: {istio: {virtualService: {name: web}}}
      steps: [{setWeight: 5}, {pause: {duration: 1m}}, {setWeight: 100}]
`
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestCheckPointsToTestWhereThatHelps(t *testing.T) {
	t.Parallel()
	unsafe, safe, invalid := writeRollout(t, rollbackHazard), writeRollout(t, ""), writeRollout(t, "paused: [")
	for name, c := range map[string]struct {
		args       []string
		onTerminal bool
		want       string
	}{
		"no error": {[]string{safe, "-n", "shop", "--repo", "a=.", "--repo", "b=.", "--strict"}, true,
			"To test the Rollouts on real controllers: reckon test '" + safe +
				"' --namespace shop --repo a=. --repo b=.\n"},
		"an error, which has its own command": {[]string{unsafe}, true, ""},
		"an invalid manifest":                 {[]string{invalid}, true, ""},
		"a script":                            {[]string{safe}, false, ""},
		"quiet":                               {[]string{safe, "-q"}, true, ""},
		"JSON":                                {[]string{safe, "-o", "json"}, true, ""},
	} {
		out, _ := execute(t, c.onTerminal, append([]string{"check"}, c.args...)...) // findings are an error
		if out == "" || !strings.HasSuffix(out, c.want) || c.want == "" && strings.Contains(out, "To test") {
			t.Errorf("%s: want the ending %q, got:\n%s", name, c.want, out)
		}
	}
}
