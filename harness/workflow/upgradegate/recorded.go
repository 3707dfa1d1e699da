package upgradegate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"reflect"
	"slices"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/parallel"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// DecideRecorded decides from the recordings in dir. Both versions and the upgrade must have been recorded.
func (f *Gate) DecideRecorded(ctx context.Context, dir string, p GatePlan, printResult PrintGateFunc) error {
	cells := p.Combined(f).Cells
	if earlier := f.findEarlierGate(dir, p.new.Drill); earlier != nil {
		cells, f.Cases = earlier.Plan.Cells, earlier.Gate.Cases
		p.upgrades = &plan.Plan{Drill: p.upgrades.Drill, Cells: lists.Filter(cells, isUpgrade)}
	}
	cases := CasesOf(cells)
	if err := f.addRecordedRuns(ctx, dir, cases, cells); err != nil {
		return err
	}
	sides := GateRuns{}
	for _, side := range []struct {
		name    plan.Side
		version string
		of      *plan.Plan
	}{
		{plan.SideOld, f.OldVersion, p.old},
		{plan.SideNew, f.NewVersion, p.new},
		{plan.SideUpgrade, f.OldVersion, p.upgrades},
	} {
		others := &plan.Plan{Drill: side.of.Drill, Cells: slices.DeleteFunc(slices.Clone(side.of.Cells), isCase)}
		if len(others.Cells) == 0 {
			continue
		}
		var err error
		sides[side.name], err = resolve.LoadBaselines(ctx, "--recorded", dir, f.Component, side.version, others)
		coded, isCoded := errors.AsType[*exit.Error](err)
		isMissing := isCoded && coded.Code == exit.CodeUsage // another recording must not replace a damaged one
		if isMissing && side.name == plan.SideUpgrade && f.Cases == nil {
			sides[side.name], err = f.loadPlainUpgrade(ctx, dir, err)
		}
		if err != nil {
			return err
		}
	}
	result, err := f.Decide(sides, cases, nil)
	if err != nil {
		return err
	}
	return printResult(result, sides)
}

// loadPlainUpgrade returns the runs of the upgrade without blameParams, as a drill or an earlier release records
// them. If dir has none, it returns notFound.
func (f *Gate) loadPlainUpgrade(ctx context.Context, dir string, notFound error) ([]report.RunData, error) {
	d, err := f.loadDrill()
	if err != nil {
		return nil, notFound
	}
	p, err := f.planUpgrade(d, nil)
	if err != nil {
		return nil, notFound
	}
	runs, err := resolve.LoadBaselines(ctx, "--recorded", dir, f.Component, f.OldVersion, p)
	if err != nil {
		return nil, notFound
	}
	return runs, nil
}

// findEarlierGate returns the latest campaign in dir that is this gate, if an earlier release has stored it.
func (f *Gate) findEarlierGate(dir, drill string) *campaign.Manifest {
	stored, _ := campaign.FindBelow(dir, func(m *campaign.Manifest) bool { // loading the runs reports the error
		g := m.Gate
		return g != nil && g.Component == f.Component && g.OldVersion == f.OldVersion && g.NewVersion == f.NewVersion &&
			g.Cases.SelectsAs(f.Cases) && m.Plan.Drill == drill
	})
	if len(stored) == 0 {
		return nil
	}
	latest := slices.MaxFunc(stored, func(a, b campaign.MergeInput) int { return a.StartTime.Compare(b.StartTime) })
	if !hasEarlierCases(latest.Manifest) {
		return nil
	}
	return latest.Manifest
}

// HasGeneratedRuns reports whether dir holds a recording of a generated case.
func HasGeneratedRuns(dir string) bool {
	dirs, _ := resolve.FindRunDirs(dir) // loading the runs reports the error
	return slices.ContainsFunc(dirs, func(d engine.RunDir) bool {
		p, err := d.ReadPlan()
		return err == nil && slices.Contains(slices.Collect(maps.Values(generatedDrills)), p.Cell.Drill)
	})
}

// addRecordedRuns adds the runs in dir that have a case's versions and parameters, in the order of their start. A
// run without a role gets that of the cell with its name.
func (f *Gate) addRecordedRuns(ctx context.Context, dir string, cases []*Case, cells []plan.Cell) error {
	if len(cases) == 0 {
		return nil
	}
	var dirs []engine.RunDir
	for _, version := range slices.Compact([]string{f.OldVersion, f.NewVersion}) {
		some, err := resolve.FindRunsOf(ctx, dir, f.Component, version)
		if err != nil {
			return err
		}
		dirs = append(dirs, some...)
	}
	slices.SortFunc(dirs, func(a, b engine.RunDir) int { // the name of a run begins with its time
		return cmp.Compare(filepath.Base(string(a)), filepath.Base(string(b)))
	})
	var results []scheduler.Result
	ignored := 0
	for _, d := range dirs {
		p, err := d.ReadPlan()
		if errors.Is(err, fs.ErrNotExist) {
			continue
		} else if err != nil {
			return unusableRecording(d, err)
		}
		planned, _ := lists.Find(cells, func(c plan.Cell) bool { return c.Name == p.Cell.Name })
		p.Cell.Role = cmp.Or(p.Cell.Role, planned.Role)
		if slices.ContainsFunc(cases, func(c *Case) bool { return c.isRunBy(p.Cell) }) {
			results = append(results, scheduler.Result{Cell: p.Cell, Outcome: &engine.RunResult{Dir: d}})
		} else if isCase(p.Cell) {
			ignored++
		}
	}
	if err := judgeAll(results); err != nil {
		return err
	}
	if ignored > 0 {
		f.notes = append(f.notes, fmt.Sprintf("this result leaves out %s of other cases in %s. To use them, pass %s.",
			plural.Count(ignored, "run"), dir, selectingFlags))
	}
	if len(results) == 0 && f.Cases != nil {
		return exit.UsageError(fmt.Errorf("--recorded: %s has no recording of these generated cases; pass %s, "+
			"or remove the flag to run them", dir, selectingFlags))
	}
	copies := lists.GroupBy(results, func(r scheduler.Result) string { return r.Outcome.Run.Header.RunID })
	_, err := addRuns(cases, lists.Map(copies, func(same []scheduler.Result) scheduler.Result { return same[0] }))
	return err
}

const selectingFlags = "the --manifests, --seed, --budget, --case and --kubernetes of that gate"

// judgeAll reads the recording of each result.
func judgeAll(results []scheduler.Result) error {
	errs := make([]error, len(results))
	parallel.For(len(results), func(i int) {
		run := results[i].Outcome
		var err error
		run.Run, err = engine.Judge(run.Dir, engine.PredictFromHeader)
		if recorded, planned := run.Run.Header.Cell, results[i].Cell.Name; err == nil && recorded != planned {
			err = fmt.Errorf("it is a run of %s, but the plan beside it names %s", recorded, planned)
		}
		if err != nil {
			errs[i] = unusableRecording(run.Dir, err)
		}
	})
	return cmp.Or(errs...)
}

// isRunBy reports whether a cell of another campaign ran the case, or its first moves.
func (c *Case) isRunBy(cell plan.Cell) bool {
	if cell.Role.Case != c.Number || !reflect.DeepEqual(cell.Versions, c.sideOf(cell).Cell.Versions) {
		return false
	}
	if cell.Rerun.IsVariant { // it counts only where its parameters are asked for
		return true
	}
	params := paramsOf(cell)
	params.Script = append(params.Script, c.Params.Script[min(len(params.Script), len(c.Params.Script)):]...)
	return reflect.DeepEqual(params, c.Params)
}
