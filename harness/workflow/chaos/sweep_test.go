package chaos

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

const (
	recorded   = "../../../results/baselines/rollouts-moves/rollout-analysed-argo-rollouts-v1.8.2-1"
	secondMove = "2: analysis fails"
	// brokenCase is one of the four cases that the fake runner's two writes give.
	brokenCase = "crash at move 1, update replicasets 2"
)

// fakeRunner answers each cell with an altered copy of one recording. A run takes one second of the budget.
type fakeRunner struct {
	t       *testing.T
	options campaignrun.Options
	// fails reports whether a cell ends its first move in another state.
	fails func(plan.Cell) bool
	// afterRun is called after each run, if it is set.
	afterRun func()
	ran      []plan.Cell
}

func newFakeRunner(t *testing.T) *fakeRunner {
	return &fakeRunner{t: t, options: campaignrun.Options{ResultsDir: t.TempDir()}, fails: func(plan.Cell) bool { return false }}
}

func (f *fakeRunner) Options() campaignrun.Options { return f.options }
func (f *fakeRunner) Now() time.Time               { return time.Unix(int64(len(f.ran)), 0) }
func (f *fakeRunner) ReckonVersion() string        { return "test" }
func (f *fakeRunner) Printf(string, ...any)        {}

func (f *fakeRunner) RunBatch(ctx context.Context, b campaignrun.Batch) (results []scheduler.Result, _ []int, _ error) {
	for i, p := range b.Runs {
		r := scheduler.Result{Cell: p.Cell, Repetition: p.Repetition, Err: ctx.Err()}
		if !b.Deadline.IsZero() && i >= b.MinRuns && !f.Now().Before(b.Deadline) {
			r.Err = exit.ErrRunMissing
		}
		if r.Err == nil {
			r.Outcome, r.Err = f.run(b.Campaign.ID, p)
		}
		results = append(results, r)
	}
	return results, nil, nil
}

func (f *fakeRunner) run(campaignID string, p campaign.PendingRun) (*engine.RunResult, error) {
	f.ran = append(f.ran, p.Cell)
	if f.afterRun != nil {
		f.afterRun()
	}
	rc := enginetest.Load(f.t, recorded)
	rc.Header.Cell, rc.Header.Repetition = p.Cell.Name, p.Repetition
	write := &recording.ControllerWrite{Verb: "update", Resource: "replicasets", HTTPStatusCode: 200}
	added := []recording.Record{{ControllerWrite: write}, {ControllerWrite: write}}
	if !isUndisturbed(p.Cell) {
		added = append(added, recording.Record{Injection: &recording.Injection{ID: 1, Event: recording.InjectionArmed, Text: "fault"}},
			recording.Record{Injection: &recording.Injection{ID: 1, Event: recording.InjectionEffect, Text: "effect"}})
	}
	at := rc.IndexOfStepStart(secondMove)
	for i := range added {
		added[i].ReceivedNS = rc.Records[at].ReceivedNS
	}
	if f.fails(p.Cell) {
		last := at
		for o := rc.Records[last].Object; o == nil || o.Resource != recording.ResourceServices; o = rc.Records[last].Object {
			last--
		}
		rc.SetObjectField(last, map[string]any{"app": "other"}, "spec", "selector")
	}
	rc.Records = slices.Insert(rc.Records, at, added...)
	dir, err := engine.NewRunDir(f.options.ResultsDir, engine.RunPlan{CampaignID: campaignID, Repetition: p.Repetition, Cell: p.Cell}, f.Now())
	if err != nil {
		return nil, err
	}
	rc.Save(dir)
	run, err := engine.Judge(dir, engine.PredictFromHeader)
	if err != nil {
		return nil, err
	}
	run.DecisiveParams = nil
	return &engine.RunResult{Dir: dir, Run: run}, engine.WriteReports(dir, run)
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func planSweep(t *testing.T, budget time.Duration, versions ...string) campaign.Manifest {
	return must(Plan(t.Context(), Options{Overrides: plan.Overrides{Versions: versions},
		ChaosOptions: campaign.ChaosOptions{Faults: []string{"crash", "error"}, Budget: budget}}))
}

func expect(t *testing.T, r Result, code, passed, failed, notRun int) {
	t.Helper()
	if n := r.Sweep.Counts; r.Exit.Code != code || n[chaos.Passed] != passed || n[chaos.Failed] != failed || n[chaos.NotRun] != notRun {
		t.Fatalf("%s %v; want code %d with %d passed, %d failed, %d not run", r.Exit.Line(r.Reason), n, code, passed, failed, notRun)
	}
}

func TestAFailureIsConfirmedAndWrittenAsADrill(t *testing.T) {
	t.Parallel()
	f := newFakeRunner(t)
	f.fails = func(c plan.Cell) bool {
		return strings.HasPrefix(c.Name, brokenCase) || c.Name == "error at move 1, update replicasets 1" // the second does not repeat
	}
	r := must(Start(t.Context(), f, planSweep(t, 0)))
	expect(t, r, exit.CodeFail, 2, 1, 0)
	if rerun := f.ran[len(f.ran)-1]; len(f.ran) != 2+4+2 || !strings.Contains(string(rerun.Params), `"update","resync","abort"`) {
		t.Errorf("ran %v, the last with %s", plan.CellNames(f.ran), rerun.Params)
	}
	drill := must(resolve.PlanDrill(t.Context(), filepath.Join(r.Dir, r.Sweep.Cases[r.Sweep.Causes[0].Cases[0]].DrillFile), plan.Overrides{}))
	got, want := drill.Cells[1], f.ran[slices.Index(plan.CellNames(f.ran), brokenCase)]
	if string(got.Params) != string(want.Params) || fmt.Sprint(got.Versions) != fmt.Sprint(want.Versions) {
		t.Errorf("the drill runs %s on %v, but the case ran %s on %v", got.Params, got.Versions, want.Params, want.Versions)
	}
}

func TestResumeRunsWhatAnInterruptAndABudgetLeft(t *testing.T) {
	t.Parallel()
	f := newFakeRunner(t)
	ctx, interrupt := context.WithCancel(t.Context())
	f.afterRun = interrupt
	expect(t, must(Start(ctx, f, planSweep(t, time.Second))), exit.CodeAborted, 0, 0, 0)
	r := must(Resume(t.Context(), f, campaign.LatestAlias, ResumeOptions{}))
	expect(t, r, exit.CodePass, 2, 0, 2)
	if !strings.Contains(r.Reason, "2 not run") || !strings.Contains(r.ResumeHint, "reckon chaos --resume") {
		t.Errorf("reason %q, hint %q", r.Reason, r.ResumeHint)
	}
	r = must(Resume(t.Context(), f, campaign.LatestAlias, ResumeOptions{Budget: new(time.Duration(0))}))
	expect(t, r, exit.CodePass, 4, 0, 0)
	if len(f.ran) != 2+4 || r.ResumeHint != "" {
		t.Errorf("ran %v; hint %q", plan.CellNames(f.ran), r.ResumeHint)
	}
}

func TestBudgetIncludesTheUndisturbedRuns(t *testing.T) {
	t.Parallel()
	for budget, cases := range map[time.Duration]int{time.Second: minCases, 5 * time.Second: 3, 6 * time.Second: 4} {
		r := must(Start(t.Context(), newFakeRunner(t), planSweep(t, budget)))
		expect(t, r, exit.CodePass, cases, 0, 4-cases)
		if got := r.Sweep.Status(); (got == chaos.SweepIncomplete) != (cases < 4) {
			t.Errorf("budget %s: the sweep is %s after %d of 4 cases", budget, got, cases)
		}
	}
}

func TestRequireComplete(t *testing.T) {
	t.Parallel()
	f, m := newFakeRunner(t), planSweep(t, time.Second)
	m.Chaos.RequireComplete = true
	r := must(Start(t.Context(), f, m))
	expect(t, r, exit.CodeInconclusive, 2, 0, 2)
	if entry := gateEntries("rollout", r, r)[0]; entry.Class != gate.Inconclusive || !entry.IsIncomplete {
		t.Errorf("a gate gets %+v", entry)
	}
	inputs := must(campaign.FindMergeInputs([]string{f.options.ResultsDir}))
	expect(t, must(Merge(t.Context(), newFakeRunner(t), inputs)), exit.CodeInconclusive, 2, 0, 2)
	expect(t, must(Resume(t.Context(), f, campaign.LatestAlias, ResumeOptions{})), exit.CodePass, 4, 0, 0)
}

func TestShardsMerge(t *testing.T) {
	t.Parallel()
	var dirs []string
	passed := 0
	for _, shard := range []string{"1/2", "2/2"} {
		f := newFakeRunner(t)
		f.options.Shard, dirs = shard, append(dirs, f.options.ResultsDir)
		passed = must(Start(t.Context(), f, planSweep(t, 0))).Sweep.Counts[chaos.Passed]
	}
	inputs := must(campaign.FindMergeInputs(dirs))
	expect(t, must(Merge(t.Context(), newFakeRunner(t), inputs)), exit.CodePass, 4, 0, 0)

	f := newFakeRunner(t)
	expect(t, must(Merge(t.Context(), f, inputs[1:])), exit.CodeInconclusive, passed, 0, 4-passed)
	expect(t, must(Resume(t.Context(), f, campaign.LatestAlias, ResumeOptions{})), exit.CodePass, 4, 0, 0)

	if _, err := Merge(t.Context(), f, append(inputs, inputs[0])); err == nil || !strings.Contains(err.Error(), "both shard 1/2") {
		t.Errorf("got %v for a shard that is given twice", err)
	}
}

func TestAnUpgradeFailsOnlyOnNewFailures(t *testing.T) {
	t.Parallel()
	for want, broken := range map[gate.UpgradeEffect][]string{gate.UnpredictedChange: {"v1.9.2"}, gate.Unchanged: {"v1.8.3", "v1.9.2"}} {
		f := newFakeRunner(t)
		f.fails = func(c plan.Cell) bool {
			return strings.HasPrefix(c.Name, brokenCase) && slices.Contains(broken, c.Versions[scenario.ArgoRollouts])
		}
		// The old version's budget is too short to reach the failed case in its turn.
		cells, codes, err := RunUpgrade(t.Context(), f, "gate", planSweep(t, 1, "argo-rollouts=v1.8.3"), planSweep(t, 0, "argo-rollouts=v1.9.2"))
		classes := lists.Unique(lists.Map(cells, func(c gate.CellResult) gate.UpgradeEffect { return c.Class }))
		if err != nil || len(codes) > 0 || !slices.Equal(classes, []gate.UpgradeEffect{want}) {
			t.Errorf("broken on %v: got %+v, %v, %v; want %s", broken, cells, codes, err, want)
		}
	}
}

func TestPlanRejectsBadInput(t *testing.T) {
	t.Parallel()
	for want, o := range map[string]Options{
		`unknown fault "crahs"`: {ChaosOptions: campaign.ChaosOptions{Faults: []string{"crahs"}}},
		"standard input":        {Overrides: plan.Overrides{RolloutPath: "-"}},
		"script[1]":             {Overrides: plan.Overrides{ParamAssignments: []string{"script=[update, abrot]"}}},
		"injects its own":       {Overrides: plan.Overrides{ParamAssignments: []string{"script=[conflicts, update]"}}},
	} {
		if _, err := Plan(t.Context(), o); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
