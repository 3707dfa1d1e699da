package progress

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// noon is the start time of the fake clock.
var noon = time.Date(2026, 11, 30, 12, 0, 0, 0, time.UTC)

// newTestTracker returns a Tracker for a campaign whose runs are estimated at 10 s each.
func newTestTracker(terminal bool, all, left, parallel int) (*Tracker, *clocktesting.FakeClock, *strings.Builder) {
	out, clock := &strings.Builder{}, clocktesting.NewFakeClock(noon)
	p := &Tracker{Printer: &Printer{out: out, terminal: terminal, clock: clock, start: noon, last: map[string]buildMark{}}}
	runs := make([]campaign.PendingRun, left)
	for i := range runs {
		runs[i] = campaign.PendingRun{Cell: tenSeconds, Repetition: i + 1}
	}
	p.BeginCampaign(all, runs, parallel, &campaign.DurationHistory{})
	return p, clock, out
}

var tenSeconds = plan.Cell{Name: "scaling", Scenario: "scaling", ExpectedDurationSec: 10}

func outcomeOf(o judge.Outcome) *engine.RunResult {
	v := judge.Verdict{Outcome: o, Guards: []judge.GuardResult{{Status: judge.StatusHeld}}}
	if o == judge.Fail {
		v.Claims = []judge.ClaimResult{{Status: judge.StatusBroken}}
	}
	return &engine.RunResult{Run: report.RunData{Verdict: v}}
}

func TestALogHasALineForEachRun(t *testing.T) {
	t.Parallel()
	p, clock, out := newTestTracker(false, 8, 6, 2)
	for i, c := range []struct {
		took time.Duration
		out  *engine.RunResult
		err  error
	}{
		{20 * time.Second, outcomeOf(judge.Pass), nil},
		{40 * time.Second, outcomeOf(judge.Fail), nil},
		{time.Second, outcomeOf(judge.Invalid), nil},
		{time.Second, nil, errors.New("no plan")},
		{time.Second, outcomeOf(""), &engine.AbortError{Cause: context.Canceled}},
		{20 * time.Second, outcomeOf(judge.OutcomeInconclusive), nil},
	} {
		u := p.StartRun(tenSeconds)
		p.ReportStep(engine.Progress{Cell: "scaling", Text: "scale up"})
		clock.Step(c.took)
		p.EndRun(u, i+1, c.out, c.err)
	}
	want := `   0.0s  scaling: scale up
  20.0s  3 of 8  SAFE  scaling, run 1, in 20s; about 50s left, ETA 12:01
  20.0s  scaling: scale up
  60.0s  4 of 8  SAFE, NOT AS PREDICTED  scaling, run 2, in 40s; 50s to 1m10s left, ETA 12:02
  60.0s  scaling: scale up
  61.0s  5 of 8  INVALID  scaling, run 3, in 1s; 38s to 53s left, ETA 12:01
  61.0s  scaling: scale up
  62.0s  6 of 8  NO RESULT  scaling, run 4, in 1s; 25s to 35s left, ETA 12:01
  62.0s  scaling: scale up
  63.0s  6 of 8  INTERRUPTED  scaling, run 5, in 1s
  63.0s  scaling: scale up
  83.0s  7 of 8  INCONCLUSIVE  scaling, run 6, in 20s
`
	if got := out.String(); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

func TestTerminalKeepsOneStatusLine(t *testing.T) {
	t.Parallel()
	p, clock, out := newTestTracker(true, 6, 6, 1)
	u := p.StartRun(tenSeconds)
	p.ReportStep(engine.Progress{Cell: "scaling", Text: "scale up"})
	clock.Step(20 * time.Second)
	p.EndRun(u, 1, outcomeOf(judge.Pass), nil)
	u = p.StartRun(tenSeconds)
	clock.Step(20 * time.Second)
	p.EndRun(u, 2, outcomeOf(judge.Fail), nil)
	p.SetStatusLine("")
	screen := screenOf(out.String())
	want := []string{"  40.0s  2 of 6  SAFE, NOT AS PREDICTED  scaling, run 2, in 20s; about 1m20s left, ETA 12:02", ""}
	if strings.Join(screen, "\n") != strings.Join(want, "\n") {
		t.Errorf("the screen at the end\n%q\nwant\n%q", screen, want)
	}
	for _, line := range []string{
		"0 of 6 runs done, 1 running; about 1m left, ETA 12:01",
		"0 of 6 runs done, 1 running; about 1m left, ETA 12:01 · scaling: scale up",
		"1 of 6 runs done, 0 running; about 1m40s left, ETA 12:02",
	} {
		if !strings.Contains(out.String(), "\r\x1b[K"+line) && !strings.HasPrefix(out.String(), line) {
			t.Errorf("never on the screen: %q in %q", line, out.String())
		}
	}
}

func TestTerminalShowsStepsOnlyForOneRun(t *testing.T) {
	t.Parallel()
	for runs, want := range map[int]string{
		1: "   0.0s  scaling: quiet (checking that nothing else changes)",
		3: "   0.0s  1 of 3  SAFE  scaling, run 1",
	} {
		p, _, out := newTestTracker(true, runs, runs, 1)
		u := p.StartRun(tenSeconds)
		p.ReportStep(engine.Progress{Cell: "scaling", Text: "quiet"})
		p.EndRun(u, 1, outcomeOf(judge.Pass), nil)
		if screen := screenOf(out.String()); len(screen) != 2 || !strings.HasPrefix(screen[0], want) {
			t.Errorf("%d runs: screen %q, want %q", runs, screen, want)
		}
	}
}

func TestALogCanOmitSteps(t *testing.T) {
	t.Parallel()
	for verbose, want := range map[bool]int{false: 1, true: 2} {
		p, _, out := newTestTracker(false, 200, 200, 1)
		p.verbose = verbose
		p.OmitSteps()
		u := p.StartRun(tenSeconds)
		p.ReportStep(engine.Progress{Cell: "scaling", Text: "quiet"})
		p.EndRun(u, 1, outcomeOf(judge.Pass), nil)
		if got := strings.Count(out.String(), "\n"); got != want {
			t.Errorf("verbose %t: got %d lines, want %d:\n%s", verbose, got, want, out)
		}
	}
}

func TestTerminalKeepsMessagesThatWaitForTheUser(t *testing.T) {
	t.Parallel()
	p, _, out := newTestTracker(true, 9, 9, 1)
	p.ReportStep(engine.Progress{Cell: "scaling", Text: "export KUBECONFIG=x", WaitsForUser: true})
	if got := screenOf(out.String())[0]; got != "   0.0s  scaling: export KUBECONFIG=x" {
		t.Errorf("first line %q", got)
	}
}

func TestSingleRunPrintsNoProgress(t *testing.T) {
	t.Parallel()
	for _, terminal := range []bool{true, false} {
		p, _, out := newTestTracker(terminal, 1, 1, 1)
		p.EndRun(p.StartRun(tenSeconds), 1, outcomeOf(judge.Pass), nil)
		if out.Len() > 0 {
			t.Errorf("terminal %v: %q", terminal, out.String())
		}
	}
}

func TestQuietPrintsNothing(t *testing.T) {
	t.Parallel()
	for _, terminal := range []bool{true, false} {
		p, _, out := newTestTracker(terminal, 9, 9, 1)
		p.quiet = true
		p.ReportStep(engine.Progress{Cell: "scaling", Text: "scale up"})
		p.EndRun(p.StartRun(tenSeconds), 1, outcomeOf(judge.Fail), nil)
		p.Update(toolchain.BuildEvent{Component: "etcd", Phase: toolchain.PhaseReady})
		if out.Len() > 0 {
			t.Errorf("terminal %v: %q", terminal, out.String())
		}
	}
}

// screenOf returns the lines that a terminal shows after it has received written.
func screenOf(written string) []string {
	lines := strings.Split(written, "\n")
	for i, line := range lines {
		if at := strings.LastIndex(line, "\x1b[K"); at >= 0 {
			lines[i] = line[at+len("\x1b[K"):]
		}
	}
	return lines
}

func TestFormatDuration(t *testing.T) {
	t.Parallel()
	for d, want := range map[time.Duration]string{
		0:                               "0s",
		12400 * time.Millisecond:        "12s",
		59600 * time.Millisecond:        "1m",
		3*time.Minute + 12*time.Second:  "3m10s",
		4 * time.Minute:                 "4m",
		12*time.Minute + 40*time.Second: "13m",
		2*time.Hour + 20*time.Second:    "2h0m",
	} {
		if got := FormatDuration(d); got != want {
			t.Errorf("%s: %s, want %s", d, got, want)
		}
	}
}
