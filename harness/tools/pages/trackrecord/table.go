package trackrecord

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/workflow/plan"
)

const head = `# Track record

Ten public bugs, each with one command that reproduces it on the real controller. [All reports](#all-reports) follow.

The report of a run starts with what happened. A bug that Reckon predicts does not fail the run unless the controller panics; add
` + "`--fail-on unsafe`" + ` to fail when a safety limit is exceeded.
`

const allReportsHead = `
## All reports

Each section below lists the test cases (cells) that reproduce one report, their recorded results, and the commands to run them again.

- Reckon's prediction follows a result in parentheses if it is a range or a different value.
- A number in bold exceeded its safety limit.
- A cell marked "not run" has no recording and shows only the prediction.
- Arrows show how a value changed over time.
- v1, v2 and v3 are successive revisions of the test application. Traffic targets and Service versions show them as 1, 2 and 3.
- The commands use the drill's Kubernetes version. Each linked recording states the version that it ran on.

` + "`make track-record`" + ` generates this page from [public-issues.yaml](public-issues.yaml)
and the [recordings](baselines/README.md).

`

// NotRunLabel is the text shown for a cell without a committed recording.
const NotRunLabel = "not run"

// WriteIssuesPage writes the issues and their cells as Markdown. Cells without a recording are marked
// NotRunLabel.
func WriteIssuesPage(w io.Writer, issues []Issue, recorded []Baseline) error {
	var b strings.Builder
	b.WriteString(head)
	if err := writeFeatured(&b, issues); err != nil {
		return err
	}
	b.WriteString(allReportsHead)
	WriteTableHeader(&b, "Report", "Problem")
	for _, issue := range issues {
		WriteTableRow(&b, fmt.Sprintf("[%s](#%s)", issue.short(), issue.anchor()), EscapeTableCell(issue.Summary))
	}
	for _, issue := range issues {
		if err := issue.write(&b, recorded); err != nil {
			return fmt.Errorf("%s: %w", issue.URL, err)
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

// writeFeatured writes the issue and the command of each featured cell.
func writeFeatured(b *strings.Builder, issues []Issue) error {
	for _, issue := range issues {
		for _, run := range issue.ReproducingCells {
			if !run.IsFeatured {
				continue
			}
			command, err := ReproduceCommand(run.cell)
			if err != nil {
				return fmt.Errorf("%s: cell %s: %w", issue.URL, run.Cell, err)
			}
			fmt.Fprintf(b, "\n**[%s](#%s):** %s.\n\n```sh\n%s\n```\n", issue.short(), issue.anchor(), issue.Summary,
				command)
		}
	}
	return nil
}

func (i Issue) write(b *strings.Builder, recorded []Baseline) error {
	fmt.Fprintf(b, "\n## %s\n\n[Reported problem](%s): %s.\n\n- Reported as affected: %s.\n- Reported as not affected: %s.\n",
		i.short(), i.URL, i.Summary, i.AffectedVersion, i.UnaffectedVersion)
	if i.ContradictingSource != "" {
		fmt.Fprintf(b, "- According to the source code: %s.\n", i.ContradictingSource)
	}
	if len(i.ReproducingCells) == 0 {
		b.WriteString("\nNo drill reproduces this report yet.\n")
		return nil
	}
	b.WriteString("\n")
	WriteTableHeader(b, "Cell", "Result")
	var commands []string
	for _, run := range i.ReproducingCells {
		observed, err := run.describe(recorded)
		if err != nil {
			return fmt.Errorf("cell %s: %w", run.Cell, err)
		}
		WriteTableRow(b, EscapeTableCell(run.cell.Name), observed)
		command, err := ReproduceCommand(run.cell)
		if err != nil {
			return fmt.Errorf("cell %s: %w", run.Cell, err)
		}
		commands = append(commands, command)
	}
	fmt.Fprintf(b, "\n```sh\n%s\n```\n", strings.Join(commands, "\n"))
	return nil
}

// describe returns a cell's observed results with a link to the recording, or its prediction if it
// was not run.
func (r IssueCell) describe(recorded []Baseline) (string, error) {
	predicted, err := PredictedVerdict(r.cell)
	if err != nil {
		return "", err
	}
	runs := BaselinesForCell(r.cell, recorded)
	if len(runs) == 0 {
		parts, err := describeResults(predicted, predicted, r.ClaimAndGuardIDs, false)
		return strings.Join(append([]string{NotRunLabel}, parts...), "; "), err
	}
	parts, err := describeResults(runs[0].Verdict, predicted, r.ClaimAndGuardIDs, true)
	return strings.Join(append(parts, link(runs)), "; "), err
}

// link returns a Markdown link to the first recording.
func link(runs []Baseline) string {
	text := fmt.Sprintf("[recording](%s)", runs[0].Dir)
	if n := len(runs); n > 1 {
		text += fmt.Sprintf(" (first of %d runs)", n)
	}
	return text
}

// describeResults formats the observed value of each given claim and guard of v, with the titles and
// units from labels. It adds the prediction if that differs or the cell was not run.
func describeResults(v, labels judge.Verdict, ids []string, ran bool) ([]string, error) {
	var out []string
	for _, id := range ids {
		claim := slices.IndexFunc(v.Claims, func(c judge.ClaimResult) bool { return c.ID == id })
		guard := slices.IndexFunc(v.Guards, func(g judge.GuardResult) bool { return g.ID == id })
		label := LabelOf(labels, id)
		var observed, predicted string
		switch {
		case claim >= 0:
			c := v.Claims[claim]
			observed = judge.FormatClaimValue(c.Observed, label.Unit) + statusSuffix(c.Status)
			predicted = judge.FormatClaimValue(c.Predicted, label.Unit)
		case guard >= 0:
			observed, predicted = worst(v.Guards[guard], label.Unit), expected(v.Guards[guard], label.Unit)
		default:
			return nil, fmt.Errorf("the verdict has no claim or guard %q", id)
		}
		switch {
		case !ran:
			observed = "predicted " + predicted
		case predicted != "" && !strings.HasPrefix(strings.TrimPrefix(observed, "**"), predicted):
			observed += " (predicted " + predicted + ")"
		}
		out = append(out, EscapeTableCell(label.Title+": "+observed))
	}
	return out, nil
}

// statusSuffix returns the status in bold for a claim that did not hold, and "" otherwise.
func statusSuffix(s judge.Status) string {
	if s == judge.StatusHeld {
		return ""
	}
	return " **" + strings.ToUpper(string(s)) + "**"
}

// expected returns a guard's predicted worst value, or "".
func expected(g judge.GuardResult, unit string) string {
	if g.PredictedWorst == nil {
		return ""
	}
	return judge.FormatValue(*g.PredictedWorst, unit)
}

// worst returns a guard's worst observed value, in bold and with its duration if it exceeded the limit.
func worst(g judge.GuardResult, unit string) string {
	switch {
	case g.Worst == nil:
		return "no data"
	case g.Status != judge.StatusBroken:
		return judge.FormatValue(*g.Worst, unit)
	}
	value, duration := judge.FormatValue(*g.Worst, unit), judge.FormatValue(g.SecondsAboveLimit, "s")
	if unit == judge.UnitYesNo {
		return fmt.Sprintf("**%s** for %s", value, duration)
	}
	return fmt.Sprintf("**%s**, above the limit of %s for %s", value, judge.FormatValue(g.Limit, unit), duration)
}

// short returns the issue as owner/name#number.
func (i Issue) short() string {
	name := strings.TrimPrefix(i.URL, "https://github.com/")
	for _, kind := range []string{"/issues/", "/pull/"} {
		name = strings.Replace(name, kind, "#", 1)
	}
	return name
}

// anchor returns the anchor of the issue's heading.
func (i Issue) anchor() string {
	return strings.NewReplacer("/", "", "#", "").Replace(strings.ToLower(i.short()))
}

// MarkdownLink returns a Markdown link to the issue's section in the track record.
func (i Issue) MarkdownLink() string {
	return fmt.Sprintf("[#%s](track-record.md#%s)", path.Base(i.URL), i.anchor())
}

// HasCell reports whether c is one of the cells that reproduce the issue.
func (i Issue) HasCell(c plan.Cell) bool {
	return slices.ContainsFunc(i.ReproducingCells, func(r IssueCell) bool { return r.cell.Drill == c.Drill && r.cell.Name == c.Name })
}

// EscapeTableCell escapes text for a Markdown table cell.
func EscapeTableCell(text string) string {
	return strings.NewReplacer("|", `\|`, "\n", " ").Replace(text)
}

// WriteTableRow writes one row of a Markdown table. It does not escape the cells.
func WriteTableRow(b *strings.Builder, cells ...string) {
	b.WriteString("| " + strings.Join(cells, " | ") + " |\n")
}

// WriteTableHeader writes the column titles of a Markdown table and the separator below them.
func WriteTableHeader(b *strings.Builder, titles ...string) {
	WriteTableRow(b, titles...)
	b.WriteString("|" + strings.Repeat(" --- |", len(titles)) + "\n")
}
