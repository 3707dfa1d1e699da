package cli

import (
	"cmp"
	"errors"
	"io"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario/scenariotest"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// rollbackRun describes a rollback with one claim, on the final weight, and one guard, on the load per pod.
type rollbackRun struct {
	weight, load, predictedLoad float64
	failOn                      judge.FailOn
	noGuard, noWeight           bool
	fault                       *series.RunFailure
}

func (r rollbackRun) judge(t *testing.T) report.RunData {
	t.Helper()
	h := recording.Header{Cell: "rollback", Scenario: "rollback", Repetition: 1, Cluster: recording.Cluster{Provider: "embedded"},
		Components: []recording.Component{{Name: "argo-rollouts", Version: "v1.8.2"}}}
	set := scenariotest.EmptySeries(t, nil)
	constant := func(name, unit string, v float64) *series.Series {
		return &series.Series{Name: name, Unit: unit, Points: []series.Point{{Value: series.Number(v)}}}
	}
	set.End = 12e9
	set.Add(constant("load", "x", r.load))
	set.Add(constant("ready", "pods", 1))
	weight := constant("weight", "%", r.weight)
	if r.noWeight {
		weight.Points = nil
	}
	set.Add(weight)
	if r.fault != nil {
		set.Faults = append(set.Faults, *r.fault)
	}
	p := judge.Prediction{Workload: "shop/checkout", Event: "a rollback", Claims: []judge.Claim{
		{ID: "final-weight", Title: "Final canary weight", Unit: "%", Check: judge.FinalValueCheck{SeriesName: "weight"}},
	}}
	if !r.noGuard {
		p.Guards = []judge.Guard{{ID: "overload", Title: "Load per pod", Series: "load", Limit: 1.5,
			PredictedWorst: new(cmp.Or(r.predictedLoad, r.load)), Impact: func(peak judge.Peak) judge.Impact {
				return judge.Impact{Verb: judge.VerbSend, Object: "all traffic to " + judge.FormatValue(peak.State["ready"], "pods")}
			}}}
	}
	v, err := judge.Judge(h, p, set, judge.Gate{Claims: "fail", Guards: "report"}.WithFailOn(r.failOn))
	if err != nil {
		t.Fatal(err)
	}
	return report.RunData{Header: h, Verdict: v}
}

// The first three lines and the last line must be enough to tell what happened to the workload and why
// the command has its exit code. JUnit must agree with that code.
func TestFirstAndLastLinesOfResults(t *testing.T) {
	t.Parallel()
	const (
		safe   = "shop/checkout: a rollback stayed within all safety limits\n"
		unsafe = "shop/checkout: a rollback sent all traffic to 1 pod; over the limit for 12 s\n"
		setup  = "  argo-rollouts v1.8.2, scenario rollback, simulated pods (scripted readiness affects durations)\n"
		wrong  = "  The controller did not behave as predicted (1 of 1 claim wrong). Final canary weight: predicted 0 %, observed 50 %.\n"
		hint   = ", but by default that does not fail a run. Run with --fail-on unsafe to fail on it."
	)
	type runs = []rollbackRun
	for name, c := range map[string]struct {
		runs        runs
		code        int
		first, last string
	}{
		"safe": {runs{{load: 1}}, 0, "SAFE  " + safe + setup,
			"Exit code 0: no safety limit was exceeded, and the controller behaved as predicted."},
		"unsafe": {runs{{load: 20}}, 0, "UNSAFE  " + unsafe + setup, "Exit code 0: a safety limit was exceeded" + hint},
		"unsafe, --fail-on unsafe": {runs{{load: 20, failOn: judge.FailOnUnsafe}}, 1, "UNSAFE  " + unsafe + setup,
			"Exit code 1: a safety limit was exceeded."},
		"unsafe although predicted safe": {runs{{load: 20, predictedLoad: 1}}, 0, "UNSAFE  " + unsafe +
			"  A limit that was predicted to hold was exceeded (Load per pod: predicted 1x, observed 20x). " +
			"Otherwise the controller behaved as predicted (1 of 1 claim).\n" + setup, "Exit code 0: a safety limit was exceeded" + hint},
		"mispredicted": {runs{{load: 1, weight: 50}}, 1, "SAFE, NOT AS PREDICTED  " + safe + wrong + setup,
			"Exit code 1: the controller did not behave as predicted."},
		"mispredicted, --fail-on unsafe": {runs{{load: 1, weight: 50, failOn: judge.FailOnUnsafe}}, 0,
			"SAFE, NOT AS PREDICTED  " + safe + wrong + setup, "Exit code 0: the controller did not behave as predicted, " +
				"but this run is set to ignore wrong predictions. Run with --fail-on any to fail on them."},
		"both, --fail-on any": {runs{{load: 20, weight: 50, failOn: judge.FailOnAny}}, 1, "UNSAFE, NOT AS PREDICTED  " + unsafe + wrong + setup,
			"Exit code 1: a safety limit was exceeded, and the controller did not behave as predicted."},
		"no safety limits": {runs{{noGuard: true}}, 0,
			"COMPLETED  shop/checkout: a rollback was tested; this scenario has no safety limits\n" + setup,
			"Exit code 0: the controller behaved as predicted."},
		"inconclusive": {runs{{load: 1, noWeight: true}}, 3,
			"INCONCLUSIVE  shop/checkout: too little was observed to tell whether a rollback is safe\n" +
				"  Could not check \"Final canary weight\": no sample of weight was recorded.\n" + setup,
			"Exit code 3: too little was observed to decide; repeat the run, unless its result gives another remedy."},
		"invalid": {runs{{load: 20, fault: &series.RunFailure{FailedPart: "etcd", At: 2e9, Detail: "disk full"}}}, 4,
			"INVALID  shop/checkout: no result, because the test itself failed: etcd failed at 2.000 s: disk full\n" + setup,
			"Exit code 4: the test itself failed, which says nothing about the workload."},
		"stopped": {runs{{load: 1, fault: &series.RunFailure{FailedPart: recording.FaultStop, At: 2e9, Detail: "demo at noon"}}}, 5,
			"STOPPED  shop/checkout: the run was stopped on request; no safety limit was exceeded until then\n" +
				"  The run was stopped at 2.000 s: demo at noon.\n" + setup,
			"Exit code 5: stopped before the end, so the result is incomplete."},
		"several runs": {runs{{load: 1}, {load: 1, weight: 50}, {load: 20}}, 1,
			"UNSAFE  " + unsafe + "  3 runs: 1 unsafe, 2 safe; 1 not as predicted.\n",
			"Exit code 1: the controller did not behave as predicted in 1 of 3 runs."},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var results []scheduler.Result
			var codes []int
			for _, r := range c.runs {
				run := r.judge(t)
				results = append(results, scheduler.Result{Outcome: &engine.RunResult{Dir: engine.RunDir(t.TempDir()), Run: run}})
				if run.Verdict.StoppedDeliberately {
					codes = append(codes, exit.CodeAborted)
				}
			}
			printAs := func(output string) (string, int) {
				var out strings.Builder
				a := &app{Environment: Environment{Out: &out, Err: io.Discard}}
				if coded, ok := errors.AsType[*exit.Error](a.printResults(results, output, "", "", codes...)); ok {
					return out.String(), coded.Code
				}
				return out.String(), exit.CodePass
			}
			text, code := printAs("text")
			if code != c.code || !strings.HasPrefix(text, c.first) || !strings.HasSuffix(text, "\n"+c.last+"\n") {
				t.Errorf("got exit code %d and\n%s\nwant %d and\n%s...\n%s", code, text, c.code, c.first, c.last)
			}
			if markdown, _ := printAs("markdown"); !strings.HasSuffix(markdown, "\n"+c.last+"\n") {
				t.Errorf("the Markdown does not end with %q:\n%s", c.last, markdown)
			}
			junit, _ := printAs("junit")
			if red := strings.Contains(junit, "<failure") || strings.Contains(junit, "<error"); red != (c.code != 0) {
				t.Errorf("JUnit disagrees with exit code %d:\n%s", c.code, junit)
			}
		})
	}
}
