package compare

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
)

// racingSeries returns the series whose intermediate values differ between two runs of one version:
// those that the prediction lists, and those that are derived from them.
func racingSeries(p judge.Prediction) map[string]bool {
	out := map[string]bool{}
	for _, name := range slices.Concat(p.RacingSeries, p.SteppedSeries) {
		out[name] = true
	}
	for _, d := range p.SeriesDefinitions { // a definition follows its inputs
		if d.Derive != nil && slices.ContainsFunc(d.Derive.Inputs, func(input string) bool { return out[input] }) {
			out[d.Name] = true
		}
	}
	return out
}

// differsOnlyByRace reports whether the series is a racing count, and has the same first and last value in
// all runs. A stepped series must also take the same first step.
func (h *trajectoryComparer) differsOnlyByRace(name string) bool {
	fixed := func(t trajectory) []string {
		values := t.values[name]
		if len(values) == 0 {
			return nil
		}
		head := 1
		if slices.Contains(t.stepped, name) {
			head = min(2, len(values))
		}
		return slices.Concat(values[:head], values[len(values)-1:])
	}
	want := fixed(h.a[0])
	_, isCount := h.a[0].highest[name]
	return isCount && !slices.ContainsFunc(h.both(), func(t trajectory) bool { return !t.racing[name] || !slices.Equal(fixed(t), want) })
}

// isRacing reports whether the position of a transition among the others is a matter of chance.
func (t trajectory) isRacing(tr transition) bool {
	values := t.values[tr.series]
	isFirstStep := slices.Contains(t.stepped, tr.series) && len(values) > 1 && tr == transition{tr.series, values[1], 1}
	return t.racing[tr.series] && !isFirstStep
}

// isPunctual reports whether a transition is recorded when its cause happens. A script starts a step some time
// after it has seen a state, while the controller goes on, and a batched status follows its pods late.
func (t trajectory) isPunctual(tr transition) bool {
	return tr.series != stepSeries && !t.at[tr].isBatched
}
