package trackrecord

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/workflow/plan"
)

const head = `# Track record

Public reports of what controllers do, and what real controllers were recorded doing in the cells of drills that show them. What was
seen is what was predicted, unless *predicted* says otherwise; of a cell that was not run it is today's model's word.
The commands use the drill's Kubernetes version. Each linked verdict names the version that it was recorded on.

Made of [public-issues.yaml](public-issues.yaml) and of the verdicts in [baselines](baselines/README.md) by ` + "`make track-record`" + `.

`

// NotRunLabel is the text shown for a cell without a committed recording.
const NotRunLabel = "not run"

// WriteIssuesPage writes the issues and their cells as Markdown. Cells without a recording are marked
// NotRunLabel.
func WriteIssuesPage(w io.Writer, issues []Issue, recorded []Baseline) error {
	var b strings.Builder
	b.WriteString(head)
	WriteTableHeader(&b, "Report", "What happens")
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

func (i Issue) write(b *strings.Builder, recorded []Baseline) error {
	fmt.Fprintf(b, "\n## %s\n\n[The report](%s): %s.\n\n- Bad: %s.\n- Good: %s.\n", i.short(), i.URL, i.Summary,
		i.AffectedVersion, i.UnaffectedVersion)
	if i.ContradictingSource != "" {
		fmt.Fprintf(b, "- The source says: %s.\n", i.ContradictingSource)
	}
	if len(i.ReproducingCells) == 0 {
		b.WriteString("\nNo drill shows it yet.\n")
		return nil
	}
	b.WriteString("\n")
	WriteTableHeader(b, "Cell", "Seen")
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
	runs := BaselinesForCell(r.cell, recorded)
	if len(runs) == 0 {
		predicted, err := PredictedVerdict(r.cell)
		if err != nil {
			return "", err
		}
		parts, err := describeResults(predicted, r.ClaimAndGuardIDs, false)
		return strings.Join(append([]string{NotRunLabel}, parts...), "; "), err
	}
	parts, err := describeResults(runs[0].Verdict, r.ClaimAndGuardIDs, true)
	return strings.Join(append(parts, link(runs)), "; "), err
}

// link returns a Markdown link to the first recording.
func link(runs []Baseline) string {
	text := fmt.Sprintf("[recorded](%s)", runs[0].Dir)
	if n := len(runs); n > 1 {
		text += fmt.Sprintf(", first of %d", n)
	}
	return text
}

// describeResults formats the observed value of each given claim and guard. It adds the prediction
// if that differs or the cell was not run.
func describeResults(v judge.Verdict, ids []string, ran bool) ([]string, error) {
	var out []string
	for _, id := range ids {
		claim := slices.IndexFunc(v.Claims, func(c judge.ClaimResult) bool { return c.ID == id })
		guard := slices.IndexFunc(v.Guards, func(g judge.GuardResult) bool { return g.ID == id })
		var observed, predicted string
		switch {
		case claim >= 0:
			c := v.Claims[claim]
			observed, predicted = c.Observed+statusSuffix(c.Status), c.Predicted
		case guard >= 0:
			observed, predicted = worst(v.Guards[guard]), expected(v.Guards[guard])
		default:
			return nil, fmt.Errorf("the verdict has no claim or guard %q", id)
		}
		switch {
		case !ran:
			observed = "predicted " + predicted
		case predicted != "" && !strings.HasPrefix(observed, predicted):
			observed += " (predicted " + predicted + ")"
		}
		out = append(out, EscapeTableCell(id+" "+observed))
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
func expected(g judge.GuardResult) string {
	if g.PredictedWorst == nil {
		return ""
	}
	return number(*g.PredictedWorst)
}

func worst(g judge.GuardResult) string {
	switch {
	case g.Worst == nil:
		return "nothing seen"
	case g.Status != judge.StatusBroken:
		return number(*g.Worst)
	}
	return fmt.Sprintf("%s, above %s for %s s", number(*g.Worst), number(g.Limit), number(g.SecondsAboveLimit))
}

// number prints a value without needless digits.
func number(v float64) string { return series.Number(v).String() }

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
