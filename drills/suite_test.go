package drills_test

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"github.com/onsi/ginkgo/v2"
	"github.com/onsi/gomega"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/cli"
	"reckon.dev/reckon/harness/workflow/plan"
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
	drill, err := drills.Find(name)
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.New(drill, plan.Overrides{})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	const results = "../results"
	s, err := cli.NewSuite(p, results, cli.Environment{Out: t.Output(), Err: t.Output(), Getenv: os.Getenv, Clock: clock.RealClock{}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := s.RemoveSharedClusters(context.Background()); err != nil {
			t.Error(err)
		}
	})
	s.RegisterSpecs(ctx)
	gomega.RegisterFailHandler(ginkgo.Fail)
	config, reporter := ginkgo.GinkgoConfiguration()
	config.FailOnEmpty = true // fail if the filter selects nothing
	ginkgo.RunSpecs(t, p.Drill, config, reporter)
	if runs, err := os.ReadDir(filepath.Join(results, "runs")); err == nil {
		t.Logf("%d entries in %s/runs, the newest run is latest", len(runs), results)
	}
}
