package engine

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/workflow/plan"
)

func artifact(component, version string, programs ...string) toolchain.Artifact {
	a := toolchain.Artifact{Component: component, Version: version}
	for _, p := range programs {
		a.Binaries = append(a.Binaries, toolchain.Binary{Name: p, Path: "/" + version + "/" + p, SHA256: component})
	}
	return a
}

func TestTheHeaderNamesTheProgramsThatRan(t *testing.T) {
	t.Parallel()
	const manager = "kube-controller-manager"
	kubernetes := artifact("kubernetes", "v1.37.2", "kube-apiserver", manager, "kube-scheduler")
	for name, c := range map[string]struct {
		versions map[string]string
		parts    Artifacts
		want     string
	}{
		"one version of all": {map[string]string{"kubernetes": "v1.37.2"}, Artifacts{"kubernetes": kubernetes},
			"kubernetes v1.37.2 [kube-apiserver kube-controller-manager kube-scheduler]"},
		"a controller manager of its own": {map[string]string{"kubernetes": "v1.37.2", manager: "v1.36.3"},
			Artifacts{"kubernetes": kubernetes, manager: artifact(manager, "v1.36.3", manager)},
			"kubernetes v1.37.2 [kube-apiserver kube-scheduler], kube-controller-manager v1.36.3 [kube-controller-manager]"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got []string
			for _, part := range c.parts.DescribeForRecording(plan.Cell{Versions: c.versions}) {
				got = append(got, fmt.Sprint(part.Name, " ", part.Version, " ", slices.Sorted(maps.Keys(part.Digests))))
			}
			if s := strings.Join(got, ", "); s != c.want {
				t.Errorf("got  %s\nwant %s", s, c.want)
			}
		})
	}
}

func TestBuildRequests(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		provider string
		versions map[string]string
		want     string
	}{
		"a controller manager of its own": {"", map[string]string{"kubernetes": "v1.37.2", "kube-controller-manager": "v1.36.3"},
			"etcd , kwok , kubernetes v1.37.2, kube-controller-manager v1.36.3"},
		"istiod beside a cluster": {"embedded", map[string]string{"kubernetes": "v1.37.2", "istiod": "v0.1.0"},
			"etcd , kwok , traffic , kubernetes v1.37.2, istiod v0.1.0"},
		"istiod in a cluster": {"kind", map[string]string{"kubernetes": "v1.37.2", "istiod": "v0.1.0"}, "traffic , istiod v0.1.0"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var got []string
			for _, r := range BuildRequests(plan.Cell{Provider: c.provider, Versions: c.versions}) {
				got = append(got, r.Component+" "+r.Version)
			}
			if strings.Join(got, ", ") != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}
