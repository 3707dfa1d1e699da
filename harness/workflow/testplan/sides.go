package testplan

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/check/rules"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/scenarios/argorollouts/upgradeidle"
)

// oldLabelSuffix ends the labels of the runs on the old revision or version.
const oldLabelSuffix = " (old)"

// A change is a workload with its counterpart in the old revision or on the old version.
type change struct {
	// old is nil if the workload is new.
	now, old *testedWorkload
	// added holds the workload's findings that check reports as new or worse.
	added []findings.Finding
	// fields holds the result of changedFields, unless old is nil.
	fields []string
	// mapsNewImage is set if the new side runs another image than its manifest names, and the old side does not.
	mapsNewImage bool
}

// buildComparison drafts a test of the selected workloads that have changed, whose runs also run on
// the old revision or version.
func buildComparison(q Request, in *check.Inspection) (*draft, error) {
	all := q.workloadsOf(in)
	selected, err := q.selectFrom(all, in.Report)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	isUpgrade := q.Against == ""
	if isUpgrade {
		selected = lists.Filter(selected, (*testedWorkload).isRollout)
		if len(selected) == 0 && !slices.ContainsFunc(in.Report.Findings, isAboutInput) {
			return nil, exit.UsageError(errors.New("--to compares versions of Argo Rollouts, but no Rollout is selected; " +
				"for Deployments and StatefulSets, use reckon gate kubernetes"))
		}
	}
	changes := q.changesOf(in, selected)
	d := &draft{}
	if isUpgrade {
		d.scope = upgradeScope(in, selected)
	} else {
		d.scope = changeScope(q, in, selected, changes)
	}
	d.scope.NotSelected, d.scope.Unchanged = len(all)-len(selected), len(selected)-len(changes)
	for _, same := range lists.GroupBy(changes, change.fingerprints) {
		c := same[0]
		if len(q.Questions) == 0 {
			c.limitQuestions()
		}
		row := d.addRow(q, in.Report, lists.Map(same, func(c change) *testedWorkload { return c.now }))
		for i := range row.questions {
			c.compare(&row.questions[i])
		}
		if q.asksChange() {
			d.addChange(q, c, row)
		}
		d.noteUntestedEdits(c, row)
		d.addOldRuns(c, row)
		if c.changesVersion() {
			d.scope.From = c.old.version
			d.addUpgrades(c, row)
		}
	}
	if q.addsObjectRows() {
		d.addObjectRows(in)
	}
	return d, nil
}

// upgradeScope is like scopeOf. Unreadable input fails the test, although both versions have it, because
// the upgrade is not tested on its workloads.
func upgradeScope(in *check.Inspection, selected []*testedWorkload) scorecard.Scope {
	out := scopeOf(in.Report, selected)
	out.From, out.Version = in.Old.Report.ArgoRolloutsVersion, in.Report.ArgoRolloutsVersion
	return out
}

// changeScope is like scopeOf, but input that was unreadable before fails the test only if it has changed.
func changeScope(q Request, in *check.Inspection, selected []*testedWorkload, changes []change) scorecard.Scope {
	out := scopeOf(in.Report, selected)
	unread := out.Unread
	out.Against, out.MergeBase, out.Unread = q.Against, in.Report.Diff.MergeBase, nil
	out.Unchecked = lists.Filter(in.Report.Diff.AddedAdvisories, func(f findings.Finding) bool {
		return f.Source != nil
	})
	related := notesOnChange(in.Report, selected)
	out.Change = &scorecard.Change{ChangeSummary: in.Report.Diff.ChangeSummary,
		UnrelatedNotes: lists.Filter(out.Notes, func(note string) bool { return !slices.Contains(related, note) })}
	out.Notes = lists.Unique(slices.Concat(related, out.Notes))
	for _, f := range unread {
		hasChanged := slices.ContainsFunc(changes, func(c change) bool { return c.now.Ref == f.Workload() })
		if hasChanged || containsFinding(in.Report.Diff.Added, f) {
			out.Unread = append(out.Unread, f)
		} else {
			note := "not tested, because it cannot be read: " + describeUnread(f)
			out.Notes, out.Change.UnrelatedNotes = append(out.Notes, note), append(out.Change.UnrelatedNotes, note)
		}
	}
	if q.addsObjectRows() {
		return out
	}
	for _, f := range newObjectFindings(in) {
		out.Notes = append(out.Notes, describeUntested(f))
	}
	if gone := lists.Unique(lists.Map(removedWorkloads(in), func(w check.Workload) string { return w.Ref.Name })); len(gone) > 0 {
		out.Notes = append(out.Notes, fmt.Sprintf("not tested, because only %s has them: %s",
			findings.NameBase(q.Against, out.MergeBase), suggest.List(gone, 8)))
	}
	return out
}

// notesOnChange returns the notes that concern the changed files, apart from the sources that have a finding.
func notesOnChange(r *findings.Report, selected []*testedWorkload) []string {
	about, added := *r.AboutChange(), slices.Concat(r.Diff.Added, r.Diff.AddedAdvisories)
	about.Coverage.Unrendered = lists.Filter(about.Coverage.Unrendered, func(s findings.UnrenderedSource) bool {
		return !slices.ContainsFunc(added, func(f findings.Finding) bool { return f.Source != nil && *f.Source == s })
	})
	return scopeOf(&about, selected).Notes
}

func containsFinding(all []findings.Finding, f findings.Finding) bool {
	return slices.ContainsFunc(all, func(other findings.Finding) bool {
		return other.Rule == f.Rule && other.Workload() == f.Workload() && other.CauseKey == f.CauseKey
	})
}

// changesOf returns those of the workloads that differ from their old counterpart, or have none.
func (q Request) changesOf(in *check.Inspection, workloads []*testedWorkload) (out []change) {
	old := map[findings.WorkloadRef]*testedWorkload{}
	for _, w := range q.workloadsOf(in.Old) {
		old[w.Ref] = w
	}
	pairs := in.Report.PairWorkloads(in.Old.Report)
	// An edit of an Application or of a ServiceMonitor can also add a finding.
	added := lists.IndexBy(slices.Concat(in.Report.Diff.Added, in.Report.Diff.AddedAdvisories), findings.Finding.Workload)
	stopped := sets.New[string]()
	for _, f := range slices.Concat(in.Report.Diff.Added, in.Report.Diff.AddedAdvisories) {
		if f.Rule == rules.RuleWorkloadStopped {
			stopped.Insert(f.WorkloadName)
		}
	}
	for _, w := range workloads {
		c := change{now: w, old: old[pairs[w.Ref]], added: added[w.Ref]}
		if c.old == nil && w.Deployer() == nil && stopped.Has(w.Ref.Name) { // only its files remain
			continue
		}
		var isMapped bool
		isMapped, c.mapsNewImage = q.images.Replaces(w.manifests.PodTemplate(w.Object))
		if c.old == nil || isMapped || len(c.added) > 0 || c.changesVersion() || c.changesObjects() {
			if c.old != nil {
				c.fields = changedFields(c.old, w)
			}
			out = append(out, c)
		}
	}
	return out
}

// renderedObjects returns a copy of the workload and of the objects that are deployed with it.
func (w *testedWorkload) renderedObjects() map[string]map[string]any {
	out := map[string]map[string]any{}
	for _, o := range append(w.manifests.ObjectsDeployedWith(w.Object), w.Object) {
		out[o.String()] = o.DeepCopy().Object
	}
	return out
}

func (c change) changesObjects() bool {
	return !reflect.DeepEqual(c.now.renderedObjects(), c.old.renderedObjects())
}

func (c change) changesVersion() bool {
	return c.old != nil && c.now.isRollout() && c.now.version != c.old.version
}

// fingerprints is equal for changes whose runs would be the same on both sides. Workloads that are
// equivalent only now need a row each, because their harm may be new in just one.
func (c change) fingerprints() (out [3][sha256.Size]byte) {
	out[0] = c.now.fingerprint()
	if c.old != nil {
		out[1], out[2] = c.old.fingerprint(), c.stepFingerprint()
	}
	return out
}

// affectsRuns reports whether the two sides can give different results. A new image cannot, unless it runs.
func (c change) affectsRuns() bool {
	return c.now.runsRealImages || c.now.fingerprint() != c.old.fingerprint() || c.changesVersion()
}

// isNew reports whether the old side does not have a finding, or a less severe one.
func (c change) isNew(f findings.Finding) bool {
	hasSameRule := func(old findings.Finding) bool { return old.Rule == f.Rule } // check does not report every rejection
	return c.old == nil || containsFinding(c.added, f) || !slices.ContainsFunc(slices.Concat(c.old.findings, c.old.rejections), hasSameRule)
}

// markKnownProblems keeps a question's new certain problems, or else marks all as known.
func (c change) markKnownProblems(e *draftQuestion) {
	if fresh := lists.Filter(e.CertainProblems, c.isNew); len(fresh) > 0 {
		e.CertainProblems = fresh
	} else {
		e.HasKnownProblems = len(e.CertainProblems) > 0
	}
}

// compare gives a question what it needs to tell known harm from new harm.
func (c change) compare(e *draftQuestion) {
	if c.old == nil || c.now.isUnaffected(e.Question) {
		return
	}
	c.old.findRejections()
	c.markKnownProblems(e)
	if lost := c.lostReferences(); len(lost) > 0 && len(e.runs) > 0 {
		e.NotTested = joinPhrases(e.NotTested, fmt.Sprintf("the change removes %s, which the Rollout still needs, "+
			"so its updates work only if that comes from somewhere else", strings.Join(lost, " and ")))
	}
	before := e.runs
	if c.affectsRuns() {
		before = c.old.ask(e.Question).runs
	}
	for i := range e.runs {
		t := &e.runs[i]
		if k := slices.IndexFunc(before, t.asksTheSameAs); k >= 0 {
			t.oldRun = before[k].run
		} else if t.Predicted != nil {
			t.KnownFindings = !c.isNew(*t.Predicted)
		}
	}
}

// lostReferences returns the objects that a Rollout refers to, and that only the old revision has. A run
// would hide their loss, because it generates missing objects.
func (c change) lostReferences() []string {
	if !c.now.isRollout() {
		return nil
	}
	was, now := c.old.renderedObjects(), c.now.renderedObjects()
	referenced := lists.Unique(lists.Map(manifest.RolloutReferences(c.now.Object), manifest.Reference.String))
	return lists.Filter(referenced, func(name string) bool { return was[name] != nil && now[name] == nil })
}

// asksTheSameAs reports whether two runs of one question reproduce the same finding, or none.
func (t draftRun) asksTheSameAs(other draftRun) bool {
	if t.Predicted == nil || other.Predicted == nil {
		return t.Predicted == other.Predicted && t.run.isReal == other.run.isReal
	}
	return t.Predicted.Rule == other.Predicted.Rule && t.Predicted.CauseKey == other.Predicted.CauseKey
}

// addOldRuns adds the runs on the old side that a row's runs refer to.
func (d *draft) addOldRuns(c change, row *draftRow) {
	for _, e := range row.questions {
		for _, t := range e.runs {
			if t.oldRun != nil && t.oldRun.label == "" { // a run gets its label when it is added
				t.oldRun.label = c.now.label(t.oldRun.topic + oldLabelSuffix)
				t.oldRun.isDeferred = !c.changesVersion()
				d.runs = append(d.runs, t.oldRun)
			}
		}
	}
}

// addUpgrades adds the questions about the change of the controller's version, with their runs.
func (d *draft) addUpgrades(c change, row *draftRow) {
	for _, q := range questions {
		if q.planUpgrade == nil {
			continue
		}
		e := q.planUpgrade(c)
		e.Question = q.Question
		row.questions = append(row.questions, e)
		d.runs = append(d.runs, lists.Map(e.runs, func(t draftRun) *run { return t.run })...)
	}
}

// upgrade drafts the run that shows whether replacing the controller disturbs the idle Rollout.
func (c change) upgrade() (e draftQuestion) {
	w := c.now
	outlook := upgradeidle.PredictOutlook(rolloutvalidation.Validator, w.manifests, w.Object, c.old.version, w.version)
	e.NotTested = outlook.UntestableReason
	if e.NotTested == "" {
		r := &run{scenario: upgradeidle.Scenario.Name, label: w.label("upgrade"), params: map[string]string{
			"from": yamlString(c.old.version), "to": yamlString(w.version), "fleet": strconv.Quote(w.Reference.String())}}
		e.runs = []draftRun{{run: r, PlannedRun: scorecard.PlannedRun{Findings: explainUpgrade(w.Object, outlook)}}}
	}
	return e
}

// explainUpgrade returns the predicted cause and remedy of a disruption, if one is predicted.
func explainUpgrade(ro manifest.Object, outlook upgradeidle.Outlook) []findings.Finding {
	if outlook.Advice == "" {
		return nil
	}
	return []findings.Finding{{
		Manifest:   findings.Location{File: ro.File, Line: ro.Line},
		Violations: []findings.Violation{{Guard: upgradeidle.GuardDisrupted}},
		Fixes:      []findings.Fix{{Description: fmt.Sprintf("%s (%s)", outlook.Advice, outlook.Reason), Unverified: true}},
	}}
}
