// Package text formats numbers and shortened lists.
package text

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Decimal formats v with as many digits as it needs, and without an exponent.
func Decimal(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }

// JoinFirst joins the first limit items and counts the rest, as in "a, b and 3 more".
func JoinFirst(items []string, limit int, separator string) string {
	if len(items) <= limit {
		return strings.Join(items, separator)
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:limit], separator), len(items)-limit)
}

// AndMore returns the suffix for a message that names only the first of total items, such as
// " (and 2 more)". It returns "" if there are no others.
func AndMore(total int) string {
	if total < 2 {
		return ""
	}
	return fmt.Sprintf(" (and %d more)", total-1)
}

// FirstAndMore returns the first item and counts the rest, as in "a (and 2 more)". There must be at
// least one item.
func FirstAndMore(items []string) string { return items[0] + AndMore(len(items)) }

// Truncate shortens text to fewer than width characters, ending it with an ellipsis.
func Truncate(text string, width int) string {
	runes := []rune(text)
	if len(runes) < width {
		return text
	}
	return string(runes[:max(0, width-2)]) + "…"
}

// Capitalize returns s with its first letter in upper case.
func Capitalize(s string) string {
	first, size := utf8.DecodeRuneInString(s)
	if size == 0 {
		return s
	}
	return string(unicode.ToUpper(first)) + s[size:]
}
