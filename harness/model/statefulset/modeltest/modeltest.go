// Package modeltest runs a corpus of text cases against the model in package statefulset.
// The language is described in ../testdata/README.md.
package modeltest

import (
	"testing"

	"reckon.dev/reckon/harness/model/corpustest"
	"reckon.dev/reckon/harness/model/statefulset"
)

// RunCorpus runs each case of the *.test files in dir as one subtest per release group. It fails
// the test if there are no cases.
func RunCorpus(t *testing.T, dir string) {
	t.Helper()
	corpustest.RunCasesInDir(t, dir, Parse, func(c Case) {
		for _, group := range c.VersionGroups {
			corpustest.RunSubtest(t, c.Name()+"/"+string(group), func() []error { return c.Check(statefulset.RulesForGroup(group)) })
		}
	})
}
