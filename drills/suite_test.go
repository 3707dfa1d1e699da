package drills_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/ginkgo/v2"

	"reckon.dev/reckon/harness/reckontest"
)

// TestDrill runs a drill as a Ginkgo suite, for use with `go test` or the ginkgo command:
//
//	RECKON_DRILL=rollback-versions go test ./drills -v -run TestDrill -ginkgo.label-filter=argo-rollouts-v1.8.2
//
// RECKON_DRILL names a built-in drill, a scenario or the absolute path of a drill file. Runs are
// written to results/runs. The test reads that directory at the end, so that go test never caches
// its result.
func TestDrill(t *testing.T) {
	name := os.Getenv("RECKON_DRILL")
	if name == "" {
		t.Skip("RECKON_DRILL names no drill; it brings clusters up")
	}
	const results = "../results"
	reckontest.Drill{Name: name, ResultsDir: results}.Describe()
	config, reporter := ginkgo.GinkgoConfiguration()
	config.FailOnEmpty = true // fail if the filter selects nothing
	ginkgo.RunSpecs(t, "drills", config, reporter)
	if runs, err := os.ReadDir(filepath.Join(results, "runs")); err == nil {
		t.Logf("%d entries in %s/runs, the newest run is latest", len(runs), results)
	}
}
