package sourceref

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// Table holds the location of each rule, by rule and release tag. An unknown rule or tag gives the
// zero Basis.
type Table[Rule ~string] map[Rule]map[string]Basis

// MustParse reads a table of tab-separated values. Its first row names the columns: "rule", the tag of
// each release, "file", and optionally "note". A release's column holds the rule's line number, or 0 if
// the release does not have the rule.
//
// It panics if the table is malformed, because tables are part of the program.
func MustParse[Rule ~string](tsv string) Table[Rule] {
	table, err := parse[Rule](tsv)
	if err != nil {
		panic(fmt.Sprintf("sources of %T: %v", Rule(""), err))
	}
	return table
}

func parse[Rule ~string](tsv string) (Table[Rule], error) {
	rows := strings.FieldsFunc(tsv, func(r rune) bool { return r == '\n' || r == '\r' })
	if len(rows) == 0 {
		return nil, errors.New("the table is empty")
	}
	head := strings.Split(rows[0], "\t")
	file := slices.Index(head, "file")
	if head[0] != "rule" || file < 2 {
		return nil, errors.New(`expected the columns "rule", one for each release, and "file"`)
	}
	table := Table[Rule]{}
	for _, row := range rows[1:] {
		cells := strings.Split(row, "\t")
		rule := Rule(cells[0])
		if len(cells) != len(head) {
			return nil, fmt.Errorf("rule %s has %d columns, expected %d", rule, len(cells), len(head))
		}
		if table[rule] != nil {
			return nil, fmt.Errorf("rule %s has two rows", rule)
		}
		note := ""
		if file+1 < len(cells) {
			note = cells[file+1]
		}
		table[rule] = map[string]Basis{}
		for column := 1; column < file; column++ {
			tag := head[column]
			line, err := strconv.Atoi(cells[column])
			if err != nil {
				return nil, fmt.Errorf("rule %s in %s: expected a line number, got %q", rule, tag, cells[column])
			}
			table[rule][tag] = Basis{FilePath: cells[file], Line: line, ReleaseTag: tag, Note: note}
		}
	}
	return table, nil
}
