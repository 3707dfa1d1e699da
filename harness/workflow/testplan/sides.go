package testplan

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/scenarios/argorollouts/upgradeidle"
)

// oldLabelSuffix ends the labels of the runs on the old revision or version.
const oldLabelSuffix = " (old)"

// A change is a workload with its counterpart in the old revision or on the old version.
type change struct {
	// old is nil if the workload is new.
	now, old *subject
}

// buildComparison drafts a test of the selected workloads that have changed, whose trials also run on
// the old revision or version.
func buildComparison(q Request, in *check.Inspection) (*draft, error) {
	all := subjectsOf(in)
	q.All = true // a change can cause harm that check does not predict
	selected, err := q.selectFrom(all)
	if err != nil {
		return nil, exit.UsageError(err)
	}
	if q.FromVersion != "" {
		selected = lists.Filter(selected, (*subject).isRollout)
		if len(selected) == 0 {
			return nil, exit.UsageError(errors.New("--from compares versions of Argo Rollouts, but no Rollout is selected; " +
				"for Deployments and StatefulSets, use reckon gate kubernetes"))
		}
	}
	changes := changesOf(in, selected)
	d := &draft{scope: comparisonScope(q, in.Report)}
	d.scope.NotSelected, d.scope.Unchanged = len(all)-len(selected), len(selected)-len(changes)
	for _, same := range lists.GroupBy(changes, change.fingerprints) {
		c := same[0]
		row := d.addRow(q, in.Report, lists.Map(same, func(c change) *subject { return c.now }))
		for i := range row.entries {
			c.compare(&row.entries[i], in.Report.Diff.Added)
		}
		d.addOldRuns(c, row)
		if c.changesVersion() {
			d.scope.From = c.old.version
			d.addUpgrade(c, row)
		}
	}
	return d, nil
}

// comparisonScope is like scopeOf, but input that was unreadable before does not fail the test.
func comparisonScope(q Request, r *findings.Report) scorecard.Scope {
	out := scopeOf(r)
	out.Against, out.From = q.Against, q.FromVersion
	if q.FromVersion != "" {
		out.Version = r.ArgoRolloutsVersion
	}
	unread := out.Unread
	out.Unread = nil
	for _, f := range unread {
		if containsFinding(r.Diff.Added, f) {
			out.Unread = append(out.Unread, f)
		} else {
			out.Notes = append(out.Notes, "not tested, because it cannot be read: "+f.Sentence())
		}
	}
	return out
}

func containsFinding(all []findings.Finding, f findings.Finding) bool {
	return slices.ContainsFunc(all, func(other findings.Finding) bool {
		return other.Rule == f.Rule && other.Workload() == f.Workload() && other.CauseKey == f.CauseKey
	})
}

// changesOf returns those of the workloads that differ from their old counterpart, or have none.
func changesOf(in *check.Inspection, workloads []*subject) (out []change) {
	old := map[findings.WorkloadRef]*subject{}
	for _, s := range subjectsOf(in.Old) {
		old[s.Ref] = s
	}
	pairs := in.Report.PairWorkloads(in.Old.Report)
	added := map[findings.WorkloadRef]bool{} // as by an edit of an Application or of a ServiceMonitor
	for _, f := range slices.Concat(in.Report.Diff.Added, in.Report.Diff.AddedAdvisories) {
		added[f.Workload()] = true
	}
	for _, s := range workloads {
		c := change{now: s, old: old[pairs[s.Ref]]}
		if c.old == nil || added[s.Ref] || c.changesVersion() || !reflect.DeepEqual(s.renderedObjects(), c.old.renderedObjects()) {
			out = append(out, c)
		}
	}
	return out
}

// renderedObjects returns the content of the workload and of the objects that are deployed with it.
func (s *subject) renderedObjects() map[string]map[string]any {
	out := map[string]map[string]any{}
	for _, o := range append(s.manifests.ObjectsDeployedWith(s.Object), s.Object) {
		out[o.String()] = o.Object
	}
	return out
}

func (c change) changesVersion() bool {
	return c.old != nil && c.now.isRollout() && c.now.version != c.old.version
}

// fingerprints is equal for changes whose runs would be the same on both sides. Workloads that are
// equivalent only now need a row each, because their harm may be new in just one.
func (c change) fingerprints() (out [2][sha256.Size]byte) {
	out[0] = c.now.fingerprint()
	if c.old != nil {
		out[1] = c.old.fingerprint()
	}
	return out
}

// affectsRuns reports whether the two sides can give different results. A new image, for example, cannot.
func (c change) affectsRuns() bool {
	both := c.fingerprints()
	return both[0] != both[1] || c.changesVersion()
}

// compare gives an entry what it needs to tell known harm from new harm. added holds the findings that
// check reports as new or worse.
func (c change) compare(e *entry, added []findings.Finding) {
	if c.old == nil {
		return
	}
	c.old.findRejections()
	isNew := func(f findings.Finding) bool { // check does not report every rejection
		hasSameRule := func(old findings.Finding) bool { return old.Rule == f.Rule }
		return containsFinding(added, f) || !slices.ContainsFunc(slices.Concat(c.old.findings, c.old.rejections), hasSameRule)
	}
	if fresh := lists.Filter(e.Defects, isNew); len(fresh) > 0 {
		e.Defects = fresh
	} else {
		e.KnownDefects = len(e.Defects) > 0
	}
	before := e.trials
	if c.affectsRuns() {
		before = c.old.ask(e.Question).trials
	}
	for i := range e.trials {
		t := &e.trials[i]
		if k := slices.IndexFunc(before, t.asksTheSameAs); k >= 0 {
			t.oldRun = before[k].run
		} else if t.Predicted != nil {
			t.KnownFindings = !isNew(*t.Predicted)
		}
	}
}

// asksTheSameAs reports whether two trials of one question reproduce the same finding, or none.
func (t trial) asksTheSameAs(other trial) bool {
	if t.Predicted == nil || other.Predicted == nil {
		return t.Predicted == other.Predicted
	}
	return t.Predicted.Rule == other.Predicted.Rule && t.Predicted.CauseKey == other.Predicted.CauseKey
}

// addOldRuns adds the runs on the old side that a row's trials refer to.
func (d *draft) addOldRuns(c change, row *draftRow) {
	for _, e := range row.entries {
		for _, t := range e.trials {
			if t.oldRun != nil && !slices.Contains(d.runs, t.oldRun) {
				t.oldRun.label = c.now.label(t.oldRun.topic + oldLabelSuffix)
				d.runs = append(d.runs, t.oldRun)
			}
		}
	}
}

// addUpgrade adds the question whether replacing the controller disturbs the idle Rollout.
func (d *draft) addUpgrade(c change, row *draftRow) {
	s, e := c.now, entry{Entry: scorecard.Entry{Question: scorecard.QuestionUpgrade}}
	outlook := upgradeidle.PredictOutlook(s.manifests, s.Object, c.old.version, s.version)
	e.NotTested = outlook.UntestableReason
	if e.NotTested == "" {
		r := &run{scenario: upgradeidle.Scenario.Name, label: s.label("upgrade"), params: map[string]string{
			"from": yamlString(c.old.version), "to": yamlString(s.version), "fleet": strconv.Quote(s.Reference.String())}}
		t := trial{run: r, Trial: scorecard.Trial{Findings: explainUpgrade(s.Object, outlook)}}
		e.trials, d.runs = []trial{t}, append(d.runs, r)
	}
	row.entries = append(row.entries, e)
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
