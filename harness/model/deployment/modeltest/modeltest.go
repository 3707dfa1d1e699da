// Package modeltest runs a corpus of text cases against the model in package deployment.
// The language is described in ../testdata/README.md.
package modeltest

import (
	"testing"

	"reckon.dev/reckon/harness/model/corpustest"
)

// RunCorpus runs each case of the *.test files in dir as a subtest. It fails the test if there are
// no cases.
func RunCorpus(t *testing.T, dir string) {
	t.Helper()
	corpustest.RunCasesInDir(t, dir, Parse, func(c Case) {
		corpustest.RunSubtest(t, c.Name(), func() []error { return c.Check() })
	})
}
