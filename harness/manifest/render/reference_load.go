package render

import (
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// A LoadedWorkload is the workload that a WorkloadReference names.
type LoadedWorkload struct {
	Object manifest.Object
	// Manifests holds everything that was read.
	Manifests *manifest.Set
	// PodTemplate and Neighbors, which include the workload's autoscaler and PodDisruptionBudgets, are
	// set unless the kind "Rollout" was requested. For that kind, look them up in Manifests.
	PodTemplate map[string]any
	Neighbors   []manifest.Object
	// Notes describes input that was not used.
	Notes []string
	// CompanionWarnings, which is set only for a Rollout, describes the unknown fields of all autoscalers and
	// PodDisruptionBudgets of its rendering. A typo may be why one does not seem to target the Rollout.
	CompanionWarnings []string
}

// LoadWorkload reads the workload of a kind that a reference names; the reference may name another kind.
// Relative paths in it are resolved against dir.
func LoadWorkload(kind, reference, dir string) (*LoadedWorkload, error) {
	return new(Loader).LoadWorkload(kind, reference, dir)
}

// A Loader loads workloads, and renders the same files only once. It is for one goroutine, and for a time
// in which the files do not change.
type Loader struct {
	renderings map[renderingKey]*renderingResult
}

// renderingKey holds all that WorkloadReference.Render depends on.
type renderingKey struct {
	path, options string
	isPlain       bool
}

type renderingResult struct {
	set *manifest.Set
	err error
	// workloads is keyed by "namespace/name", and warnings caches companionWarnings by RenderingID.
	workloads map[string][]manifest.Object
	warnings  map[string][]string
}

// Render is like WorkloadReference.Render.
func (l *Loader) Render(r WorkloadReference) (*manifest.Set, error) {
	out := l.render(r)
	return out.set, out.err
}

func (l *Loader) render(r WorkloadReference) *renderingResult {
	key := renderingKey{r.Paths[0], r.query(), r.Source == "" && !strings.Contains(r.Name, ":")}
	out, ok := l.renderings[key]
	if !ok {
		out = &renderingResult{warnings: map[string][]string{}}
		out.set, out.err = r.Render()
		if out.set != nil {
			out.workloads = lists.IndexBy(workloadsOf(out.set), manifest.Object.QualifiedName)
		}
		if l.renderings == nil {
			l.renderings = map[renderingKey]*renderingResult{}
		}
		l.renderings[key] = out
	}
	return out
}

// LoadWorkload is like the function of that name. Callers share the objects, and must not modify them.
func (l *Loader) LoadWorkload(kind, reference, dir string) (*LoadedWorkload, error) {
	ref, err := ParseWorkloadReference(reference, dir)
	if err != nil {
		return nil, err
	}
	switch rendered := l.render(ref); {
	case rendered.err != nil:
		return nil, rendered.err
	case rendered.set != nil:
		return ref.loadRendered(rendered, kind)
	case kind == "Rollout":
		return ref.loadPlainRollout()
	}
	return ref.loadPlainBuiltIn(kind)
}

func (r WorkloadReference) loadRendered(from *renderingResult, kind string) (*LoadedWorkload, error) {
	set, name := from.set, r.Name[strings.Index(r.Name, ":")+1:]
	o, err := r.selectByLocation(&manifest.Set{Workloads: from.workloads[name]}, kind)
	if err != nil { // the name may have no namespace, and an error lists all workloads
		o, err = r.selectByLocation(set, kind)
	}
	if err != nil {
		return nil, err
	}
	out := &LoadedWorkload{Object: o, Manifests: set, Notes: UnrenderedNotes(set, o)}
	if kind != "Rollout" {
		out.PodTemplate, out.Neighbors = set.PodTemplate(o), set.AutoscalerAndPDBsOf(o)
		return out, nil
	}
	if _, ok := from.warnings[o.RenderingID]; !ok {
		from.warnings[o.RenderingID] = companionWarnings(set, o)
	}
	out.CompanionWarnings = from.warnings[o.RenderingID]
	return out, nil
}

func companionWarnings(set *manifest.Set, ro manifest.Object) []string {
	return manifest.FormatFieldWarnings(lists.Filter(set.AutoscalersAndPDBs, func(o manifest.Object) bool { return o.RenderingID == ro.RenderingID })...)
}

func (r WorkloadReference) loadPlainRollout() (*LoadedWorkload, error) {
	set, err := manifest.Read(r.Paths[0], "")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Paths[0], err)
	}
	o, err := r.Select(set.Rollouts, "Rollout")
	if err != nil {
		return nil, err
	}
	notes, err := manifest.TriageProblems(set.Problems)
	if err != nil {
		return nil, err
	}
	return &LoadedWorkload{Object: o, Manifests: set, Notes: notes, CompanionWarnings: companionWarnings(set, o)}, nil
}

func (r WorkloadReference) loadPlainBuiltIn(kind string) (*LoadedWorkload, error) {
	all, err := manifest.ReadWorkloads(r.Paths[0], "")
	if err != nil {
		return nil, fmt.Errorf("%s: %w", r.Paths[0], err)
	}
	notes, err := manifest.TriageProblems(all.Problems)
	if err != nil {
		return nil, err
	}
	o, err := r.Select(all.Objects, kind)
	if err != nil {
		return nil, err
	}
	return &LoadedWorkload{Object: o, Manifests: all.Set(), Notes: notes,
		PodTemplate: tree.MapAt(o.Object, "spec", "template"), Neighbors: slices.Concat(all.Objects, all.ScaledObjects)}, nil
}

// FullReferenceTo returns a reference that selects a workload of the result with everything that was read,
// such as Services and AnalysisTemplates in other files.
func (s *Result) FullReferenceTo(o manifest.Object) WorkloadReference {
	whole := s.input
	whole.Name = o.GetNamespace() + "/" + o.GetName()
	if o.RenderingID == "" || len(s.namesakes()[o.String()]) > 1 {
		whole.Source = SourceOf(o)
	}
	if lists.Count(s.namesakes()[o.String()], func(source string) bool { return source == whole.Source }) > 1 {
		whole.Source = sourceWithLocation(o)
	}
	return whole
}

// sourceWithLocation tells apart workloads with the same name in one source.
func sourceWithLocation(o manifest.Object) string { return SourceOf(o) + "@" + o.Location() }

// selectByLocation is like SelectRendered, and also accepts a result of sourceWithLocation as the source.
func (r WorkloadReference) selectByLocation(set *manifest.Set, kind string) (manifest.Object, error) {
	if here := lists.Filter(workloadsOf(set), func(o manifest.Object) bool { return sourceWithLocation(o) == r.Source }); len(here) > 0 {
		r.Source = ""
		return r.Select(here, kind)
	}
	return r.SelectRendered(set, kind)
}
