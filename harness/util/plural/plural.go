// Package plural formats counts of things for messages.
package plural

import (
	"strconv"
	"strings"
)

// Count returns n and a noun with a regular plural, such as "1 pod" or "3 ServiceEntries".
func Count(n int, noun string) string {
	if n != 1 {
		noun = Of(noun)
	}
	return strconv.Itoa(n) + " " + noun
}

// Of returns the regular plural of a noun.
func Of(noun string) string {
	if stem, ok := strings.CutSuffix(noun, "y"); ok && strings.TrimRight(stem, "aeiou") == stem {
		return stem + "ies"
	}
	if strings.HasSuffix(noun, "ch") {
		return noun + "es"
	}
	return noun + "s"
}
