package trackrecord

import (
	"reckon.dev/reckon/harness/judge"
)

// A Label holds the title and unit under which a page shows a claim or guard.
type Label struct{ Title, Unit string }

// LabelOf returns the label of the claim or guard with the given ID. The title falls back to the ID.
// Pass the result of PredictedVerdict, because stored verdicts may have no titles.
func LabelOf(predicted judge.Verdict, id string) Label {
	for _, c := range predicted.Claims {
		if c.ID == id {
			return Label{c.Name(), c.DisplayUnit}
		}
	}
	for _, g := range predicted.Guards {
		if g.ID == id {
			return Label{g.Name(), g.Unit}
		}
	}
	return Label{Title: id}
}
