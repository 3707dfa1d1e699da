package report

import (
	"cmp"
	"io"
	"math"
	"strings"

	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
)

// scorecardPage is the template data for a scorecard's page.
type scorecardPage struct {
	Lead                    lead
	Columns                 []scoreColumn
	Rows                    []scoreRow
	Problems, OtherProblems []problemCard
	Background              string
	Notes                   [][]scoreNote
	Unread, Unchecked       []string
	GeneralNotes, Changes   []string
	UnrelatedNotes          []string
	Fidelity                string
	SettingsIntro, Settings string
}

type scoreColumn struct{ Title, Text string }

type scoreRow struct {
	scorecard.Workload
	Results []scoreBox
}

// A scoreBox is one result in the table.
type scoreBox struct {
	scorecard.Result
	Title string
	Badge badge
	// IsEmpty is set if the question does not apply, or was not asked.
	IsEmpty bool
}

type problemCard struct {
	problemView
	Badge  badge
	Advice []fixView
	// Further lists the affected answers after the worst one.
	Further []occurrenceView
}

type fixView struct {
	Text  string
	Lines []diffLine
}

type diffLine struct{ Class, Text string }

type occurrenceView struct{ Place, Sentence, Report string }

// WriteScorecardHTML writes the result of `reckon test` as a self-contained page without scripts. Each
// answer links to the timeline of its run.
func WriteScorecardHTML(w io.Writer, s scorecard.Scorecard, exitCode int) error {
	v := newScorecardView(s, exitCode)
	p := scorecardPage{
		Lead: v.lead(), Background: v.background(),
		Notes:  lists.GroupBy(v.notes(), func(n scoreNote) string { return n.Label }),
		Unread: lists.Map(v.Unread, unreadText), Unchecked: lists.Map(v.Unchecked, uncheckedText),
		GeneralNotes: v.listedNotes(), UnrelatedNotes: v.unrelatedNotes(), Changes: v.changeLines(math.MaxInt),
		Fidelity:      v.fidelity(),
		SettingsIntro: settingsIntro, Settings: strings.Join(lists.Map(v.settingsLines(), Sanitize), "\n"),
		Columns: lists.Map(v.Questions, func(q scorecard.Question) scoreColumn { return scoreColumn{questionTitle(q), v.ColumnOf(q).Text} }),
	}
	p.Lead.Details = []string{v.scope(), v.exitLine()}
	for _, f := range v.Problems {
		if card := v.problemCard(v.problem(f)); v.isOpen(f) {
			p.Problems = append(p.Problems, card)
		} else {
			p.OtherProblems = append(p.OtherProblems, card)
		}
	}
	for _, row := range v.Rows {
		p.Rows = append(p.Rows, scoreRow{row.Workload, lists.Map(v.columnsOf(row), v.scoreBox)})
	}
	return writePage(w, "scorecard.html.tmpl", "scorecard", p)
}

func (v scorecardView) scoreBox(r scorecard.Result) scoreBox {
	r.Problems = v.listedProblems(r)
	out := scoreBox{Result: r, Title: questionTitle(r.Question), Badge: answerBadge(r.Answer),
		IsEmpty: r.Answer == scorecard.NotApplicable}
	out.Badge.Label = v.resultWord(r)
	return out
}

func answerBadge(a scorecard.Answer) badge {
	out := newBadge(answerLabel(a), answerTone(a))
	switch a {
	case scorecard.Caution, scorecard.Known, scorecard.Accepted:
		out.Glyph = "!"
	case scorecard.NotTested, scorecard.PartlyTested:
		out.Class = "untested"
	}
	return out
}

func (v scorecardView) problemCard(f problemView) problemCard {
	out := problemCard{problemView: f, Badge: answerBadge(f.Answer)}
	for i, fix := range f.Fixes {
		out.Advice = append(out.Advice, fixView{fixText(f.Fixes, i), lists.Map(changedLines(fix.Diff, f.Location.File, math.MaxInt), newDiffLine)})
	}
	for _, o := range f.Affected[1:] {
		if o.Workload == f.Affected[0].Workload && o.Sentence == f.Affected[0].Sentence { // the heading names it
			continue
		}
		place := v.place(o.Workload, []scorecard.Question{o.Question}) + atOwnLocation(o)
		out.Further = append(out.Further, occurrenceView{place, strings.TrimSpace(o.Sentence + " " + v.duration(o)), o.Report})
	}
	return out
}

func newDiffLine(line string) diffLine {
	switch {
	case strings.HasPrefix(line, "+"):
		return diffLine{"added", line}
	case strings.HasPrefix(line, "-"):
		return diffLine{"removed", line}
	}
	return diffLine{"context", line}
}

// Heading returns the title of the page's section for the note's label.
func (n scoreNote) Heading() string {
	return cmp.Or(n.heading, strings.TrimSuffix(asSentence(n.Label), "."))
}
