package upgradegate

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"reflect"
	"slices"

	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
)

// DecideRecorded decides from the recordings in dir. Both versions and the upgrade must have been recorded.
func (f *Gate) DecideRecorded(ctx context.Context, dir string, p GatePlan, printResult PrintGateFunc) error {
	cases := CasesOf(p.Combined(f).Cells)
	if err := f.addRecordedRuns(ctx, dir, cases); err != nil {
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

// HasGeneratedRuns reports whether dir holds a recording of a generated case.
func HasGeneratedRuns(dir string) bool {
	dirs, _ := resolve.FindRunDirs(dir) // loading the runs reports the error
	return slices.ContainsFunc(dirs, func(d engine.RunDir) bool {
		p, err := d.ReadPlan()
		return err == nil && slices.Contains(slices.Collect(maps.Values(generatedDrills)), p.Cell.Drill)
	})
}

// addRecordedRuns adds the runs in dir that have a case's versions, its objects and the start of its script.
func (f *Gate) addRecordedRuns(ctx context.Context, dir string, cases []*Case) error {
	if len(cases) == 0 {
		return nil
	}
	found := 0
	for _, version := range slices.Compact([]string{f.OldVersion, f.NewVersion}) {
		dirs, err := resolve.FindRunsOf(ctx, dir, f.Component, version)
		if err != nil {
			return err
		}
		for _, d := range dirs {
			p, err := d.ReadPlan()
			if err != nil && !errors.Is(err, fs.ErrNotExist) {
				return unusableRecording(d, err)
			}
			i := slices.IndexFunc(cases, func(c *Case) bool { return err == nil && c.isRunBy(p.Cell) })
			if i < 0 {
				continue
			}
			run, err := engine.Judge(d, engine.PredictFromHeader)
			if err == nil {
				err = cases[i].Add(p.Cell, &engine.RunResult{Dir: d, Run: run})
			}
			if err != nil {
				return unusableRecording(d, err)
			}
			found++
		}
	}
	if found == 0 && f.Cases != nil {
		return exit.UsageError(fmt.Errorf("--recorded: %s has no recording of these generated cases; pass the "+
			"--seed, --budget, --case and --kubernetes of that gate, or remove the flag to run them", dir))
	}
	return nil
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
