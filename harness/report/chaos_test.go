package report_test

import (
	"io"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
)

// sweepOf returns a finished sweep with a case for each result. Two faults share each write.
func sweepOf(results ...chaos.Result) chaos.Sweep {
	s := chaos.Sweep{Seed: 7, WallSeconds: 60}
	damage := chaos.Difference{Kind: chaos.KindState, Move: 1, Recovery: chaos.AtResync, HiddenByLaterMove: true,
		Changes: []chaos.Change{{}, {Object: "ReplicaSet v1", Field: "replicas", Undisturbed: "2", Observed: "1"}},
		Summary: "after move 1 (update), ReplicaSet <v2> has 0 replicas instead of 2"}
	for i, result := range results {
		c := chaos.Case{Fault: []string{"crash", "error"}[i%2], Result: result, Point: chaos.Write{Move: 1, Verb: "update",
			Resource: "replicasets", Ordinal: i/2 + 1, Index: i / 2, Description: "update of ReplicaSet v2: 0 to 2 replicas"}}
		run := chaos.Comparison{RunID: "run", Link: "../../runs/run/report.html", Seconds: new(2.5)}
		switch result {
		case chaos.Failed:
			run.Differences, c.DrillFile = []chaos.Difference{damage}, "failures/crash.yaml"
			c.Runs = append(c.Runs, run)
		case chaos.Unconfirmed:
			run.Differences = []chaos.Difference{damage}
		case chaos.Inconclusive:
			run.Inconclusive = "the fault did not take effect"
		}
		if result != chaos.NotRun {
			c.Runs = append(c.Runs, run)
		}
		s.Cases = append(s.Cases, c)
	}
	s.Finish(nil)
	s.Workload, s.Moves = "shop/checkout", []chaos.MoveTime{{Number: 1, Move: "update", Seconds: new(1.0)}}
	s.Components = []recording.Component{{Name: "argo-rollouts", Version: "v1.8.2"}}
	return s
}

func chaosText(verbose bool) func(io.Writer, chaos.Sweep) error {
	return func(w io.Writer, s chaos.Sweep) error {
		return report.WriteChaosText(w, s, report.TextOptions{Verbose: verbose})
	}
}

func chaosJUnit(exitCode int) func(io.Writer, chaos.Sweep) error {
	return func(w io.Writer, s chaos.Sweep) error {
		return report.WriteChaosJUnit(w, s, report.CommandExit{Code: exitCode}, "the reason")
	}
}

func renderSweep(t *testing.T, write func(io.Writer, chaos.Sweep) error, s chaos.Sweep) string {
	t.Helper()
	var b strings.Builder
	if err := write(&b, s); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestChaosHeadline(t *testing.T) {
	t.Parallel()
	for want, s := range map[string]chaos.Sweep{
		"PASSED  shop/checkout tolerated 1 injected fault":                                          sweepOf(chaos.Passed),
		"INCOMPLETE  shop/checkout was tested in only 1 of 2 cases, and tolerated 1 injected fault": sweepOf(chaos.Passed, chaos.NotRun),
		"PASSED  shop/checkout tolerated 1 of 2 injected faults; 1 gave no reliable result":         sweepOf(chaos.Passed, chaos.Inconclusive),
		"FAILED  shop/checkout did not tolerate 2 of 2 injected faults (1 cause)":                   sweepOf(chaos.Failed, chaos.Failed),
		"INCONCLUSIVE  shop/checkout tolerated 0 of 1 injected fault; 1 gave no reliable result":    sweepOf(chaos.Unconfirmed),
		"FAILED  shop/checkout did not tolerate 1 of 1 injected fault (1 cause); 1 more not tried":  sweepOf(chaos.Failed, chaos.NotRun),
		"INCONCLUSIVE  shop/checkout was not tested, because no case ran":                           sweepOf(),
	} {
		if got, _, _ := strings.Cut(renderSweep(t, chaosText(false), s), "\n"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestChaosFormats(t *testing.T) {
	t.Parallel()
	s := sweepOf(chaos.Failed, chaos.Passed, chaos.Unconfirmed, chaos.Inconclusive, chaos.NotRun)
	const write = "crash at update of ReplicaSet v2: 0 to 2 replicas, during move 1"
	for _, c := range []struct {
		name  string
		write func(io.Writer, chaos.Sweep) error
		want  []string
	}{
		{"text", chaosText(false), []string{write, "next resync", "A later move hides it", "failures/crash.yaml", "did not take effect"}},
		{"verbose text", chaosText(true), []string{"1: update  X  .  update of", "!  ?  update of", "A: crash, B: error"}},
		{"Markdown", report.WriteChaosMarkdown, []string{write, "| FAILED | 2.5 s |", "&lt;v2&gt;"}},
		{"JSON", report.WriteChaosJSON, []string{`"outcome": "fail"`, `"recovery": "at-resync"`, `"not-run": 1`}},
		{"JUnit", chaosJUnit(1), []string{`tests="4" failures="1" errors="2"`, write}},
		{"HTML", report.WriteChaosHTML, []string{write, `href="../../runs/run/report.html"`, `href="failures/crash.yaml"`,
			"&lt;v2&gt;", "2.5 s"}},
	} {
		got := renderSweep(t, c.write, s)
		if c.name != "JSON" && c.name != "JUnit" {
			c.want = append(c.want, "ReplicaSet v1 has 1 replica instead of 2")
		}
		for _, want := range c.want {
			if !strings.Contains(got, want) {
				t.Errorf("%s does not contain %q:\n%s", c.name, want, got)
			}
		}
	}
}

func TestChaosJUnitAgreesWithTheExitCode(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		sweep           chaos.Sweep
		exitCode        int
		counts, message string
	}{
		{sweepOf(chaos.Passed, chaos.Inconclusive), 0, `errors="0" skipped="1"`,
			`<skipped message="inconclusive: the fault did not take effect`},
		{sweepOf(chaos.Inconclusive), 3, `errors="1" skipped="0"`, `<error message="the fault did not take effect`},
		{sweepOf(chaos.NotRun), 3, `errors="1" skipped="0"`, `<error message="the reason"`},
		{sweepOf(chaos.Passed, chaos.NotRun), 5, `errors="1" skipped="0"`, `<error message="the reason"`},
	} {
		if got := renderSweep(t, chaosJUnit(c.exitCode), c.sweep); !strings.Contains(got, c.counts) || !strings.Contains(got, c.message) {
			t.Errorf("exit code %d: want %s and %s in:\n%s", c.exitCode, c.counts, c.message, got)
		}
	}
}

func TestIncompleteSweepIsNotPassedInAnyFormat(t *testing.T) {
	t.Parallel()
	s := sweepOf(chaos.Passed, chaos.Passed, chaos.NotRun)
	const sentence = "shop/checkout was tested in only 2 of 3 cases"
	for name, c := range map[string]struct {
		write func(io.Writer, chaos.Sweep) error
		want  []string
	}{
		"text":               {chaosText(false), []string{"INCOMPLETE  " + sentence}},
		"Markdown":           {report.WriteChaosMarkdown, []string{"# INCOMPLETE: " + sentence}},
		"HTML":               {report.WriteChaosHTML, []string{"<title>INCOMPLETE " + sentence}},
		"JSON":               {report.WriteChaosJSON, []string{`"result": "incomplete"`, `"ran": 2`, `"planned": 3`, `"outcome": "pass"`}},
		"JUnit, exit code 0": {chaosJUnit(0), []string{`errors="0" skipped="1"`, `<skipped message="INCOMPLETE: ` + sentence}},
		"JUnit, exit code 3": {chaosJUnit(3), []string{`errors="1" skipped="0"`, "INCOMPLETE: " + sentence}},
	} {
		got := renderSweep(t, c.write, s)
		for _, want := range c.want {
			if !strings.Contains(got, want) || strings.Contains(got, "PASSED") {
				t.Errorf("%s: want %q and no PASSED in:\n%s", name, want, got)
			}
		}
	}
}
