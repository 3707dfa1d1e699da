package report

import (
	"cmp"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"
	"unicode/utf8"

	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
)

// scorecardDetail limits how much of each part a text scorecard shows.
type scorecardDetail struct {
	// rows limits the table, but a row with a result that fails the test is always shown.
	rows int
	// fullProblems have their fixes and commands, and the rest of the problems only a sentence.
	fullProblems, problems int
	// fixes and places are per problem or note, and notes is per label.
	fixes, places, notes int
	// changes limits the lines about a change, and the names and fields in each.
	changes int
}

var (
	briefScorecard = scorecardDetail{rows: 20, fullProblems: 5, problems: 20, fixes: 2, places: 3, notes: 5,
		changes: maxChangeItems}
	fullScorecard = scorecardDetail{math.MaxInt, math.MaxInt, math.MaxInt, math.MaxInt, math.MaxInt, math.MaxInt,
		math.MaxInt}
)

// scorecardWriter writes a scorecard for a terminal.
type scorecardWriter struct {
	*textWriter
	view   scorecardView
	detail scorecardDetail
	shortener
}

// WriteScorecardText writes the result of `reckon test` for a terminal: the table, each problem, what
// was not tested, and the exit code with the totals.
func WriteScorecardText(w io.Writer, s scorecard.Scorecard, exitCode int, o TextOptions) error {
	t := &scorecardWriter{textWriter: newTextWriter(w, o), view: newScorecardView(s, exitCode), detail: briefScorecard}
	if o.Verbose {
		t.detail, t.view.showsAll = fullScorecard, true
	}
	l := t.view.lead()
	t.labeled(string(l.Tone), l.Label, l.Sentence)
	for _, line := range t.view.changeLines(t.detail.changes) {
		t.note(line)
	}
	t.shortened = !slices.Equal(t.view.changeLines(t.detail.changes), t.view.changeLines(fullScorecard.changes))
	t.writeTable()
	problems := t.view.problems()
	for i, f := range problems[:t.limit(len(problems), t.detail.problems)] {
		t.writeFailure(f, i < t.detail.fullProblems)
	}
	if left := len(problems) - t.detail.problems; left > 0 {
		t.print("\nNot shown: %s.\n", count(left, "more problem"))
	}
	t.writeNotes()
	if lines := t.view.settingsLines(); lines != nil {
		t.separateParagraph("", settingsIntro)
		t.print("%s\n", strings.Join(lists.Map(lines, Sanitize), "\n"))
	}
	t.print("\n")
	if rest := t.view.background(); rest != "" && !o.Verbose {
		t.paragraph("", "Not shown: "+rest+". Use -v to see all details.")
	} else if t.shortened {
		t.print("Use -v to see omitted details.\n")
	}
	defer t.widenForLogs()()
	if t.view.HasAnswer() {
		t.paragraph("", t.view.fidelity())
	}
	t.paragraph("", t.view.scope())
	t.paragraph("", t.view.exitLine())
	return t.err
}

// minNameWidth is the least room for names beside the answers. With less, the table becomes a list.
const minNameWidth = 10

func (t *scorecardWriter) writeTable() {
	rows := t.view.Rows
	if len(rows) == 0 {
		return
	}
	failing := lists.Count(rows, func(r scorecard.Scores) bool {
		return compareAnswers(r.Worst(), cmp.Or(t.view.FailOn, scorecard.Inconclusive)) <= 0
	})
	shown := t.limit(len(rows), max(t.detail.rows, failing))
	t.print("\n")
	if widths := t.columnWidths(rows[:shown]); widths[0] >= minNameWidth {
		t.writeGrid(rows[:shown], widths)
	} else {
		t.writeList(rows[:shown])
	}
	if hidden := rows[shown:]; len(hidden) > 0 {
		worst := func(row scorecard.Scores) string { return row.Worst().Words() }
		counts := lists.Map(lists.GroupBy(hidden, worst), func(same []scorecard.Scores) string {
			return fmt.Sprintf("%d %s", len(same), worst(same[0]))
		})
		t.paragraph(indent, fmt.Sprintf("... %s, by their worst answer: %s",
			count(len(hidden), "more row"), strings.Join(counts, ", ")))
	}
	if legend := t.view.changeLegend(); legend != "" {
		t.paragraph(indent, legend)
	}
}

// headOf splits a question's heading into two lines, so that its column is narrow.
func headOf(q scorecard.Question) (upper, lower string) {
	head := strings.ToUpper(questionTitle(q))
	if upper, lower, found := strings.Cut(head, " "); found {
		return upper, lower
	}
	return "", head
}

// columnWidths returns the width of the names, which get the room that the answers leave, and then of each question.
func (t *scorecardWriter) columnWidths(rows []scorecard.Scores) []int {
	widths := []int{minNameWidth}
	for _, q := range t.view.Questions {
		upper, lower := headOf(q)
		widths = append(widths, max(len(upper), len(lower)))
	}
	for _, row := range rows {
		widths[0] = max(widths[0], utf8.RuneCountInString(Sanitize(t.view.rowLabel(row))))
		for i, r := range t.view.columnsOf(row) {
			widths[i+1] = max(widths[i+1], len(t.view.resultLabel(r)))
		}
	}
	room := t.o.Width - len(indent)
	for _, w := range widths[1:] {
		room -= len(columnGap) + w
	}
	widths[0] = min(widths[0], room)
	return widths
}

func (t *scorecardWriter) writeGrid(rows []scorecard.Scores, widths []int) {
	var b strings.Builder
	var grid table
	uppers, lowers := []string{""}, []string{"WORKLOAD"}
	for _, q := range t.view.Questions {
		upper, lower := headOf(q)
		uppers, lowers = append(uppers, upper), append(lowers, lower)
	}
	if strings.Join(uppers, "") != "" {
		grid.line(&b, indent, widths, uppers, nil)
	}
	grid.line(&b, indent, widths, lowers, nil)
	for _, row := range rows {
		name, results := Sanitize(t.view.rowLabel(row)), t.view.columnsOf(row)
		if utf8.RuneCountInString(name) > widths[0] { // a name that is split cannot be searched for
			grid.line(&b, indent, []int{t.o.Width - len(indent)}, []string{name}, nil)
			name = ""
		}
		grid.line(&b, indent, widths, append([]string{name}, lists.Map(results, t.view.resultLabel)...),
			func(column int, _, padded string) string {
				if column == 0 || results[column-1].Answer == scorecard.NotApplicable {
					return padded
				}
				return t.colored(string(answerTone(results[column-1].Answer)), padded)
			})
	}
	t.print("%s", b.String())
}

// writeList writes each workload with its questions, grouped by their answers.
func (t *scorecardWriter) writeList(rows []scorecard.Scores) {
	for _, row := range rows {
		t.paragraph(indent, t.view.rowLabel(row))
		results := lists.Filter(t.view.columnsOf(row), func(r scorecard.Result) bool {
			return r.Answer != scorecard.NotApplicable
		})
		slices.SortStableFunc(results, func(a, b scorecard.Result) int { return compareAnswers(a.Answer, b.Answer) })
		for _, same := range lists.GroupBy(results, t.view.resultLabel) {
			names := lists.Map(same, func(r scorecard.Result) string { return questionName(r.Question) })
			label := indent + indent + t.view.resultLabel(same[0]) + ": "
			t.hanging(t.colored(string(answerTone(same[0].Answer)), label), len(label), strings.Join(names, ", "))
		}
	}
}

func (t *scorecardWriter) writeFailure(f problemView, full bool) {
	label := fmt.Sprintf("%s %d", answerLabel(f.Answer), f.Number)
	t.print("\n")
	t.labeled(string(answerTone(f.Answer)), label, f.Place)
	for _, sentence := range f.Sentences {
		t.paragraph(indent, sentence)
	}
	t.print("%s%s\n", indent, Sanitize(f.Source()))
	if full {
		t.writeAdvice(f)
	} else if len(f.Fixes)+len(f.Command) > 0 {
		t.shortened = true
	}
	listed := t.limit(len(f.Others), t.detail.places)
	for _, other := range f.Others[:listed] {
		t.paragraph(indent+"Also: ", other)
	}
	if left := len(f.Others) - listed; left > 0 {
		t.print("%sAlso: %d more\n", indent, left)
	}
}

func (t *scorecardWriter) writeAdvice(f problemView) {
	for i, fix := range f.Fixes[:t.limit(len(f.Fixes), t.detail.fixes)] {
		t.paragraph(indent, fixText(f.Fixes, i))
		t.diff(fix.Diff, f.Location.File)
	}
	if f.Command != "" { // one line, so that it can be copied
		t.print("%sReproduce: %s\n", indent, Sanitize(f.Command))
	}
}

func (t *scorecardWriter) writeNotes() {
	groups := [][]string{lists.Map(t.view.Unread, unreadText), lists.Map(t.view.Unchecked, uncheckedText)}
	labels := []string{"not read:", "not tested:"}
	for _, same := range lists.GroupBy(t.view.notes(), func(n scoreNote) string { return n.Label }) {
		groups = append(groups, lists.Map(same, func(n scoreNote) string { return n.sentence(t.limit(len(n.Places), t.detail.places)) }))
		labels = append(labels, notePrefix(same[0].Label))
	}
	groups, labels = append(groups, t.view.generalNotes(t.detail.places)), append(labels, labelNote+":")
	if len(slices.Concat(groups...)) > 0 {
		t.print("\n")
	}
	for i, texts := range groups {
		if n := t.limit(len(texts), t.detail.notes); n < len(texts) {
			texts = append(texts[:n], fmt.Sprintf("%d more", len(texts)-n))
		}
		for _, text := range texts {
			t.note(labels[i] + " " + text)
		}
	}
}

// notePrefix returns what stands before a note in a list of notes with different labels.
func notePrefix(label string) string {
	if label == labelStar {
		return label
	}
	return label + ":"
}
