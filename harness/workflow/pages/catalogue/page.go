package catalogue

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"maps"
	"path"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/pages/trackrecord"
	"reckon.dev/reckon/scenarios"
)

const head = `# What %[1]s does, by version

Look for the scenario, then for the cell, then for your version.

- *all* versions do the same, or each has its line. The words are ids of claims, which [the scenario's page](../docs/scenarios.md) explains, and what was seen.
- A guard in bold, such as **overload 20**, is the worst value where it is above the limit: an outcome that is unsafe.
- A number such as #3941 leads to the public report that the cell shows.
- Real controllers were recorded doing it, as predicted, unless a line says otherwise.

Made of [%[2]s](%[2]s) and of the verdicts in [baselines](baselines/README.md) by ` + "`make track-record`" + `.

`

// titles holds the components' display names.
var titles = map[string]string{scenario.ArgoRollouts: "Argo Rollouts", scenario.Kubernetes: "Kubernetes"}

// page is a catalogue with the results of its cells.
type page struct {
	*Catalogue
	lines  map[string]rowResults // by drill and row
	issues []trackrecord.Issue
}

// WriteMarkdown writes the catalogue as Markdown, with links to the issues that its cells reproduce. It
// fails if a mismatch has no explanation or an explanation has no mismatch.
func (c *Catalogue) WriteMarkdown(w io.Writer, recorded []trackrecord.Baseline, issues []trackrecord.Issue) error {
	p := page{c, map[string]rowResults{}, issues}
	for _, t := range c.tables {
		for _, r := range t.rows {
			for _, version := range t.versions {
				cell, ok := r.cells[version]
				if !ok {
					continue
				}
				s, err := resultOf(cell, recorded)
				if err != nil {
					return fmt.Errorf("%s of %s: %w", cell.Name, t.drill, err)
				}
				p.lines[key(t, r)] = append(p.lines[key(t, r)], s)
			}
		}
	}
	if err := errors.Join(p.checkExplanations(), p.checkKeyClaimsExist()); err != nil {
		return err
	}
	var b strings.Builder
	fmt.Fprintf(&b, head, titles[c.Component], path.Base(c.source))
	p.summary(&b)
	sections := p.sections()
	p.index(&b, sections)
	for _, s := range sections {
		p.section(&b, s)
	}
	p.differences(&b)
	p.coverage(&b)
	_, err := io.WriteString(w, b.String())
	return err
}

func key(t table, r row) string { return t.drill + "/" + r.name }

// checkKeyClaimsExist returns an error if the configuration lists a claim ID that its scenario
// never produces.
func (p page) checkKeyClaimsExist() error {
	var errs []error
	for name, ids := range p.KeyClaimsByScenario {
		made := rowResults{}
		for _, l := range p.lines {
			if l[0].cell.Scenario == name {
				made = append(made, l...)
			}
		}
		all := made.ids(nil)
		for _, id := range ids {
			if !slices.Contains(all, id) {
				errs = append(errs, fmt.Errorf("tells: %s makes no claim %q%s", name, id, suggest.DidYouMean(id, all)))
			}
		}
	}
	return errors.Join(errs...)
}

// checkExplanations returns an error if a recording differs from its prediction without an
// explanation in the configuration, or if an explanation matches no such difference.
func (p page) checkExplanations() error {
	var errs []error
	explained := map[string]bool{}
	for _, e := range p.ExplainedMismatches {
		for _, cell := range e.Cells {
			for _, id := range e.ClaimAndGuardIDs {
				explained[e.Drill+"/"+cell+"/"+id] = true
			}
		}
	}
	for _, t := range p.tables {
		for _, r := range t.rows {
			for _, s := range p.lines[key(t, r)] {
				for _, id := range s.differs() {
					name := t.drill + "/" + s.cell.Name + "/" + id
					if !explained[name] {
						errs = append(errs,
							fmt.Errorf("%s of %s: %s was predicted as %q and observed as %q: disagreements has no explanation of it",
								s.cell.Name, t.drill, id, s.predicted(id), s.observed(id)))
					}
					delete(explained, name)
				}
			}
		}
	}
	for _, e := range p.ExplainedMismatches {
		for _, cell := range e.Cells {
			for _, id := range e.ClaimAndGuardIDs {
				if explained[e.Drill+"/"+cell+"/"+id] {
					errs = append(errs,
						fmt.Errorf("disagreements explains %s of %s of %s, where no recording differs from its prediction",
							id, cell, e.Drill))
				}
			}
		}
	}
	return errors.Join(errs...)
}

// summary writes how many cells the page has, and how many were recorded and matched their
// prediction.
func (p page) summary(b *strings.Builder) {
	rows := slices.Collect(maps.Values(p.lines))
	cells := slices.Concat(rows...)
	run := lists.Count(cells, func(s cellResult) bool { return len(s.runs) > 0 })
	differ := lists.Count(cells, func(s cellResult) bool { return len(s.differs()) > 0 })
	fmt.Fprintf(b, "%d cells in %d rows, %d of them with versions that differ. Recorded: %d; as predicted: %d; otherwise: %d.\n\n",
		len(cells), len(rows), lists.Count(rows, p.differ), run, run-differ, differ)
}

func (p page) differ(l rowResults) bool {
	return len(l.distinguishingIDs(p.KeyClaimsByScenario[l[0].cell.Scenario])) > 0
}

// section holds the rows of one scenario.
type section struct {
	scenario string
	drills   []string
	rows     []string // their names, without the scenario
	lines    []rowResults
}

// sections groups the rows by scenario, in drill order.
func (p page) sections() []section {
	var out []section
	for _, t := range p.tables {
		for _, r := range t.rows {
			i := slices.IndexFunc(out, func(s section) bool { return s.scenario == r.scenario })
			if i < 0 {
				i, out = len(out), append(out, section{scenario: r.scenario})
			}
			s := &out[i]
			if !slices.Contains(s.drills, t.drill) {
				s.drills = append(s.drills, t.drill)
			}
			s.rows, s.lines = append(s.rows, label(r.name)), append(s.lines, p.lines[key(t, r)])
		}
	}
	return out
}

// label returns the bracketed part of a cell's name, or "defaults".
func label(cell string) string {
	_, rest, _ := strings.Cut(cell, "[")
	return cmp.Or(trackrecord.EscapeTableCell(strings.TrimSuffix(rest, "]")), "defaults")
}

// index writes the table of contents.
func (p page) index(b *strings.Builder, sections []section) {
	trackrecord.WriteTableHeader(b, "Scenario", "What it does", "Cells", "Versions differ in")
	for _, s := range sections {
		differ := lists.Count(s.lines, p.differ)
		trackrecord.WriteTableRow(b, fmt.Sprintf("[%s](#%s)", s.scenario, s.scenario), s.summary(),
			fmt.Sprint(len(s.rows)), fmt.Sprint(differ))
	}
}

func (s section) summary() string {
	known, err := scenarios.Get(s.scenario)
	if err != nil {
		panic(err) // cannot happen: Load has already planned this scenario
	}
	return known.Summary
}

// section writes the table of one scenario.
func (p page) section(b *strings.Builder, s section) {
	recorded := lists.Map(s.drills, func(drill string) string { return fmt.Sprintf("[%s](baselines/%s)", drill, drill) })
	fmt.Fprintf(b, "\n## %s\n\n%s Recordings: %s.\n\n", s.scenario, sentence(s.summary()), strings.Join(recorded, ", "))
	trackrecord.WriteTableHeader(b, "Cell", "Versions", "What they do")
	for i, name := range s.rows {
		l, keyClaims := s.lines[i], p.KeyClaimsByScenario[s.scenario]
		apart := l.distinguishingIDs(keyClaims)
		name += p.issueLinks(l)
		for _, a := range l.groups(apart) {
			trackrecord.WriteTableRow(b, name, a.versions(p.Component, len(l)), a.describe(lists.Unique(slices.Concat(keyClaims, apart))))
			name = "" // only on the row's first line
		}
	}
}

// issueLinks returns links to the issues that a row reproduces.
func (p page) issueLinks(l rowResults) string {
	var out strings.Builder
	for _, issue := range p.issues {
		if slices.ContainsFunc(l, func(s cellResult) bool { return issue.HasCell(s.cell) }) {
			out.WriteString(" " + issue.MarkdownLink())
		}
	}
	return out.String()
}

// sentence capitalizes a summary and adds a period.
func sentence(summary string) string {
	text := strings.ToUpper(summary[:1]) + summary[1:]
	if !strings.HasSuffix(text, "?") {
		text += "."
	}
	return text
}

// differences writes the section that explains why some recordings differ from their prediction.
func (p page) differences(b *strings.Builder) {
	b.WriteString("\n## Where they differ\n\n")
	if len(p.ExplainedMismatches) == 0 {
		b.WriteString("Nowhere: every committed recording is as predicted.\n")
		return
	}
	trackrecord.WriteTableHeader(b, "Cells", "Of", "Why", "Source")
	for _, e := range p.ExplainedMismatches {
		trackrecord.WriteTableRow(b, trackrecord.EscapeTableCell(strings.Join(e.Cells, "; ")+" of "+e.Drill),
			trackrecord.EscapeTableCell(strings.Join(e.ClaimAndGuardIDs, ", ")),
			trackrecord.EscapeTableCell(e.Reason), "`"+trackrecord.EscapeTableCell(e.UpstreamSource)+"`")
	}
}

// coverage writes the section that lists, for each behavior of interest, the cells that test it and
// what remains untested.
func (p page) coverage(b *strings.Builder) {
	if len(p.CoverageCases) == 0 {
		return
	}
	b.WriteString("\n## By situation\n\n")
	trackrecord.WriteTableHeader(b, "Situation", "Cells", "Not covered")
	for _, s := range p.CoverageCases {
		trackrecord.WriteTableRow(b, trackrecord.EscapeTableCell(s.Description), cmp.Or(listByScenario(s.CoveringRows), "none"),
			trackrecord.EscapeTableCell(s.NotCovered))
	}
}

// listByScenario lists row labels grouped by scenario.
func listByScenario(rows []string) string {
	var out strings.Builder
	last := ""
	for _, name := range rows {
		_, row, _ := strings.Cut(name, "/")
		of, _, _ := strings.Cut(row, "[")
		switch {
		case of == last:
			out.WriteString("; ")
		case last != "":
			out.WriteString(". ")
		}
		if of != last {
			fmt.Fprintf(&out, "[%s](#%s): ", of, of)
		}
		last = of
		out.WriteString(label(row))
	}
	return out.String()
}
