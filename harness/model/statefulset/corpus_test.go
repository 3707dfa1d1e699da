package statefulset_test

import (
	"testing"

	"reckon.dev/reckon/harness/model/corpustest"
	"reckon.dev/reckon/harness/model/statefulset"
)

// TestCorpus runs the cases in testdata/*.test. testdata/README.md describes their language.
func TestCorpus(t *testing.T) {
	corpustest.RunCasesInDir(t, "testdata", Parse, func(c Case) {
		for _, group := range c.VersionGroups {
			corpustest.RunSubtest(t, c.Name()+"/"+string(group), func() []error { return c.Check(statefulset.RulesForGroup(group)) })
		}
	})
}
