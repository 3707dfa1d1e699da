package render

import (
	"cmp"
	"maps"
	"path"
	"regexp"
	"slices"

	"sigs.k8s.io/kustomize/api/types"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
)

// kustomizeRequest describes one Kustomize build.
type kustomizeRequest struct {
	identity
	// dir is the directory to build. If it has no kustomization file, edits are the whole
	// kustomization, and edits.Resources must list its files and directories relative to dir.
	dir string
	// release, if not nil, is built in place of dir: its output is the only resource, and edits act as
	// a Helm post-renderer. Do not also pass it to planner.add.
	release *rendering
	// edits are applied to the kustomization in memory, as `kustomize edit` would. Namespace,
	// NamePrefix and NameSuffix replace its values. Images and Replicas replace entries with the same
	// name. CommonLabels and CommonAnnotations are merged. Resources, Components, Labels, Patches,
	// PatchesStrategicMerge and PatchesJson6902 are appended.
	edits types.Kustomization
	// declaredBy is the object that asks for the build, or nil. editsAt is the path of its block that
	// has the "patches" and "replicas" of edits, such as spec.source.kustomize.
	declaredBy *manifest.Object
	editsAt    []string
	// postBuild, if not nil, rewrites the YAML text of each built object. It may run concurrently.
	postBuild func(text []byte) ([]byte, error)
}

func newKustomizeLoader(charts *chartCache, builds *buildRunner, absolute bool) *kustomizeLoader {
	return &kustomizeLoader{charts: charts, builds: builds, absolute: absolute,
		kustomizations: map[string]*kustomization{}, inputs: map[string]*input{}}
}

// kustomizePlan is the planner's state for Kustomize.
type kustomizePlan struct {
	*kustomizeLoader
	// found are the kustomizations below the paths that the user named.
	found []*kustomization
	// named holds the real paths that the user named.
	named    map[string]bool
	overlays []*overlay
	// built holds the real paths of the directories that are part of a planned build.
	built map[string]bool
}

func newKustomizePlan(charts *chartCache, builds *buildRunner, paths []string) *kustomizePlan {
	out := &kustomizePlan{kustomizeLoader: newKustomizeLoader(charts, builds, slices.ContainsFunc(paths, path.IsAbs)),
		named: map[string]bool{}, built: map[string]bool{}}
	for _, name := range paths {
		out.named[charts.repo.RealPath(name)] = true
	}
	return out
}

// isKustomization reports whether a directory has a kustomization file.
func (p *planner) isKustomization(dir string) bool {
	file := p.kustomize.kustomizationFile(p.charts.repo.RealPath(dir))
	if file == "" {
		return false
	}
	text, _ := p.charts.repo.ReadFile(file, maxValuesSize) // loading it reports the error
	return !fluxAPIVersion.Match(text)
}

// fluxAPIVersion matches a Flux Kustomization, whose file is sometimes named kustomization.yaml too.
var fluxAPIVersion = regexp.MustCompile(`(?m)^apiVersion: *["']?kustomize\.toolkit\.fluxcd\.io/`)

// loadKustomizations loads the kustomizations that were found, and removes the files that belong to
// them from the plain manifests.
func (p *planner) loadKustomizations() {
	p.kustomize.values = p.values
	for _, dir := range p.found.KustomizationDirs {
		if p.isKustomization(dir) {
			p.kustomize.found = append(p.kustomize.found, p.kustomize.load(dir))
		}
	}
	for _, k := range p.kustomize.kustomizations {
		for _, base := range slices.Concat(k.bases, k.pluginDirs) {
			base.included = true
		}
		p.takeCharts(k)
	}
	p.dropOwnedFiles()
}

// takeCharts keeps the charts of a kustomization from being rendered on their own.
func (p *planner) takeCharts(k *kustomization) {
	for _, use := range k.charts {
		p.claimChart(use.release.chart.dir)
	}
}

// planKustomization queues a Kustomize build, unless one with the same name was queued before. The
// files that it reads are no longer plain manifests. Its objects go to addObjects, and its failures
// and remote parts to the list of unrendered sources.
func (p *planner) planKustomization(req kustomizeRequest) {
	if p.names[req.name] {
		return
	}
	p.names[req.name] = true
	o := p.kustomize.newOverlay(req)
	for _, k := range o.all {
		p.takeCharts(k)
		p.kustomize.built[k.path] = true
		k.readers++
		if shared := p.kustomize.kustomizations[k.path]; shared != nil && req.declaredBy != nil {
			shared.deployed = true
		}
		for _, in := range k.inputs {
			in.readers++
		}
		for _, use := range k.charts {
			use.release.countAsReader()
		}
	}
	p.kustomize.overlays, p.planned = append(p.kustomize.overlays, o), append(p.planned, o)
}

// deployerKinds matches the objects that say how other directories are deployed.
var deployerKinds = regexp.MustCompile(`kind["']?: *["']?Application|kustomize\.toolkit\.fluxcd\.io/v`)

// mayCreateDeployers reports whether a kustomization may produce Applications or Flux Kustomizations.
func mayCreateDeployers(root *kustomization) bool {
	return slices.ContainsFunc(root.closure(), func(k *kustomization) bool {
		return slices.ContainsFunc(k.manifests, func(in *input) bool { return deployerKinds.Match(in.text) }) ||
			slices.ContainsFunc(k.charts, func(use *chartUse) bool { return mayCreateApplications(use.release.chart) })
	})
}

// planRoots queues the kustomizations that nothing includes or deploys, and those that the user named,
// if the function which returns true for them.
func (p *planner) planRoots(which func(*kustomization) bool) {
	for _, k := range p.kustomize.found {
		named := p.kustomize.named[k.path] || len(k.inputs) > 0 && p.kustomize.named[k.inputs[0].real]
		if (named || !k.included) && !k.deployed && k.spec.Kind != types.ComponentKind && which(k) {
			p.planRoot(k)
		}
	}
}

// planUnreached queues the kustomizations that no build includes so far, such as those in a cycle. It
// leaves out components and what only they include, because those need a base to apply to.
func (p *planner) planUnreached() {
	inComponent := map[*kustomization]bool{}
	for _, k := range p.kustomize.found {
		if k.spec.Kind == types.ComponentKind && !p.kustomize.built[k.path] {
			for _, below := range k.closure() {
				inComponent[below] = true
			}
			p.noteUnusedComponent(k)
		}
	}
	for _, k := range p.kustomize.found {
		if !p.kustomize.built[k.path] && !inComponent[k] {
			p.planRoot(k)
		}
	}
}

func (p *planner) noteUnusedComponent(component *kustomization) {
	for _, k := range component.closure() {
		if k.mayDeployWorkload() {
			p.report(causeUnusedComponent.at(component.locate().String(), "component "+component.dir, ""))
			return
		}
	}
}

// rootBuildName returns the name of the build of a kustomization that no object declares.
func rootBuildName(dir string) string { return "kustomization " + dir }

func (p *planner) planRoot(k *kustomization) {
	label := k.dir
	if label == "." {
		label = k.file
	}
	req := kustomizeRequest{dir: k.path, identity: identity{name: rootBuildName(k.dir), deployedAs: label, namespace: p.Namespace}}
	p.assumeDefaults(&req, k)
	p.planKustomization(req)
}

// finishKustomizations runs after all units are rendered. It reports what was not built, and drops the
// objects of a root that turned out to be deployed by an Application or a Flux Kustomization.
func (p *planner) finishKustomizations() {
	superseded := map[string]bool{}
	overlays := slices.DeleteFunc(p.kustomize.overlays, func(o *overlay) bool {
		superseded[o.request.name] = o.isSuperseded()
		return superseded[o.request.name]
	})
	p.found.Objects = slices.DeleteFunc(p.found.Objects, func(o manifest.Object) bool { return superseded[o.RenderingID] })
	p.dropOwnedFiles()
	p.dropUnlistedFiles()
	p.found.Unrendered = append(p.found.Unrendered, unrenderedOverlays(overlays)...)
	p.kustomize.overlays = nil
}

// dropOwnedFiles removes the objects and problems of the files that kustomizations read. They count only
// as part of a build.
func (p *planner) dropOwnedFiles() {
	if len(p.kustomize.inputs) == 0 {
		return
	}
	owned := map[string]bool{}
	for _, in := range p.kustomize.inputs {
		owned[in.real] = true
	}
	isOwned := memoized(func(file string) bool {
		return p.kustomize.inputs[p.charts.repo.AbsPath(file)] != nil || owned[p.charts.repo.RealPath(file)]
	})
	p.found.Objects = slices.DeleteFunc(p.found.Objects, func(o manifest.Object) bool { return o.RenderingID == "" && isOwned(o.File) })
	p.found.Problems = slices.DeleteFunc(p.found.Problems, func(r manifest.Problem) bool { return isOwned(r.File()) })
}

// dropUnlistedFiles removes the manifests that lie beside a kustomization file and that no kustomization
// lists, because nothing deploys them. Files with a workload, an autoscaler or a budget get a note.
func (p *planner) dropUnlistedFiles() {
	isUnlisted := memoized(func(file string) bool {
		return p.isUnlistedIn(p.charts.repo.RealPath(path.Dir(file)), p.charts.repo.RealPath(file))
	})
	notes := map[string]manifest.UnrenderedSource{}
	p.found.Objects = slices.DeleteFunc(p.found.Objects, func(o manifest.Object) bool {
		if len(p.kustomize.kustomizations) == 0 || o.RenderingID != "" || !isUnlisted(o.File) {
			return false
		}
		if isWorkloadKind(o) || manifest.IsAutoscalerOrPDB(o) {
			notes[o.File] = cmp.Or(notes[o.File], causeUnlistedFile.at(o.Location(), o.GetKind()+" "+o.GetName(), ""))
		}
		return true
	})
	for _, file := range slices.Sorted(maps.Keys(notes)) {
		p.report(notes[file])
	}
}

func memoized(test func(string) bool) func(string) bool {
	known := map[string]bool{}
	return func(name string) bool {
		result, ok := known[name]
		if !ok {
			result = test(name)
			known[name] = result
		}
		return result
	}
}

// existingComponents returns those components of the kustomization in dir that exist.
func (p *planner) existingComponents(dir string, components []string) []string {
	return lists.Filter(components, func(component string) bool {
		_, err := p.charts.repo.Stat(path.Join(dir, component))
		return err == nil
	})
}
