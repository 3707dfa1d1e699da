package rules

import (
	"slices"
	"sync"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
)

// A Revision is one rendered state of the files.
type Revision struct {
	Objects *manifest.Set
	// Source is nil for an older revision that has none of the paths, or cannot be read.
	Source *render.Result
	// brokenFiles holds the files of the sources that fail to render only in this revision.
	brokenFiles []string
}

const changeAppliedEvent = "this change is applied"

// workloadChange is a workload that two revisions have.
type workloadChange struct {
	was, now                 manifest.Object
	wasRevision, nowRevision *Revision
	// version is that of Argo Rollouts.
	version string
}

// locate sets the line of a finding about a field of the changed workload.
func (c workloadChange) locate(f *Finding, field string) {
	SetOrigin(&f.Finding, c.nowRevision.Source.FieldOrigin(c.now, field))
}

// AddChangeFindings adds the findings to after that come from the step between two revisions, and not
// from either of them. before and after are the reports of the revisions.
func AddChangeFindings(old, now *Revision, before, after *findings.Report, strict bool) {
	for _, f := range ChangeFindings(old, now, before, after) {
		addFinding(after, f, strict)
	}
}

// ChangeFindings returns the findings that come from the step between two revisions.
func ChangeFindings(old, now *Revision, before, after *findings.Report) (out []Finding) {
	pairs, previous := after.PairWorkloads(before), ByReference(WorkloadsOf(old.Objects))
	for _, o := range WorkloadsOf(now.Objects) {
		was, existed := previous[pairs[RefOf(o)]]
		if !existed {
			continue
		}
		c := workloadChange{was: was, now: o, wasRevision: old, nowRevision: now, version: after.ArgoRolloutsVersion}
		for _, r := range registered {
			if r.checkChange != nil && r.appliesTo(o) {
				out = append(out, r.checkChange(c)...)
			}
		}
	}
	out = append(out, objectChangeFindings(old, now, after.MayHideObjectsOf(before))...)
	for _, r := range registered {
		if r.checkRevisions != nil {
			out = append(out, r.checkRevisions(old, now)...)
		}
	}
	for i := range out {
		out[i].identify()
	}
	return out
}

// objectChange is an object of any kind in two revisions.
type objectChange struct {
	// was is the zero value if the object is new, and now if it is gone.
	was, now                 manifest.Object
	wasRevision, nowRevision *Revision
	// mayHideObjects is set if only the newer revision has a source that is not rendered.
	mayHideObjects bool
	// generators returns the result of possibleGenerators.
	generators func() []manifest.Object
	// oldCauses returns the result of causesOfLinkFindings for the older revision.
	oldCauses func() sets.Set[string]
	// namespaces holds the causes of the findings about missing Namespaces, of which each is reported once.
	namespaces sets.Set[string]
}

func objectChangeFindings(old, now *Revision, mayHideObjects bool) (out []Finding) {
	c := objectChange{wasRevision: old, nowRevision: now, mayHideObjects: mayHideObjects,
		namespaces: sets.New[string](),
		generators: sync.OnceValue(func() []manifest.Object { return possibleGenerators(old.Objects, now.Objects) }),
		oldCauses:  sync.OnceValue(func() sets.Set[string] { return causesOfLinkFindings(old.Objects) })}
	for _, o := range now.Objects.Objects() {
		c.was, c.now = PreviousVersion(old.Objects, now.Objects, o), o
		for _, r := range registered {
			if r.checkObjectChange != nil {
				out = append(out, r.checkObjectChange(c)...)
			}
		}
	}
	for _, o := range old.Objects.Objects() {
		c.was, c.now = o, PreviousVersion(now.Objects, old.Objects, o)
		for _, r := range registered {
			if r.checkOldObject != nil && r.appliesTo(o) {
				out = append(out, r.checkOldObject(c)...)
			}
		}
	}
	return out
}

// FindBrokenFiles sets brokenFiles, given the unrendered sources that a change adds or edits.
func (v *Revision) FindBrokenFiles(changed []findings.UnrenderedSource) {
	for _, s := range changed {
		if s.Risk == findings.RiskBroken {
			v.brokenFiles = append(v.brokenFiles, s.Location.File)
		}
	}
}

// Hides reports whether an object of the other revision is unknown in this one, rather than absent,
// because its source fails to render.
func (v *Revision) Hides(was manifest.Object) bool {
	switch {
	case v.Source == nil:
		return false
	case v.Source.HasFailed(was.RenderingID) || slices.Contains(v.brokenFiles, was.File):
		return true
	}
	// A source is not rendered at all if its Application, or one that creates that, is broken.
	return len(v.brokenFiles) > 0 && was.RenderingID != "" && !v.Source.HasSource(was.RenderingID)
}

// PreviousVersion returns the object with o's name that the same source deployed, or else the only one
// that both revisions have, or the zero value.
func PreviousVersion(old, now *manifest.Set, o manifest.Object) manifest.Object {
	candidates := old.Definitions(ReferenceTo(o))
	same := lists.Filter(candidates, func(was manifest.Object) bool {
		return was.DeployedAs == o.DeployedAs && (o.DeployedAs != "" || was.File == o.File)
	})
	if len(same) == 1 {
		return same[0]
	} else if len(candidates) == 1 && len(now.Definitions(ReferenceTo(o))) == 1 {
		return candidates[0]
	}
	return manifest.Object{}
}
