package report

import (
	"cmp"
	"io"
	"math"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"

	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/util/lists"
)

// historyView is the template data for the history page. The summary is plain HTML. The grid and
// the charts would be too large as HTML, so history.js draws them from Data when they become visible.
type historyView struct {
	Nouns    historyNouns
	Badges   []badge
	Sentence string
	Details  []string
	Period   string
	// OnlyDrill is set if all cells belong to one drill, which is then named only once.
	OnlyDrill string
	Sections  []historySection
	Rows      []historyRow
	Filters   []filter
	Legend    []resultMark
	Data      historyData
}

// historyRow is one cell in the grid.
type historyRow struct {
	*history.Cell
	// Drill is the title of the cell's drill.
	Drill string
	ID    string
	Badge badge
}

// historySection is a table in the summary. Its first column names a cell or a drill.
type historySection struct {
	Title, Note string
	Head        []string
	Rows        []historySectionRow
}

type historySectionRow struct {
	// ID is the element of the cell in the grid, or empty if the row is about a whole drill.
	ID, Drill, Cell string
	Columns         []string
}

// shownSectionRows is the number of rows of a section that are not folded away.
const shownSectionRows = 5

// Parts splits the section into the rows that are always shown and, if there are more, the rest.
func (s historySection) Parts() []historySection {
	if len(s.Rows) <= shownSectionRows {
		return []historySection{s}
	}
	return []historySection{{Head: s.Head, Rows: s.Rows[:shownSectionRows]}, {Head: s.Head, Rows: s.Rows[shownSectionRows:]}}
}

// resultMark is how the grid shows a result. The class sets a shape as well as a color.
type resultMark struct {
	Label string `json:"label"`
	Class string `json:"class"`
	Glyph string `json:"glyph"`
}

var (
	markGood         = resultMark{"safe, passed or completed", "good", "✓"}
	markBad          = resultMark{"unsafe or failed", "bad", "✕"}
	markMispredicted = resultMark{"not as predicted", "mispredicted", "≠"}
	markUnclear      = resultMark{"inconclusive, incomplete, invalid or not run", "unclear", "?"}
)

// historyData is embedded in the page as JSON.
type historyData struct {
	Nights []string     `json:"nights"`
	Marks  []resultMark `json:"marks"`
	Cells  []cellData   `json:"cells"`
}

type cellData struct {
	// Results holds an index into historyData.Marks for each night, or -1 if the cell was absent.
	Results []int `json:"results"`
	// Since is the night on which the cell's status began, or -1.
	Since int `json:"since"`
	// Changes and Reports are keyed by night.
	Changes map[int]string `json:"changes"`
	Reports map[int]string `json:"reports"`
	Charts  []chartData    `json:"charts"`
}

type chartData struct {
	Title string   `json:"title"`
	Unit  string   `json:"unit"`
	Limit *float64 `json:"limit,omitempty"`
	// Values has a comma-separated number for each night. It is empty where nothing was measured.
	Values string `json:"values"`
}

// WriteHistoryHTML writes a self-contained page with the regressions, flaky cells and latest changes,
// followed by each cell's results and values by night. Links to reports are relative to dir, the
// absolute path of the page's directory.
func WriteHistoryHTML(w io.Writer, h *history.History, dir string) error {
	v := historyView{Nouns: nounsOf(h), Legend: []resultMark{markGood, markBad, markMispredicted, markUnclear}}
	v.Data.Nights = lists.Map(h.Nights, func(n history.Night) string { return n.Label })
	if n := len(h.Nights); n > 0 {
		v.Period = h.Nights[0].Label + " to " + h.Nights[n-1].Label
	}
	for i := range h.Cells {
		c := &h.Cells[i]
		v.Rows = append(v.Rows, historyRow{Cell: c, Drill: history.Title(c.Drill), Badge: statusBadge(c.Status)})
	}
	slices.SortStableFunc(v.Rows, func(a, b historyRow) int {
		return slices.Index(history.Statuses, a.Status) - slices.Index(history.Statuses, b.Status)
	})
	marks := map[markKey]int{}
	for i, row := range v.Rows {
		v.Rows[i].ID = "cell-" + strconv.Itoa(i+1)
		v.Data.addCell(row.Cell, marks, dir)
	}
	if drills := lists.Unique(lists.Map(v.Rows, func(r historyRow) string { return r.Drill })); len(drills) == 1 {
		v.OnlyDrill = drills[0]
	}
	v.setHeadline(h)
	v.Sections = historySections(v.Rows, h.Changes, v.Nouns)
	v.Filters = []filter{
		{"status", choices(v.Rows, func(r historyRow) []string { return []string{string(r.Status)} })},
		{"result", choices(v.Rows, func(r historyRow) []string { return []string{r.Latest} })},
		{"drill", choices(v.Rows, func(r historyRow) []string { return []string{r.Drill} })},
	}
	return writePage(w, "history.html.tmpl", "history", v)
}

// setHeadline names the regressions, which matter for as long as they last, and the last night's news.
func (v *historyView) setHeadline(h *history.History) {
	label, news := HistoryHeadline(h)
	v.Badges, v.Sentence, v.Details = []badge{{label, "neutral", ""}}, news, append(skippedNotes(h), historyTotals(h))
	if h.HasChanged() || len(h.Skipped) > 0 || openProblems(h) != "" {
		v.Badges[0].Class = "inconclusive"
	}
	regressions := lists.Filter(v.Rows, func(r historyRow) bool { return r.Status == history.Regression && r.Since != nil })
	if len(regressions) == 0 {
		return
	}
	r := slices.MaxFunc(regressions, func(a, b historyRow) int { return a.Since.Index - b.Since.Index })
	v.Badges, v.Sentence = []badge{newBadge("REGRESSION", WordUnsafe)}, count(1, v.Nouns.Cell)+" got worse on "+r.Since.Night
	if len(regressions) > 1 {
		v.Sentence = count(len(regressions), v.Nouns.Cell) + " got worse, most recently on " + r.Since.Night
	}
	v.Details = append(v.Details, "Last night, "+news+".")
}

// statusBadge returns the badge of a status. A steady cell gets no check mark, because it can be
// steadily unsafe.
func statusBadge(s history.Status) badge {
	switch s {
	case history.Regression:
		return newBadge(string(s), WordUnsafe)
	case history.Fixed:
		return newBadge(string(s), WordSafe)
	case history.Flaky:
		return badge{string(s), "inconclusive", "~"}
	case history.Steady, history.Removed:
		return badge{string(s), "neutral", ""}
	}
	return newBadge(string(s), WordInconclusive)
}

// historySections returns the tables of the summary that have rows, the most important first.
func historySections(rows []historyRow, changes []history.Change, nouns historyNouns) []historySection {
	changed := []string{nouns.Heading, "First night", "Result", "What differed that night"}
	out := []historySection{
		{Title: "Regressions", Head: changed},
		{Title: "Too early to tell", Note: "More nights will show whether these changes last.", Head: changed},
		{Title: "Flaky " + nouns.Cell + "s", Head: []string{nouns.Heading, "Evidence"}},
		{Title: "Changes since the previous night", Head: []string{nouns.Heading, "Change", "Details"}},
	}
	ids := map[[2]string]string{}
	for _, r := range rows {
		ids[[2]string{r.Drill, r.Name}] = r.ID
		columns := []string{r.Explanation}
		if r.Since != nil && r.Status != history.Flaky {
			columns = []string{r.Since.Night, r.Since.From + " → " + r.Since.To, r.Since.Differences.String()}
		}
		if i := slices.Index([]history.Status{history.Regression, history.TooEarly, history.Flaky}, r.Status); i >= 0 {
			out[i].Rows = append(out[i].Rows, historySectionRow{r.ID, r.Drill, r.Name, columns})
		}
	}
	for _, c := range changes {
		drill := history.Title(c.Drill)
		out[3].Rows = append(out[3].Rows,
			historySectionRow{ids[[2]string{drill, c.Cell}], drill, c.Cell, []string{string(c.Kind), c.Description}})
	}
	return lists.Filter(out, func(s historySection) bool { return len(s.Rows) > 0 })
}

// markKey holds the fields of a result that determine its mark.
type markKey struct {
	result                        history.Result
	mispredicted, failsJob, mixed bool
	gate, reason, repeatReason    string
	tolerated                     string
}

// addCell appends a cell's data. marks holds the index of each entry of d.Marks.
func (d *historyData) addCell(c *history.Cell, marks map[markKey]int, dir string) {
	out := cellData{Results: make([]int, len(c.Points)), Since: -1, Changes: map[int]string{}, Reports: map[int]string{},
		Charts: lists.Map(c.Series(), newChartData)}
	for night, p := range c.Points {
		if p.CellRecord == nil {
			out.Results[night] = -1
			continue
		}
		key := markKey{p.Result, p.Mispredicted, p.FailsJob, p.Mixed, p.Gate, p.Reason, p.RepeatReason, p.Tolerated}
		if _, ok := marks[key]; !ok {
			marks[key], d.Marks = len(d.Marks), append(d.Marks, markOf(p.CellRecord))
		}
		out.Results[night] = marks[key]
		if p.Report == "" {
			continue
		}
		if path, err := filepath.Rel(dir, p.Report); err == nil {
			out.Reports[night] = (&url.URL{Path: filepath.ToSlash(path)}).String()
		}
	}
	if c.Since != nil {
		out.Since = c.Since.Index
	}
	for _, t := range c.Transitions {
		out.Changes[t.Index] = Sanitize("was " + t.From + "; " + t.Differences.String())
	}
	d.Cells = append(d.Cells, out)
}

func markOf(c *history.CellRecord) resultMark {
	mark := markGood
	switch {
	case c.Result == history.Unsafe, c.Result == history.Failed, c.FailsJob && !c.Mispredicted:
		mark = markBad
	case c.Mispredicted:
		mark = markMispredicted
	case !c.Result.IsConclusive(), c.Gate == history.Undecided, c.Result == history.Caution:
		mark = markUnclear
	}
	label := c.Label()
	if c.Gate == history.Undecided {
		label += ", gate undecided"
	}
	label = withNote(label, c.Reason)
	if c.RepeatReason != "" {
		label += "; repeated alone, because " + c.RepeatReason
	}
	mark.Label = Sanitize(label)
	return mark
}

func newChartData(s history.Series) chartData {
	out := chartData{Title: Sanitize(cmp.Or(s.Title, s.ID)), Unit: Sanitize(s.Unit)}
	if s.Kind == history.Guard {
		out.Limit = &s.Limit
	}
	var text []byte
	for i, v := range s.Values {
		if i > 0 {
			text = append(text, ',')
		}
		if !math.IsNaN(v) {
			text = strconv.AppendFloat(text, v, 'g', 6, 64)
		}
	}
	out.Values = string(text)
	return out
}
