package render

import (
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// Mesh holds everything that a repository deploys. Unlike a manifest.Set, it has objects of all kinds,
// with the fields that a cluster has added.
type Mesh struct {
	// Objects may have only their metadata parsed, and may have no namespace.
	Objects []manifest.Object
	// Problems and Unrendered list what may hide a workload or configure the mesh.
	Problems   []manifest.Problem
	Unrendered []manifest.UnrenderedSource
	// IstioReleases install Istio from its own chart repository. They are not in Unrendered.
	IstioReleases []IstioRelease
}

// An IstioRelease is an Argo CD source or a Flux HelmRelease that installs one of Istio's charts.
type IstioRelease struct {
	// Chart is a name such as "istiod" or "gateway".
	Chart, Namespace, Location string
	Values                     map[string]any
}

// ReadMesh is like Read, but needs no workload.
func ReadMesh(ctx context.Context, paths []string, o Options) (*Mesh, error) {
	s, err := newResult(ctx, paths, o)
	if err != nil {
		return nil, err
	}
	defer s.Close()
	s.mesh = &Mesh{}
	p, err := s.renderAll(ctx, paths, o)
	if err != nil {
		return nil, err
	}
	out := MeshOf(p.found)
	out.Problems, out.IstioReleases = lists.Unique(append(out.Problems, s.mesh.Problems...)), s.mesh.IstioReleases
	return out, nil
}

// MeshOf returns the mesh of parsed manifests.
func MeshOf(found *manifest.ParseResult) *Mesh {
	return &Mesh{
		Objects:  found.Objects,
		Problems: lists.Filter(found.Problems, func(p manifest.Problem) bool { return p.MayHideWorkload() || p.MentionsMesh }),
		Unrendered: lists.Filter(found.Unrendered, func(u manifest.UnrenderedSource) bool {
			return u.Risk != manifest.RiskNone || u.MayHideOtherKinds
		}),
	}
}

// addProblems adds the invalid documents in a unit's output that only matter to a mesh. m may be nil.
func (m *Mesh) addProblems(u unit, made []output) {
	if m == nil {
		return
	}
	for _, one := range made {
		for _, problem := range one.problems {
			if r, isRelease := u.(*rendering); isRelease {
				problem.Location, problem.Text = r.templateFile(one.template), "the template's output is not valid: "+problem.Text
			}
			if problem.MentionsMesh && !problem.MayHideWorkload() {
				m.Problems = append(m.Problems, problem)
			}
		}
	}
}

// isIstioChart reports whether a chart is one of Istio's. repository is its URL or its name.
func isIstioChart(chart, repository string) bool {
	return chart == "istiod" ||
		slices.Contains([]string{"base", "cni", "gateway", "ztunnel"}, chart) && strings.Contains(repository, "istio")
}

// addIstioSource records a source that failed only because it names one of Istio's charts.
func (p *planner) addIstioSource(d *appSource, failure error) bool {
	chart := cmp.Or(d.Chart, path.Base(d.RepoURL))
	e, ok := errors.AsType[*sourceError](failure)
	if p.mesh == nil || !ok || e.cause != causeRemoteChart || !isIstioChart(chart, d.RepoURL) {
		return false
	}
	r := &rendering{namespace: cmp.Or(d.Helm.Namespace, d.destinationNamespace)}
	err := p.addAppValues(d, r)
	if err == nil {
		err = p.mesh.addRelease(chart, d.location("chart"), r)
	}
	if err != nil {
		p.reportSource(d, err)
	}
	return true
}

// addIstioRelease is like addIstioSource for a HelmRelease. It returns the failure that remains.
func (p *planner) addIstioRelease(o manifest.Object, spec helmRelease, r *rendering, failure *sourceError) *sourceError {
	chart, repository := path.Base(spec.Chart.Spec.Chart), spec.Chart.Spec.SourceRef.Name
	if ref := spec.ChartRef; ref != nil {
		chart = ref.Name
		if source := p.fluxLookup(o, *ref); source != nil {
			repository = tree.StringAt(source.Object, "spec", "url")
			chart = path.Base(cmp.Or(tree.StringAt(source.Object, "spec", "chart"), repository))
		}
	}
	if p.mesh == nil || failure.risk != manifest.RiskExternal || !isIstioChart(chart, repository) {
		return failure
	}
	if failed := p.addFluxValues(o, spec, r); failed != nil {
		return failed
	}
	if err := p.mesh.addRelease(chart, o.Location(), r); err != nil {
		return causeInvalidValues.errorAt("spec.values", "%v", err)
	}
	return nil
}

func (m *Mesh) addRelease(chart, location string, r *rendering) error {
	merged, err := mergeValues(r.values)
	if err == nil {
		m.IstioReleases = append(m.IstioReleases, IstioRelease{Chart: chart, Namespace: r.namespace, Location: location, Values: merged})
	}
	return err
}
