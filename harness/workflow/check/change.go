package check

import (
	"cmp"
	"fmt"
	"slices"
	"sync"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/upgradeidle"
)

// predictUpgradeEffects returns the Rollouts that a controller upgrade changes by itself, grouped by
// effect.
func predictUpgradeEffects(f *manifest.Set, from, to string) []findings.UpgradeEffect {
	var out []findings.UpgradeEffect
	for _, t := range upgradeidle.PredictImpacts(rolloutvalidation.Validator, f, from, to) {
		i := slices.IndexFunc(out, func(same findings.UpgradeEffect) bool {
			return same.Effect == string(t.Effect) && same.Reason == t.Reason
		})
		if i < 0 {
			i = len(out)
			out = append(out, findings.UpgradeEffect{Effect: string(t.Effect), Reason: t.Reason, Disruptive: t.IsDisruptive()})
		}
		out[i].Rollouts = append(out[i].Rollouts, rolloutOf(t.Rollout))
	}
	return out
}

const changeAppliedEvent = "this change is applied"

// workloadChange is a workload that two revisions have.
type workloadChange struct {
	was, now                 manifest.Object
	wasRevision, nowRevision *revision
	// version is that of Argo Rollouts.
	version string
}

// locate sets the line of a finding about a field of the changed workload.
func (c workloadChange) locate(f *ruleFinding, field string) {
	setOrigin(&f.Finding, c.nowRevision.source.FieldOrigin(c.now, field))
}

// addChangeFindings adds the findings to after that come from the step between two revisions, and not
// from either of them. before and after are the reports of the revisions.
func addChangeFindings(old, now *revision, before, after *findings.Report, strict bool) {
	for _, f := range changeFindings(old, now, before, after) {
		f.identify()
		addFinding(after, f, strict)
	}
}

func changeFindings(old, now *revision, before, after *findings.Report) (out []ruleFinding) {
	pairs, previous := after.PairWorkloads(before), byReference(workloadsOf(old.objects))
	for _, o := range workloadsOf(now.objects) {
		was, existed := previous[pairs[rolloutOf(o)]]
		if !existed {
			continue
		}
		c := workloadChange{was: was, now: o, wasRevision: old, nowRevision: now, version: after.ArgoRolloutsVersion}
		for _, r := range rules {
			if r.checkChange != nil && r.appliesTo(o) {
				out = append(out, r.checkChange(c)...)
			}
		}
	}
	return append(out, objectChangeFindings(old, now, after.MayHideObjectsOf(before))...)
}

// objectChange is an object of any kind in the newer of two revisions.
type objectChange struct {
	// was is the zero value if the object is new.
	was, now                 manifest.Object
	wasRevision, nowRevision *revision
	// mayHideObjects is set if only the newer revision has a source that is not rendered.
	mayHideObjects bool
	// generators returns the result of possibleGenerators.
	generators func() []manifest.Object
}

func objectChangeFindings(old, now *revision, mayHideObjects bool) (out []ruleFinding) {
	c := objectChange{wasRevision: old, nowRevision: now, mayHideObjects: mayHideObjects,
		generators: sync.OnceValue(func() []manifest.Object { return possibleGenerators(old.objects, now.objects) })}
	for _, o := range now.objects.Objects() {
		c.was, c.now = previousVersion(old.objects, now.objects, o), o
		for _, r := range rules {
			if r.checkObjectChange != nil {
				out = append(out, r.checkObjectChange(c)...)
			}
		}
	}
	return out
}

// findBrokenFiles sets brokenFiles, given the unrendered sources that a change adds or edits.
func (v *revision) findBrokenFiles(changed []findings.UnrenderedSource) {
	for _, s := range changed {
		if s.Risk == findings.RiskBroken {
			v.brokenFiles = append(v.brokenFiles, s.Location.File)
		}
	}
}

// hides reports whether an object of the older revision is unknown in this one, rather than removed,
// because its source fails to render.
func (v *revision) hides(was manifest.Object) bool {
	switch {
	case v.source == nil:
		return false
	case v.source.HasFailed(was.RenderingID) || slices.Contains(v.brokenFiles, was.File):
		return true
	}
	// A source is not rendered at all if its Application, or one that creates that, is broken.
	return len(v.brokenFiles) > 0 && was.RenderingID != "" && !v.source.HasSource(was.RenderingID)
}

// previousVersion returns the object with o's name that the same source deployed, or else the only one
// that both revisions have, or the zero value.
func previousVersion(old, now *manifest.Set, o manifest.Object) manifest.Object {
	candidates := old.Definitions(referenceTo(o))
	same := lists.Filter(candidates, func(was manifest.Object) bool {
		return was.DeployedAs == o.DeployedAs && (o.DeployedAs != "" || was.File == o.File)
	})
	if len(same) == 1 {
		return same[0]
	} else if len(candidates) == 1 && len(now.Definitions(referenceTo(o))) == 1 {
		return candidates[0]
	}
	return manifest.Object{}
}

func referenceTo(o manifest.Object) manifest.Reference {
	return manifest.Reference{Kind: o.GetKind(), Namespace: o.GetNamespace(), Name: o.GetName()}
}

// diffSide holds the objects of one of two revisions.
type diffSide struct {
	*manifest.Set
	// absent is the value in a FieldChange for an object that only the other revision has.
	absent string
}

// diffRollouts returns the Rollouts that differ between two revisions of the manifests, grouped by
// identical changes, and the other workloads that were removed. before and after are the check reports
// of the revisions, which show whether a change affects the findings.
func diffRollouts(old, now *revision, before, after *findings.Report) []findings.EditedRollouts {
	was, is := diffSide{Set: old.objects}, diffSide{Set: now.objects}
	if old.isUnreadable || before.MayHideObjectsOf(after) {
		was.absent = findings.NotRendered
	}
	if after.MayHideObjectsOf(before) {
		is.absent = findings.NotRendered
	}
	pairs := after.PairWorkloads(before)
	changedNow, changedBefore := after.ChangedResults(before, pairs)
	var out []findings.EditedRollouts
	groups := map[string]int{}
	add := func(ro manifest.Object, fields []findings.FieldChange, matters bool) {
		if len(fields) == 0 {
			return
		}
		key := fmt.Sprintf("%t %q", matters, fields)
		if fields[0].Old == findings.Present && fields[0].New == "" { // each removed workload is named
			key += fmt.Sprint(rolloutOf(ro))
		}
		i, seen := groups[key]
		if !seen {
			i, groups[key] = len(out), len(out)
			out = append(out, findings.EditedRollouts{Fields: fields, AffectsFindings: matters})
		}
		out[i].Rollouts = append(out[i].Rollouts, rolloutOf(ro))
	}
	previous := slices.Concat(was.Rollouts, was.DuplicateRollouts)
	unpaired := byReference(previous)
	for _, ro := range slices.Concat(is.Rollouts, is.DuplicateRollouts) {
		from := pairs[rolloutOf(ro)]
		add(ro, differences(was, is, unpaired[from], ro), changedNow.Has(rolloutOf(ro)))
		delete(unpaired, from)
	}
	for _, ro := range previous {
		if _, removed := unpaired[rolloutOf(ro)]; removed {
			add(ro, differences(was, is, ro, manifest.Object{}), changedBefore.Has(rolloutOf(ro)))
		}
	}
	for _, o := range was.Objects() {
		isWorkload := o.GetKind() != "Rollout" && slices.Contains(podKinds, o.GetKind())
		if !isWorkload || len(is.Definitions(referenceTo(o))) >= len(was.Definitions(referenceTo(o))) {
			continue
		}
		if previousVersion(is.Set, was.Set, o).Unstructured == nil {
			add(o, differences(was, is, o, manifest.Object{}), changedBefore.Has(rolloutOf(o)))
		}
	}
	return out
}

func rolloutOf(o manifest.Object) findings.WorkloadRef {
	return findings.WorkloadRef{Name: nameOf(o), DeployedAs: o.DeployedAs, Manifest: findings.Location{File: o.File, Line: o.Line}}
}

func byReference(workloads []manifest.Object) map[findings.WorkloadRef]manifest.Object {
	out := map[findings.WorkloadRef]manifest.Object{}
	for _, o := range workloads {
		out[rolloutOf(o)] = o
	}
	return out
}

// differences returns the changed fields of a Rollout, which may exist in only one revision.
func differences(was, is diffSide, then, now manifest.Object) []findings.FieldChange {
	switch {
	case then.Unstructured == nil:
		return []findings.FieldChange{{Path: "the Rollout", Old: was.absent, New: findings.Present}}
	case now.Unstructured == nil:
		return []findings.FieldChange{{Path: "the " + then.GetKind(), Old: findings.Present, New: is.absent}}
	}
	out := diffValues("", redacted(then), redacted(now))
	if a, b := bounds(was.Set, then), bounds(is.Set, now); a != b {
		out = append(out, findings.FieldChange{Path: "the autoscaler's replica range", Old: cmp.Or(a, was.absent), New: cmp.Or(b, is.absent)})
	}
	return out
}

func bounds(f *manifest.Set, ro manifest.Object) string {
	if by := f.AutoscalerFor(ro); by != nil {
		return fmt.Sprintf("%d to %d", by.MinReplicas, by.MaxReplicas)
	}
	return ""
}
