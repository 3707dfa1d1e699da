package states

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
)

// problemsOf returns the panic, the stuck controller or the exceeded guards that every run has after move i.
func problemsOf(i int, before, after []Move) (out []Difference) {
	all := slices.Concat(before, after)
	add := func(object, field string) {
		c := Change{object, field, Unset, after[0].State[object][field]}
		isMissing := func(m Move) bool {
			value := m.State[object][field]
			return value == "" || object == ControllerObject && value != c.New
		}
		if slices.ContainsFunc(all, isMissing) {
			return
		}
		if c.New == recording.ControllerLoops && after[0].Rewritten != "" { // it tells the causes of loops apart
			c.New += ", and rewrites its " + after[0].Rewritten
		}
		out = append(out, Difference{Move: i, MoveName: after[0].Name, Changes: []Change{c},
			Runs: min(len(before), len(after))})
	}
	add(ControllerObject, FieldPanic)
	outcome := after[0].State[ControllerObject][FieldOutcome]
	if recording.EndsScript(outcome) && outcome != recording.RolloutRefused {
		add(ControllerObject, FieldOutcome)
	}
	for _, guard := range KeysOf(after[0].State[GuardsObject]) {
		add(GuardsObject, guard)
	}
	return out
}
