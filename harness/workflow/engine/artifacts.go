package engine

import (
	"context"
	"fmt"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/istiod/istioconfig"
)

// Artifacts maps a component's name to its built binaries and files. A version that a scenario
// upgrades to has a key such as "argo-rollouts@v1.9.2".
type Artifacts map[string]toolchain.Artifact

// These components always use their default version. A drill cannot select another one.
const (
	etcd = "etcd"
	kwok = "kwok"
	// trafficProgram provides the workload's server, the load generator and the simulated proxies.
	trafficProgram = "traffic"
	// gatewayAPI provides the CRDs for a user's mesh.
	gatewayAPI = "gateway-api"
)

// BuildRequests lists the components that a cell needs, in build order. Kubernetes is omitted for
// container clusters, whose provider supplies a node image.
func BuildRequests(cell plan.Cell) []toolchain.Request {
	return lists.Map(buildTargets(cell), func(w buildTarget) toolchain.Request { return w.Request })
}

// buildTarget is a component to build and its key in Artifacts.
type buildTarget struct {
	part string
	toolchain.Request
}

func buildTargets(cell plan.Cell) []buildTarget {
	out := []buildTarget{{etcd, toolchain.Request{Component: etcd}}, {kwok, toolchain.Request{Component: kwok}}}
	inPods := cluster.CapabilitiesOf(cell.Provider).Has(cluster.CapabilityKubelet)
	if inPods {
		out = nil
	}
	if runsProxies(cell) || inPods {
		out = append(out, buildTarget{trafficProgram, toolchain.Request{Component: trafficProgram}})
	}
	if cell.Scenario == istioconfig.Name {
		out = append(out, buildTarget{gatewayAPI, toolchain.Request{Component: gatewayAPI}})
	}
	for _, c := range toolchain.Catalogue() {
		version, ok := cell.Versions[c.Name]
		if !ok || inPods && c.Name == scenario.Kubernetes {
			continue
		}
		for i, version := range append([]string{version}, cell.UpgradeVersions[c.Name]...) {
			part := c.Name
			if i > 0 {
				part = upgradeKey(c.Name, version)
			}
			dir, v := scenario.SplitVersion(version)
			out = append(out, buildTarget{part, toolchain.Request{Component: c.Name, Version: v, SourceDir: dir,
				SkipEdits: runsInPods(cell, c.Name)}})
		}
	}
	return out
}

func upgradeKey(component, version string) string { return component + "@" + version }

// artifactKey returns the key in Artifacts for one version of a component.
func artifactKey(cell plan.Cell, component, version string) string {
	if version == cell.Versions[component] {
		return component
	}
	return upgradeKey(component, version)
}

// BuildComponents builds the components that a cell needs, or takes them from the cache. It also checks
// that the user's plugins start.
func (e *Engine) BuildComponents(ctx context.Context, cell plan.Cell) (Artifacts, error) {
	if err := e.probePlugins(ctx, cell); err != nil {
		return nil, err
	}
	parts := Artifacts{}
	for _, w := range buildTargets(cell) {
		a, err := e.Builder.Build(ctx, w.Request)
		if err != nil {
			return nil, err
		}
		parts[w.part] = a
	}
	return parts, nil
}

// BinaryPath returns the path of one of a component's binaries.
func (p Artifacts) BinaryPath(component, program string) (string, error) {
	a, ok := p[component]
	if !ok {
		return "", fmt.Errorf("component %s was not built", component)
	}
	return a.BinaryPath(program)
}

// DescribeForRecording describes the cell's components for the recording's header.
func (p Artifacts) DescribeForRecording(cell plan.Cell) []recording.Component {
	var out []recording.Component
	for _, w := range buildTargets(cell) {
		a, ok := p[w.part]
		if !ok {
			continue
		}
		c := recording.Component{Name: a.Component, Version: a.Version, BaseRelease: a.Origin.BaseRelease, Source: a.Origin.Kind,
			Digests: map[string]string{}}
		for _, b := range a.Binaries {
			if p.isUsed(a.Component, b.Name) {
				c.Digests[b.Name] = "sha256:" + b.SHA256
			}
		}
		for _, edit := range a.Origin.Edits {
			c.Edits = append(c.Edits, fmt.Sprintf("%s: %s → %s (%s)", edit.File, edit.Old, edit.New, edit.Reason))
		}
		out = append(out, c)
	}
	if cluster.CapabilitiesOf(cell.Provider).Has(cluster.CapabilityKubelet) {
		out = append(out, recording.Component{Name: scenario.Kubernetes, Version: cell.Versions[scenario.Kubernetes],
			Source: fromNodeImage})
	}
	return out
}

// fromNodeImage is the recorded source of a Kubernetes that comes with the node image.
const fromNodeImage = "node image"

// isUsed reports whether a run executes the given binary of a component. The only unused one is the
// kube-controller-manager of the Kubernetes build, if the cell selects a separate version of it.
func (p Artifacts) isUsed(component, program string) bool {
	_, own := p[scenario.ControllerManager]
	return !own || component != scenario.Kubernetes || program != scenario.ControllerManager
}

// versions maps each component to the release that predictions should assume. For a build from a
// source directory, that is the release that the directory is based on.
func (p Artifacts) versions(cell plan.Cell) map[string]string {
	h := recording.Header{Components: p.DescribeForRecording(cell)}
	out := h.ModelVersions()
	if _, ok := out[scenario.Kubernetes]; !ok {
		out[scenario.Kubernetes] = cell.Versions[scenario.Kubernetes]
	}
	return out
}
