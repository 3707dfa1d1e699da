// Package plainwords checks that a text needs none of the terms of drills.
package plainwords

import (
	"regexp"
	"testing"
)

var (
	terms = regexp.MustCompile(`(?i)\b(script(ed)?|scenario|cell|guard|claim|campaign|caution|caveat)s?\b|` +
		`partly tested`)
	// exempt matches the claims of Kubernetes, and markup and values for programs.
	exempt = regexp.MustCompile(`(ReadWriteOnce(Pod)?|volume) claim|(?s:<style>.*?</style>)|` +
		`type="[a-z-]+"|"\w+":|"caution"`)
)

// Check fails the test if an output of "reckon test" has such a term.
func Check(t testing.TB, outputs ...string) {
	t.Helper()
	for _, text := range outputs {
		if word := terms.FindString(exempt.ReplaceAllString(text, "")); word != "" {
			t.Errorf("the output uses the word %q:\n%s", word, text)
		}
	}
}
