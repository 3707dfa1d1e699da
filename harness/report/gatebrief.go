package report

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// Limits that keep a gate's result on one screen. What exceeds them is counted.
const (
	briefSections = 4
	briefCauses   = 6
	briefNames    = 5
	briefRows     = 3
)

// A cause is a group of objects on which an upgrade had the same effect, for the same reason.
type cause []judge.ObjectEffect

// causesOf groups the objects that were not untouched, worst first.
func causesOf(effects []judge.ObjectEffect) []cause {
	touched := lists.Filter(effects, func(e judge.ObjectEffect) bool { return e.Severity != judge.SeverityUntouched })
	groups := lists.GroupBy(touched, func(e judge.ObjectEffect) [3]string { return [3]string{e.Effect, e.Cause, e.Remedy} })
	return lists.Map(groups, func(group []judge.ObjectEffect) cause { return group })
}

// heading returns "3 StatefulSets restarted: shop/a, shop/b, shop/c".
func (c cause) heading() string {
	return fmt.Sprintf("%s %s: %s", gate.CountObjects(c), c[0].Effect, objectNames(c))
}

// explanation returns the reason and the remedy, as far as they are known.
func (c cause) explanation() []pair {
	return lists.Filter([]pair{{Name: "Why", Value: c[0].Cause}, {Name: "What to do", Value: c[0].Remedy}},
		func(p pair) bool { return p.Value != "" })
}

// objectNames lists the first objects, with their kinds if those differ.
func objectNames(effects []judge.ObjectEffect) string {
	isMixed := slices.ContainsFunc(effects, func(e judge.ObjectEffect) bool { return e.Kind != effects[0].Kind })
	names := lists.Map(effects, func(e judge.ObjectEffect) string {
		if isMixed {
			return e.Kind + " " + e.Name
		}
		return e.Name
	})
	return text.JoinFirst(lists.Unique(names), briefNames, ", ")
}

// disrupted returns the objects that were disrupted in cells that fail the gate.
func (g GateResult) disrupted() []judge.ObjectEffect {
	var out []judge.ObjectEffect
	for _, c := range g.cellsOf(gate.GuardRegression, gate.UnpredictedChange) {
		out = append(out, lists.Filter(c.Objects, func(e judge.ObjectEffect) bool { return e.Severity == judge.SeverityDisrupted })...)
	}
	return out
}

// causeSentences explains the first causes of disruptions, one in each item.
func (g GateResult) causeSentences() []string {
	causes := causesOf(g.disrupted())
	return lists.Map(causes[:min(len(causes), briefCauses)], func(c cause) string {
		parts := lists.Map(c.explanation(), func(p pair) string { return p.Name + ": " + p.Value })
		return strings.Join(append([]string{c.heading()}, parts...), ". ") + "."
	})
}

// printBriefGate prints the decision, what needs attention, and counts of the rest.
func (t *textWriter) printBriefGate(g GateResult) {
	t.lead(g.decision())
	t.printChanges(g)
	var others []gate.CellResult
	for _, c := range g.cellsWorstFirst() {
		switch pair := g.pair(c); {
		case c.Case > 0 && !c.IsUnfinished: // its changes say it all
		case len(c.Objects) > 0:
			t.printUpgrade(g, c)
		case pair.Mesh != nil:
			t.compared(g.comparer(), pair, strings.ToUpper(g.label(c)))
		case c.Class != gate.Unchanged || len(c.Reasons) > 0 || g.label(c) == labelUnconfirmed:
			others = append(others, c)
		}
	}
	sections := lists.GroupBy(others, func(c gate.CellResult) string { return g.label(c) + "\n" + strings.Join(g.briefFindings(c), "\n") })
	for _, cells := range sections[:min(len(sections), briefSections)] {
		t.printHeading(g.label(cells[0]), firstCellNames(cells))
		for _, line := range g.briefFindings(cells[0]) {
			t.paragraph(indent, line)
		}
		t.printProblems(cells[0])
	}
	for _, cells := range lists.GroupBy(slices.Concat(sections[min(len(sections), briefSections):]...), g.label) {
		t.printHeading(g.label(cells[0]), firstCellNames(cells))
		t.paragraph(indent, "-v shows the details.")
	}
	t.print("\n")
	for _, line := range append(g.background(), "-v, -o json and the HTML report list every test case, object and difference.") {
		t.paragraph("", line)
	}
}

func (t *textWriter) printHeading(label, subject string) {
	label = strings.ToUpper(label)
	t.print("\n")
	t.labeled(label, label, subject)
}

// firstCellNames lists the names of the first cells, and counts the others.
func firstCellNames(cells []gate.CellResult) string {
	return text.JoinFirst(lists.Map(cells, func(c gate.CellResult) string { return c.Cell }), briefNames, ", ")
}

// printUpgrade prints the result of an upgrade in place: the objects by cause, and then the counts.
func (t *textWriter) printUpgrade(g GateResult, c gate.CellResult) {
	label, causes := g.label(c), causesOf(c.Objects)
	if c.Class == gate.Unchanged { // objects may have changed without harm
		label = "passed"
	}
	t.printHeading(label, withNote("the upgrade under running workloads", c.Cell))
	for _, group := range causes[:min(len(causes), briefCauses)] {
		t.paragraph(indent, group.heading())
		for _, p := range group.explanation() {
			t.paragraph(indent+indent+p.Name+": ", p.Value)
		}
	}
	if len(causes) > briefCauses {
		t.paragraph(indent, fmt.Sprintf("Not shown: %s.", count(len(causes)-briefCauses, "more cause")))
	}
	for _, line := range g.briefFindings(c) {
		t.paragraph(indent, line)
	}
	t.printProblems(c)
}

// printProblems prints the start of a cell's tables that are not about effects, such as unreadable manifests.
func (t *textWriter) printProblems(c gate.CellResult) {
	for _, detail := range c.Details {
		if len(detail.Effects) == 0 {
			t.printDetail(c.Cell, detail, briefRows)
		}
	}
}

// briefFindings returns the first reasons for a cell's result, or else its first differences.
func (g GateResult) briefFindings(c gate.CellResult) []string {
	out := slices.Clone(c.Reasons)
	if len(out) == 0 {
		out = g.mainDifferences(g.pair(c))
	}
	if len(out) > briefRows {
		out = append(out[:briefRows], fmt.Sprintf("... and %d more", len(out)-briefRows))
	}
	if c.RepetitionsNeeded > 1 {
		out = append(out, fmt.Sprintf("Try --repeat %d.", c.RepetitionsNeeded))
	}
	return out
}

// mainDifferences describes how the versions differ, safety first. Differences in single series only
// repeat those in claims and guards, so they are left out if there are such.
func (g GateResult) mainDifferences(c compare.CellPair) []string {
	ofKind := func(kind compare.Kind) []compare.Difference {
		return lists.Filter(c.Differences, func(d compare.Difference) bool { return d.Kind == kind })
	}
	describe := func(d compare.Difference) string {
		line := fmt.Sprintf("%s: %s on %s, %s on %s", d.Name(), sideText(d.Kind, d.A), g.OldVersion, sideText(d.Kind, d.B), g.NewVersion)
		if d.Better {
			line += "; safer"
		}
		return line
	}
	if main := slices.Concat(ofKind(compare.KindGuard), ofKind(compare.KindClaim)); len(c.BehaviourDifferences()) > 0 && len(main) > 0 {
		return lists.Map(main, describe)
	}
	if len(c.BehaviourDifferences()) > 0 {
		return lists.Map(c.BehaviourDifferences(), describe)
	}
	return []string{"The values or the order of events differ, but there are too few runs to rule out chance" + runsNeededHint(g.Comparison)}
}
