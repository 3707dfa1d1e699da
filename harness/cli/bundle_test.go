package cli

import (
	"slices"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/results"
)

// The bundle that `make dist` exports must serve every shipped drill that is not about
// Kubernetes versions, and the default gate.
func TestDefaultBundleHasTheKubernetesOfShippedDrills(t *testing.T) {
	t.Parallel()
	bundle, err := buildRequests(t.Context(), nil, nil, nil)
	if err != nil || !slices.Contains(bundle, toolchain.Request{Component: "kubernetes"}) {
		t.Fatalf("the default bundle has %v, %v", bundle, err)
	}
	want := toolchain.ComponentByName("kubernetes").Default
	aboutVersions := []string{"kubernetes-upgrade", "nightly"}
	for _, name := range drills.BuiltInNames() {
		d, err := drills.Find(name)
		if err != nil {
			t.Fatal(err)
		}
		if got := d.Spec.Cluster.KubernetesVersion; got != "" {
			t.Errorf("%s pins Kubernetes %s; remove it, so that the drill follows the default", name, got)
		}
		if slices.Contains(aboutVersions, name) {
			continue
		}
		p, err := plan.New(d, plan.Overrides{}, rolloutvalidation.Validator)
		if err != nil {
			t.Fatal(err)
		}
		for _, c := range p.Cells {
			if got := c.Versions["kubernetes"]; got != want {
				t.Errorf("%s: %s needs Kubernetes %s, the bundle has %s", name, c.Name, got, want)
			}
		}
	}
}

func TestEmbeddedRunIsARunDirectory(t *testing.T) {
	t.Parallel()
	if err := checkRunDir("./" + results.EmbeddedRunDirs()[0] + "/"); err != nil {
		t.Error(err)
	}
}
