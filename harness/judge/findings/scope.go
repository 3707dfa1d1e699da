package findings

import (
	"path"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/util/lists"
)

// changeScope holds what the step between two revisions touches.
type changeScope struct {
	files     sets.Set[string]
	workloads sets.Set[WorkloadRef]
	sources   []UnrenderedSource
	// oldWarnings holds the Warnings of the older revision, without their directories and lines.
	oldWarnings sets.Set[Warning]
	oldCaveats  sets.Set[Warning]
}

// SetScope records what the step from the old report's revision touches. It needs the Changes and Files of r.Diff.
func (r *Report) SetScope(old *Report) {
	scope := &changeScope{files: sets.New(r.Diff.Files...), workloads: sets.New[WorkloadRef](),
		sources: r.ChangedSources(old), oldCaveats: sets.New(old.Caveats...),
		oldWarnings: sets.New(lists.Map(old.Warnings, Warning.withoutPlace)...)}
	for _, c := range r.Diff.Changes {
		scope.workloads.Insert(c.Objects...).Insert(c.UsedBy...)
	}
	r.Diff.scope = scope
}

func (w Warning) withoutPlace() Warning {
	w.Location = Location{File: path.Base(w.Location.File)} // two directories may hold the revisions
	return w
}

// ComparesFiles reports whether the report is compared with another revision of the files.
func (r *Report) ComparesFiles() bool { return r.Diff != nil && r.Diff.scope != nil }

// AboutChange returns a copy of the report with only the notes, unrendered sources and accepted findings that
// concern the change of the files. It returns r unless ComparesFiles holds.
func (r *Report) AboutChange() *Report {
	if !r.ComparesFiles() {
		return r
	}
	s, out := r.Diff.scope, *r
	isNoteTouched := func(n WorkloadNote) bool { return s.workloads.Has(n.Workload) }
	isTouched := func(f Finding) bool { return s.workloads.Has(f.Workload()) }
	touchesRollout := slices.ContainsFunc(r.Rollouts, s.workloads.Has)
	out.Coverage.Unrendered = s.sources
	out.Coverage.Partial = lists.Filter(r.Coverage.Partial, isNoteTouched)
	out.Coverage.Assumed = lists.Filter(r.Coverage.Assumed, isNoteTouched)
	out.Coverage.Undeployed = lists.Filter(r.Coverage.Undeployed, isNoteTouched)
	out.AcceptedFindings = lists.Filter(r.AcceptedFindings, isTouched)
	out.Warnings = lists.Filter(r.Warnings, func(w Warning) bool { return !s.oldWarnings.Has(w.withoutPlace()) })
	out.Caveats = lists.Filter(r.Caveats, func(c Warning) bool {
		if c.Location.File == "" { // both revisions have those about the controller's version
			return touchesRollout || !s.oldCaveats.Has(c)
		}
		return s.files.Has(c.Location.File) || r.Settings != nil && len(r.Settings.Changes) > 0
	})
	out.Notes = lists.Filter(r.Notes, func(text string) bool {
		isThis := func(c Warning) bool { return c.Text == text }
		if slices.Contains(r.SettingsNotes, text) {
			return r.Settings != nil && s.files.Has(r.Settings.File)
		}
		return slices.ContainsFunc(out.Caveats, isThis) || !slices.ContainsFunc(r.Caveats, isThis)
	})
	if !slices.ContainsFunc(r.SwitchedOff, isTouched) {
		out.Settings = nil
	}
	return &out
}
