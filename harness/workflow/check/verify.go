package check

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/plural"
)

// One run verifies at most maxFixTrials fixes. A fix counts once more for every objectsPerTrial objects
// that must be rendered again for it. docs/limits.md lists these limits.
const (
	maxFixTrials    = 200
	objectsPerTrial = 20
	// maxRoutineTrials is a separate limit for the fixes of routine warnings, which reports print once.
	maxRoutineTrials = 20
)

// fixTrial is one set of edits for one workload. Findings with the same cause share it.
type fixTrial struct {
	workload manifest.Object
	related  []manifest.Object
	edits    []render.Edit
	// isConfined is set if the patch must leave other releases and overlays as they are.
	isConfined bool
	// patch has no diff if the edits could only be applied in memory. patchErr then tells why.
	patch    render.Patch
	patchErr error
	// sharers are the other workloads that are rendered from the workload's manifest.
	sharers []manifest.Object
	// before and after are the findings of the workload and its related objects.
	before, after []ruleFinding
	err           error
}

// verifyFixes sets the Fixes of each finding to those of its proposed fixes that remove it and cause
// no new error, except for those that a working autoscaler reveals.
func (w *reportBuilder) verifyFixes(f *manifest.Set, found []ruleFinding) {
	var trials []*fixTrial
	var byKey map[string]*fixTrial
	if w.FixSource != nil {
		var skipped int
		trials, byKey, skipped = w.planTrials(found)
		if skipped > 0 {
			w.report.Notes = append(w.report.Notes, fmt.Sprintf(
				"fixes that were not verified and have no diff: %d; --fix and --diff have no such limit", skipped))
		}
	}
	v := newFixVerifier(w, f, found)
	w.Progress.For("verifying fixes", len(trials), func(i int) { v.run(trials[i]) })
	for i, one := range found {
		for _, p := range one.proposed {
			if fix, ok := byKey[trialKey(one, p)].offer(one, p); ok {
				found[i].Fixes = append(found[i].Fixes, fix)
			}
		}
	}
}

// offer returns a proposed fix as a report shows it, or false if its trial failed. The trial is nil if
// none has run.
func (t *fixTrial) offer(f ruleFinding, p proposedFix) (findings.Fix, bool) {
	if p.obstacle != "" {
		p.cost += "; " + p.obstacle
	}
	fix := findings.Fix{Description: p.description, Cost: p.cost}
	switch {
	case t == nil || t.err == nil && !t.reproduces(f):
		fix.Unverified = true
	case t.err != nil || !t.removes(f) || len(t.newErrors()) > 0 && !revealsErrors(f):
		return fix, false
	default:
		fix.Diff, fix.Cost = t.patch.ReportedDiff(), t.costOf(f, p.cost, t.sharing())
	}
	return fix, true
}

// planTrials selects the fixes to verify: errors before warnings, and within a severity the best fix
// of every finding before the alternatives. It also returns the number of fixes beyond the limit.
func (w *reportBuilder) planTrials(found []ruleFinding) (trials []*fixTrial, byKey map[string]*fixTrial, skipped int) {
	type proposal struct{ severity, rank, finding int }
	severities := []findings.Severity{findings.SeverityError, findings.SeverityWarning, findings.SeverityInfo}
	var all []proposal
	for i, f := range found {
		for rank, p := range f.proposed {
			if len(p.edits) > 0 && f.workload.Unstructured != nil {
				all = append(all, proposal{slices.Index(severities, f.Severity), rank, i})
			}
		}
	}
	slices.SortStableFunc(all, func(a, b proposal) int { return cmp.Or(a.severity-b.severity, a.rank-b.rank) })
	byKey = map[string]*fixTrial{}
	spent, routine := 0, routineBudget{hasTrial: map[routineKind]bool{}}
	for _, at := range all {
		f := found[at.finding]
		isRoutine := f.isRoutine && f.Severity == findings.SeverityWarning
		if isRoutine && !routine.allows(f) {
			continue
		}
		key := trialKey(f, f.proposed[at.rank])
		if _, planned := byKey[key]; planned {
			continue
		}
		byKey[key] = nil
		switch cost := 1 + w.FixSource.RenderedWith(f.workload)/objectsPerTrial; {
		case isRoutine:
			routine.spend(f, cost)
		case spent < maxFixTrials:
			spent += cost
		default:
			continue
		}
		byKey[key] = &fixTrial{workload: f.workload, related: f.related, edits: f.proposed[at.rank].edits}
		trials = append(trials, byKey[key])
	}
	return trials, byKey, len(byKey) - len(trials)
}

// routineBudget limits the trials for routine warnings. The first warning of each kind always gets one,
// because reports show its fix.
type routineBudget struct {
	spent    int
	hasTrial map[routineKind]bool
}

type routineKind struct {
	rule    findings.RuleID
	variant findings.Variant
}

func (b *routineBudget) allows(f ruleFinding) bool {
	return b.spent < maxRoutineTrials || !b.hasTrial[routineKind{f.Rule, f.Variant}]
}

func (b *routineBudget) spend(f ruleFinding, cost int) {
	b.spent += cost
	b.hasTrial[routineKind{f.Rule, f.Variant}] = true
}

// trialKey is equal for equal edits of the same objects.
func trialKey(f ruleFinding, p proposedFix) string {
	key := fmt.Sprintf("%p", f.workload.Unstructured)
	for _, e := range p.edits {
		key += fmt.Sprintf("\n%p %d %q %#v", e.Object.Unstructured, e.Op, e.Field, e.Value)
	}
	return key
}

// costOf returns a proposed cost together with the side effects that the trial has found.
// sharing is a further part, or "".
func (t *fixTrial) costOf(f ruleFinding, proposed, sharing string) string {
	parts := []string{strings.TrimSuffix(proposed, ".")}
	if t.leavesWarning(f) {
		parts = append(parts, "a warning remains at "+plural.Count(sameRule(f, t.after)[0].Replicas, "replica"))
	}
	if rules := t.newErrors(); len(rules) > 0 {
		parts = append(parts, "the check then reports "+strings.Join(rules, " and "))
	}
	return strings.Trim(strings.Join(append(parts, sharing), "; "), "; ")
}

// sharing returns a clause that names the other users of the changed files, or "" if there are none.
func (t *fixTrial) sharing() string {
	files := strings.Join(t.patch.SharedFiles, " and ")
	switch {
	case files == "":
		return ""
	case len(t.sharers) == 0:
		return "other releases or overlays also use " + files
	}
	return files + " is also used by " + listWorkloads(t.sharers)
}

// sameRule returns the findings with the rule and the workload of f.
func sameRule(f ruleFinding, in []ruleFinding) []ruleFinding {
	return lists.Filter(in, func(other ruleFinding) bool {
		return other.Rule == f.Rule && other.WorkloadName == f.WorkloadName && other.Manifest == f.Manifest &&
			other.DeployedAs == f.DeployedAs
	})
}

// reproduces reports whether the trial can tell if a finding is gone. A trial does not repeat the
// search for harmful moves, which has tried its own fixes already.
func (t *fixTrial) reproduces(f ruleFinding) bool {
	return strings.HasPrefix(string(f.Rule), searchRulePrefix) || len(sameRule(f, t.before)) > 0
}

// removes reports whether the edits remove a finding. Other findings of its rule may remain, such as
// a second missing reference.
func (t *fixTrial) removes(f ruleFinding) bool {
	left := sameRule(f, t.after)
	return len(left) == 0 || t.leavesWarning(f) || len(left) < len(sameRule(f, t.before)) &&
		!slices.ContainsFunc(left, func(other ruleFinding) bool { return other.Summary == f.Summary })
}

// leavesWarning reports whether the edits remove an error, but its rule still warns about an
// autoscaler's minimum replica count, where the harm has another cause.
func (t *fixTrial) leavesWarning(f ruleFinding) bool {
	left := sameRule(f, t.after)
	return len(left) == 1 && f.Severity == findings.SeverityError && left[0].Severity != f.Severity && left[0].Replicas < f.Replicas
}

// revealsErrors reports whether new errors after a fix of f were only hidden before. A workload whose
// autoscaler starts to work is checked at sizes that it was always meant to have.
func revealsErrors(f ruleFinding) bool { return f.hidesErrors || f.Rule == autoscalerTargetRuleID }

// newErrors returns the IDs of the rules that have more errors for a workload after the edits than before.
func (t *fixTrial) newErrors() []string {
	isError := func(f ruleFinding) bool { return f.Severity == findings.SeverityError }
	added := lists.Filter(t.after, func(f ruleFinding) bool {
		return lists.Count(sameRule(f, t.after), isError) > lists.Count(sameRule(f, t.before), isError)
	})
	return lists.Unique(lists.Map(added, func(f ruleFinding) string { return string(f.Rule) }))
}

// fixVerifier runs trials for one set of manifests.
type fixVerifier struct {
	*reportBuilder
	objects *manifest.Set
	byPDB   func() pdbIndex
	// byManifest has the workloads by their manifest or template, and findingsOf the findings by their workload.
	byManifest func() map[string][]manifest.Object
	findingsOf func() map[*unstructured.Unstructured][]ruleFinding
}

func newFixVerifier(w *reportBuilder, f *manifest.Set, found []ruleFinding) *fixVerifier {
	return &fixVerifier{
		reportBuilder: w, objects: f, byPDB: sync.OnceValue(func() pdbIndex { return workloadsByPDB(f) }),
		byManifest: sync.OnceValue(func() map[string][]manifest.Object {
			return lists.IndexBy(workloadsOf(f), w.FixSource.ManifestOf)
		}),
		findingsOf: sync.OnceValue(func() map[*unstructured.Unstructured][]ruleFinding {
			workloadOf := func(f ruleFinding) *unstructured.Unstructured { return f.workload.Unstructured }
			return lists.IndexBy(found, workloadOf)
		}),
	}
}

func (v *fixVerifier) run(t *fixTrial) {
	t.sharers = v.sharersOf(t.workload)
	if !t.isConfined {
		t.patch, t.patchErr = v.FixSource.TryEdits(t.edits)
		t.isConfined = len(t.patch.SharedFiles) > 0 && v.hasUnwillingSharer(t)
	}
	if t.isConfined {
		shared := t.sharing()
		t.patch, t.patchErr = v.FixSource.TryConfinedEdits(t.edits)
		if t.patchErr != nil && shared != "" {
			t.patchErr = errors.New(shared + ", and no value or patch makes the edit for this workload alone")
		}
	}
	if t.patchErr != nil {
		t.patch.Objects, t.err = render.ApplyEdits(t.edits)
		if t.err != nil {
			return
		}
	}
	related := v.relatedObjects(t)
	if before, err := v.checkCopies(related); err == nil {
		t.before = before
		t.after, t.err = v.checkCopies(lists.Map(related, t.patch.Objects.Of))
	}
}

// relatedObjects returns a trial's workload with the objects that its findings can depend on, before
// and after the edits. Checking only these keeps a trial cheap in a large repository.
func (v *fixVerifier) relatedObjects(t *fixTrial) []manifest.Object {
	scalers := v.objects.AutoscalerAndPDBsOf(t.workload)
	all := slices.Concat([]manifest.Object{t.workload}, t.related, scalers,
		v.FixSource.Related(t.workload), v.FixSource.Related(t.patch.Objects.Of(t.workload)))
	for _, e := range t.edits {
		all = append(all, e.Object)
	}
	for _, o := range scalers {
		all = append(all, v.byPDB()[o.Unstructured]...)
	}
	seen := map[*unstructured.Unstructured]bool{}
	return slices.DeleteFunc(all, func(o manifest.Object) bool {
		repeated := seen[o.Unstructured]
		seen[o.Unstructured] = true
		return repeated
	})
}

// groupCopies returns a set with copies of the objects, because grouping modifies them.
func (v *fixVerifier) groupCopies(objects []manifest.Object) (*manifest.Set, error) {
	return (&manifest.ParseResult{Objects: lists.Map(objects, render.CloneObject), Unrendered: v.objects.Unrendered,
		TraefikSettings: v.objects.TraefikSettings}).GroupIntoSet(objects[0].GetNamespace())
}

// checkCopies evaluates all rules for the objects.
func (v *fixVerifier) checkCopies(objects []manifest.Object) ([]ruleFinding, error) {
	set, err := v.groupCopies(objects)
	if err != nil {
		return nil, err
	}
	o := Options{ArgoRolloutsVersion: v.ArgoRolloutsVersion, VersionSource: v.VersionSource, TraefikGroups: v.TraefikGroups,
		AssumptionsByWorkload: v.AssumptionsByWorkload, installed: v.installed,
		LocateField: func(manifest.Object, string) render.Origin { return render.Origin{} }}
	return newReportBuilder(o, v.evaluator).evaluateRules(set), nil
}

// pdbIndex has the workloads whose pods each PodDisruptionBudget may select.
type pdbIndex map[*unstructured.Unstructured][]manifest.Object

// maxWorkloadsPerPDB limits the workloads that a trial checks because they share a budget.
const maxWorkloadsPerPDB = 20

func workloadsByPDB(f *manifest.Set) pdbIndex {
	out := pdbIndex{}
	for _, w := range workloadsOf(f) {
		for _, o := range f.AutoscalerAndPDBsOf(w) {
			if o.GetKind() == "PodDisruptionBudget" && len(out[o.Unstructured]) < maxWorkloadsPerPDB {
				out[o.Unstructured] = append(out[o.Unstructured], w)
			}
		}
	}
	return out
}
