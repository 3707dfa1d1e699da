// Package modeltest runs a corpus of text cases against the model in package deployment.
// The language is described in ../testdata/README.md.
package modeltest

import (
	"testing"

	"reckon.dev/reckon/harness/model/corpustest"
)

// RunCorpus runs every *.test file of a folder, one subtest for a case. A folder without
// cases fails.
func RunCorpus(t *testing.T, dir string) {
	t.Helper()
	corpustest.RunDir(t, dir, Parse, func(c Case) {
		t.Run(c.Name(), func(t *testing.T) {
			for _, err := range c.Check() {
				t.Error(err)
			}
		})
	})
}
