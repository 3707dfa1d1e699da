package corpustest

import (
	"fmt"
	"testing"
)

// Compare returns an error that names the value if got and want print differently.
func Compare[T any](name string, got, want T) error {
	if g, w := fmt.Sprint(got), fmt.Sprint(want); g != w {
		return fmt.Errorf("%s is %s, want %s", name, g, w)
	}
	return nil
}

// FormatYesNo returns "yes" or "no", as corpus files write a boolean.
func FormatYesNo(b bool) string {
	if b {
		return "yes"
	}
	return "no"
}

// CheckReleaseGroup checks the corpus line "VERSION is|near GROUP" against the group that a model
// gives the version. "is" requires a version whose source was reviewed, and "near" any other.
func CheckReleaseGroup[G ~string](words []string, got G, reviewed bool) error {
	if string(got) != words[2] || reviewed != (words[1] == "is") {
		return fmt.Errorf("%s is in group %s (known %t), want %s %s", words[0], got, reviewed, words[1], words[2])
	}
	return nil
}

// RunSubtest runs check as a subtest, and reports each error that it returns as a failure.
func RunSubtest(t *testing.T, name string, check func() []error) {
	t.Run(name, func(t *testing.T) {
		for _, err := range check() {
			t.Error(err)
		}
	})
}
