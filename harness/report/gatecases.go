package report

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/util/lists"
)

// describeCases states what the generated cases of a gate have exercised, and what they have not.
func (g GateResult) describeCases() []string {
	e := g.Exercised
	if e == nil {
		return nil
	}
	out := []string{fmt.Sprintf("Exercised: %d of %d features and %s, in %s of seed %d.", len(e.Features),
		len(e.Features)+len(e.MissingFeatures), count(e.Moves, "move"), count(e.Cases, "test case"), e.Seed)}
	if e.MissingMoves > 0 {
		out[0] += fmt.Sprintf(" Not compared: %s.", count(e.MissingMoves, "more move"))
	}
	if len(e.MissingFeatures) > 0 {
		out[0] += " -v lists the other features."
	}
	if n := lists.Count(g.Cells, func(c gate.CellResult) bool { return c.EndsEarly }); n > 0 {
		out[0] += " In " + count(n, "case") + ", neither version gets past the first move."
	}
	out = append(out, "Never exercised: "+strings.Join(e.Never, "; ")+".")
	if e.Races > 0 {
		out = append(out, "In "+count(e.Races, "case")+", two runs of one version differed, which is no failure.")
	}
	if first, ok := lists.Find(g.Cells, func(c gate.CellResult) bool { return c.IsUnfinished }); ok {
		out = append(out, fmt.Sprintf("To repeat one case, add --seed %d --case %d.", e.Seed, first.Case))
	}
	return out
}

// printMissingFeatures lists the features that no case has exercised to its end.
func (t *textWriter) printMissingFeatures(g GateResult) {
	if e := g.Exercised; e != nil && len(e.MissingFeatures) > 0 {
		t.separateParagraph("In no generated case: ", strings.Join(e.MissingFeatures, "; "))
	}
}
