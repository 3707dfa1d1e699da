package deployment_test

import (
	"testing"

	"reckon.dev/reckon/harness/model/corpustest"
)

// TestCorpus runs the cases in testdata/*.test. testdata/README.md describes their language.
func TestCorpus(t *testing.T) {
	corpustest.RunCasesInDir(t, "testdata", Parse, func(c Case) {
		corpustest.RunSubtest(t, c.Name(), func() []error { return c.Check() })
	})
}
