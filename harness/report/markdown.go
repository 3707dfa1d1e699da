package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/lists"
)

// WriteRunsMarkdown writes the runs for a pull request, a job summary or a committed baseline. Its
// tables diff well line by line. missing is the number of runs that have no result.
func WriteRunsMarkdown(w io.Writer, rs []RunData, missing int) error {
	var m markdownWriter
	if vs := Verdicts(rs); len(vs) > 1 || missing > 0 {
		m.summary(vs, missing)
		m.observed(vs)
	}
	for _, r := range rs {
		if len(rs) > MaxDetailedRuns { // too slow for many runs: it repeats the prediction dozens of times
			r.DecisiveParams = nil
		}
		m.run(r)
	}
	return m.writeTo(w)
}

func (m *markdownWriter) summary(vs []judge.Verdict, missing int) {
	head := overviewOf(vs, missing)
	m.block("# %s: %s", head.Label, md(head.Sentence))
	if len(vs) == 0 {
		return
	}
	m.paragraph(strings.Join(head.Details, " "))
	m.tableHead([]string{"Result", "Cell", "Repetition", "What happened", "Claims matched"}, 2, 4)
	for _, v := range vs {
		h, c := HeadlineOf(v), tallyClaims(v)
		label := h.Label()
		if needsAttention(v) {
			label = "**" + label + "**"
		}
		m.row(label, md(v.Cell), fmt.Sprint(v.Repetition), md(h.Sentence), fmt.Sprintf("%d of %d", c.held, c.all))
	}
}

func (m *markdownWriter) run(r RunData) {
	v := r.Verdict
	h := HeadlineOf(v)
	m.block("## %s: %s", h.Label(), md(h.Sentence))
	if text := strings.Join(lists.Unique([]string{caveat(v), PredictionSentence(v)}), " "); text != "" {
		m.paragraph(strings.TrimSpace(text))
	}
	m.block("- Tested: %s\n- Cell: %s\n- Model: %s\n- Cluster: %s", md(setupLine(v)), md(runName(v)), md(v.Model), md(fidelity(v)))
	if len(r.ChangedParams) > 0 {
		m.item("Parameters changed: %s", md(strings.Join(r.ChangedParams, " ")))
	}
	for _, e := range sourceEdits(v) {
		m.item("Source edited before building: %s", md(e))
	}
	for _, r := range remarksOf(v) {
		m.item("%s: %s", r.label, md(r.text))
	}
	for _, n := range notesOf(v) {
		m.item("Note: %s", md(n))
	}
	if v.Outcome != judge.Pass {
		m.list(whyTitle(v)+":", lists.Map(v.Reasons, md)...)
	}
	m.guards(r)
	m.routing(v)
	m.claims(v)
	m.traffic(v)
	m.evidence(v)
	m.substitutions(v)
	m.basis(v)
	m.binaries(v)
}

// claims writes the table of claims, folded if all of them matched.
func (m *markdownWriter) claims(v judge.Verdict) {
	claims := tallyClaims(v)
	if claims.all == 0 {
		return
	}
	if claims.held == claims.all {
		m.block("<details><summary>Claims about the controller (%d of %d matched)</summary>", claims.held, claims.all)
		defer m.block("</details>")
	}
	m.tableHead([]string{"Claim", "Predicted", "Observed", "Result"})
	for _, c := range v.Claims {
		predicted, observed := claimValues(c)
		m.row(markdownName(c.Name(), c.ID, c.Sentence), md(predicted), md(observed), boldUnlessHeld(c.Status, claimWord(c, v.Gate)))
	}
}

// markdownName formats the title, ID and statement of a claim or guard for a table cell.
func markdownName(title, id, sentence string) string {
	if title == id {
		return "**" + md(id) + "**: " + md(sentence)
	}
	return "**" + md(title) + "** (" + md(id) + "): " + md(sentence)
}

func (m *markdownWriter) guards(r RunData) {
	v := r.Verdict
	if len(v.Guards) == 0 {
		return
	}
	m.tableHead([]string{"Safety", "Observed", "Limit", "Predicted", "Result"}, 1, 2, 3)
	for _, g := range v.Guards {
		m.row(markdownName(g.Name(), g.ID, g.Sentence), md(FormatOptional(g.Worst, g.Unit)), md(FormatValue(g.Limit, g.Unit)),
			md(FormatOptional(g.PredictedWorst, g.Unit)), boldUnlessHeld(g.Status, guardOutcome(g)))
	}
	explanations := r.guardExplanations()
	for _, g := range v.Guards {
		for _, text := range slices.Concat(g.Notes, explanations[g.ID]) {
			m.block("> %s: %s", md(g.Name()), md(text))
		}
	}
}

// traffic writes the weight disagreements, traffic statistics and claim detail tables.
func (m *markdownWriter) traffic(v judge.Verdict) {
	for _, t := range slices.Concat(summaryTables(v), keyFigureTables(v), trafficTables(v), reconvergenceTables(v)) {
		m.block("%s:", md(t.Title))
		m.table(t)
	}
	for _, c := range v.Claims {
		if c.Detail != nil && len(c.Detail.Rows) > 0 {
			m.foldedTable(md(c.Name())+": "+md(c.Detail.Title), *c.Detail)
		}
	}
}

// boldUnlessHeld makes text bold unless the status is held.
func boldUnlessHeld(s judge.Status, text string) string {
	if s == judge.StatusHeld {
		return text
	}
	return "**" + text + "**"
}

// evidence lists the reason, time and objects of each broken or inconclusive result.
func (m *markdownWriter) evidence(v judge.Verdict) {
	var out []string
	for _, e := range evidenceOf(v) {
		if e.status == judge.StatusHeld {
			continue
		}
		text := fmt.Sprintf("**%s**: %s", md(e.title), md(e.why))
		if e.atSec != nil {
			text += ", at " + formatRecordingTime(e.atSec)
		}
		if len(e.objects) > 0 {
			text += ", seen in " + md(formatObjectRefs(e.objects...))
		}
		out = append(out, text)
	}
	m.optionalList("Evidence:", out)
}

func (m *markdownWriter) basis(v judge.Verdict) {
	var out []string
	for _, e := range evidenceOf(v) {
		for _, s := range e.basis {
			out = append(out, md(e.title)+": "+md(s))
		}
	}
	if len(out) > 0 {
		m.list("<details><summary>Sources of the predictions</summary>", out...)
		m.block("</details>")
	}
}

func (m *markdownWriter) binaries(v judge.Verdict) {
	if len(v.Components) == 0 {
		return
	}
	t := judge.Table{Head: []string{"Component", "Version", "Source", "Binary", "Digest"}}
	for _, d := range binariesOf(v) {
		t.Rows = append(t.Rows, []string{d.Component, d.Version, d.Source, d.Binary, d.Digest})
	}
	m.foldedTable("Binaries", t)
}
