package reckontest

import (
	"context"
	"strings"
	"testing"

	"sigs.k8s.io/e2e-framework/pkg/envconf"
	"sigs.k8s.io/e2e-framework/support"
	"sigs.k8s.io/e2e-framework/third_party/kind"

	"reckon.dev/reckon/harness/scenario"
)

const restart = "scenario:single-replica-restart"

func checkError(t *testing.T, err error, want string) {
	t.Helper()
	if (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
		t.Errorf("got error %v, want %q", err, want)
	}
}

func TestBadDrills(t *testing.T) {
	t.Parallel()
	type otherProvider struct{ support.E2EClusterProvider }
	for want, d := range map[string]Drill{
		`did you mean "default"`:   {Name: "defualt"},
		`unknown parameter "pods"`: {Name: restart, Params: map[string]any{"pods": 1}},
		`parameter replicas: json`: {Name: restart, Params: map[string]any{"replicas": t.Log}},
		`unknown guard "gaps"`:     {Name: restart, Limits: map[string]float64{"gaps": 1}},
		`did you mean "v1.9.2"`:    {Name: "default", Versions: map[string]string{"argo-rollouts": "1.9.2"}},
		`set only one of them`:     {Name: restart, Cluster: NewProvider(), Provider: "kind"},
		`create it first`:          {Name: restart, Cluster: kind.NewProvider()},
		`expected the result of`:   {Name: restart, Cluster: otherProvider{}},
	} {
		_, err := d.Run(t.Context())
		checkError(t, err, want)
	}
}

func TestInstallNeedsARunningCluster(t *testing.T) {
	t.Parallel()
	for _, cluster := range []support.E2EClusterProvider{nil, NewProvider(), kind.NewProvider()} {
		ctx, err := InstallArgoRollouts(cluster, "")(t.Context(), envconf.New())
		checkError(t, err, "create it first")
		_, err = UninstallArgoRollouts(cluster)(ctx, envconf.New())
		checkError(t, err, "")
	}
}

func TestDrillsTestTheInstalledVersion(t *testing.T) {
	t.Parallel()
	ctx := context.WithValue(t.Context(), installationsKey{}, []*installation{
		{controller: argoRollouts, version: "v1.9.2"}, {controller: istiod, version: defaultVersion(scenario.Istiod)},
	})
	for want, d := range map[string]Drill{
		"v1.9.2": {Name: "default"},
		"v1.8.3": {Name: "default", Versions: map[string]string{scenario.ArgoRollouts: "v1.8.3"}},
		"":       {Name: restart},
	} {
		p, err := d.plan(ctx, "")
		if err != nil {
			t.Fatal(err)
		}
		if got := p.Cells[0].Versions[scenario.ArgoRollouts]; got != want {
			t.Errorf("%+v tests Argo Rollouts %q, want %q", d, got, want)
		}
	}
}

func TestCellsInTheTestsCluster(t *testing.T) {
	t.Parallel()
	b := &borrowed{version: defaultVersion(scenario.Kubernetes)}
	for want, d := range map[string]Drill{
		"":                           {Name: restart},
		"starts its own controllers": {Name: "scenario:rollback-window"},
		"changes the whole cluster":  {Name: "scenario:deployment", Params: map[string]any{"script": []string{"drain node"}}},
		"needs Kubernetes v1.37.2":   {Name: restart, Versions: map[string]string{scenario.Kubernetes: "v1.37.2"}},
	} {
		p, err := d.plan(t.Context(), b.version)
		if err != nil {
			t.Fatal(err)
		}
		checkError(t, b.check(p.Cells[0]), want)
	}
}
