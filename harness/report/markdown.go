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
// tables diff well line by line.
func WriteRunsMarkdown(w io.Writer, rs []RunData) error { return WritePartialRunsMarkdown(w, rs, 0) }

// WritePartialRunsMarkdown is WriteRunsMarkdown for a campaign in which missing runs have no result.
func WritePartialRunsMarkdown(w io.Writer, rs []RunData, missing int) error {
	var b strings.Builder
	if vs := Verdicts(rs); len(vs) > 1 || missing > 0 {
		markdownSummary(&b, vs, missing)
		markdownObserved(&b, vs)
	}
	for _, r := range rs {
		if b.Len() > 0 {
			b.WriteString("\n")
		}
		if len(rs) > MaxDetailedRuns { // too slow for many runs: it repeats the prediction dozens of times
			r.DecisiveParams = nil
		}
		markdownRun(&b, r)
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func markdownSummary(b *strings.Builder, vs []judge.Verdict, missing int) {
	head := overviewOf(vs, missing)
	fmt.Fprintf(b, "# %s: %s\n", head.label, md(head.sentence))
	if len(vs) == 0 {
		return
	}
	fmt.Fprintf(b, "\n%s\n\n", md(strings.Join(head.details, " ")))
	markdownRow(b, "Result", "Cell", "Repetition", "What happened", "Claims matched")
	markdownRow(b, "---", "---", "---:", "---", "---:")
	for _, v := range vs {
		h, c := HeadlineOf(v), tallyClaims(v)
		label := h.Label()
		if needsAttention(v) {
			label = "**" + label + "**"
		}
		markdownRow(b, label, md(v.Cell), fmt.Sprint(v.Repetition), md(h.Sentence), fmt.Sprintf("%d of %d", c.held, c.all))
	}
}

func markdownRun(b *strings.Builder, r RunData) {
	v := r.Verdict
	h := HeadlineOf(v)
	fmt.Fprintf(b, "## %s: %s\n\n", h.Label(), md(h.Sentence))
	if text := strings.Join(lists.Unique([]string{caveat(v), PredictionSentence(v)}), " "); text != "" {
		fmt.Fprintf(b, "%s\n\n", md(strings.TrimSpace(text)))
	}
	fmt.Fprintf(b, "- Tested: %s\n- Cell: %s\n- Model: %s\n- Cluster: %s\n", md(setupLine(v)), md(runName(v)), md(v.Model), md(fidelity(v)))
	if len(r.ChangedParams) > 0 {
		fmt.Fprintf(b, "- Parameters changed: %s\n", md(strings.Join(r.ChangedParams, " ")))
	}
	for _, e := range sourceEdits(v) {
		fmt.Fprintf(b, "- Source edited before building: %s\n", md(e))
	}
	for _, r := range remarksOf(v) {
		fmt.Fprintf(b, "- %s: %s\n", r.label, md(r.text))
	}
	for _, n := range notesOf(v) {
		fmt.Fprintf(b, "- Note: %s\n", md(n))
	}
	if v.Outcome != judge.Pass {
		fmt.Fprintf(b, "\n%s:\n\n", whyTitle(v))
		for _, r := range v.Reasons {
			fmt.Fprintf(b, "- %s\n", md(r))
		}
	}
	markdownGuards(b, r)
	markdownRouting(b, v)
	markdownClaims(b, v)
	markdownTraffic(b, v)
	markdownEvidence(b, v)
	markdownSubstitutions(b, v)
	markdownBasis(b, v)
	markdownBinaries(b, v)
}

// markdownClaims writes the table of claims, folded if all of them matched.
func markdownClaims(b *strings.Builder, v judge.Verdict) {
	claims := tallyClaims(v)
	if claims.all == 0 {
		return
	}
	if claims.held == claims.all {
		fmt.Fprintf(b, "\n<details><summary>Claims about the controller (%d of %d matched)</summary>\n", claims.held, claims.all)
		defer b.WriteString("\n</details>\n")
	}
	b.WriteString("\n")
	markdownRow(b, "Claim", "Predicted", "Observed", "Result")
	markdownRow(b, "---", "---", "---", "---")
	for _, c := range v.Claims {
		predicted, observed := claimValues(c)
		markdownRow(b, markdownName(c.Name(), c.ID, c.Sentence), md(predicted), md(observed), boldUnlessHeld(c.Status, claimWord(c, v.Gate)))
	}
}

// markdownName formats the title, ID and statement of a claim or guard for a table cell.
func markdownName(title, id, sentence string) string {
	if title == id {
		return "**" + md(id) + "**: " + md(sentence)
	}
	return "**" + md(title) + "** (" + md(id) + "): " + md(sentence)
}

func markdownGuards(b *strings.Builder, r RunData) {
	v := r.Verdict
	if len(v.Guards) == 0 {
		return
	}
	b.WriteString("\n")
	markdownRow(b, "Safety", "Observed", "Limit", "Predicted", "Result")
	markdownRow(b, "---", "---:", "---:", "---:", "---")
	for _, g := range v.Guards {
		markdownRow(b, markdownName(g.Name(), g.ID, g.Sentence), md(FormatOptional(g.Worst, g.Unit)), md(FormatValue(g.Limit, g.Unit)),
			md(FormatOptional(g.PredictedWorst, g.Unit)), boldUnlessHeld(g.Status, guardOutcome(g)))
	}
	explanations := r.guardExplanations()
	for _, g := range v.Guards {
		for _, text := range slices.Concat(g.Notes, explanations[g.ID]) {
			fmt.Fprintf(b, "\n> %s: %s\n", md(g.Name()), md(text))
		}
	}
}

// markdownTraffic writes the weight disagreements, traffic statistics and claim detail tables.
func markdownTraffic(b *strings.Builder, v judge.Verdict) {
	for _, t := range slices.Concat(summaryTables(v), keyFigureTables(v), trafficTables(v), reconvergenceTables(v)) {
		fmt.Fprintf(b, "\n%s:\n\n", md(t.Title))
		markdownTable(b, t)
	}
	for _, c := range v.Claims {
		if c.Detail != nil && len(c.Detail.Rows) > 0 {
			fmt.Fprintf(b, "\n<details><summary>%s: %s</summary>\n\n", md(c.Name()), md(c.Detail.Title))
			markdownTable(b, *c.Detail)
			b.WriteString("\n</details>\n")
		}
	}
}

func markdownTable(b *strings.Builder, t judge.Table) {
	markdownRow(b, lists.Map(t.Head, md)...)
	markdownRow(b, slices.Repeat([]string{"---"}, len(t.Head))...)
	for _, row := range t.Rows {
		markdownRow(b, lists.Map(row, md)...)
	}
}

// boldUnlessHeld makes text bold unless the status is held.
func boldUnlessHeld(s judge.Status, text string) string {
	if s == judge.StatusHeld {
		return text
	}
	return "**" + text + "**"
}

// markdownEvidence lists the reason, time and objects of each broken or inconclusive result.
func markdownEvidence(b *strings.Builder, v judge.Verdict) {
	var out []string
	for _, e := range evidenceOf(v) {
		if e.status == judge.StatusHeld {
			continue
		}
		text := fmt.Sprintf("- **%s**: %s", md(e.title), md(e.why))
		if e.atSec != nil {
			text += ", at " + formatRecordingTime(e.atSec)
		}
		if len(e.objects) > 0 {
			text += ", seen in " + md(formatObjectRefs(e.objects...))
		}
		out = append(out, text)
	}
	if len(out) > 0 {
		b.WriteString("\nEvidence:\n\n" + strings.Join(out, "\n") + "\n")
	}
}

func markdownBasis(b *strings.Builder, v judge.Verdict) {
	var out []string
	for _, e := range evidenceOf(v) {
		for _, s := range e.basis {
			out = append(out, fmt.Sprintf("- %s: %s", md(e.title), md(s)))
		}
	}
	if len(out) > 0 {
		b.WriteString("\n<details><summary>Sources of the predictions</summary>\n\n" + strings.Join(out, "\n") + "\n\n</details>\n")
	}
}

func markdownBinaries(b *strings.Builder, v judge.Verdict) {
	if len(v.Components) == 0 {
		return
	}
	b.WriteString("\n<details><summary>Binaries</summary>\n\n")
	markdownRow(b, "Component", "Version", "Source", "Binary", "Digest")
	markdownRow(b, "---", "---", "---", "---", "---")
	for _, d := range binariesOf(v) {
		markdownRow(b, md(d.Component), md(d.Version), md(d.Source), md(d.Binary), md(d.Digest))
	}
	b.WriteString("\n</details>\n")
}

func markdownRow(b *strings.Builder, cells ...string) {
	b.WriteString("| " + strings.Join(cells, " | ") + " |\n")
}

// md escapes Markdown and HTML markup, including the pipe that would end a table cell.
func md(s string) string {
	valid := string([]rune(Sanitize(s))) // replaces each invalid UTF-8 byte with U+FFFD
	return escapeMentions(markdownEscaper.Replace(valid))
}

var markdownEscaper = strings.NewReplacer("|", `\|`, `\`, `\\`, "`", "\\`", "*", `\*`, "[", `\[`, "]", `\]`, "_", `\_`, "~", `\~`,
	"<", "&lt;", ">", "&gt;", "&", "&amp;")
