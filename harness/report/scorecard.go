package report

import (
	"io"

	"reckon.dev/reckon/harness/judge/scorecard"
)

// WriteScorecardText writes the result of `reckon test` for a terminal.
func WriteScorecardText(w io.Writer, s scorecard.Scorecard, exitCode int, o TextOptions) error {
	t := newTextWriter(w, o)
	for _, row := range s.Rows {
		for _, r := range row.Results {
			t.paragraph("", row.Name+" "+string(r.Question)+": "+string(r.Answer))
		}
	}
	t.print("Exit code %d.\n", exitCode)
	return t.err
}
