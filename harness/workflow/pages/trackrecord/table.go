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

// NotRun is the text shown for a cell without a committed recording.
const NotRun = "not run"

// Write writes the issues and their cells as Markdown. Cells without a recording are marked NotRun.
func Write(w io.Writer, issues []Issue, recorded []Recorded) error {
	var b strings.Builder
	b.WriteString(head)
	Row(&b, "Report", "What happens")
	Rule(&b, 2)
	for _, issue := range issues {
		Row(&b, fmt.Sprintf("[%s](#%s)", issue.short(), issue.anchor()), Escaped(issue.About))
	}
	for _, issue := range issues {
		if err := issue.write(&b, recorded); err != nil {
			return fmt.Errorf("%s: %w", issue.URL, err)
		}
	}
	_, err := io.WriteString(w, b.String())
	return err
}

func (i Issue) write(b *strings.Builder, recorded []Recorded) error {
	fmt.Fprintf(b, "\n## %s\n\n[The report](%s): %s.\n\n- Bad: %s.\n- Good: %s.\n", i.short(), i.URL, i.About, i.Bad, i.Good)
	if i.Source != "" {
		fmt.Fprintf(b, "- The source says: %s.\n", i.Source)
	}
	if len(i.Runs) == 0 {
		b.WriteString("\nNo drill shows it yet.\n")
		return nil
	}
	b.WriteString("\n")
	Row(b, "Cell", "Seen")
	Rule(b, 2)
	var commands []string
	for _, run := range i.Runs {
		seen, err := run.seen(recorded)
		if err != nil {
			return fmt.Errorf("cell %s: %w", run.Cell, err)
		}
		Row(b, Escaped(run.cell.Name), seen)
		command, err := Command(run.cell)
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
func (r Run) seen(recorded []Recorded) (string, error) {
	runs := Of(r.cell, recorded)
	if len(runs) == 0 {
		told, err := Foretold(r.cell)
		if err != nil {
			return "", err
		}
		parts, err := words(told, r.Shows, false)
		return strings.Join(append([]string{NotRun}, parts...), "; "), err
	}
	parts, err := words(runs[0].Verdict, r.Shows, true)
	return strings.Join(append(parts, link(runs)), "; "), err
}

// link returns a Markdown link to the first recording.
func link(runs []Recorded) string {
	text := fmt.Sprintf("[recorded](%s)", runs[0].Dir)
	if n := len(runs); n > 1 {
		text += fmt.Sprintf(", first of %d", n)
	}
	return text
}

// describeResults formats the observed value of each given claim and guard. It adds the prediction
// if that differs or the cell was not run.
func words(v judge.Verdict, ids []string, ran bool) ([]string, error) {
	var out []string
	for _, id := range ids {
		claim := slices.IndexFunc(v.Claims, func(c judge.ClaimResult) bool { return c.ID == id })
		guard := slices.IndexFunc(v.Guards, func(g judge.GuardResult) bool { return g.ID == id })
		var seen, predicted string
		switch {
		case claim >= 0:
			c := v.Claims[claim]
			seen, predicted = c.Observed+unless(c.Status), c.Predicted
		case guard >= 0:
			seen, predicted = worst(v.Guards[guard]), expected(v.Guards[guard])
		default:
			return nil, fmt.Errorf("the verdict has no claim or guard %q", id)
		}
		switch {
		case !ran:
			seen = "predicted " + predicted
		case predicted != "" && !strings.HasPrefix(seen, predicted):
			seen += " (predicted " + predicted + ")"
		}
		out = append(out, Escaped(id+" "+seen))
	}
	return out, nil
}

// statusSuffix returns the status in bold for a claim that did not hold, and "" otherwise.
func unless(s judge.Status) string {
	if s == judge.Held {
		return ""
	}
	return " **" + strings.ToUpper(string(s)) + "**"
}

// expected returns a guard's predicted worst value, or "".
func expected(g judge.GuardResult) string {
	if g.Expected == nil {
		return ""
	}
	return number(*g.Expected)
}

func worst(g judge.GuardResult) string {
	switch {
	case g.Worst == nil:
		return "nothing seen"
	case g.Status != judge.Broken:
		return number(*g.Worst)
	}
	return fmt.Sprintf("%s, above %s for %s s", number(*g.Worst), number(g.Limit), number(g.AboveSec))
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

// Link returns a Markdown link to the issue's section in the track record.
func (i Issue) Link() string {
	return fmt.Sprintf("[#%s](track-record.md#%s)", path.Base(i.URL), i.anchor())
}

// HasCell reports whether c is one of the cells that reproduce the issue.
func (i Issue) Has(c plan.Cell) bool {
	return slices.ContainsFunc(i.Runs, func(r Run) bool { return r.cell.Drill == c.Drill && r.cell.Name == c.Name })
}
