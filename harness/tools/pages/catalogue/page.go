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
	"reckon.dev/reckon/harness/tools/pages/trackrecord"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/scenarios"
)

const head = `# %[1]s behavior by version

This page shows how each version of %[1]s behaved in Reckon's test cases. Find the [scenario](../docs/scenarios.md), then
the case, then your version.

- "all" means that every tested version behaved the same.
- A result in bold, such as **Load per pod: 20x**, is the worst value of a measure that exceeded its safety limit.
- Arrows show how a value changed over time.
- v1, v2 and v3 are successive revisions of the test application. Traffic targets and Service versions show them as 1, 2 and 3.
- A number such as #3941 links to the public bug report that the case reproduces.
- Results are predictions that a recording of the real controller confirmed, unless marked "not run" or "not as predicted".

` + "`make track-record`" + ` generates this page from [%[2]s](%[2]s) and the [recordings](baselines/README.md).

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
				errs = append(errs, fmt.Errorf("tells: scenario %s has no claim %q%s", name, id, suggest.DidYouMean(id, all)))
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
							fmt.Errorf("%s of %s: %s was predicted as %q and observed as %q: add an explanation under disagreements",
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
						fmt.Errorf("disagreements explains %s of %s of %s, but it matches its prediction; remove the entry",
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
	fmt.Fprintf(b, "Versions differ in %d of %d cases. Each combination of a case and a version is a cell, and there are %d cells.\n",
		lists.Count(rows, p.differ), len(rows), len(cells))
	fmt.Fprintf(b, "Recorded: %d; as predicted: %d; not as predicted: %d.\n\n", run, run-differ, differ)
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
	trackrecord.WriteTableHeader(b, "Scenario", "Description", "Cases", "Cases where versions differ")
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
	trackrecord.WriteTableHeader(b, "Case", "Versions", "Result")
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
	if !strings.HasSuffix(text, "?") && !strings.HasSuffix(text, ".") {
		text += "."
	}
	return text
}

// differences writes the section that explains why some recordings differ from their prediction.
func (p page) differences(b *strings.Builder) {
	b.WriteString("\n## Prediction mismatches\n\n")
	if len(p.ExplainedMismatches) == 0 {
		b.WriteString("None: every committed recording matches its prediction.\n")
		return
	}
	trackrecord.WriteTableHeader(b, "Cells", "Claim or guard", "Explanation", "Upstream source")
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
	b.WriteString("\n## Coverage\n\n")
	trackrecord.WriteTableHeader(b, "Situation", "Cases that cover it", "Not covered")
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
