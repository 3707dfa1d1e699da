package cli_test

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/exit"
)

const defaultBaselines = "../../results/baselines"

func TestCompare(t *testing.T) {
	t.Parallel()
	versions := func(v string) string { return defaultBaselines + "@drill=rollback-versions,argo-rollouts=" + v }
	for name, c := range map[string]struct {
		args            []string
		code            int
		golden, summary string
	}{
		"a release against itself": {
			args:    []string{versions("v1.8.2"), versions("v1.8.2")},
			summary: "SAME  A and B behaved the same in 2 test cases\n",
		},
		"two releases that differ": {
			args: []string{versions("v1.8.2"), versions("v1.8.3")}, code: 1, golden: "compare-releases",
			summary: "Compared 2 test cases: ",
		},
		"the same as Markdown": {
			args: []string{versions("v1.8.2"), versions("v1.8.3"), "-o", "markdown"}, code: 1, golden: "compare-markdown",
			summary: "Compared 2 test cases: ",
		},
		"halves of one version": {
			args:    []string{defaultBaselines + "@drill=istiod,repetition=odd", defaultBaselines + "@drill=istiod,repetition=even"},
			summary: "Compared 3 test cases: no difference",
		},
		"a cell on one side only": {
			args: []string{defaultBaselines + "@drill=rollback-versions,argo-rollouts=v1.8.2",
				defaultBaselines + "/rollback-versions/rollback-window-argo-rollouts-v1.8.2-routing-services-1"},
			code: 3, golden: "compare-alone", summary: "no difference; 1 test case ran on one side only",
		},
	} {
		t.Run(name, func(t *testing.T) {
			tier.SkipUnlessSampled(t)
			t.Parallel()
			code, stdout, stderr := inProcess(t, append([]string{"compare"}, c.args...)...)
			if code != c.code || !strings.Contains(stdout, c.summary) || !strings.Contains(stdout, fmt.Sprintf("\nExit code %d: ", code)) {
				t.Errorf("code %d, want %d; stderr %s\n%s", code, c.code, stderr, stdout)
			}
			if c.golden != "" {
				golden.Check(t, c.golden+".golden", []byte(stdout))
			}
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
	for _, want := range []string{"DIFFERENT", "100 %, first reached at 2 available", "100 %, first reached at 1 available",
		"predicted, less safe", "</html>"} {
		if !strings.Contains(stdout, want) {
			t.Errorf("no %q", want)
		}
	}
}

// In the releases of results/baselines, the difference appears and then disappears again.
func TestBisectOverRecordings(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	for name, c := range map[string]struct {
		args   []string
		code   int
		golden string
		stderr string
	}{
		"the first release that differs, though a later one does not": {
			args:   []string{"--set", "routing=subsets", "--good", "v1.7.2", "--bad", "v1.10.1"},
			golden: "bisect-first",
		},
		"a difference that comes and goes between the ends": {
			args:   []string{"--set", "routing=subsets", "--good", "v1.7.2", "--bad", "v1.8.3"},
			golden: "bisect-reverted",
		},
		"ends that do not differ": {
			args: []string{"--set", "routing=services", "--good", "v1.7.2", "--bad", "v1.10.1"}, code: 3,
			golden: "bisect-same",
		},
		"a version without a recording": {
			args: []string{"--good", "v1.7.1", "--bad", "v1.10.1"}, code: 2,
			stderr: "reckon: --good: argo-rollouts v1.7.1 is not available (available releases: v1.7.2, v1.8.2, v1.8.3, v1.9.2, v1.10.1)",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, stdout, stderr := inProcess(t,
				append([]string{"bisect", "scenario:rollback-window", "--baselines=" + defaultBaselines}, c.args...)...)
			if code != c.code || !strings.HasPrefix(stderr, c.stderr) || (stderr == "") == (stdout == "") {
				t.Errorf("code %d, want %d; stderr %s\n%s", code, c.code, stderr, stdout)
			}
			if c.golden != "" {
				golden.Check(t, c.golden+".golden", []byte(stdout))
			}
		})
	}
}
