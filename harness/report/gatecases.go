package report

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// describeCases states what the generated cases of a gate have exercised, and what they have not.
func (g GateResult) describeCases() []string {
	e := g.Exercised
	if e == nil {
		return nil
	}
	out := []string{fmt.Sprintf("Exercised: %d of %d features, in %s of seed %d. The versions agree after %s.",
		len(e.Features), len(e.Features)+len(e.MissingFeatures), count(e.Cases, "generated case"), e.Seed,
		count(e.Moves, "move"))}
	if missing := text.JoinFirst(e.MissingFeatures, briefNames, "; "); missing != "" {
		out = append(out, "Not exercised in this gate: "+missing+".")
	}
	out = append(out, "Never exercised: "+strings.Join(e.Never, "; ")+".")
	if e.Races > 0 {
		out = append(out, "In "+count(e.Races, "case")+", two runs of one version differed, which is no failure.")
	}
	first, ok := lists.Find(g.cellsWorstFirst(), func(c gate.CellResult) bool { return c.Case > 0 })
	if ok && first.Class != gate.Unchanged {
		out = append(out, fmt.Sprintf("To repeat one case, add --seed %d --case %d.", e.Seed, first.Case))
	}
	return out
}

// printCaseDetails prints the features and all reasons of the generated cases that need attention, and the
// features that no case had.
func (t *textWriter) printCaseDetails(g GateResult) {
	for _, c := range g.cellsWorstFirst() {
		if c.Case == 0 || c.Class == gate.Unchanged {
			continue
		}
		t.printHeading(g.label(c), []gate.CellResult{c})
		for _, reason := range c.Reasons {
			t.paragraph(indent, reason)
		}
		t.paragraph(indent+"Features: ", strings.Join(c.Features, "; "))
	}
	if e := g.Exercised; e != nil && len(e.MissingFeatures) > briefNames {
		t.separateParagraph("Not exercised: ", strings.Join(e.MissingFeatures, "; "))
	}
}
