package report_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/history"
	"reckon.dev/reckon/harness/report"
)

func TestHistoryKeepsTextAsTextAndFitsAJobSummary(t *testing.T) {
	t.Parallel()
	const name = "<!channel> @here [a](b) | \x1b[2J\n::error::x"
	h := &history.History{Nights: []history.Night{{Label: "2026-03-01"}},
		Changes: slices.Repeat([]history.Change{{Kind: history.ChangeFailure, Drill: name, Cell: name, Description: name, Notify: true}}, 3000),
		Cells:   slices.Repeat([]history.Cell{{Drill: name, Name: name, Status: history.Flaky, Explanation: name}}, 3000)}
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
	if !message.Changed || len(message.Text) > 3000 || !strings.HasPrefix(message.Text, "Reckon, 2026-03-01: 3,000 new failures.") {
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
