package k8sversion_test

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/model/disruption"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/k8sversion"
	"reckon.dev/reckon/harness/model/statefulset"
)

func TestFind(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]struct {
		group int
		known bool
	}{
		"v1.34.3": {1, true}, "1.34.3": {1, true}, "v1.34.99": {1, false}, "v1.35.0": {2, true}, "v1.37.2": {2, true},
		"v1.35.0-rc.1": {2, false}, "v1.34.3+vendor": {1, false}, "v1.2.0": {0, false}, "v1.99.0": {2, false},
		"v1.34": {1, false}, "../fork": {2, false}, "": {2, false},
	} {
		if group, known := k8sversion.FindReleaseGroup(version, "v1.34.0", "v1.35.0"); group != want.group || known != want.known {
			t.Errorf("%q: group %d, known %t", version, group, known)
		}
	}
}

// The models must cover every Kubernetes release that is known to build and run.
func TestKnownReleasesWereRead(t *testing.T) {
	t.Parallel()
	models := map[string]func(version string) bool{
		"autoscaler":  func(v string) bool { _, known := hpa.RulesFor(v); return known },
		"deployment":  func(v string) bool { _, known := deployment.RulesFor(v); return known },
		"disruption":  func(v string) bool { _, known := disruption.RulesFor(v); return known },
		"statefulset": func(v string) bool { _, known := statefulset.RulesFor(v); return known },
	}
	i := slices.IndexFunc(toolchain.Catalogue(), func(c toolchain.Component) bool { return c.Name == "kubernetes" })
	for _, version := range toolchain.Catalogue()[i].Known {
		for model, knows := range models {
			if !knows(version) {
				t.Errorf("%s: the %s model was not verified against this release's source; see the package documentation", version, model)
			}
		}
	}
}
