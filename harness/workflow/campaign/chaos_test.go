package campaign

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestADamagedSweepIsRejected(t *testing.T) {
	t.Parallel()
	const (
		planned = `"plan": {"cells": [{}]}, "keys": {}, `
		crash   = planned + `"chaos": {"cases": [{"fault": "crash", "point": {"move": 1}, `
	)
	for fields, want := range map[string]string{
		crash + `"result": "not-run"}]}`:               "<nil>",
		crash + `"result": "passed"}]}`:                "chaos.cases[0] has a result",
		crash + `"result": "failed"}]}`:                "chaos.cases[0] has a result",
		crash + `"result": "not-run", "runs": [{}]}]}`: "chaos.cases[0] has a result",
		planned + `"chaos": {"cases": [null]}`:         "chaos.cases[0] is incomplete",
		planned + `"chaos": {"budgetNanoseconds": -1}`: "expected 0 or more",
		`"chaos": {}`: "plan is missing; restore the file",
	} {
		file := filepath.Join(t.TempDir(), ManifestFile)
		if err := os.WriteFile(file, fmt.Appendf(nil, `{"format": %q, %s}`, ManifestFormat, fields), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := read(file); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %s", fields, err, want)
		}
	}
}
