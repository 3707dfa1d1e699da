// Package render turns a repository into the objects that a cluster would get, traces their fields
// to files and lines, and writes edits back as diffs. It fetches nothing, reads files through package
// repofs, and runs templates in a sandbox.
//
// [Read] alternates between the planner (plan.go), which decides what is deployed, and rendering the
// planned units (unit.go), whose output may deploy more. A source that cannot be rendered is reported
// with a cause (unrendered.go), and the rest continues. The other files are named by topic:
//
//	account      the state of each input
//	deployed     what is deployed, and so can fail a check
//	argocd_*     Applications and ApplicationSets
//	flux*        Flux Kustomizations and HelmReleases
//	helm_*       charts, values and releases
//	kustomize_*  kustomizations and their builds
//	origin*      from a field to the line that sets it: [Result.FieldOrigin]
//	edit*        from changed fields to a verified diff: [Result.TryEdits]
//	mesh         all deployed objects, for a service mesh: [ReadMesh]
//	reference*   the syntax that selects one workload: [WorkloadReference]
//	repo_*       Git checkouts, repository URLs and [RepoMap]
package render

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/appset"
	"reckon.dev/reckon/harness/manifest/kustomize"
	"reckon.dev/reckon/harness/manifest/repofs"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/parallel"
	"reckon.dev/reckon/harness/util/sandbox"
)

// Options configures reading. ValuesFiles, ReleaseName and Namespace apply to charts that no
// Application names.
type Options struct {
	// AllowsNoWorkload makes Read return the other objects of paths without a workload, and set NoWorkloadErr.
	AllowsNoWorkload bool
	// BaseDir is the base of relative paths and of reported locations. Empty means the working
	// directory.
	BaseDir string
	// At, if set, is a Git revision to read in place of the working tree, or a directory that holds
	// another state of BaseDir.
	At string
	// ValuesFiles lists values files in increasing precedence. A pattern creates one release for each
	// matching file: * matches a name, ** matches directories, and {name} matches a name that other
	// patterns share. Files with the same matches are rendered together, on top of the plain files
	// before them. For example, "base.yaml", "services/*/values.yaml" and "services/*/prod.yaml"
	// create one release for each service. {release} and {namespace} also set the release's name
	// and namespace. A file inside a chart applies only to that chart.
	ValuesFiles []string
	// ReleaseName is the name of releases that no wildcard names. Empty means the chart's name.
	ReleaseName string
	// Namespace is for objects without one. Empty means the namespace of their file, or "default".
	Namespace string
	// Exclude holds patterns for the files and directories to leave out.
	Exclude []string
	// AllowDirs are directories outside the repository that links and dependencies may lead to.
	AllowDirs []string
	// RepoMap gives local directories for sources in other repositories. They become readable.
	RepoMap RepoMap
	// RenderCPULimit is the CPU time that one release or one Kustomize build may take. Zero selects a
	// default, which depends on the size of a chart.
	RenderCPULimit time.Duration
	// Edited holds files whose new texts are read in place of those on disk.
	Edited EditedFiles
	// Progress, if not nil, receives the steps of reading.
	Progress *parallel.Progress
}

// Result holds rendered objects and can trace their fields to files.
type Result struct {
	// NoWorkloadErr is the error that Options.AllowsNoWorkload has suppressed, or nil.
	NoWorkloadErr error
	Objects       *manifest.Set
	// Applications holds the Applications and ApplicationSets that are written in the files, once for each time that
	// they were found.
	Applications []manifest.Object
	// ControllerPins lists where the files fix the version of Argo Rollouts, oldest version first.
	ControllerPins []ControllerPin
	// TraefikGroups lists the values that the files give to the --traefik-api-group of Argo Rollouts.
	TraefikGroups []string

	// input holds the arguments of Read, and namesakes caches sourcesByName.
	input     WorkloadReference
	namesakes func() map[string][]string

	// snapshot holds the files of Options.At, if that is a Git revision.
	snapshot *Snapshot

	// mesh is nil except in ReadMesh.
	mesh *Mesh

	charts  *chartCache
	origins map[*unstructured.Unstructured]objectRef
	built   map[*unstructured.Unstructured]*builtObject
	builds  *buildRunner
	units   map[string]unit // by name
	failed  map[string]bool // the names of the units that failed to render, in whole or in part
	appsets *appset.Expander
	index   func() *objectIndex
	// editable caches the texts of the files that TryEdits has read, by name.
	editable sync.Map
	// foreignFiles caches the results of IsForeign, by file.
	foreignFiles sync.Map

	mu     sync.Mutex
	traces []*trace // the most recent ones
}

// objectRef identifies an object by its rendering, its template and its index in the output.
type objectRef struct {
	*rendering
	template string
	item     int
}

// Read reads files and directories, or standard input for "-", and renders the charts in them.
// The error is for invalid arguments, and for paths without a workload. The caller must close the
// source, or cancel ctx, to end its child processes.
func Read(ctx context.Context, paths []string, o Options) (*Result, error) {
	var snapshot *Snapshot
	dir := manifest.ResolveRelativePath(o.BaseDir, o.At)
	switch info, err := os.Stat(dir); {
	case o.At == "":
	case slices.ContainsFunc(paths, filepath.IsAbs):
		return nil, fmt.Errorf("cannot read an absolute path at %s; use a relative one", o.At)
	case err == nil && info.IsDir():
		o.BaseDir = dir
	default:
		if snapshot, err = Checkout(ctx, o.BaseDir, o.At); err != nil {
			return nil, err
		}
		o.BaseDir = snapshot.Dir
	}
	s, err := newResult(ctx, paths, o)
	if err != nil {
		snapshot.discard()
		return nil, err
	}
	s.snapshot = snapshot
	if s.Objects, err = s.read(ctx, paths, o); err != nil {
		s.Close()
		return nil, err
	}
	return s, nil
}

// newResult returns a result that is ready to render.
func newResult(ctx context.Context, paths []string, o Options) (*Result, error) {
	repo, err := repofs.New(o.BaseDir, o.AllowDirs...)
	if err != nil {
		return nil, err
	}
	repo.Replace(o.Edited.texts())
	for _, path := range paths {
		repo.AllowRepository(path)
	}
	for _, pattern := range o.ValuesFiles {
		// A directory of the repository that a pattern searches may itself be a link.
		if p := compilePattern(pattern); len(p.groups) == 0 || !repo.Contains(p.fixedPart()) {
			repo.AllowPath(p.fixedPart())
		}
	}
	helm := sandbox.NewPool[helmJob, map[string]string](ctx, helmSandbox)
	s := &Result{charts: newChartCache(repo, helm, o.RenderCPULimit), origins: map[*unstructured.Unstructured]objectRef{}}
	s.units, s.appsets = map[string]unit{}, appset.NewExpander(ctx)
	s.input, s.namesakes = WorkloadReference{Paths: paths, Options: o}, sync.OnceValue(s.sourcesByName)
	s.built, s.failed = map[*unstructured.Unstructured]*builtObject{}, map[string]bool{}
	s.builds = &buildRunner{Builder: kustomize.NewBuilder(ctx), timeout: o.RenderCPULimit}
	s.charts.repoMap = o.RepoMap.open(repo)
	return s, nil
}

// Close ends the child processes and releases the repository.
func (s *Result) Close() {
	s.charts.helm.Close()
	s.builds.Close()
	s.appsets.Close()
	s.charts.repo.Close()
	s.snapshot.discard()
}

// NameState sets Options.At in the references to the result's workloads, if they were read below dir.
func (s *Result) NameState(dir, at string) {
	if s.input.Options.BaseDir == dir {
		s.input.Options.At = at
	}
}

// HasSource reports whether the files define the release, build or directory with a RenderingID.
func (s *Result) HasSource(renderingID string) bool { return s.units[renderingID] != nil }

// HasFailed reports whether the source with a RenderingID failed to render, in whole or in part.
func (s *Result) HasFailed(renderingID string) bool { return s.failed[renderingID] }

// FileContent returns the content of a file that objects or values came from. It is empty for input that
// cannot be read twice, such as a pipe.
func (s *Result) FileContent(file string) string {
	text, _ := s.charts.repo.ReadFile(file, manifest.MaxFileSize)
	return string(text)
}

func (s *Result) read(ctx context.Context, paths []string, o Options) (*manifest.Set, error) {
	p, err := s.renderAll(ctx, paths, o)
	if err != nil {
		return nil, err
	}
	found := p.found
	s.index = sync.OnceValue(func() *objectIndex { return newObjectIndex(found.Objects) })
	f, err := found.GroupIntoSet(p.Namespace)
	if err != nil && len(p.names) > 0 {
		err = fmt.Errorf("no chart produces a Rollout with these values (charts rendered: %d); %w", len(p.names), err)
	}
	if err != nil && !o.AllowsNoWorkload {
		return nil, err
	}
	s.NoWorkloadErr, s.Applications = err, p.argo.written
	markAddOns(f.Unrendered)
	objects := slices.Concat(found.Objects, p.plannedApplications())
	f.Unrendered = append(f.Unrendered, s.unparsableObjects(objects, f.Problems)...)
	f.Unindexed = lists.Unique(slices.Concat(p.plannedApplications(), lists.Filter(found.Objects, lacksSelector)))
	p.markUndeployed(f, s.units, objects)
	p.account(f, s.units)
	f.Suspects = lists.Unique(s.suspectInputs(f, objects))
	return f, nil
}

// renderAll plans and renders until nothing is left, and returns the planner with its results.
func (s *Result) renderAll(ctx context.Context, paths []string, o Options) (*planner, error) {
	isExcluded := manifest.NewExclusion(s.charts.repo, o.Exclude, paths)
	found, err := manifest.ReadPaths(s.charts.repo, isExcluded, paths...)
	if err != nil {
		return nil, err
	}
	if o.Namespace == "" {
		o.Namespace = "default"
		found.InferMissingNamespaces()
	}
	s.charts.findRootsWithoutGit(paths, found.Objects)
	p := newPlanner(o, s.charts, found)
	p.mesh = s.mesh
	p.kustomize = newKustomizePlan(s.charts, s.builds, paths)
	p.argo.expander, p.argo.renderAgain = s.appsets, s.renderAgain
	for {
		planned, err := p.next()
		if err != nil {
			return nil, err
		}
		if planned == nil {
			break
		}
		made, err := s.render(ctx, planned, found)
		if err != nil {
			return nil, err
		}
		p.addObjects(made)
	}
	p.finishApplications()
	s.ControllerPins, s.TraefikGroups = p.sortedPins(), slices.Sorted(slices.Values(p.traefikGroups))
	p.finishKustomizations()
	p.reportSkippedObjects()
	p.reportUnusedValues()
	p.reportDisabledRollouts()
	found.Unrendered = mergeEqualFailures(lists.Unique(found.Unrendered))
	found.Problems = slices.DeleteFunc(found.Problems, p.isAboutValuesFile)
	s.dropExcluded(found, isExcluded)
	return p, nil
}

// render renders units in parallel and returns their objects in order.
func (s *Result) render(ctx context.Context, all []unit, found *manifest.ParseResult) ([]manifest.Object, error) {
	made := make([][]output, len(all))
	errs := make([]error, len(all))
	s.input.Options.Progress.For("rendering", len(all), func(i int) {
		if ctx.Err() == nil {
			made[i], errs[i] = all[i].objects()
		}
	})
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	var out []manifest.Object
	for i, u := range all {
		s.units[u.identity().name] = u
		if errs[i] != nil || slices.ContainsFunc(made[i], func(one output) bool { return one.err != nil }) {
			s.failed[u.identity().name] = true
		}
		s.mesh.addProblems(u, made[i])
		if plain, ok := u.(*directory); ok {
			out = append(out, plain.collect(made[i][0], found)...)
		}
		if build, ok := u.(*overlay); ok {
			out = append(out, s.collectBuilt(build, made[i], errs[i])...)
		}
		r, isRelease := u.(*rendering)
		if !isRelease {
			continue
		}
		missing := r.unrendered(made[i], errs[i])
		found.Unrendered = append(found.Unrendered, missing...)
		partial := r.missingValues
		if len(missing) > 0 {
			partial = "a part of " + r.title()
		}
		usesLookup := slices.ContainsFunc(r.chart.chart.Templates, callsLookup)
		for _, one := range made[i] {
			for item, o := range one.objects {
				r.identity().mark(&o)
				o.PartialReason, o.UsesLookup = partial, usesLookup
				o.HasOnlyChartDefaults = r.hasOnlyDefaults && len(r.values) == 0 || r.lacksParentValues
				out = append(out, o)
				s.origins[o.Unstructured] = objectRef{r, one.template, item}
			}
		}
	}
	return out, nil
}
