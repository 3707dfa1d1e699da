package render

import (
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"helm.sh/helm/v4/pkg/chart/common"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/manifest"
)

// This file decides what a repository deploys, because only that can fail a check. In doubt, a file
// counts as deployed.

// deployedFiles holds what Argo CD or Flux deploys or may deploy, and what the user named.
type deployedFiles struct {
	usedFiles
	// units holds the names of the units that Applications and Flux objects declare.
	units map[string]bool
	// dirs hold deployed files, and trees hold them at any depth. The keys are absolute paths.
	dirs, trees map[string]bool
	// tops holds the top directories of repositories that the user named. That selects the whole
	// repository, and does not show that the manifests at its top are applied.
	tops map[string]bool
	// exports holds the files with objects that were exported from a cluster.
	exports map[string]bool
}

func (p *planner) deployedFiles(set *manifest.Set, units map[string]unit) deployedFiles {
	d := deployedFiles{usedFiles: p.newUsedFiles(), units: map[string]bool{}, dirs: map[string]bool{}, trees: map[string]bool{},
		tops: map[string]bool{}, exports: map[string]bool{}}
	for name := range p.kustomize.named {
		top := p.charts.repo.RealPath(p.charts.repositoryOf(path.Join(name, chartFile)).root)
		if name == top && !p.charts.isChart(name) && p.kustomize.kustomizations[name] == nil {
			d.tops[name] = true
		} else {
			d.files[name], d.dirs[name] = true, true
		}
	}
	for _, in := range set.Inputs {
		switch {
		case in.IsExported:
			d.exports[in.File] = true
		case slices.Contains([]string{"Application", "ApplicationSet", "Kustomization", "HelmRelease"}, in.Kind) && !d.isAside(in.File):
			d.dirs[path.Dir(in.RealPath)] = true // someone applies these, probably with their directory
		}
	}
	for _, name := range slices.Sorted(maps.Keys(units)) { // isStartingPoint reads what earlier units have added
		u := units[name]
		if d.isDeclared(name, units) {
			d.units[name] = true
		}
		if d.units[name] || d.isStartingPoint(u) {
			d.addUnit(u)
		}
	}
	scanned := map[string]bool{}
	for _, u := range set.Unrendered {
		if u.Risk != manifest.RiskNone && u.Chart == "" && !scanned[u.File()] {
			scanned[u.File()] = true
			d.addUnresolved(u.File())
		}
	}
	return d
}

// asideDir matches the directories for examples, for test data and for what is no longer in use.
var asideDir = regexp.MustCompile(`(?i)(^|/)_?(examples?|samples?|demos?|docs|tests|testdata|fixtures|archived?|retired|deprecated|backups?)/`)

// isAside reports whether a file is an example or a record, and was not named by the user. Such a file
// is assumed not to be applied.
func (d deployedFiles) isAside(file string) bool {
	repo, named := d.p.charts.repo, d.p.kustomize.named
	if d.exports[file] {
		return !named[repo.RealPath(file)]
	}
	return asideDir.MatchString(file) && asideDir.MatchString(d.p.pathInRepository(file)) &&
		!named[repo.RealPath(file)] && !named[repo.RealPath(path.Dir(file))]
}

// isDeclared reports whether an Application or a Flux object deploys a unit, and the chain of such
// objects does not start in a file that is aside.
func (d deployedFiles) isDeclared(name string, units map[string]unit) bool {
	var first *manifest.Object
	for range maxRounds { // an Application may deploy itself
		if u := d.p.flux.units[name]; u != nil {
			first = &u.object
		} else if u := units[name]; u != nil && u.identity().application != nil {
			first = u.identity().application
		} else {
			break
		}
		name = first.RenderingID
	}
	return first != nil && (!d.isAside(first.File) || d.p.argo.claimed[d.p.charts.repo.AbsPath(first.File)])
}

// isStartingPoint reports whether a unit is deployed from outside the repository: it creates
// Applications or Flux objects, or the user gave its values.
func (d deployedFiles) isStartingPoint(u unit) bool {
	switch u := u.(type) {
	case *rendering:
		return len(d.p.ValuesFiles) > 0 || mayCreateApplications(u.chart) && !d.isAside(path.Join(u.chart.dir, chartFile))
	case *overlay:
		if !mayCreateDeployers(u.root) || d.isAside(u.root.file) {
			return false
		}
		if u.failure != nil {
			for _, k := range u.all {
				for _, in := range k.manifests {
					d.addUnresolved(in.name)
				}
			}
		}
		return true
	}
	return false
}

var (
	// deployerMention matches an object that deploys others, also if it is damaged.
	deployerMention = regexp.MustCompile(`(?i)\bkind\W+Appl|\brepoURL\b|\.toolkit\.fluxcd\.io/`)
	// sourcePathField captures the fixed start of a relative path, and the rest from its first
	// wildcard or variable on.
	sourcePathField = regexp.MustCompile(`\b(?:path|chart)["']?: *["']?([\w.][\w./-]*|)([*?\[{$]?)`)
)

// addUnresolved adds the directories that an Application or a Flux object in a file may deploy,
// although it was not rendered.
func (d deployedFiles) addUnresolved(file string) {
	p := d.p
	if d.isAside(file) && !d.covers(file) {
		return
	}
	root := p.charts.repo.AbsPath(p.charts.repositoryOf(file).root)
	if dir := p.owner(file); dir != "" {
		if l := p.charts.load(dir); l.err == nil && mayCreateApplications(l) {
			d.trees[root] = true // the paths are in its values
			return
		}
	}
	text := p.textOf(file)
	if !deployerMention.Match(text) {
		return
	}
	d.files[p.charts.repo.RealPath(file)] = true
	hasFixedPath, hasVariablePath := false, false
	for _, found := range sourcePathField.FindAllSubmatch(text, -1) {
		fixed, rest := string(found[1]), string(found[2])
		switch {
		case fixed == "" && rest == "":
		case fixed == "" && strings.ContainsAny(rest, "{$"):
			hasVariablePath = true
		case rest == "":
			d.trees[path.Join(root, fixed)], hasFixedPath = true, true
		default:
			d.trees[path.Join(root, path.Dir(fixed))], hasFixedPath = true, true
		}
	}
	if hasVariablePath && !hasFixedPath { // a fixed one is the pattern of a Git generator
		d.trees[root] = true
	}
}

// covers reports whether a file is deployed or may be.
func (d deployedFiles) covers(file string) bool {
	real, isAside := d.p.charts.repo.RealPath(file), d.isAside(file)
	if d.files[real] || d.files[d.p.charts.repo.AbsPath(file)] || d.dirs[path.Dir(real)] && !isAside {
		return true
	}
	return slices.ContainsFunc(enclosingDirs(real), func(dir string) bool {
		// A guess covers examples only if it names their directory.
		isGuessed := d.trees[dir] && (!isAside || asideDir.MatchString(d.p.pathInRepository(dir)+"/"))
		return isGuessed || d.charts[dir] || d.dirs[dir] && d.p.charts.isChart(dir)
	})
}

// markUndeployed marks the objects and the broken sources that nothing deploys.
func (p *planner) markUndeployed(set *manifest.Set, units map[string]unit, objects []manifest.Object) {
	d := p.deployedFiles(set, units)
	isGitOps := len(d.units) > 0
	failsDeclared := map[string]bool{} // by location
	for _, u := range set.Unrendered {
		if u.Risk == manifest.RiskBroken && u.FailedBuildDir == "" {
			failsDeclared[u.Location] = true
		}
	}
	for i, u := range set.Unrendered {
		if u.Risk != manifest.RiskBroken {
			continue
		}
		file := u.File()
		if u.FailedBuildDir != "" && failsDeclared[u.Location] { // the fault in the shared base has its own error
			file = rootFile(manifest.Object{File: file}, units[rootBuildName(u.FailedBuildDir)])
		}
		isUnlisted := u.Name == "" && p.isUnlisted(p.charts.repo.RealPath(file)) && !d.files[p.charts.repo.RealPath(file)]
		// What a broken file at the top holds is unknown, unlike an object that was read from an export.
		isAtTop := d.tops[path.Dir(p.charts.repo.RealPath(file))] && (u.Name == "" || !d.exports[file])
		if isUnlisted || (isGitOps || p.isInPublishedChart(file)) && !isAtTop && !d.covers(file) {
			set.Unrendered[i].Risk = manifest.RiskUndeployed
		}
	}
	if isGitOps {
		d.markUndeployedWorkloads(set, units)
		set.Undeployed = d.undeployedObjects(objects, units)
	}
}

// undeployedObjects returns the value of manifest.Set.Undeployed.
func (d deployedFiles) undeployedObjects(objects []manifest.Object,
	units map[string]unit) sets.Set[*unstructured.Unstructured] {
	isDeployed := memoized(func(file string) bool {
		return d.covers(file) || d.tops[path.Dir(d.p.charts.repo.RealPath(file))]
	})
	out := sets.New[*unstructured.Unstructured]()
	for _, o := range objects {
		if !isWorkloadKind(o) && !d.units[o.RenderingID] && !isDeployed(rootFile(o, units[o.RenderingID])) {
			out.Insert(o.Unstructured)
		}
	}
	return out
}

// markUndeployedWorkloads marks the examples, and the unused variants of deployed workloads. Another
// tool may well deploy any other workload, so its errors must stay errors.
func (d deployedFiles) markUndeployedWorkloads(set *manifest.Set, units map[string]unit) {
	type kindAndName struct{ kind, name string }
	deployed := map[kindAndName]bool{}
	for _, o := range workloadsOf(set) {
		if d.units[o.RenderingID] {
			deployed[kindAndName{o.GetKind(), o.GetName()}] = true
		}
	}
	covers := memoized(d.covers)
	for _, objects := range [][]manifest.Object{set.Rollouts, set.DuplicateRollouts, set.Workloads} {
		for i, o := range objects {
			file := rootFile(o, units[o.RenderingID])
			isSpare := deployed[kindAndName{o.GetKind(), o.GetName()}] || d.isAside(file)
			objects[i].IsUndeployed = isSpare && !d.units[o.RenderingID] && !covers(file)
		}
	}
}

// rootFile returns the file that would have to be deployed for an object to be deployed. u is nil for a
// plain manifest.
func rootFile(o manifest.Object, u unit) string {
	switch u := u.(type) {
	case *overlay:
		return u.root.file
	case *rendering:
		return path.Join(u.chart.dir, chartFile)
	}
	return o.File
}

// isInPublishedChart reports whether a file belongs to a chart that is meant for other people to
// install: one that describes itself to them, and has no values for an environment.
func (p *planner) isInPublishedChart(file string) bool {
	dir := p.owner(file)
	if dir == "" || p.charts.load(dir).err != nil {
		return false
	}
	if slices.ContainsFunc(p.environmentFiles(dir), func(e environmentFile) bool { return environmentName.MatchString(e.name) }) {
		return false
	}
	c := p.charts.load(dir).chart
	about := c.Metadata
	return about.Home != "" || about.Icon != "" || len(about.Sources)+len(about.Maintainers)+len(about.Keywords) > 0 ||
		slices.ContainsFunc(c.Raw, func(f *common.File) bool { return strings.EqualFold(f.Name, "README.md") })
}
