package importer

import (
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
)

// maxPreamble is how many lines, such as titles and Excel's "sep=", may precede the header row.
const maxPreamble = 50

// csvHeader is the header row of a CSV file.
type csvHeader struct {
	names     []string
	separator rune
	// line is the header's line number in the file, and end is the byte offset of the next line.
	line, end int
}

// findHeader finds the header row of a CSV file: among the first rows that isHeader accepts, with
// any common separator, the one with the most cells. isHeader also gets the following row, or nil
// at the end of the file.
func findHeader(text []byte, isHeader func(row, next []string) bool) (best csvHeader, found bool) {
	var rows []csvHeader
	var lines [][]byte
	number, end := 0, 0
	for line := range bytes.Lines(text) {
		number, end = number+1, end+len(line)
		if number > maxPreamble+2 {
			break
		}
		if len(bytes.Trim(line, ",;|\t\r\n \"")) > 0 {
			rows, lines = append(rows, csvHeader{line: number, end: end}), append(lines, line)
		}
	}
	widest := 0
	for i, h := range rows {
		for _, h.separator = range ",;\t|" {
			var next []string
			if i+1 < len(lines) {
				next = splitRow(lines[i+1], h.separator)
			}
			h.names = splitRow(lines[i], h.separator)
			if width := countFilled(h.names); width > widest && isHeader(h.names, next) {
				best, widest = h, width
			}
		}
	}
	return best, widest > 0
}

func newCSVReader(text []byte, separator rune) *csv.Reader {
	r := csv.NewReader(bytes.NewReader(text))
	r.Comma, r.FieldsPerRecord, r.LazyQuotes, r.TrimLeadingSpace = separator, -1, true, separator != '\t'
	return r
}

func splitRow(line []byte, separator rune) []string {
	row, _ := newCSVReader(line, separator).Read() // a line that is not CSV has no cells
	return trimCells(row)
}

func trimCells(row []string) []string {
	for i := range row {
		row[i] = strings.TrimSpace(row[i])
	}
	return row
}

func countFilled(row []string) (n int) {
	for _, cell := range row {
		if cell != "" {
			n++
		}
	}
	return n
}

// eachRow calls visit for each non-blank row below the header. It prefixes an error from visit with
// the file name and line number.
func (h csvHeader) eachRow(f File, visit func(row []string) error) error {
	for r := newCSVReader(f.Text[h.end:], h.separator); ; {
		row, err := r.Read()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w", f.Name, err)
		}
		if countFilled(trimCells(row)) == 0 {
			continue
		}
		if err := visit(row); err != nil {
			line, _ := r.FieldPos(0)
			return fmt.Errorf("%s:%d: %w", f.Name, h.line+line, err)
		}
	}
}

var (
	timeColumn    = regexp.MustCompile(`(?i)^[@_]?(time|timestamp|date[ _/]?time|date)( ?\(.*\))?$`)
	messageColumn = regexp.MustCompile(`(?i)(^@?|\.)(msg|message|line|log|textPayload)$`)
)

// findLogHeader finds the header of a log that was exported as CSV.
func findLogHeader(text []byte) (csvHeader, bool) {
	return findHeader(text, func(row, _ []string) bool {
		isData := func(cell string) bool { return strings.ContainsAny(cell, `={"`) }
		return slices.ContainsFunc(row, messageColumn.MatchString) && !slices.ContainsFunc(row, isData)
	})
}

// findGaugeHeader finds the header of a table with a time column and other columns.
func findGaugeHeader(text []byte) (csvHeader, bool) {
	return findHeader(text, func(row, next []string) bool {
		return countFilled(row) > 1 && !slices.ContainsFunc(row, isTimestamp) && findTimeColumn(row, next) >= 0
	})
}

// findTimeColumn returns the index of a CSV file's time column, or -1. It looks for a known column
// name, and otherwise for a timestamp in the first data row.
func findTimeColumn(names, first []string) int {
	if i := slices.IndexFunc(names, timeColumn.MatchString); i >= 0 || len(first) != len(names) {
		return i
	}
	return slices.IndexFunc(first, isTimestamp)
}

// isTimestamp reports whether a CSV cell holds a time after September 2001. As a Unix time, that is
// too large to be a connection count.
func isTimestamp(cell string) bool {
	at, err := parseUnixMillis(cell)
	return err == nil && at >= 1e12
}
