package example

import (
	"os"
	"testing"

	"sigs.k8s.io/e2e-framework/pkg/env"
	"sigs.k8s.io/e2e-framework/pkg/envconf"
	"sigs.k8s.io/e2e-framework/pkg/envfuncs"

	"reckon.dev/reckon/harness/reckontest"
)

var (
	testenv = env.New()
	cluster = reckontest.NewProvider() // or kind.NewProvider()
)

func TestMain(m *testing.M) {
	name := envconf.RandomName("example", 16)
	testenv.Setup(
		envfuncs.CreateCluster(cluster, name),
		reckontest.InstallArgoRollouts(cluster, "v1.8.2"), // or a checkout: "../argo-rollouts@v1.8.2"
	)
	testenv.Finish(envfuncs.DestroyCluster(name))
	os.Exit(testenv.Run(m))
}

// The Deployment in ./app restarts without an outage, in the cluster of this suite.
func TestFeature(t *testing.T) {
	restart := reckontest.Drill{
		Name:    "scenario:single-replica-restart",
		Params:  map[string]any{"deployment": "./app", "quiet": "1s"},
		Cluster: cluster,
	}
	testenv.Test(t, restart.Feature(reckontest.Pass(), reckontest.HoldGuard("gap")))
}
