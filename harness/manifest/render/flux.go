package render

import (
	"cmp"
	"encoding/json"
	"fmt"
	"path"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/strictyaml"
	"reckon.dev/reckon/harness/util/tree"
)

// This file decides in which order Flux objects are rendered. A Kustomization may patch other Flux
// objects or create what they refer to, so those wait for it.

// maxFluxUnits limits the builds and releases of all Flux objects together.
const maxFluxUnits = 20_000

var causeFluxLimit = cause{manifest.RiskBroken, "there are too many Flux objects", "Check one cluster's directory at a time."}

// fluxState is what the planner knows about Flux's objects.
type fluxState struct {
	// handled holds the objects that were planned or reported, and keys holds their content.
	handled map[*unstructured.Unstructured]bool
	keys    map[string]bool
	// units are the planned builds and releases, and substitutions their post-build steps, by name.
	units         map[string]*fluxUnit
	substitutions map[string]*substitution
	labels        map[string]int
	// referable indexes sources, ConfigMaps and Secrets by kind and name.
	referable map[string][]manifest.Object
	// builds are the Kustomize builds so far, by name.
	builds     map[string]*overlay
	strictness strictness
	// unparsable has the errors of the ConfigMaps and Secrets whose data cannot be parsed, by location.
	unparsable map[string]string
}

func newFluxState() fluxState {
	return fluxState{handled: map[*unstructured.Unstructured]bool{}, keys: map[string]bool{}, units: map[string]*fluxUnit{},
		substitutions: map[string]*substitution{}, labels: map[string]int{}, builds: map[string]*overlay{},
		unparsable: map[string]string{}}
}

// fluxUnit is a planned Kustomization or HelmRelease.
type fluxUnit struct {
	object manifest.Object
	// cluster is the directory that the chain of Kustomizations starts in.
	cluster string
}

func isFlux(o manifest.Object, kind string) bool {
	return o.GetKind() == kind && strings.HasSuffix(o.GroupVersionKind().Group, ".toolkit.fluxcd.io")
}

// fluxStage is the planning step that repeats until all Flux objects so far are planned. HelmReleases
// wait unless withReleases is set, because any overlay may define their sources and values.
func (p *planner) fluxStage(withReleases bool) error {
	kustomizations, releases := p.waitingFluxObjects()
	next, plan := releases, p.planHelmRelease
	if len(kustomizations) > 0 {
		next, plan = preferring(p.outermost(kustomizations), p.hasReferences), p.planFluxKustomization
	} else if len(releases) == 0 || !withReleases {
		return nil
	}
	for _, o := range next {
		p.flux.handled[o.Unstructured] = true
		switch {
		case p.isRepeated(o):
		case len(p.flux.units) >= maxFluxUnits || len(p.ancestors(o)) >= maxRounds:
			p.reportFlux(o, causeFluxLimit.errorAt("spec", "the limits are %d Flux objects and %d levels", maxFluxUnits, maxRounds))
		default:
			p.reportFlux(o, plan(o))
		}
	}
	p.rounds = 0 // the depth is limited above
	p.stages = slices.Insert(p.stages, 0, func() error { return p.fluxStage(withReleases) })
	return nil
}

// waitingFluxObjects returns the Flux objects that are not planned yet, and indexes what they can
// refer to. It leaves out those from files and overlays that turned out to be part of another build.
func (p *planner) waitingFluxObjects() (kustomizations, releases []manifest.Object) {
	if !slices.ContainsFunc(p.found.Objects, func(o manifest.Object) bool {
		return (isFlux(o, "Kustomization") || isFlux(o, "HelmRelease")) && !p.flux.handled[o.Unstructured]
	}) {
		return nil, nil
	}
	p.dropOwnedFiles()
	p.dropUnlistedFiles()
	superseded := map[string]bool{}
	for _, o := range p.kustomize.overlays {
		p.flux.builds[o.request.name] = o
		superseded[o.request.name] = o.isSuperseded()
	}
	p.flux.referable = map[string][]manifest.Object{}
	for _, o := range p.found.Objects {
		switch kind := o.GetKind(); {
		case p.flux.handled[o.Unstructured] || superseded[o.RenderingID]:
		case o.RenderingID == "" && p.argo.claimed[p.charts.repo.AbsPath(o.File)]:
		case isFlux(o, "Kustomization"):
			kustomizations = append(kustomizations, o)
		case isFlux(o, "HelmRelease"):
			releases = append(releases, o)
		case kind == "ConfigMap" || kind == "Secret" || isFlux(o, kind):
			key := fluxReference{Kind: kind, Name: o.GetName()}.String()
			p.flux.referable[key] = append(p.flux.referable[key], o)
		}
	}
	return kustomizations, releases
}

// preferring returns the objects for which wanted is true, or all of them if there is none.
func preferring(all []manifest.Object, wanted func(manifest.Object) bool) []manifest.Object {
	if some := slices.DeleteFunc(slices.Clone(all), func(o manifest.Object) bool { return !wanted(o) }); len(some) > 0 {
		return some
	}
	return all
}

// outermost returns the Kustomizations to plan first: those that another one has produced, then
// those that deploy themselves, then those that none of the others deploys.
func (p *planner) outermost(all []manifest.Object) []manifest.Object {
	isProduced := func(o manifest.Object) bool { return p.flux.units[o.RenderingID] != nil }
	if slices.ContainsFunc(all, isProduced) {
		return preferring(all, isProduced)
	}
	dirs, built := map[*unstructured.Unstructured]string{}, map[string]bool{}
	for _, o := range all {
		if _, dir, failed := p.kustomizationDir(o); failed == nil {
			dirs[o.Unstructured], built[dir] = dir, true
		}
	}
	all = preferring(all, func(o manifest.Object) bool {
		return slices.Contains(enclosingDirs(definedIn(o)), dirs[o.Unstructured])
	})
	return preferring(all, func(o manifest.Object) bool {
		return !slices.ContainsFunc(enclosingDirs(definedIn(o)), func(dir string) bool { return built[dir] && dir != dirs[o.Unstructured] })
	})
}

// enclosingDirs returns a directory and all those above it.
func enclosingDirs(dir string) []string {
	if above := path.Dir(dir); above != dir {
		return append(enclosingDirs(above), dir)
	}
	return []string{dir}
}

// ancestors returns the chain of Flux objects that deploys an object, nearest first.
func (p *planner) ancestors(o manifest.Object) []manifest.Object {
	var out []manifest.Object
	for above := p.flux.units[o.RenderingID]; above != nil; above = p.flux.units[above.object.RenderingID] {
		out = append(out, above.object)
	}
	return out
}

// definedIn returns the overlay or the directory of an object that no Kustomization deploys.
func definedIn(o manifest.Object) string { return cmp.Or(o.DeployedAs, path.Dir(o.File)) }

// hasReferences reports whether a Kustomization's source and variables are known.
func (p *planner) hasReferences(o manifest.Object) bool {
	spec, _, failed := p.kustomizationDir(o)
	return failed == nil && !slices.ContainsFunc(spec.PostBuild.SubstituteFrom, func(ref valuesReference) bool {
		return p.fluxLookup(o, ref.fluxReference) == nil
	})
}

// isRepeated reports whether an object was planned before for the same cluster. The Kustomization
// that flux bootstrap creates deploys itself.
func (p *planner) isRepeated(o manifest.Object) bool {
	if slices.ContainsFunc(p.ancestors(o), func(above manifest.Object) bool { return above.String() == o.String() }) {
		return true
	}
	key := manifest.DigestOf(p.clusterOf(o), o.String(), o.Object["spec"])
	seen := p.flux.keys[key]
	p.flux.keys[key] = true
	return seen
}

// clusterOf returns the directory that stands for the cluster of an object.
func (p *planner) clusterOf(o manifest.Object) string {
	if u := p.flux.units[o.RenderingID]; u != nil {
		return u.cluster
	}
	return definedIn(o)
}

// fluxLabel names a Flux object together with its cluster.
func (p *planner) fluxLabel(o manifest.Object) (label, cluster string) {
	cluster = p.clusterOf(o)
	if path.Base(cluster) == "flux-system" {
		cluster = path.Dir(cluster)
	}
	if cluster == "." {
		return o.String(), cluster
	}
	return o.String() + " in " + cluster, cluster
}

// fluxIdentity records that a Flux object is rendered, and returns the identity of its unit.
func (p *planner) fluxIdentity(o manifest.Object, namespace string) identity {
	label, cluster := p.fluxLabel(o)
	p.flux.labels[label]++
	if p.flux.labels[label] > 1 {
		label += fmt.Sprintf(" (%d)", p.flux.labels[label])
	}
	p.flux.units[label] = &fluxUnit{o, cluster}
	return identity{name: label, deployedAs: label, namespace: namespace}
}

// fluxLookup returns the object that a Flux object refers to, or nil. Clusters use the same names,
// so it prefers one from the same build, and then the nearest by cluster and by file.
func (p *planner) fluxLookup(from manifest.Object, ref fluxReference) *manifest.Object {
	var out *manifest.Object
	var best []int
	candidates := p.flux.referable[ref.String()]
	for i, o := range candidates {
		namespace := cmp.Or(ref.Namespace, from.GetNamespace())
		if namespace != "" && o.GetNamespace() != "" && o.GetNamespace() != namespace {
			continue
		}
		score := []int{0, sharedElements(p.clusterOf(o), p.clusterOf(from)), sharedElements(o.File, from.File)}
		if o.RenderingID == from.RenderingID && o.RenderingID != "" {
			score[0] = 1
		}
		if slices.Compare(score, best) > 0 {
			out, best = &candidates[i], score
		}
	}
	return out
}

// sharedElements returns how many leading elements two paths share.
func sharedElements(a, b string) int {
	return lists.CommonPrefixLength(strings.Split(a, "/"), strings.Split(b, "/"))
}

// fluxData returns a ConfigMap or a Secret with its entries. The entries are nil if it is missing or
// encrypted.
func (p *planner) fluxData(from manifest.Object, ref fluxReference) (source *manifest.Object, data map[string]string) {
	source = p.fluxLookup(from, ref)
	if source == nil {
		return nil, nil
	}
	data, readable := source.Data()
	if !readable {
		if problem := source.BodyProblem(); problem != nil && !slices.Contains(p.found.Problems, *problem) {
			p.found.Problems = append(p.found.Problems, *problem)
			p.flux.unparsable[source.Location()] = problem.Text
		}
	}
	return source, data
}

// decodeSpec converts the spec of a Flux object.
func decodeSpec(o manifest.Object, into any) *sourceError {
	raw, _ := json.Marshal(o.Object["spec"]) // anything read from YAML can be marshalled
	if err := json.Unmarshal(raw, into); err != nil {
		return causeInvalidSource.errorAt("spec", "%s", oneLine(strictyaml.ExplainTypeError(err)))
	}
	return nil
}

// reportFlux records why a Flux object is not rendered. It does nothing if failed is nil.
func (p *planner) reportFlux(o manifest.Object, failed *sourceError) {
	if failed == nil {
		return
	}
	label, _ := p.fluxLabel(o)
	source := failed.at(p.fieldLocation(o, failed.field...), label, failed.detail, o.Object["spec"])
	source.Namespace = tree.StringAt(o.Object, "spec", "targetNamespace")
	if isFlux(o, "HelmRelease") {
		source.Namespace = cmp.Or(source.Namespace, o.GetNamespace())
	}
	if failed.cause == causeRemoteChart || failed.cause == causeRemoteRepository {
		source.Chart = cmp.Or(tree.StringAt(o.Object, "spec", "chart", "spec", "chart"), tree.StringAt(o.Object, "spec", "chartRef", "name"))
	}
	p.report(source)
}
