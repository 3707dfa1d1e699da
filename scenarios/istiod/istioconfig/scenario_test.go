package istioconfig_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/istiod/istioconfig"
	"reckon.dev/reckon/scenarios/istiod/usermesh"
)

func TestInvalidParameters(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*istioconfig.Params){
		`env: "FLAG" is not a valid setting`:         func(p *istioconfig.Params) { p.Env = []string{"FLAG"} },
		`env: "=true" is not a valid setting`:        func(p *istioconfig.Params) { p.Env = []string{"=true"} },
		`proxyVersions: "1.30.2" is empty or repeat`: func(p *istioconfig.Params) { p.ProxyVersions = []string{"1.30.2", "1.30.2"} },
		"services: it sets the size of the sample":   func(p *istioconfig.Params) { p.ManifestPath, p.SampleServices = "mesh", 40 },
	} {
		p := istioconfig.Scenario.Defaults()
		change(p)
		if _, err := scenario.Evaluate(istioconfig.Scenario.AsScenario(), p, scenario.PredictionInput{}); err == nil ||
			!strings.HasPrefix(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
}

func TestMeshThatDoesNotFitIntoARecordingIsRejected(t *testing.T) {
	t.Parallel()
	p := istioconfig.Scenario.Defaults()
	p.HelmValues = []string{"global.padding=" + strings.Repeat("x", recording.MaxParamsBytes/2)} // stored twice
	if err := istioconfig.Scenario.LoadParamFiles(p, func(string) string { return "" }); err == nil ||
		!strings.HasSuffix(err.Error(), "the limit is 15 MiB; pass fewer namespaces at a time") {
		t.Errorf("%.200v", err)
	}
}

func TestSampleMeshLoadsCompletely(t *testing.T) {
	t.Parallel()
	const gatewayServices = 2
	for _, services := range []int{30, 101} {
		inventory, err := usermesh.Parse("sample", istioconfig.SampleMesh(services), usermesh.Options{})
		if err != nil {
			t.Fatal(err)
		}
		got := 0
		for _, o := range inventory.Objects {
			if o.Content.GetKind() == "Service" {
				got++
			}
		}
		if got != services+gatewayServices || len(inventory.NotLoaded) > 0 {
			t.Errorf("%d Services instead of %d; not loaded: %v", got, services+gatewayServices, inventory.NotLoaded)
		}
	}
}
