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
func WriteRunsMarkdown(w io.Writer, rs []RunData) error {
	var b strings.Builder
	if vs := Verdicts(rs); len(vs) > 1 {
		markdownSummary(&b, vs)
		markdownObserved(&b, vs)
	}
	for i, r := range rs {
		if i > 0 || len(rs) > 1 {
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

func markdownSummary(b *strings.Builder, vs []judge.Verdict) {
	fmt.Fprintf(b, "# %s\n\n", FormatRunTotals(vs))
	markdownRow(b, "Outcome", "Safety", "Scenario", "Cell", "Repetition", "Claims held", "Guards held")
	markdownRow(b, "---", "---", "---", "---", "---:", "---:", "---:")
	for _, v := range vs {
		a, c, g := ResultLabelsOf(v), tallyClaims(v), tallyGuards(v)
		markdownRow(b, markdownLabel(a.Predicted), markdownLabel(a.SafetyLabel), md(v.Scenario), md(v.Cell), fmt.Sprint(v.Repetition),
			fmt.Sprintf("%d of %d", c.held, c.all), fmt.Sprintf("%d of %d", g.held, g.all))
	}
}

// markdownLabel formats a result label for a Markdown table. All labels except "as predicted" and
// "safe" are bold.
func markdownLabel(word string) string {
	switch word {
	case "":
		return "-"
	case predicted, safe:
		return strings.ToUpper(word)
	}
	return "**" + strings.ToUpper(word) + "**"
}

func markdownRun(b *strings.Builder, r RunData) {
	v := r.Verdict
	fmt.Fprintf(b, "## %s: %s\n\n%s\n\n", ResultLabelsOf(v), md(v.Cell), md(runSentence(v)))
	fmt.Fprintf(b, "- Cell: %s\n- Versions: %s\n- Model: %s\n- Fidelity: %s\n",
		md(runName(v)), md(strings.Join(versions(v), ", ")), md(v.Model), md(fidelity(v)))
	if len(r.ChangedParams) > 0 {
		fmt.Fprintf(b, "- Parameters changed: %s\n", md(strings.Join(r.ChangedParams, " ")))
	}
	for _, e := range sourceEdits(v) {
		fmt.Fprintf(b, "- Edited before building: %s\n", md(e))
	}
	for _, n := range v.Notes {
		fmt.Fprintf(b, "- Note: %s\n", md(n))
	}
	if v.Outcome != judge.Pass {
		fmt.Fprintf(b, "\n%s:\n\n", whyTitle(v))
		for _, r := range v.Reasons {
			fmt.Fprintf(b, "- %s\n", md(r))
		}
	}
	markdownClaims(b, v)
	markdownGuards(b, r)
	markdownTraffic(b, v)
	markdownEvidence(b, v)
	markdownBasis(b, v)
	markdownBinaries(b, v)
}

func markdownClaims(b *strings.Builder, v judge.Verdict) {
	if len(v.Claims) == 0 {
		return
	}
	b.WriteString("\n")
	markdownRow(b, "Claim", "Predicted", "Observed", "Result")
	markdownRow(b, "---", "---", "---", "---")
	for _, c := range v.Claims {
		markdownRow(b, "**"+md(c.ID)+"**: "+md(c.Sentence), md(c.Predicted), md(c.Observed),
			boldUnlessHeld(c.Status, claimWord(c, v.Gate)))
	}
}

func markdownGuards(b *strings.Builder, r RunData) {
	v := r.Verdict
	if len(v.Guards) == 0 {
		return
	}
	b.WriteString("\n")
	markdownRow(b, "Guard", "Limit", "Predicted worst", "Observed worst", "Above for", "Result")
	markdownRow(b, "---", "---:", "---:", "---:", "---:", "---")
	for _, g := range v.Guards {
		markdownRow(b, "**"+md(g.ID)+"**: "+md(g.Sentence), number(g.Limit), optional(g.PredictedWorst), optional(g.Worst),
			formatSeconds(g.SecondsAboveLimit), boldUnlessHeld(g.Status, guardWord(g)))
	}
	meanings := r.guardExplanations()
	for _, g := range v.Guards {
		for _, m := range meanings[g.ID] {
			fmt.Fprintf(b, "\n> %s: %s\n", md(g.ID), md(m))
		}
	}
}

// markdownTraffic writes the weight disagreements, traffic statistics and claim detail tables.
func markdownTraffic(b *strings.Builder, v judge.Verdict) {
	for _, t := range trafficTables(v) {
		fmt.Fprintf(b, "\n%s:\n\n", md(t.Title))
		markdownTable(b, t)
	}
	for _, c := range v.Claims {
		if c.Detail != nil && len(c.Detail.Rows) > 0 {
			fmt.Fprintf(b, "\n<details><summary>%s: %s</summary>\n\n", md(c.ID), md(c.Detail.Title))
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
		text := fmt.Sprintf("- **%s**: %s", md(e.id), md(e.why))
		if e.atSec != nil {
			text += ", at " + formatRecordingTime(e.atSec)
		}
		if len(e.objects) > 0 {
			text += ", seen in " + md(formatObjectRefs(e.objects...))
		}
		out = append(out, text)
	}
	if len(out) > 0 {
		b.WriteString("\nWhat decided:\n\n" + strings.Join(out, "\n") + "\n")
	}
}

func markdownBasis(b *strings.Builder, v judge.Verdict) {
	var out []string
	for _, e := range evidenceOf(v) {
		for _, s := range e.basis {
			out = append(out, fmt.Sprintf("- %s: %s", md(e.id), md(s)))
		}
	}
	if len(out) > 0 {
		b.WriteString("\n<details><summary>What the predictions rest on</summary>\n\n" + strings.Join(out, "\n") + "\n\n</details>\n")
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
