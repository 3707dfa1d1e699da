package upgradegate

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/repeatable/casegen"
)

// runWithFault returns a run in which the new version loses a label at the first "wait" after an "update" of a
// Rollout that has a rollbackWindow.
func runWithFault(cell plan.Cell, isNew bool) states.Run {
	params := paramsOf(cell)
	r := states.Run{Moves: []states.Move{{State: states.State{}}}}
	label, isUpdated := "set", false
	for i, m := range params.Script {
		isUpdated = isUpdated || m.Keyword == "update"
		if isNew && isUpdated && m.Wait != nil && slices.Contains(casegen.FieldsOf(params), "rollbackWindow") {
			label = states.Unset
		}
		state := states.State{"Rollout app": {"metadata.labels.a": label}, "Pod of app": {}}
		r.Moves = append(r.Moves, states.Move{Name: fmt.Sprint(i+1, ": ", m), State: state})
	}
	return r
}

// runWithFaultUntilDone runs cells and all that follow from them. It counts the latter.
func runWithFaultUntilDone(t *testing.T, f *Gate, cases []*Case, cells []plan.Cell) (runs int) {
	t.Helper()
	o, err := f.changeOptions()
	if err != nil {
		t.Fatal(err)
	}
	for ; len(cells) > 0; runs += len(cells) {
		for _, c := range cases {
			for _, cell := range slices.DeleteFunc(slices.Clone(cells), func(cell plan.Cell) bool {
				return cell.Role.Case != c.Number
			}) {
				target := c
				if cell.Rerun.IsVariant {
					target = c.addVariant(paramsOf(cell))
				}
				side := target.sideOf(cell)
				side.Runs = append(side.Runs, runWithFault(cell, side == &target.New))
			}
		}
		cells, _ = MoreRuns(cases, o, f.Cases.Count)
	}
	return runs
}

func TestAChangeIsShrunkToItsCause(t *testing.T) {
	t.Parallel()
	f, p := planCases(t, campaign.CaseOptions{Seed: 1, Count: 26})
	f.campaignDir = t.TempDir()
	cases := CasesOf(p.Cells)
	runs := runWithFaultUntilDone(t, f, cases, p.Cells)
	result, err := f.Decide(GateRuns{}, cases, nil)
	if err != nil || len(result.Changes) != 1 {
		t.Fatalf("got %+v, %v; want one change", result.Changes, err)
	}
	e := result.Changes[0]
	if !e.Fails() || len(e.Script) != 3 || !slices.Equal(e.Needs, []string{"rollbackWindow"}) || runs > 120 {
		t.Errorf("got the script %q and the needs %q after %d more runs", e.Script, e.Needs, runs)
	}
	file := e.Command[slices.Index(e.Command, "--drill")+1]
	text, err := os.ReadFile(file)
	if err == nil {
		_, err = drills.Load(file, text)
	}
	if err != nil {
		t.Fatal(err)
	}
	again := &Gate{Component: f.Component, OldVersion: f.OldVersion, NewVersion: f.NewVersion, Drill: file}
	planned, err := again.Plan(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	joined := planned.Combined(again)
	got := CasesOf(joined.Cells)
	if len(got) != 1 || len(got[0].Params.Objects) != 1 {
		t.Errorf("the saved drill is not one case with one object:\n%s", text)
	}
}
