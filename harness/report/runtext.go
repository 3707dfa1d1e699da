package report

import (
	"io"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// MaxDetailedRuns is the maximum number of runs that are all printed in full. With more, each run
// gets one line, and only those that need attention are printed in full.
const MaxDetailedRuns = 5

// WriteRunsText writes the runs for a terminal. Colour only repeats information that is also in the
// text.
func WriteRunsText(w io.Writer, rs []RunData, o TextOptions) error {
	t := newTextWriter(w, o)
	t.repeated = slices.ContainsFunc(rs, func(r RunData) bool { return r.Verdict.Repetition > 1 })
	several := len(rs) > 1 || o.RunsWithoutVerdict > 0
	if several {
		t.lead(overviewOf(Verdicts(rs), o.RunsWithoutVerdict))
	}
	if len(rs) > 1 {
		t.runList(rs)
	}
	brief := len(rs) > MaxDetailedRuns && !o.Verbose
	for _, r := range rs {
		if brief && !needsAttention(r.Verdict) {
			continue
		}
		if several {
			t.print("\n")
		}
		if brief { // too slow for many runs: it repeats the prediction dozens of times
			r.DecisiveParams = nil
		}
		t.run(r)
	}
	return t.err
}

// needsAttention reports whether the run did not pass, has a broken claim, a broken guard or a warning,
// or was predicted to be unsafe.
func needsAttention(v judge.Verdict) bool {
	return v.Outcome != judge.Pass || tallyGuards(v).broken+tallyClaims(v).broken > 0 || IsSafeAgainstPrediction(v) ||
		len(warningsOf(v)) > 0 || v.Application != nil && len(v.Application.Causes) > 0
}

// runList writes one row per run.
func (t *textWriter) runList(rs []RunData) {
	tab := &table{columns: []column{{"RESULT", false}, {"CELL", true}, {"WHAT HAPPENED", true}}}
	if t.repeated {
		tab.columns = slices.Insert(tab.columns, 2, column{"REPETITION", false})
	}
	for _, r := range rs {
		h := HeadlineOf(r.Verdict)
		row := []string{h.Label(), r.Verdict.Cell, h.Sentence}
		if t.repeated {
			row = slices.Insert(row, 2, strconv.Itoa(r.Verdict.Repetition))
		}
		tab.add(row...)
	}
	t.print("\n")
	defer t.widenForLogs()()
	t.paintedTable(tab, indent, 0)
}

func (t *textWriter) run(r RunData) {
	v := r.Verdict
	h := HeadlineOf(v)
	t.lead(lead{Label: h.Label(), Sentence: h.Sentence, Details: []string{caveat(v), setupLine(v)}})
	t.setup(r)
	t.dataTables(summaryTables(v))
	t.guards(r)
	t.keyFigures(v)
	t.routing(v)
	t.claims(v)
	t.traffic(v)
	t.reasons(v)
	t.evidence(v)
	t.substitutions(v)
}

// setup writes the rest of what was tested, and the notes that limit the result.
func (t *textWriter) setup(r RunData) {
	v := r.Verdict
	if t.repeated || t.o.Verbose {
		t.paragraph(indent+"Cell: ", runName(v))
	} else if v.Cell != v.Scenario {
		t.paragraph(indent+"Cell: ", v.Cell)
	}
	if len(r.ChangedParams) > 0 {
		t.paragraph(indent+"Parameters: ", strings.Join(r.ChangedParams, " "))
	}
	for _, e := range lists.Unique(sourceEdits(v)) {
		// Every local build has the edit that binds to loopback, and it cannot affect a result.
		if t.o.Verbose || !strings.Contains(e, "loopback") {
			t.paragraph(indent+"Source edited: ", e)
		}
	}
	if t.o.Verbose || !HasScriptedReadiness(v) {
		t.paragraph(indent+"Cluster: ", fidelity(v))
	}
	if t.o.Verbose {
		t.paragraph(indent+"Versions: ", strings.Join(versions(v), ", "))
		t.paragraph(indent+"Model: ", v.Model)
		t.paragraph(indent+"Recording: ", count(int(v.RecordCount), "record")+" over "+FormatDuration(v.DurationSec))
	}
	if state := finalState(v); state != "" {
		t.paragraph(indent+"Final state: ", state)
	}
	for _, r := range remarksOf(v) {
		t.paragraph(indent+r.label+": ", r.text)
	}
	for _, n := range notesOf(v) {
		t.paragraph(indent+"Note: ", n)
	}
}

func (t *textWriter) guards(r RunData) {
	v := r.Verdict
	if len(v.Guards) == 0 || isUnusable(v) && !t.o.Verbose {
		return
	}
	tab := &table{columns: []column{{"SAFETY", true}, {"OBSERVED", true}, {"LIMIT", true}, {"PREDICTED", true}, {"RESULT", false}}}
	for _, g := range v.Guards {
		tab.add(t.name(g.Name(), g.ID), FormatOptional(g.Worst, g.Unit), FormatValue(g.Limit, g.Unit),
			FormatOptional(g.PredictedWorst, g.Unit), guardOutcome(g))
	}
	t.table(tab)
	explanations := r.guardExplanations()
	var lines []string
	for _, g := range v.Guards {
		if !t.o.Verbose && g.Status != judge.StatusBroken && tallyGuards(v).broken > 0 {
			delete(explanations, g.ID) // how to break a limit that held would distract from the fix
		}
		for _, text := range slices.Concat(g.Notes, explanations[g.ID]) {
			lines = append(lines, g.Name()+": "+text)
		}
	}
	if len(lines) > 0 {
		t.print("\n")
	}
	for _, line := range lines {
		t.paragraph(indent+"- ", line)
	}
}

// keyFigures writes the weights, pod counts and times to reconverge.
func (t *textWriter) keyFigures(v judge.Verdict) {
	for _, data := range keyFigureTables(v) {
		t.print("\n")
		t.paintedTable(newTable([]column{{"FIGURE", true}, {"OBSERVED", true}, {"PREDICTED", true}}, data.Rows), indent)
	}
}

// isUnusable reports whether the test environment or the application failed, so that the run's values mean nothing.
func isUnusable(v judge.Verdict) bool {
	return HeadlineOf(v).Word == WordInvalid || v.Application.HasNotStarted()
}

// name returns the title of a claim or guard. Verbose output adds the ID, which drill files and JSON use.
func (t *textWriter) name(title, id string) string {
	if t.o.Verbose && title != id {
		return title + " (" + id + ")"
	}
	return title
}

// claims writes how well the run was predicted, and lists the claims that did not match.
func (t *textWriter) claims(v judge.Verdict) {
	shown := v.Claims
	if !t.o.Verbose {
		shown = lists.Filter(shown, func(c judge.ClaimResult) bool { return c.Status != judge.StatusHeld && v.Outcome != judge.Invalid })
	}
	if text := PredictionSentence(v); text != "" && !isSurprising(v) {
		if len(shown) < len(v.Claims) && v.Outcome != judge.Invalid {
			text += " Use -v to list all claims."
		}
		t.separateParagraph(indent, text)
	}
	if len(shown) == 0 {
		return
	}
	tab := &table{columns: []column{{"CLAIM", true}, {"PREDICTED", true}, {"OBSERVED", true}, {"RESULT", false}}}
	for _, c := range shown {
		predicted, observed := claimValues(c)
		tab.add(t.name(c.Name(), c.ID), predicted, observed, claimWord(c, v.Gate))
	}
	t.table(tab)
}

// maxUnwrappedCell is the width, in runes, up to which a column is never wrapped.
const maxUnwrappedCell = 14

// traffic writes the weight disagreements, the traffic statistics and, if verbose, the times to reconverge.
func (t *textWriter) traffic(v judge.Verdict) {
	tables := trafficTables(v)
	if t.o.Verbose {
		tables = append(tables, reconvergenceTables(v)...)
	}
	t.dataTables(tables)
}

// summaryTables returns the scenario's own table of outcomes, if it has one.
func summaryTables(v judge.Verdict) []judge.Table {
	if v.Summary.Table == nil || isUnusable(v) {
		return nil
	}
	return []judge.Table{*v.Summary.Table}
}

func (t *textWriter) dataTables(tables []judge.Table) {
	defer t.widenForLogs()()
	for _, data := range tables {
		tab := newTable(nil, data.Rows)
		for i, head := range data.Head {
			long := slices.ContainsFunc(data.Rows, func(row []string) bool { return utf8.RuneCountInString(row[i]) > maxUnwrappedCell })
			tab.columns = append(tab.columns, column{Sanitize(strings.ToUpper(head)), long})
		}
		t.separateParagraph(indent, data.Title)
		t.paintedTable(tab, indent)
	}
}

// reasons lists the faults of an invalid run, unless its headline already says everything.
func (t *textWriter) reasons(v judge.Verdict) {
	if !isUnusable(v) || !strings.Contains(strings.Join(v.Reasons, "\n"), "\n") {
		return
	}
	t.print("\n%s%s:\n", indent, whyTitle(v))
	for _, r := range v.Reasons {
		t.paragraph(indent+"- ", r)
	}
}

// maxExplainedClaims limits the evidence that is printed by default. One early difference from the
// prediction usually makes many claims wrong.
const maxExplainedClaims = 3

// evidence explains each claim and guard that did not hold: its statement, its basis and the object
// versions that decided it. A limit that was exceeded as predicted needs no explanation by default.
func (t *textWriter) evidence(v judge.Verdict) {
	const lead = indent + indent
	if !t.o.Verbose {
		if v.Outcome == judge.Invalid || isUnusable(v) {
			return
		}
		v.Guards = lists.Filter(v.Guards, func(g judge.GuardResult) bool { return g.Status == judge.Inconclusive || brokeUnexpectedly(g) })
		v.Claims = lists.Filter(v.Claims, func(c judge.ClaimResult) bool { return c.Status != judge.StatusHeld })
		if more := len(v.Claims) - maxExplainedClaims; more > 1 {
			v.Claims = v.Claims[:maxExplainedClaims]
			defer t.print("\n%sUse -v to explain the other %d claims.\n", indent, more)
		}
	}
	for _, e := range evidenceOf(v) {
		if e.status == judge.StatusHeld {
			continue
		}
		t.separateParagraph(indent, t.name(e.title, e.id)+": "+e.sentence)
		t.paragraph(lead+"Reason:  ", e.why)
		if e.atSec != nil {
			t.print("%sTime:    %s (%s)\n", lead, formatRecordingTime(e.atSec), count(e.samples, "sample"))
		}
		if len(e.objects) > 0 {
			t.paragraph(lead+"Objects: ", formatObjectRefs(e.objects...))
		}
		for _, b := range e.basis {
			t.paragraph(lead+"Source:  ", b)
		}
	}
}
