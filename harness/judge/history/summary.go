package history

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/util/parallel"
)

// formatFamily starts the format of every version of a record.
const formatFamily = "reckon/history-record/"

// ParseSummary returns the records of a summary file. It skips the lines that it cannot use, such as
// one that was cut off, and describes each of them in skipped. It fails if text is another kind of file.
func ParseSummary(text []byte) (records []*Record, skipped []Skipped, err error) {
	text = bytes.TrimPrefix(text, []byte("\ufeff"))
	lines := bytes.Split(text, []byte("\n"))
	parsed, errs := make([]*Record, len(lines)), make([]error, len(lines))
	parallel.For(len(lines), func(i int) {
		if line := bytes.TrimSpace(lines[i]); len(line) > 0 {
			parsed[i], errs[i] = parseRecord(line)
		}
	})
	dated := 0 // the number of skipped lines that a usable one follows
	for i, r := range parsed {
		if errs[i] != nil {
			skipped = append(skipped, Skipped{Line: i + 1, Reason: errs[i].Error()})
		} else if r != nil {
			records = append(records, r)
			for ; dated < len(skipped); dated++ {
				skipped[dated].NotAfter = r.Began
			}
		}
	}
	start := `{"format":"` + formatFamily
	if n := min(len(text), len(start)); records == nil && skipped != nil && string(text[:n]) != start[:n] {
		return nil, nil, errors.New("not a summary file, expected the JSON lines that `reckon history --summary` writes")
	}
	return records, skipped, nil
}

// legacyIncomplete matches the reason of an incomplete sweep that earlier releases stored as passed. Those
// lines have no other trace of the coverage.
var legacyIncomplete = regexp.MustCompile(`^0 of [\d,]+ cases failed, [1-9]\d* did not run$`)

func parseRecord(line []byte) (*Record, error) {
	r := &Record{}
	err := json.Unmarshal(line, r)
	switch {
	case r.Format != RecordFormat && strings.HasPrefix(r.Format, formatFamily):
		return nil, fmt.Errorf("it has the format %q; use the version of reckon that wrote it", r.Format)
	case err != nil:
		return nil, fmt.Errorf("it is damaged (%w); delete it", err)
	case r.Format != RecordFormat || r.ID == "" || r.Began.IsZero():
		return nil, errors.New("it has no valid format, id or start time; delete it")
	}
	for i := range r.Cells {
		c := &r.Cells[i]
		if c.Setup < 0 || c.Setup >= len(r.Setups) || len(c.Measures) != len(c.Values) ||
			slices.ContainsFunc(c.Measures, func(m int) bool { return m < 0 || m >= len(r.Measures) }) {
			return nil, fmt.Errorf("cells[%d] refers to a setup, measure or value that the line does not have; delete it", i)
		}
		if c.Result == Passed && legacyIncomplete.MatchString(c.Reason) {
			c.Result = Incomplete
		}
		if r.IsTest && c.Result == Unsafe && !c.FailsJob && c.Tolerated == "" {
			c.Tolerated = "accepted or known" // earlier releases did not store which
		}
	}
	return r, nil
}

// FormatSummary returns the lines of a summary file for the records.
func FormatSummary(records []*Record) ([]byte, error) {
	var out bytes.Buffer
	for _, r := range records {
		if err := json.NewEncoder(&out).Encode(r); err != nil {
			return nil, fmt.Errorf("campaign %s: %w", r.ID, err)
		}
	}
	return out.Bytes(), nil
}
