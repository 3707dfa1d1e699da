package report

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// GateResult is the decision of an upgrade gate with the command's exit code.
type GateResult struct {
	gate.Decision
	Exit CommandExit
}

// A lead is the start of a gate's or a comparison's result, in every output format.
type lead struct {
	Label string
	// Tone is the run result whose colour the label takes.
	Tone     Word
	Sentence string
	// Details are further sentences, the most important first.
	Details  []string
	ExitLine string
}

// labelUnconfirmed is the result of a cell whose differences may be chance.
const labelUnconfirmed = "no confirmed change"

func (g GateResult) lead() lead {
	if m := onlyMesh(g.Comparison); m != nil {
		return g.meshLead(m)
	}
	out := g.decision()
	out.Details = slices.Concat(out.Details, g.causeSentences(), g.background())
	return out
}

// background returns what does not affect the decision: existing problems, counts and notes.
func (g GateResult) background() []string {
	return slices.Concat(g.resultCounts(), g.describeWorkloads(), g.describeCases(), g.existingProblems(),
		readinessNote(g.verdicts()), lists.Map(g.Notes, func(note string) string { return "Note: " + note }))
}

// decision returns the lead without causes and background.
func (g GateResult) decision() lead {
	if g.NothingNewer {
		return lead{Label: "UP TO DATE", Tone: WordSafe, ExitLine: g.Exit.Line("there is no upgrade to test, so nothing ran"),
			Sentence: fmt.Sprintf("%s %s: there is no newer release (the newest found is %s)", g.Component, g.OldVersion, g.NewVersion)}
	}
	out := lead{Label: "UNDECIDED", Tone: WordInconclusive}
	of := func(n int) string { return fmt.Sprintf("%d of %s", n, count(len(g.Cells), "test case")) }
	incomplete := lists.Filter(g.Cells, func(c gate.CellResult) bool { return c.IsIncomplete })
	var why, exitReason string
	switch {
	case g.Outcome == judge.Fail:
		var parts []string
		if has := g.countFailingChanges(); has != "" {
			parts = append(parts, "has "+has)
		}
		if n := len(g.drillCellsOf(gate.GuardRegression)); n > 0 {
			parts = append(parts, "is less safe in "+of(n))
		}
		if n := len(g.drillCellsOf(gate.UnpredictedChange)); n > 0 {
			parts = append(parts, "changed unexpectedly in "+of(n))
		}
		out.Label, out.Tone, why = "FAILED", WordUnsafe, "the new version "+strings.Join(parts, " and ")
		out.Details = g.firstFinding(g.drillCellsOf(gate.GuardRegression, gate.UnpredictedChange))
		if harmed := g.disrupted(); len(harmed) > 0 {
			out.Details = []string{fmt.Sprintf("The upgrade disrupted %s: %s.", gate.CountObjects(harmed), objectNames(harmed))}
		}
		exitReason = "the gate failed, because " + why
	case len(g.Cells) == 0:
		why = "no test case ran on both versions"
	case g.Outcome != judge.Pass && slices.ContainsFunc(g.Changes, changes.Entry.IsUndecided):
		why = "too few runs show " + count(lists.Count(g.Changes, changes.Entry.IsUndecided), "change") +
			" to rule out a race"
	case g.Outcome != judge.Pass:
		why = of(len(g.cellsOf(gate.Inconclusive))) + " gave no reliable result"
		out.Details = g.firstFinding(g.cellsOf(gate.Inconclusive))
	case g.Exit.Interrupted: // cells that ran on neither version are not in the decision
		why = "some test cases may not have run"
	case len(incomplete) > 0:
		out.Label, why = labelIncomplete, "nothing that was tested became worse, but the chaos sweep did not finish"
		out.Details = []string{fmt.Sprintf("Test case %s: %s.", incomplete[0].Cell, g.finding(incomplete[0]))}
		exitReason = "the upgrade made nothing worse in the cases that ran"
	case slices.ContainsFunc(g.Changes, isOnlyUnused):
		out.Label, out.Tone = "PASSED", WordSafe
		why = fmt.Sprintf("%s would fail the gate, but none of your Rollouts has the fields for that",
			count(lists.Count(g.Changes, isOnlyUnused), "change"))
		exitReason = "the gate passed, because every change that can affect your Rollouts is known or accepted"
	case slices.ContainsFunc(g.Changes, isAccepted):
		out.Label, out.Tone = "PASSED", WordSafe
		why = fmt.Sprintf("apart from %s, nothing became less safe or changed unexpectedly in %s",
			count(lists.Count(g.Changes, isAccepted), "accepted change"), count(len(g.Cells), "test case"))
		exitReason = "the gate passed, because every change is known or accepted"
	default:
		out.Label, out.Tone = "PASSED", WordSafe
		why = "nothing became less safe or changed unexpectedly in " + count(len(g.Cells), "test case")
		exitReason = "the gate passed, because the upgrade made nothing worse"
	}
	if e := g.Exercised; e != nil && e.MissingMoves > 0 && g.Outcome == judge.Pass {
		why += fmt.Sprintf("; %d of %s were not compared", e.MissingMoves, count(e.Moves+e.MissingMoves, "move"))
		exitReason = "the gate passed, because every change that it saw is known, accepted or in an unused feature"
	}
	out.Details = append(g.workloadSentences(), out.Details...)
	out.Sentence = fmt.Sprintf("%s %s → %s: %s", g.Component, g.OldVersion, g.NewVersion, why)
	out.ExitLine = g.Exit.Line(cmp.Or(exitReason, "the gate is undecided, because "+why))
	return out
}

// cellsOf returns the cells of the given classes, in the order of the classes.
func (g GateResult) cellsOf(classes ...gate.UpgradeEffect) []gate.CellResult {
	var out []gate.CellResult
	for _, class := range classes {
		out = append(out, lists.Filter(g.Cells, func(c gate.CellResult) bool { return c.Class == class })...)
	}
	return out
}

// cellsWorstFirst returns all cells, starting with those that fail the gate.
func (g GateResult) cellsWorstFirst() []gate.CellResult {
	return g.cellsOf(gate.GuardRegression, gate.UnpredictedChange, gate.Inconclusive, gate.PredictedChange, gate.Unchanged)
}

// drillCellsOf is like cellsOf without the cases that g.Changes describes.
func (g GateResult) drillCellsOf(classes ...gate.UpgradeEffect) []gate.CellResult {
	return lists.Filter(g.cellsOf(classes...), func(c gate.CellResult) bool { return c.Case == 0 })
}

// firstFinding describes the first of some cells: the effect on the workload if the new
// version is unsafe, and the reason for the class.
func (g GateResult) firstFinding(cells []gate.CellResult) []string {
	if len(cells) == 0 {
		return nil
	}
	finding := fmt.Sprintf("Test case %s: %s.", strings.TrimPrefix(cells[0].Cell, "case "),
		strings.TrimSuffix(text.Truncate(g.finding(cells[0]), maxFindingLength), "."))
	if h := worstHeadline(cells[0].Verdicts); h.Word == WordUnsafe && !g.isOldAsUnsafe(cells[0], h) {
		return []string{fmt.Sprintf("%s (on %s).", h.Sentence, g.NewVersion), finding}
	}
	return []string{finding}
}

// maxFindingLength keeps the first finding on one line of a log. The test case's section has all of it.
const maxFindingLength = 160

// isOldAsUnsafe reports whether the old version has the same result as h, and no guard got worse.
func (g GateResult) isOldAsUnsafe(c gate.CellResult, h Headline) bool {
	isWorse := func(d compare.Difference) bool { return d.Kind == compare.KindGuard && d.Worse }
	pair := g.pair(c)
	return worstHeadline(pair.A.Verdicts).Word == h.Word && !slices.ContainsFunc(pair.Differences, isWorse)
}

// existingProblems describes the problems that both versions have, which do not fail the gate.
func (g GateResult) existingProblems() []string {
	headlines := lists.Map(g.cellsOf(gate.PredictedChange, gate.Unchanged),
		func(c gate.CellResult) Headline { return worstHeadline(c.Verdicts) })
	var out []string
	if exceeded := lists.Filter(headlines, func(h Headline) bool { return h.Word == WordUnsafe }); len(exceeded) > 0 {
		out = append(out, fmt.Sprintf("Both versions exceed a safety limit in %s, which does not count against the upgrade. Example: %s.",
			count(len(exceeded), "test case"), exceeded[0].Sentence))
	}
	if n := lists.Count(headlines, func(h Headline) bool { return h.Mispredicted }); n > 0 {
		out = append(out, fmt.Sprintf("Reckon's prediction was wrong for both versions in %s, which does not count against the upgrade.",
			count(n, "test case")))
	}
	return out
}

// verdicts returns the verdicts of all runs on the new version.
func (g GateResult) verdicts() []judge.Verdict {
	return slices.Concat(lists.Map(g.Cells, func(c gate.CellResult) []judge.Verdict { return c.Verdicts })...)
}

// readinessNote returns scriptedReadinessNote if a run's headline has a duration that depends on
// simulated pods.
func readinessNote(vs []judge.Verdict) []string {
	if slices.ContainsFunc(vs, func(v judge.Verdict) bool { return HasScriptedReadiness(v) && len(exceededGuards(v)) > 0 }) {
		return []string{scriptedReadinessNote}
	}
	return nil
}

// resultCounts counts the cells by result, unless all have the same.
func (g GateResult) resultCounts() []string {
	labels := lists.Map(g.cellsWorstFirst(), g.label)
	parts := lists.Map(lists.Unique(labels), func(label string) string {
		return fmt.Sprintf("%d %s", lists.Count(labels, func(other string) bool { return other == label }), label)
	})
	if len(parts) < 2 {
		return nil
	}
	if len(g.Changes) > 0 {
		return []string{"Test cases, by their worst change: " + strings.Join(parts, ", ") + "."}
	}
	return []string{"Results: " + strings.Join(parts, ", ") + "."}
}

// pair returns the comparison of a cell's old and new runs. It is empty if they were not compared.
func (g GateResult) pair(c gate.CellResult) compare.CellPair {
	if c.PairIndex < 0 {
		return compare.CellPair{}
	}
	return g.Comparison.Cells[c.PairIndex]
}

// label returns the result of a cell. A cell with a possible difference is not called unchanged.
func (g GateResult) label(c gate.CellResult) string {
	if c.Class == gate.Unchanged && len(nonNumeric(g.pair(c).UnconfirmedDifferences)) > 0 {
		return labelUnconfirmed
	}
	return c.Class.Title()
}

// finding returns one line on how the upgrade affects a cell: the first reason for its class, or
// else what differs.
func (g GateResult) finding(c gate.CellResult) string {
	names := func(ds []compare.Difference) string {
		return text.JoinFirst(lists.Unique(lists.Map(ds, compare.Difference.Name)), briefNames, ", ")
	}
	var out string
	switch pair := g.pair(c); {
	case len(c.Reasons) > 0:
		out = firstReason(c.Reasons)
	case len(pair.BehaviourDifferences()) > 0:
		out = "differs in: " + names(pair.Differences)
	case len(nonNumeric(pair.UnconfirmedDifferences)) > 0:
		out = "too few runs to rule out chance: " + names(nonNumeric(pair.UnconfirmedDifferences))
	case len(pair.Differences) > 0:
		out = "only timing differs: " + names(pair.Differences)
	}
	if c.RepetitionsNeeded > 1 {
		out += fmt.Sprintf("; try --repeat %d", c.RepetitionsNeeded)
	}
	return out
}

// cellTable lists every cell with its result, worst first.
func (g GateResult) cellTable() judge.Table {
	t := judge.Table{Title: "Test cases", Head: []string{"Result", "Test case", "Details"}}
	if onlyMesh(g.Comparison) != nil { // the lead and the findings say it all
		return t
	}
	for _, c := range g.cellsWorstFirst() {
		t.Rows = append(t.Rows, []string{g.label(c), c.Cell, g.finding(c)})
	}
	return t
}

// changedCells returns the cells whose differences a report shows in detail.
func (g GateResult) changedCells() []gate.CellResult {
	return lists.Filter(g.cellsWorstFirst(), func(c gate.CellResult) bool { return isNoteworthy(g.pair(c)) })
}

// comparer returns a formatter that names the sides by their versions.
func (g GateResult) comparer() comparisonFormatter {
	return comparisonFormatter{g.Comparison, g.OldVersion, g.NewVersion}
}

// worstHeadline returns the headline of the run that needs the most attention, or a zero Headline
// if there are no runs.
func worstHeadline(vs []judge.Verdict) Headline {
	if len(vs) == 0 {
		return Headline{}
	}
	return slices.MinFunc(lists.Map(vs, HeadlineOf), func(a, b Headline) int { return a.Rank() - b.Rank() })
}
