package upgradegate

import (
	"encoding/json"
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/repeatable/casegen"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// An ending is how a fake controller ends a step.
type ending int

const (
	usual ending = iota
	losesLabel
	overloads
	panics
	// breaksRun ends the run, although the controller is not at fault.
	breaksRun
)

// A fakeController decides how the last move of a case ends.
type fakeController func(side plan.Side, made statescript.Params) ending

func (controller fakeController) run(cell plan.Cell, params statescript.Params) (r states.Run) {
	script, numbers := params.Script, cell.Follows.Steps
	if numbers == nil {
		for i := range script {
			numbers = append(numbers, i+1)
		}
	}
	for _, n := range numbers {
		s := states.Step{Move: recording.Move{Number: n, Phrase: script[n-1].String(),
			IsFollowing: cell.Follows.Cell != ""},
			After: states.State{"Rollout app": {"metadata.labels.a": "set"}, "Pod of app": {}}}
		s.Script, _ = json.Marshal(script[n-1])
		params.Script = script[:n]
		switch controller(cell.Role.Side, params) {
		case losesLabel:
			s.After["Rollout app"] = states.Fields{}
		case overloads:
			s.Breaches = []states.Breach{{Guarantee: states.LoadLimit, Detail: "overload", Size: 2}}
		case panics:
			s.Outcome, s.Breaches = recording.ControllerPanics, []states.Breach{{Guarantee: states.NoPanic, Size: 1}}
			s.After = states.State{states.ControllerObject: {states.FieldPanic: "nil map"}}
			if n == 1 && cell.Follows.Steps == nil {
				return states.Run{Steps: []states.Step{s}}
			}
		case breaksRun:
			r.Failure = "etcd failed"
			return r
		}
		r.Steps = append(r.Steps, s)
	}
	return r
}

// runGate runs cells and all that follow from them, and counts the runs.
func (controller fakeController) runGate(t *testing.T, f *Gate, cases []*Case,
	cells []plan.Cell) (report.GateResult, int) {
	t.Helper()
	o, err := f.changeOptions()
	if err != nil {
		t.Fatal(err)
	}
	runs := 0
	for ; len(cells) > 0; cells, _ = MoreRuns(cases, o, f.Cases.Count) {
		for _, cell := range slices.DeleteFunc(slices.Clone(cells), isUpgrade) {
			c := caseNumbered(cases, cell.Role.Case)
			if cell.Rerun.IsVariant {
				c = c.addVariant(paramsOf(cell))
			}
			c.addRun(cell, 1, controller.run(cell, c.Params))
			runs++
		}
	}
	result, err := f.Decide(GateRuns{}, cases, nil)
	if err != nil {
		t.Fatal(err)
	}
	return result, runs
}

// withFault loses a label on the new version, when a Rollout with a rollbackWindow is rolled back after an update.
var withFault fakeController = func(side plan.Side, made statescript.Params) ending {
	isUpdate := func(m statescript.Move) bool { return m.Name() == "update" }
	if side == plan.SideNew && made.Script[len(made.Script)-1].Name() == "roll back" &&
		slices.ContainsFunc(made.Script, isUpdate) && slices.Contains(casegen.FieldsOf(made), "rollbackWindow") {
		return losesLabel
	}
	return usual
}
