// Package upgradegate plans and runs comparisons between versions of a component. A gate decides
// whether an upgrade is safe, and a bisection finds the release that changed a behaviour.
package upgradegate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"

	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// A Gate specifies the comparison of two versions of a component.
type Gate struct {
	plan.Overrides
	// Component is the component to upgrade from OldVersion to NewVersion.
	Component, OldVersion, NewVersion string
	// oldQuery and newQuery are the version queries that Plan replaced in OldVersion and NewVersion.
	oldQuery, newQuery string
	// Drill runs on both versions. Empty means the component's default drill.
	Drill string
	// ManifestsPath is the path of manifests that stay deployed while the component is upgraded from the
	// old to the new version.
	ManifestsPath string
	// ManifestsFlag is the flag that set ManifestsPath, for error messages. Empty means --manifests.
	ManifestsFlag string
	// BaselinesDir is a directory of recordings to use instead of running the old version.
	BaselinesDir string
	// MaxSearchedScripts is the maximum number of extra test cases to add. They are the shortest
	// sequences of user actions whose simulated result differs between the two versions.
	MaxSearchedScripts int

	// SkipsUpgrade leaves out the upgrade under running workloads.
	SkipsUpgrade bool
	// Cases is set if the gate generates its drill.
	Cases *campaign.CaseOptions
	// Chaos is set if the gate also runs a chaos sweep on both versions.
	Chaos *campaign.ChaosOptions
	// Istio applies if the gate compares proxy configurations.
	Istio campaign.IstioOptions
	// Settings is set by ApplySettings.
	Settings campaign.GateSettings

	// campaignDir is set once the gate has a campaign.
	campaignDir string
	// resumedCells are the cells of the campaign that Resume continues.
	resumedCells []plan.Cell
	// notes describe what Plan resolved or left out.
	notes []string
}

func (f *Gate) manifestsFlag() string { return cmp.Or(f.ManifestsFlag, "--manifests") }

// GateRuns holds the runs of each side of a gate, apart from those of cases whose states are compared.
type GateRuns map[plan.Side][]report.RunData

// add adds the results that have a verdict.
func (runs GateRuns) add(results []scheduler.Result) {
	for _, r := range results {
		judged, _ := campaignrun.JudgedRuns([]scheduler.Result{r})
		runs[r.Cell.Role.Side] = append(runs[r.Cell.Role.Side], judged...)
	}
}

// PrintGateFunc prints a gate's result and returns the command's error.
type PrintGateFunc func(result report.GateResult, sides GateRuns) error

// Decide compares the runs of the old and the new version and decides whether the upgrade passes.
// codes are additional exit codes, such as that of an interruption, and more are results of other tests.
func (f *Gate) Decide(sides GateRuns, cases []*Case, codes []int, more ...gate.CellResult) (report.GateResult, error) {
	mesh, err := f.meshOptions()
	if err != nil {
		return report.GateResult{}, exit.UsageError(err)
	}
	oldName, newName := f.Component+" "+f.OldVersion, f.Component+" "+f.NewVersion
	if f.Istio.Against != "" {
		oldName, newName = f.Istio.Against, "the working tree"
	}
	c, err := resolve.CompareRunSets(oldName, sides[plan.SideOld], newName, sides[plan.SideNew],
		compare.Options{Mesh: mesh})
	if err != nil {
		return report.GateResult{}, err
	}
	d := gate.Decide(f.Component, f.OldVersion, f.NewVersion, c, report.Verdicts(sides[plan.SideUpgrade]))
	d.Add(more...)
	d.Against, d.Notes = f.Istio.Against, f.notes
	if len(cases) > 0 {
		notes, err := f.addCases(&d, cases)
		if err != nil {
			return report.GateResult{}, &exit.Error{Code: exit.CodeInvalid, Err: err}
		}
		d.Notes = slices.Concat(d.Notes, notes)
	}
	if !f.ComparesProxyConfig() { // that comparison uses no model
		all := slices.Concat(sides[plan.SideOld], sides[plan.SideNew], sides[plan.SideUpgrade])
		d.Notes = slices.Concat(d.Notes, resolve.CoverageNotes(all))
	}
	if f.Component == scenario.ArgoRollouts && f.Cases == nil && f.Drill == "" {
		d.Notes = append(d.Notes,
			"the drill tests only rollbacks. Generated cases also test analyses, Experiments and all routers.")
	}
	return report.GateResult{Decision: d, Exit: exit.Summarize(append(codes, exit.CodeForOutcome(d.Outcome)))}, nil
}

// Run runs the gate's plans as a new campaign and prints the decision.
func (f *Gate) Run(ctx context.Context, x *campaignrun.Executor, p GatePlan, printResult PrintGateFunc) error {
	if f.HasNothingNewer() { // without a campaign, the history could not tell this from a gate that failed to start
		result := f.UpToDateResult()
		if err := x.StoreGateWithoutRuns(f.manifest(&plan.Plan{Drill: p.old.Drill}), &result); err != nil {
			return err
		}
		return printResult(result, GateRuns{})
	}
	joined := p.Combined(f)
	m := f.manifest(joined)
	cells, err := f.selectShard(&m, x.Options().Shard)
	if err != nil {
		return exit.UsageError(fmt.Errorf("--shard: %w", err))
	}
	return f.execute(ctx, x, p, x.NewGateRun(m, cells), printResult)
}

// UpToDateResult returns the result of a gate for which HasNothingNewer is true.
func (f *Gate) UpToDateResult() report.GateResult {
	return report.GateResult{Decision: gate.UpToDate(f.Component, f.OldVersion, f.NewVersion)}
}

func (f *Gate) manifest(p *plan.Plan) campaign.Manifest {
	of := &campaign.GateSpec{Component: f.Component, OldVersion: f.OldVersion, NewVersion: f.NewVersion,
		OldQuery: f.oldQuery, NewQuery: f.newQuery,
		ManifestsPath: f.ManifestsPath, BaselinesDir: f.BaselinesDir, SearchCellCount: f.MaxSearchedScripts, Chaos: f.Chaos, Istio: f.Istio,
		Settings: f.Settings, Cases: f.Cases, SkipsUpgrade: f.SkipsUpgrade}
	return campaign.Manifest{Drill: f.Drill, Overrides: f.Overrides, Gate: of, Plan: p}
}

// gateOf returns the gate that started a campaign.
func gateOf(m *campaign.Manifest) Gate {
	var cases *campaign.CaseOptions
	if m.Gate.Cases != nil {
		cases = new(*m.Gate.Cases) // planning changes them
	}
	return Gate{
		Overrides: m.OverridesForResume(), Drill: m.Drill, Component: m.Gate.Component, OldVersion: m.Gate.OldVersion,
		NewVersion: m.Gate.NewVersion, oldQuery: m.Gate.OldQuery, newQuery: m.Gate.NewQuery,
		ManifestsPath: m.Gate.ManifestsPath, BaselinesDir: m.Gate.BaselinesDir,
		MaxSearchedScripts: m.Gate.SearchCellCount,
		Chaos:              m.Gate.Chaos, Istio: m.Gate.Istio, Settings: m.Gate.Settings, Cases: cases,
		SkipsUpgrade: m.Gate.SkipsUpgrade,
	}
}

// Resume runs what remains of a gate's campaign and prints the decision for all of its runs. It
// replaces f with the campaign's gate, but keeps the options that affect only the decision.
func (f *Gate) Resume(ctx context.Context, x *campaignrun.Executor, name string, printResult PrintGateFunc) error {
	given := *f
	var p GatePlan
	run, err := x.ResumeGateRun(ctx, name, func(c *campaign.Campaign) (joined *plan.Plan, err error) {
		*f = gateOf(&c.Manifest)
		if f.HasNothingNewer() {
			return nil, errors.New("the gate has no runs")
		}
		f.resumedCells = c.Plan.Cells
		f.Parallel = cmp.Or(given.Parallel, f.Parallel)
		f.addDecisionOptions(&given)
		if p, err = f.Plan(ctx); err != nil {
			return nil, err
		}
		joined = p.Combined(f)
		isStored := plan.Cell.IsRerun
		if hasEarlierCases(&c.Manifest) {
			f.Cases, isStored = c.Gate.Cases, isCase
			joined.Cells = slices.DeleteFunc(joined.Cells, isCase)
		}
		joined.Cells = append(joined.Cells, lists.Filter(c.Plan.Cells, isStored)...)
		return joined, nil
	})
	if err != nil && f.HasNothingNewer() {
		return printResult(f.UpToDateResult(), GateRuns{})
	} else if err != nil {
		return err
	}
	return f.execute(ctx, x, p, run, printResult)
}

// execute loads the baselines, runs the campaign with its reruns and sweeps, and decides from the runs.
func (f *Gate) execute(ctx context.Context, x *campaignrun.Executor, p GatePlan, run campaignrun.GateRun,
	printResult PrintGateFunc) error {
	sides := GateRuns{}
	if f.BaselinesDir != "" {
		old, err := resolve.LoadBaselines(ctx, "--baselines", f.BaselinesDir, f.Component, f.OldVersion, p.old)
		if err != nil {
			return err
		}
		warnOfOtherKubernetes(x.Stderr, old, p.old)
		sides[plan.SideOld] = old
	}
	removeClusters := func() []int { return nil }
	if slices.ContainsFunc(p.new.Cells, isCase) { // their reruns would otherwise wait for new clusters
		removeClusters = sync.OnceValue(x.KeepClusters(ctx))
		defer removeClusters()
	}
	return x.RunGate(ctx, run, func(m *campaign.Manifest, all []scheduler.Result, codes []int) error {
		f.campaignDir = x.CampaignDir()
		cases := CasesOf(m.Cells())
		others, err := addRuns(cases, all)
		if err == nil && len(codes) == 0 {
			var reruns []scheduler.Result
			reruns, codes, err = f.rerunCases(ctx, x, cases)
			all = append(all, reruns...)
		}
		codes = append(codes, removeClusters()...)
		sides.add(others)
		var swept []gate.CellResult
		var result report.GateResult
		if err == nil {
			var more []int
			swept, more, err = f.runSweeps(ctx, x, p)
			codes = append(codes, more...)
		}
		if err == nil {
			f.noteShard(m)
			result, err = f.Decide(sides, cases, codes, swept...)
		}
		if err != nil {
			x.WriteGatePage(all, nil, nil, nil)
			return err
		}
		x.WriteGatePage(all, &result, sides[plan.SideOld], sides[plan.SideNew])
		return printResult(result, sides)
	})
}

// warnOfOtherKubernetes warns if baselines come from a Kubernetes version that p does not use,
// because a difference could then be caused by Kubernetes.
func warnOfOtherKubernetes(stderr io.Writer, runs []report.RunData, p *plan.Plan) {
	for _, r := range runs {
		recorded := resolve.KubernetesVersion(r.Header)
		if !slices.ContainsFunc(p.Cells, func(c plan.Cell) bool { return c.Versions[scenario.Kubernetes] == recorded }) {
			progress.PrintError(stderr, fmt.Sprintf("warning: the baselines were recorded on Kubernetes %s, and this gate runs on %s; "+
				"to rule out Kubernetes as the cause of a difference, add --kubernetes %[1]s", recorded,
				p.Cells[0].Versions[scenario.Kubernetes]))
			return
		}
	}
}
