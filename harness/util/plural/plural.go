// Package plural formats counts of things for messages.
package plural

import "strconv"

// Count returns n and a noun with a regular plural, such as "1 pod" or "3 pods".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return strconv.Itoa(n) + " " + noun + "s"
}
