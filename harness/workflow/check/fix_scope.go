package check

import (
	"errors"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
)

// This file keeps fixes away from the workloads that do not need them.

// objectID identifies an object in two states of the files.
type objectID struct {
	manifest.Reference
	file, deployedAs string
}

func idOf(o manifest.Object) objectID { return objectID{referenceTo(o), o.File, o.DeployedAs} }

// changedObjects returns the objects that are new, gone or different in now.
func changedObjects(was, now *manifest.Set) (out []manifest.Object) {
	before, after := lists.IndexBy(was.Objects(), idOf), lists.IndexBy(now.Objects(), idOf)
	for _, o := range now.Objects() {
		if !slices.EqualFunc(before[idOf(o)], after[idOf(o)], manifest.Object.HasSameContent) {
			out = append(out, o)
		}
	}
	return append(out, lists.Filter(was.Objects(), func(o manifest.Object) bool { return after[idOf(o)] == nil })...)
}

// intendedObjects returns the workloads that a step from was to now may change, and the objects that their fixes
// edit. Apart from the fixes of the step, which are all for one rule, those are the selected workloads for which
// the step is an allowed fix of their own finding.
func (s FixSelection) intendedObjects(was, now *checkedState, step []*candidate) map[objectID]bool {
	out := map[objectID]bool{}
	intend := func(f ruleFinding, edits []render.Edit) {
		out[idOf(f.workload)], out[idOf(was.Manifests.TemplateSource(f.workload))] = true, true
		for _, e := range edits {
			out[idOf(e.Object)] = true
		}
	}
	for _, c := range step {
		intend(c.finding, c.edits)
	}
	nextVersion := func(o manifest.Object) manifest.Object { return previousVersion(now.Manifests, was.Manifests, o) }
	others, _ := s.candidates(was) // the patterns were validated for the requested paths
	for _, c := range others {
		if c.Rule != step[0].Rule || out[idOf(c.finding.workload)] {
			continue
		}
		for _, p := range c.finding.proposed {
			if p.hasEdits() && render.HaveEffect(p.edits, nextVersion) &&
				was.verifier.objectionTo(c.finding, p, s) == "" {
				intend(c.finding, p.edits)
			}
		}
	}
	return out
}

// deployerKinds may hold the values of a release, and are not objects of the workloads beside them.
var deployerKinds = []string{"Application", "ApplicationSet", "HelmRelease", "Kustomization"}

// bystanders returns the workloads, of any kind, that a step changes without the intent to. A workload changes with
// the objects that it uses, and with its release or overlay unless another workload in that is the step's target.
func (s FixSelection) bystanders(was, now *checkedState, step []*candidate) []manifest.Object {
	changed, intended := changedObjects(was.Manifests, now.Manifests), s.intendedObjects(was, now, step)
	workloads := lists.Filter(now.Manifests.Objects(), hasPods)
	changedUnits := map[string]bool{}
	for _, o := range changed {
		if o.RenderingID != "" && !intended[idOf(o)] && !slices.Contains(deployerKinds, o.GetKind()) {
			changedUnits[o.DeployedAs] = true
		}
	}
	for _, w := range workloads {
		if intended[idOf(w)] {
			delete(changedUnits, w.DeployedAs)
		}
	}
	byID := lists.IndexBy(changed, idOf)
	// A quota belongs to its namespace.
	usable := lists.Filter(changed, func(o manifest.Object) bool {
		return !hasPods(o) && o.GetKind() != "ResourceQuota"
	})
	isChanged := func(used manifest.Object) bool { // a used object is a copy, and may have got a namespace
		return slices.ContainsFunc(usable, func(o manifest.Object) bool {
			return o.GetKind() == used.GetKind() && o.GetName() == used.GetName() && o.Location() == used.Location() &&
				o.DeployedAs == used.DeployedAs
		})
	}
	return lists.Filter(workloads, func(w manifest.Object) bool {
		return !intended[idOf(w)] && (byID[idOf(w)] != nil || byID[idOf(now.Manifests.TemplateSource(w))] != nil ||
			changedUnits[w.DeployedAs] ||
			len(usable) > 0 && slices.ContainsFunc(now.Manifests.ObjectsDeployedWith(w), isChanged))
	})
}

func hasPods(o manifest.Object) bool { return slices.Contains(podKinds, o.GetKind()) }

// spillover returns an error if a step changes a bystander. It blames the fixes whose manifests a bystander shares.
func (s FixSelection) spillover(was, now *checkedState, step []*candidate) error {
	others := s.bystanders(was, now, step)
	if len(others) == 0 {
		return nil
	}
	harm := workloadHarm{errors.New(s.describeSpillover(others)), map[findings.WorkloadRef]string{}}
	for _, c := range step {
		shared := lists.Filter(others, func(o manifest.Object) bool {
			return slices.ContainsFunc(c.sharers, func(other manifest.Object) bool { return idOf(other) == idOf(o) })
		})
		if len(shared) > 0 && !c.isConfined {
			harm.reasons[c.kind.workload] = s.describeSpillover(shared)
		}
	}
	return harm
}

// unknownSpillover returns an error if a step edits a chart that also has a release that is not rendered.
func unknownSpillover(f *manifest.Set, step []*candidate) error {
	harm := workloadHarm{reasons: map[findings.WorkloadRef]string{}}
	for _, u := range f.Unrendered {
		for _, c := range step {
			if file, isUsed := lists.Find(c.Files, u.UsesChartFile); isUsed {
				harm.error = fmt.Errorf("%s also uses %s, and is not rendered", u.Name, file)
				harm.reasons[c.kind.workload] = harm.Error()
			}
		}
	}
	if harm.error == nil {
		return nil
	}
	return harm
}

func (s FixSelection) describeSpillover(others []manifest.Object) string {
	why := "for which it is not the right fix"
	if len(s.Workloads) > 0 {
		why = "which --workload does not select, or " + why
	}
	return fmt.Sprintf("it also changes %s, %s", listWorkloads(others), why)
}

func listWorkloads(all []manifest.Object) string {
	const maxNames = 3
	names := lists.Map(all, func(o manifest.Object) string { return nameWithSource(o.String(), o.DeployedAs) })
	return text.JoinFirst(lists.Unique(names), maxNames, ", ")
}

// sharersOf returns the other workloads that are rendered from the same manifest or template as w.
func (v *fixVerifier) sharersOf(w manifest.Object) []manifest.Object {
	return lists.Filter(v.byManifest()[v.FixSource.ManifestOf(w)], func(o manifest.Object) bool {
		return o.Unstructured != w.Unstructured && o.RenderingID != ""
	})
}

// hasUnwillingSharer reports whether a workload shares its manifest with one for which the same edits are not
// proposed. That predicts a bystander without rendering.
func (v *fixVerifier) hasUnwillingSharer(t *fixTrial) bool {
	wantsEdits := func(f ruleFinding) bool {
		return slices.ContainsFunc(f.proposed, func(p proposedFix) bool {
			return slices.EqualFunc(t.edits, p.edits, t.patch.AlsoMakes)
		})
	}
	return slices.ContainsFunc(t.sharers, func(o manifest.Object) bool {
		return !slices.ContainsFunc(v.findingsOf()[o.Unstructured], wantsEdits)
	})
}
