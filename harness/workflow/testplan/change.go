package testplan

import (
	"slices"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/check/rules"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// apply drafts the answer to the question change: a run that goes from the old state to the new one and back.
// Errors of check about that step count even if no run can show them, and so do its new warnings, because known harm
// can stop the run first. So does a new error about updates, unless the question findings reproduces it.
func (c change) apply(asksFindings bool) (e draftQuestion) {
	w := c.now
	if c.old != nil {
		c.old.findRejections()
	}
	switch {
	case len(w.rejections) > 0:
		e.CertainProblems = slices.Clone(w.rejections)
	case w.Problem != "":
		e.NotTested = w.Problem
	case c.old != nil && !c.changesObjects() && !c.mapsNewImage:
		e.NotApplicable = "its manifests are unchanged"
	case c.old != nil && c.old.Problem != "":
		e.NotTested = "its old state cannot run: " + c.old.Problem
	case c.old != nil && len(c.old.rejections) == 0 &&
		(c.old.MaxReplicas > 0 && !c.old.hasRefusedPods() || c.old.MaxReplicas+w.MaxReplicas == 0):
		e.runs = c.syncRuns()
	default:
		e.runs = w.creationRuns()
	}
	if errs := lists.Filter(w.findings, func(f findings.Finding) bool {
		return isError(f) &&
			rules.RuleOf(f).IsAboutChange()
	}); len(errs) > 0 {
		e.CertainProblems = errs
	} else if len(e.runs) > 0 {
		e.CertainProblems = w.unobservable(scorecard.QuestionChange)
	}
	for _, f := range c.newFindings() {
		rule := rules.RuleOf(f)
		counts := f.IsCaution || len(rule.Decides) > 0 || !asksFindings && rule.CanExplain(scorecard.QuestionUpdate)
		if counts && !containsFinding(e.CertainProblems, f) {
			e.CertainProblems = append(e.CertainProblems, f)
		}
	}
	if len(w.rejections) > 0 {
		c.markKnownProblems(&e)
	}
	return e
}

// creationRuns returns the runs that deploy a workload of which no older version runs. It has no pods to lose.
func (w *testedWorkload) creationRuns() []draftRun {
	t := draftRun{run: w.scripted("change", rolloutscript.ScriptOf(moves.Create), w.MinReplicas)}
	t.Guards, t.Findings = []string{outcome.GuardStuck}, w.explanations(scorecard.QuestionUpdate)
	w.placePods(&t, w.MinReplicas, true)
	t.Caveat = "no older version of it runs, so only its creation was tested"
	if w.runsRealImages && w.MaxReplicas > 0 && !w.hasRefusedPods() {
		return []draftRun{w.realRun("change", rolloutscript.ScriptOf(moves.Create)), t}
	}
	return []draftRun{t}
}

const computedTrafficCaveat = "no real requests; traffic was computed from the recorded routes and pods"

// syncRuns returns the runs of the change itself. The oldRun of each shows the harm that any update had before.
func (c change) syncRuns() []draftRun {
	sync, resizesClaim := c.now.syncMove(), c.resizesClaim()
	script := func(startsUpdate bool) rolloutscript.Script {
		return slices.DeleteFunc(c.now.commitScript(sync, startsUpdate), func(m rolloutscript.ScriptMove) bool {
			return resizesClaim && m.Keyword == moves.Revert
		})
	}
	t := draftRun{run: c.old.commitRun(c.now, script(c.startsUpdate()))}
	t.IgnoredGuards = slices.Concat(unrelatedGuards, c.undefinedGuards())
	isReal := c.now.runsRealImages && c.now.MaxReplicas > 0 && !c.now.hasRefusedPods()
	if !isReal {
		t.Caveat = computedTrafficCaveat
	}
	for _, q := range []scorecard.Question{scorecard.QuestionChange, scorecard.QuestionUpdate, scorecard.QuestionAbort, scorecard.QuestionRollback} {
		t.Findings = append(t.Findings, c.now.explanations(q, rules.RuleWorkloadStopped)...)
	}
	c.now.placePods(&t, max(c.old.MinReplicas, c.now.MinReplicas), true)
	if c.old.MaxReplicas == 0 {
		t.Caveat = "it has 0 replicas, so the API server checked the change, but no pod started"
	} else if c.now.MaxReplicas == 0 {
		t.Caveat = joinPhrases(t.Caveat, "not reverted, because the change scales it to 0")
	} else if resizesClaim {
		t.Caveat = joinPhrases(t.Caveat,
			"not reverted, because a volume cannot shrink again; its storage class must allow it to grow")
	}
	t.Premises = append(t.Premises, c.removedServicePremises()...)
	if !isReal && slices.ContainsFunc(c.fields, isImage) {
		t.Caveat = "the new image did not run, and may not exist or start; " + t.Caveat
	}
	switch {
	case c.changesOnlyImages():
		t.oldRun = t.run
	case c.startsUpdate():
		t.oldRun = c.old.commitRun(c.old, c.old.commitScript(rolloutscript.ScriptMove{Keyword: moves.Update}, true))
		c.old.placePods(&draftRun{run: t.oldRun}, c.old.MinReplicas, true)
	}
	waiting := c.waitingRuns(t)
	if !isReal {
		return append([]draftRun{t}, waiting...)
	}
	leaveRequestsToRealRun(&t)
	return append([]draftRun{c.realChange(script(c.startsUpdate() || c.mapsNewImage)), t}, waiting...)
}

// undefinedGuards returns the guards on ready pods that a scenario skips for this change, which states how many pods
// may be missing. The rule workload-stopped reports a change that stops them all.
func (c change) undefinedGuards() []string {
	switch {
	case c.now.MaxReplicas == 0:
		return []string{workload.SeriesAvailabilityShortfall, workload.OutageGuard}
	case !c.now.isRollout() && c.changesStrategy():
		return []string{workload.SeriesAvailabilityShortfall}
	}
	return nil
}
