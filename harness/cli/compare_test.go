package cli_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/harness/workflow/exit"
)

const defaultBaselines = "../../results/baselines"

func TestCompare(t *testing.T) {
	t.Parallel()
	versions := func(v string) string { return defaultBaselines + "@drill=rollback-versions,argo-rollouts=" + v }
	for name, c := range map[string]struct {
		args           []string
		code           int
		golden, stderr string
	}{
		"a release against itself prints nothing": {
			args:   []string{versions("v1.8.2"), versions("v1.8.2")},
			stderr: "2 cells compared: no difference\n",
		},
		"two releases that differ": {
			args: []string{versions("v1.8.2"), versions("v1.8.3")}, code: 1, golden: "compare-releases",
			stderr: "2 cells compared: ",
		},
		"the same as Markdown": {
			args: []string{versions("v1.8.2"), versions("v1.8.3"), "-o", "markdown"}, code: 1, golden: "compare-markdown",
			stderr: "2 cells compared: ",
		},
		"halves of one version": {
			args:   []string{defaultBaselines + "@drill=istiod,repetition=odd", defaultBaselines + "@drill=istiod,repetition=even"},
			stderr: "3 cells compared: no difference",
		},
		"cells without a partner": {
			args: []string{defaultBaselines + "@drill=rollback-versions,argo-rollouts=v1.8.2",
				defaultBaselines + "/rollback-versions/rollback-window-argo-rollouts-v1.8.2-routing-services-1"},
			code: 3, golden: "compare-alone", stderr: "1 cell compared: no difference; 1 cell without a partner\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := inProcess(t, append([]string{"compare"}, c.args...)...)
			if code != c.code || !strings.HasPrefix(stderr, c.stderr) || strings.Count(stderr, "\n") != 1 {
				t.Errorf("code %d, want %d; stderr %s", code, c.code, stderr)
			}
			if c.golden == "" {
				if stdout != "" {
					t.Errorf("printed\n%s", stdout)
				}
				return
			}
			golden.Check(t, c.golden+".golden", []byte(stdout))
		})
	}
}

// The HTML page must be self-contained and show both timelines.
func TestCompareAsPage(t *testing.T) {
	t.Parallel()
	code, stdout, _ := inProcess(t, "compare", "-o", "html", defaultBaselines+"@drill=rollback-versions,argo-rollouts=v1.8.2",
		defaultBaselines+"@drill=rollback-versions,argo-rollouts=v1.9.2")
	if code != exit.CodePass || strings.Contains(stdout, `class="chart"`) {
		t.Errorf("code %d of what does not differ, or a timeline of it", code)
	}
	code, stdout, _ = inProcess(t, "compare", "-o", "html", defaultBaselines+"@drill=rollback-versions,argo-rollouts=v1.8.2",
		defaultBaselines+"@drill=rollback-versions,argo-rollouts=v1.8.3")
	if n := strings.Count(stdout, `class="chart"`); code != exit.CodeFail || n != 2 || strings.Contains(stdout, "http") {
		t.Errorf("code %d, %d timelines", code, n)
	}
	for _, want := range []string{"claim exposure: ", "100, first at 2 available", "100, first at 1 available",
		"as both models predict, worse", "</html>"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q", want)
		}
	}
}

// In the releases of results/baselines, the difference appears and then disappears again.
func TestBisectOverRecordings(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		args   []string
		code   int
		stdout string
		stderr string
	}{
		"the first release that differs, though a later one does not": {
			args: []string{"--set", "routing=subsets", "--good", "v1.7.2", "--bad", "v1.10.1"},
			stdout: `argo-rollouts v1.7.2 to v1.10.1: 5 releases
v1.10.1    differs: rollback-window[routing=subsets]: claim exposure was 100, first at 1 available, and is 100, first at 2 available
v1.8.2     differs: rollback-window[routing=subsets]: claim exposure was 100, first at 1 available, and is 100, first at 2 available
first release that differs: v1.8.2 (v1.7.2 is the last that does not)
`,
		},
		"a difference that comes and goes between the ends": {
			args: []string{"--set", "routing=subsets", "--good", "v1.7.2", "--bad", "v1.8.3"},
			stdout: `argo-rollouts v1.7.2 to v1.8.3: 3 releases
v1.8.3     the same: 1 cell compared: no difference; too few runs to tell 2 measured numbers from chance (4 against 4 would do)
v1.8.2     differs: rollback-window[routing=subsets]: claim exposure was 100, first at 1 available, and is 100, first at 2 available
first release that differs: v1.8.2 (v1.7.2 is the last that does not)
`,
		},
		"ends that do not differ": {
			args: []string{"--set", "routing=services", "--good", "v1.7.2", "--bad", "v1.10.1"}, code: 3,
			stdout: `argo-rollouts v1.7.2 to v1.10.1: 5 releases
v1.10.1    the same: 1 cell compared: no difference; too few runs to tell 2 measured numbers from chance (4 against 4 would do)
v1.8.2     the same: 1 cell compared: no difference; too few runs to tell 3 measured numbers from chance (4 against 4 would do)
v1.8.3     the same: 1 cell compared: no difference; too few runs to tell 2 measured numbers from chance (4 against 4 would do)
v1.9.2     the same: 1 cell compared: no difference; too few runs to tell 2 measured numbers from chance (4 against 4 would do)
`, stderr: "reckon: argo-rollouts v1.7.2 and v1.10.1 do not differ: there is nothing to find\n",
		},
		"a version without a recording": {
			args: []string{"--good", "v1.7.1", "--bad", "v1.10.1"}, code: 2,
			stderr: "reckon: --good: argo-rollouts v1.7.1 is not to be had, did you mean \"v1.7.2\"?; there are v1.7.2, v1.8.2, v1.8.3, v1.9.2, v1.10.1\n",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := inProcess(t,
				append([]string{"bisect", "scenario:rollback-window", "--baselines=" + defaultBaselines}, c.args...)...)
			if code != c.code || stdout != c.stdout || stderr != c.stderr {
				t.Errorf("code %d, want %d; stderr %s\n%s", code, c.code, stderr, stdout)
			}
		})
	}
}
