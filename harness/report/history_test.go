package report_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/report"
)

func TestHistoryKeepsTextAsTextAndFitsAJobSummary(t *testing.T) {
	t.Parallel()
	const name = "<!channel> @here [a](b) | \x1b[2J\n::error::x"
	h := &history.History{Nights: []history.Night{{Label: "2026-03-01"}},
		Changes: slices.Repeat([]history.Change{{Kind: history.ChangeFailure, Drill: name, Cell: name, Description: name, Notify: true}}, 3000),
		Cells:   slices.Repeat([]history.Cell{{Drill: name, Name: name, Status: history.Flaky, Explanation: name}}, 3000),
		Skipped: slices.Repeat([]history.Skipped{{Path: name, Line: 1, Reason: name}}, 3000)}
	var markdown, text, raw bytes.Buffer
	var message struct {
		Changed bool
		Text    string
	}
	if err := errors.Join(report.WriteHistoryMarkdown(&markdown, h), report.WriteHistoryText(&text, h, report.TextOptions{}),
		report.WriteHistoryJSON(&raw, h), json.Unmarshal(raw.Bytes(), &message)); err != nil {
		t.Fatal(err)
	}
	if markdown.Len() > 1<<20 || !strings.Contains(markdown.String(), "more rows") {
		t.Errorf("the Markdown has %d bytes", markdown.Len())
	}
	if !message.Changed || len(message.Text) > 3000 || !strings.HasPrefix(message.Text, "Reckon, 2026-03-01: 3,000 new failures; 3,000 lines") {
		t.Errorf("got the message %+v", message)
	}
	for _, markup := range []string{"<!", "@here", "[a](b)", "\x1b", "\n::"} {
		if strings.Contains(markdown.String(), markup) || strings.Contains(message.Text, markup) {
			t.Errorf("the Markdown or the message has %q", markup)
		}
	}
	if strings.Contains(text.String(), "\x1b") || strings.Contains(text.String(), " ::") {
		t.Error("the text has a control sequence or a CI command")
	}
}

func TestHistoryWithMissingResultsIsIncompleteInEveryFormat(t *testing.T) {
	t.Parallel()
	twoNights := func(c history.CellRecord) (out []*history.Record) {
		for day := range 2 {
			out = append(out, &history.Record{Began: time.Date(2026, 3, 1+day, 2, 0, 0, 0, time.UTC), Drill: "nightly",
				Setups: []history.Setup{{}}, Cells: []history.CellRecord{c}})
		}
		return out
	}
	for want, h := range map[string]*history.History{
		"summary.jsonl: line 3 was skipped: it is damaged": history.Analyze(twoNights(history.CellRecord{Result: history.Safe}),
			history.Skipped{Path: "summary.jsonl", Line: 3, Reason: "it is damaged"}),
		"only 2 of 180 cases ran": history.Analyze(twoNights(history.CellRecord{Result: history.Incomplete, Reason: "only 2 of 180 cases ran"})),
	} {
		if label, _ := report.HistoryHeadline(h); label != "INCOMPLETE" {
			t.Errorf("%s: the label is %s", want, label)
		}
		for format, write := range map[string]func(io.Writer) error{
			"text":     func(w io.Writer) error { return report.WriteHistoryText(w, h, report.TextOptions{}) },
			"Markdown": func(w io.Writer) error { return report.WriteHistoryMarkdown(w, h) },
			"JSON":     func(w io.Writer) error { return report.WriteHistoryJSON(w, h) },
			"HTML":     func(w io.Writer) error { return report.WriteHistoryHTML(w, h, "/") },
		} {
			var b strings.Builder
			if err := write(&b); err != nil || !strings.Contains(b.String(), want) || strings.Contains(b.String(), "needs attention") {
				t.Errorf("%s: error %v, want %q in:\n%.2000s", format, err, want, &b)
			}
		}
	}
}
