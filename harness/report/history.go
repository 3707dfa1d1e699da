package report

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/util/lists"
)

// historyNouns holds what a history calls its parts. Users of `reckon test` need not know the terms of drills.
type historyNouns struct {
	// Cell names a row, and Heading is the same with a capital letter.
	Cell, Heading string
	Campaign      string
	// Incomplete names a row that can be incomplete.
	Incomplete string
}

func nounsOf(h *history.History) historyNouns {
	if h.HasOnlyTests() {
		return historyNouns{Cell: "question", Heading: "Question", Campaign: "test", Incomplete: "question"}
	}
	return historyNouns{Cell: "cell", Heading: "Cell", Campaign: "campaign", Incomplete: "sweep"}
}

// change names a kind of change, so that it can be counted.
func (n historyNouns) change(kind history.ChangeKind) string {
	return map[history.ChangeKind]string{
		history.ChangeFailure: "new failure", history.ChangeNoResult: "missing result", history.ChangeMissing: "missing test",
		history.ChangeFixed: "fixed " + n.Cell, history.ChangeFlaky: "newly flaky " + n.Cell, history.ChangeGuard: "changed guard value",
		history.ChangeVersion: "changed version", history.ChangeAdded: "addition", history.ChangeIncomplete: "incomplete " + n.Incomplete,
		history.ChangeEntry: "new gate result",
	}[kind]
}

// HistoryHeadline returns the label and the sentence that say what changed in the last night.
func HistoryHeadline(h *history.History) (label, sentence string) {
	if len(h.Nights) == 0 {
		return "NO CHANGE", "no campaign has been recorded"
	}
	tonight := h.Nights[len(h.Nights)-1].Label
	var parts []string
	for _, kind := range history.ChangeKinds {
		if n := lists.Count(h.Changes, func(c history.Change) bool { return c.Kind == kind && c.Notify }); n > 0 {
			parts = append(parts, count(n, nounsOf(h).change(kind)))
		}
	}
	label = "NO CHANGE"
	switch {
	case slices.ContainsFunc(h.Changes, func(c history.Change) bool { return c.Notify && c.Kind != history.ChangeIncomplete }):
		label = "CHANGED"
	case len(h.Skipped) > 0, slices.ContainsFunc(h.Cells, func(c history.Cell) bool { return c.IsIncomplete }):
		label = labelIncomplete
	}
	switch problems := openProblems(h); {
	case parts != nil && len(h.Skipped) > 0:
		return label, tonight + ": " + strings.Join(parts, ", ") + "; " + skippedClause(h)
	case parts != nil:
		return label, tonight + ": " + strings.Join(parts, ", ")
	case len(h.Skipped) > 0:
		return label, skippedClause(h) + "; the last night that could be read is " + tonight
	case len(h.Nights) == 1:
		return label, tonight + " is the first night, so there is nothing to compare"
	case problems != "":
		return label, tonight + ": nothing is new, but " + problems
	}
	return label, tonight + ": nothing new needs attention"
}

// skippedClause counts the input that was skipped: "1 line was skipped, so results may be missing".
func skippedClause(h *history.History) string {
	var parts []string
	lines := lists.Count(h.Skipped, func(s history.Skipped) bool { return s.Line > 0 })
	if lines > 0 {
		parts = append(parts, count(lines, "line"))
	}
	if campaigns := len(h.Skipped) - lines; campaigns > 0 {
		parts = append(parts, count(campaigns, nounsOf(h).Campaign))
	}
	verb := "were"
	if len(h.Skipped) == 1 {
		verb = "was"
	}
	return fmt.Sprintf("%s %s skipped, so results may be missing", strings.Join(parts, " and "), verb)
}

// maxSkippedNotes limits the skipped inputs that are named outside the JSON output.
const maxSkippedNotes = 5

// skippedNotes returns a sentence for each of the latest skipped inputs.
func skippedNotes(h *history.History) []string {
	var out []string
	for _, s := range h.Skipped {
		out = append(out, s.String()+".")
	}
	if more := len(out) - maxSkippedNotes; more > 0 {
		out = append(out[more:], fmt.Sprintf("The JSON output lists %s.", count(more, "more skipped input")))
	}
	return out
}

// openProblems counts the cells whose last run failed the job, had no result or was incomplete. It
// returns "" if there are none.
func openProblems(h *history.History) string {
	var parts []string
	if n := lists.Count(h.Cells, func(c history.Cell) bool { return c.FailsJob }); n > 0 {
		parts = append(parts, count(n, nounsOf(h).Cell)+" failed the job")
	}
	if n := lists.Count(h.Cells, func(c history.Cell) bool { return c.LacksResult && !c.IsIncomplete }); n > 0 {
		parts = append(parts, count(n, nounsOf(h).Cell)+" had no result")
	}
	if n := lists.Count(h.Cells, func(c history.Cell) bool { return c.IsIncomplete }); n > 0 {
		parts = append(parts, count(n, nounsOf(h).Incomplete)+" did not finish")
	}
	if parts == nil {
		return ""
	}
	return strings.Join(parts, " and ") + " in the last run"
}

// historyTotals counts cells by status: "12 cells over 30 nights: 1 regression, 1 flaky, 10 steady."
func historyTotals(h *history.History) string {
	var parts []string
	for _, status := range history.Statuses {
		switch n := lists.Count(h.Cells, func(c history.Cell) bool { return c.Status == status }); {
		case n == 0:
		case status == history.Regression:
			parts = append(parts, count(n, string(status)))
		case status == history.NoResult:
			parts = append(parts, fmt.Sprintf("%d without a result", n))
		default:
			parts = append(parts, fmt.Sprintf("%d %s", n, status))
		}
	}
	text := count(len(h.Cells), nounsOf(h).Cell) + " over " + count(len(h.Nights), "night")
	if parts != nil {
		text += ": " + strings.Join(parts, ", ")
	}
	if problems := openProblems(h); problems != "" && (h.HasChanged() || len(h.Skipped) > 0) { // otherwise the headline has them
		text += "; " + problems
	}
	return text + "."
}

func changeSubject(c history.Change) string {
	return strings.TrimSuffix(history.Title(c.Drill)+": "+c.Cell, ": ")
}

// historyTables returns the changes and the cells, both with the most important first. Unless
// all is set, it leaves out the cells that need no attention.
func historyTables(h *history.History, all bool) (changes, cells judge.Table) {
	heading := nounsOf(h).Heading
	changes.Head, cells.Head = []string{"Change", heading, "Details"}, []string{"Status", heading, "Last result", "Details"}
	for _, c := range h.Changes {
		changes.Rows = append(changes.Rows, []string{string(c.Kind), changeSubject(c), c.Description})
	}
	for _, status := range history.Statuses {
		for _, c := range h.Cells {
			if c.Status == status && (all || c.FailsJob || c.LacksResult || status != history.Steady && status != history.Removed) {
				cells.Rows = append(cells.Rows, []string{string(status), history.Title(c.Drill) + ": " + c.Name, c.Latest, c.Explanation})
			}
		}
	}
	return changes, cells
}

// entryTable lists what gates have found. Unless all is set, it leaves out what needs no attention.
func entryTable(h *history.History, all bool) judge.Table {
	out := judge.Table{Head: []string{"Effect", "Entry", "Nights", "Details"}}
	for _, e := range h.Entries {
		if all || e.NeedsAttention {
			nights := fmt.Sprintf("%d, from %s to %s", len(e.Nights), e.Nights[0], e.Nights[len(e.Nights)-1])
			out.Rows = append(out.Rows, []string{e.Effect, history.Title(e.Drill) + ": " + e.ID, nights, e.Summary})
		}
	}
	return out
}

// maxHistoryRows limits the cells that the terminal shows without -v, unless more need attention.
const maxHistoryRows = 20

// WriteHistoryText writes the changes of the last night and the status of the cells for a terminal.
func WriteHistoryText(w io.Writer, h *history.History, o TextOptions) error {
	p := NewPrinter(w, o.Width)
	p.SetColor(o.Color)
	label, sentence := HistoryHeadline(h)
	p.PrintHeadline(label, sentence, append(skippedNotes(h), historyTotals(h))...)
	changes, cells := historyTables(h, o.Verbose || len(h.Cells) <= maxHistoryRows)
	for _, t := range []judge.Table{changes, entryTable(h, o.Verbose), cells} {
		if len(t.Rows) > 0 {
			p.PrintParagraph("", "")
			p.PrintTable(lists.Map(t.Head, strings.ToUpper), t.Rows...)
		}
	}
	if hidden := len(h.Cells) - len(cells.Rows); hidden > 0 {
		p.PrintParagraph("", "")
		p.PrintParagraph("", fmt.Sprintf("-v also lists the %s.", count(hidden, "steady or removed "+nounsOf(h).Cell)))
	}
	return p.Err()
}

// maxHistoryTableBytes limits each of the three Markdown tables. A GitHub job summary holds 1 MiB.
const maxHistoryTableBytes = 300 << 10

// WriteHistoryMarkdown writes the changes of the last night and the status of the cells for a job summary.
func WriteHistoryMarkdown(w io.Writer, h *history.History) error {
	var m markdownWriter
	label, sentence := HistoryHeadline(h)
	m.block("# Reckon history\n\n**%s** %s.\n\n%s", label, md(sentence), historyTotals(h))
	for _, note := range skippedNotes(h) {
		m.block("**Warning:** %s", md(note))
	}
	section := func(title string, t judge.Table) {
		if len(t.Rows) == 0 {
			return
		}
		m.block("## %s", title)
		m.tableHead(t.Head)
		limit := m.Len() + maxHistoryTableBytes
		for i, row := range t.Rows {
			row = lists.Map(row, md)
			if m.Len()+len(strings.Join(row, " | ")) > limit {
				m.block("The JSON output has %s.", count(len(t.Rows)-i, "more row"))
				return
			}
			m.row(row...)
		}
	}
	changes, cells := historyTables(h, true)
	section("Changes since the previous night", changes)
	section("What the gates have found", entryTable(h, true))
	section(nounsOf(h).Heading+"s", cells)
	return m.writeTo(w)
}

// WriteHistoryJSON writes the changes and the status of the cells, with a message for a chat webhook.
func WriteHistoryJSON(w io.Writer, h *history.History) error {
	return EncodeJSON(w, struct {
		Format  string `json:"format"`
		Changed bool   `json:"changed"`
		Text    string `json:"text"`
		*history.History
	}{history.Format, h.HasChanged(), historyMessage(h), h})
}

// The message names at most this many changes, each in at most this many characters.
const maxMessageChanges, maxMessageChangeLength = 5, 400

// chatEscaper keeps text from becoming a link or a mention in Slack and in services with compatible webhooks.
var chatEscaper = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;", "@", "@\u200b", "](", "]\u200b(")

// historyMessage returns one paragraph that says what changed.
func historyMessage(h *history.History) string {
	_, sentence := HistoryHeadline(h)
	parts := []string{"Reckon, " + sentence + "."}
	if n := len(h.Skipped); n > 0 {
		parts = append(parts, shortenForMessage(h.Skipped[n-1].String()+"."))
	}
	changes := lists.Filter(h.Changes, func(c history.Change) bool { return c.Notify })
	for _, c := range changes[:min(len(changes), maxMessageChanges)] {
		parts = append(parts, shortenForMessage(fmt.Sprintf("[%s] %s: %s.", c.Kind, changeSubject(c), c.Description)))
	}
	if more := len(changes) - maxMessageChanges; more > 0 {
		parts = append(parts, "The report has "+count(more, "more change")+".")
	}
	return chatEscaper.Replace(Sanitize(strings.Join(append(parts, historyTotals(h)), " ")))
}

func shortenForMessage(text string) string {
	if runes := []rune(text); len(runes) > maxMessageChangeLength {
		return string(runes[:maxMessageChangeLength]) + "…"
	}
	return text
}
