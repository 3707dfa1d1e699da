package report

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// Limits that keep the changes of a release on one screen.
const (
	briefFailingChanges = 6
	briefMoves          = 8
	// maxListedChanges limits the fields that -v shows of a change's example. JSON has all.
	maxListedChanges = 20
)

func isAccepted(e changes.Entry) bool { return e.Accepted != "" }

// isOnlyUnused reports whether a change passes only because the user's workloads do not have its fields.
func isOnlyUnused(e changes.Entry) bool {
	wasUnused := e.IsUnused
	e.IsUnused = false
	return wasUnused && !e.IsExpected()
}

// A changeView is a change between two versions in the words of a report.
type changeView struct{ changes.Entry }

func viewsOf(entries ...[]changes.Entry) []changeView {
	return lists.Map(slices.Concat(entries...), func(e changes.Entry) changeView { return changeView{e} })
}

func (g GateResult) changeViews(keep func(changes.Entry) bool) []changeView {
	return viewsOf(lists.Filter(g.Changes, keep))
}

func isUnexpected(e changes.Entry) bool { return !e.IsExpected() }

// isShownInFull is also true for rare harm, which does not fail the gate.
func isShownInFull(e changes.Entry) bool {
	return !e.IsExpected() || e.Effect == changes.Intermittent && !isAccepted(e)
}

func (c changeView) label() string {
	if c.IsUndecided() {
		return string(c.Effect) + " (not confirmed)"
	}
	return string(c.Effect)
}

// origin says whether the change is known or accepted.
func (c changeView) origin() string {
	switch {
	case c.Accepted != "":
		return "accepted: " + c.Accepted
	case c.Known == nil && c.Effect == changes.Existing:
		return "not a known problem"
	case c.Known == nil:
		return "not a known change"
	case c.Effect == changes.Existing:
		return strings.TrimSuffix("a known problem, "+c.Known.Reference, ", ")
	case c.Known.Reference == "":
		return "since " + c.Known.Release + ", unexplained"
	}
	return fmt.Sprintf("since %s, %s", c.Known.Release, c.Known.Reference)
}

// needs lists the fields that must all be set.
func (c changeView) needs() string { return strings.Join(c.Needs, "; and ") }

// measured describes the harm of a known change, whose summary has no figure.
func (c changeView) measured() string {
	if c.Known == nil || c.Effect != changes.LessSafe {
		return ""
	}
	return changes.Describe(c.Example)
}

// facts returns what a user needs to act on the change, apart from the command.
func (c changeView) facts() []pair {
	out := []pair{{Name: "Guarantee", Value: c.guarantee()}, {Name: "Measured", Value: c.measured()},
		{Name: "Matters", Value: c.Caution}, {Name: "Trigger", Value: c.Trigger}, {Name: "Needs", Value: c.needs()},
		{Name: "Affects", Value: briefList(c.Workloads)}, {Name: "May affect", Value: briefList(c.MayAffect)}}
	if c.Known == nil {
		out = append(out, pair{Name: "Differs", Value: c.fields()}, pair{Name: "Moves", Value: c.script()})
	}
	if c.IsUnused {
		out = append(out, pair{Name: "Affects", Value: "none of your Rollouts"})
	}
	out = append(out, pair{Name: "Seen in", Value: c.runs()}, pair{Name: "Origin", Value: c.origin()})
	return lists.Filter(out, func(p pair) bool { return p.Value != "" })
}

// fields names the first differences of a change whose summary gives only its harm.
func (c changeView) fields() string {
	if c.Guarantee == "" || len(c.Example.Changes) == 0 || c.Example.Changes[0].Object == states.GuardsObject {
		return ""
	}
	return changes.DescribeFields(c.Example)
}

func (c changeView) guarantee() string {
	if c.Guarantee == "" {
		return ""
	}
	return fmt.Sprintf("%s (%s)", c.Guarantee.Promise(), c.Guarantee)
}

// runs says how many runs have shown a change that is in doubt, or that only some show.
func (c changeView) runs() string {
	switch {
	case !c.IsSteady():
		harm := c.Example.Harm[0]
		return fmt.Sprintf("%d of %s of the new version, and none of %d of the old one", harm.Shown,
			count(harm.NewRuns, "run"), harm.OldRuns)
	case c.IsUndecided():
		return fmt.Sprintf("%s of each version; a change needs %d", count(c.Example.Runs, "run"), c.Example.RunsNeeded)
	}
	return ""
}

func (c changeView) factLines() []string {
	lines := lists.Map(c.facts(), func(p pair) string { return p.Name + ": " + p.Value })
	if c.Command == nil {
		return lines
	}
	return append(lines, "Reproduce: "+strings.Join(c.command(), " "))
}

// script returns the moves that lead to the change, without the start of a long script.
func (c changeView) script() string {
	if skipped := len(c.Script) - briefMoves; skipped > 1 {
		return fmt.Sprintf("%s that end with %s", count(len(c.Script), "move"), strings.Join(c.Script[skipped:], ", "))
	}
	return strings.Join(c.Script, ", ")
}

func (c changeView) command() []string { return lists.Map(c.Command, findings.ShellQuote) }

// countFailingChanges returns a phrase such as "1 less safe change and 2 unexpected changes", or "".
func (g GateResult) countFailingChanges() string {
	failing := g.changeViews(changes.Entry.Fails)
	lessSafe := lists.Count(failing, func(c changeView) bool { return c.Effect == changes.LessSafe })
	var parts []string
	if lessSafe > 0 {
		parts = append(parts, count(lessSafe, "less safe change"))
	}
	if n := len(failing) - lessSafe; n > 0 {
		parts = append(parts, count(n, "unexpected change"))
	}
	return strings.Join(parts, " and ")
}

// printChanges prints the changes that need attention in full, and the expected ones in a sentence each.
func (t *textWriter) printChanges(g GateResult) {
	open := g.changeViews(isShownInFull)
	if t.o.Verbose {
		open = viewsOf(g.Changes)
	}
	for i, c := range open {
		t.print("\n")
		if i == briefFailingChanges && !t.o.Verbose {
			t.paragraph("", fmt.Sprintf("Not shown: %s; -v lists all.", count(len(open)-i, "more change")))
			break
		}
		t.printChange(c)
	}
	if slices.ContainsFunc(g.Changes, isUnexpected) {
		t.separateParagraph("", "To let a change pass, add --accept 'ID: REASON', or list it in an --accept-file.")
	}
	if !t.o.Verbose {
		t.printExpectedChanges(g)
	}
	t.printExistingProblems(g)
}

func (t *textWriter) printExpectedChanges(g GateResult) {
	t.printChangeList("Accepted changes:", g.changeViews(isAccepted))
	t.printChangeList("Known changes, with their pull requests:", g.changeViews(func(e changes.Entry) bool {
		return e.IsExpected() && !isAccepted(e) && !e.IsUnused && e.Known != nil
	}))
	t.printChangeList("Other changes that do not fail a gate:", g.changeViews(func(e changes.Entry) bool {
		return !isShownInFull(e) && !isAccepted(e) && !e.IsUnused && e.Known == nil
	}))
	t.printChangeList("Changes in features that none of your Rollouts uses:", g.changeViews(func(e changes.Entry) bool {
		return !isAccepted(e) && e.IsUnused
	}))
}

// printExistingProblems prints the new problems of both versions, and those of the user's workloads. It counts the
// others, unless the output is verbose.
func (t *textWriter) printExistingProblems(g GateResult) {
	var known []string
	for _, c := range viewsOf(g.Problems) {
		if c.Known == nil || len(c.Workloads) > 0 || t.o.Verbose {
			t.print("\n")
			t.printChange(c)
		} else {
			known = append(known, c.ID)
		}
	}
	if len(known) > 0 {
		t.separateParagraph("", "Existing problems, which both versions have: "+briefList(known)+"; -v describes them.")
	}
}

func (t *textWriter) printChangeList(title string, all []changeView) {
	width := 0
	for _, c := range all {
		width = max(width, len(c.label()))
	}
	for i, c := range all {
		if i == 0 {
			t.separateParagraph("", title)
		}
		t.paragraph(fmt.Sprintf("%s%-*s%s", indent, width, c.label(), columnGap), c.oneLine())
	}
}

func (c changeView) oneLine() string {
	out := strings.TrimSpace(c.Summary+" "+c.Caution) + " (" + c.shortOrigin() + ")"
	if len(c.Workloads) > 0 {
		out += " Affects " + text.JoinFirst(c.Workloads, 2, ", ") + "."
	}
	return out
}

func (c changeView) shortOrigin() string {
	switch {
	case c.Accepted != "":
		return c.ID + ": " + c.Accepted
	case c.Known == nil && c.Needs == nil:
		return c.ID
	case c.Known == nil:
		return c.ID + ", which needs " + c.needs()
	case c.Known.Reference != "":
		return "#" + path.Base(c.Known.Reference)
	}
	return c.origin()
}

func (t *textWriter) printChange(c changeView) {
	t.labeled(strings.ToUpper(gate.ClassOf(c.Entry).Title()), strings.ToUpper(c.label()),
		fmt.Sprintf("%s, in %s", c.ID, count(len(c.Cases), "test case")))
	t.paragraph(indent, c.Summary)
	for _, p := range c.facts() {
		t.paragraph(indent+p.Name+": ", p.Value)
	}
	if c.Command != nil {
		t.command(indent+"Reproduce: ", c.command())
	}
	if t.o.Verbose && c.Effect != changes.Existing {
		for _, change := range c.Example.Changes[:min(len(c.Example.Changes), maxListedChanges)] {
			t.paragraph(indent+"- ", changes.DescribeChange(change))
		}
	}
}

// changeTable lists all changes and problems, for Markdown and HTML.
func (g GateResult) changeTable() judge.Table {
	out := judge.Table{Title: "Changes", Head: []string{"Effect", "Change", "Needs", "Origin", "Cases", "ID"}}
	for _, c := range viewsOf(g.Changes, g.Problems) {
		summary := strings.Join(strings.Fields(c.Summary+" "+c.Caution+" "+c.measured()), " ")
		if c.IsUnused {
			summary += " None of your Rollouts has the fields that it needs."
		}
		cases := strings.Join(lists.Map(c.Cases, strconv.Itoa), ", ")
		out.Rows = append(out.Rows, []string{c.label(), summary, c.needs(), c.origin(), cases, c.ID})
	}
	return out
}

// factTable describes a change that needs attention, for Markdown and HTML.
func (c changeView) factTable() judge.Table {
	verdict := "Does not fail the gate"
	if c.Fails() {
		verdict = "Fails the gate"
	} else if c.IsUndecided() {
		verdict = "Leaves the gate undecided"
	}
	out := judge.Table{Title: verdict + ": " + c.ID, Head: []string{"Effect", c.label()},
		Rows: [][]string{{"Change", c.Summary}}}
	for _, p := range c.facts() {
		out.Rows = append(out.Rows, []string{p.Name, p.Value})
	}
	if c.Command != nil {
		out.Rows = append(out.Rows, []string{"Reproduce", strings.Join(c.command(), " ")})
	}
	return out
}

func (g GateResult) changeTables() []judge.Table {
	isNew := func(e changes.Entry) bool { return e.Known == nil }
	open := viewsOf(lists.Filter(g.Changes, isShownInFull), lists.Filter(g.Problems, isNew))
	all := slices.Concat([]judge.Table{g.workloadTable()}, lists.Map(open, changeView.factTable),
		[]judge.Table{g.changeTable()})
	return lists.Filter(all, func(t judge.Table) bool { return len(t.Rows) > 0 })
}
