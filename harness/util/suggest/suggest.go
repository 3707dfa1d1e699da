// Package suggest produces "did you mean" hints and short lists of names for messages.
package suggest

import (
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/util/text"
)

// DidYouMean returns `, did you mean "x"?` for the name that starts with got, or else for the most
// similar name. It returns "" if no name is similar enough.
func DidYouMean(got string, names []string) string {
	if got == "" {
		return ""
	}
	for _, name := range names {
		if len(got) > 1 && got != name && strings.HasPrefix(name, got) {
			return fmt.Sprintf(", did you mean %q?", name)
		}
	}
	best, at := "", len(got)/2+1
	for _, name := range names {
		if d := Distance(got, name); d < at || d == at && best == "" {
			best, at = name, d
		}
	}
	if best == "" || at > max(2, len(got)/2) {
		return ""
	}
	return fmt.Sprintf(", did you mean %q?", best)
}

// Distance returns the Levenshtein distance between a and b, in bytes.
func Distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := 1; i <= len(a); i++ {
		diagonal := row[0]
		row[0] = i
		for j := 1; j <= len(b); j++ {
			cost := 1
			if a[i-1] == b[j-1] {
				cost = 0
			}
			diagonal, row[j] = row[j], min(row[j]+1, row[j-1]+1, diagonal+cost)
		}
	}
	return row[len(b)]
}

// List joins the first limit names and counts the rest, as in "a, b and 3 more".
func List(names []string, limit int) string { return text.JoinFirst(names, limit, ", ") }
