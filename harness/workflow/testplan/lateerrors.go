package testplan

import (
	"slices"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/analysis"
)

// explainLateErrors gives a run the cause and the remedy for a version that passes although it has errors from the
// last partial weight on. Many owners analyse only an early step on purpose, so that is a caution. It is unsafe
// only if a background analysis, which is there to watch the steps, stops by its count while they go on unattended.
func (w *testedWorkload) explainLateErrors(t *draftRun) {
	late, analyses := analysis.LateStep(w.CanarySteps()), rolloutvalidation.Analyses(w.manifests, w.Object)
	if late < 0 || len(analyses) == 0 {
		return
	}
	f := findings.Finding{Severity: findings.SeverityWarning, CauseKey: analysis.GuardLateErrorsMissed,
		Manifest: w.Ref.Manifest, FixLocation: w.Locate(analyses[len(analyses)-1].Field),
		Violations: []findings.Violation{{Guard: analysis.GuardLateErrorsMissed}},
		Fixes: []findings.Fix{{Unverified: true, Cost: "an update can take longer",
			Description: "run an analysis at the last weight, for long enough to exceed its failureLimit"}}}
	if m, ok := w.expiringMetric(analyses, late); ok {
		f.Severity, f.FixLocation = findings.SeverityError, w.LocateIn(m.Template, m.Field+".count")
		f.Fixes = []findings.Fix{
			{Description: "remove count from metric " + m.Name + ", so that it measures until the update ends",
				Cost: "an analysis step needs a count, so it cannot share the template", Unverified: true},
			{Description: "make the background analysis a step, if it is meant only for the start of an update",
				Cost: "the later weights stay unwatched, which is a warning", Unverified: true}}
	}
	t.Findings = append(t.Findings, f)
	t.Premises = append(t.Premises, scorecard.Premise{Guards: []string{analysis.GuardLateErrorsMissed},
		Text: "This assumes a fault that shows only under more traffic or after some time."})
}

// expiringMetric returns a repeated metric of the background analysis that reaches its count before a step, if no
// other metric and no user can notice errors from that step on.
func (w *testedWorkload) expiringMetric(all []rolloutvalidation.Analysis, step int) (rolloutvalidation.Metric, bool) {
	var none rolloutvalidation.Metric
	steps := w.CanarySteps().Steps
	background, ok := lists.Find(all, func(a rolloutvalidation.Analysis) bool { return a.IsBackground })
	isWatched := slices.ContainsFunc(steps[step:], func(s v1alpha1.CanaryStep) bool {
		return manifest.IsManualPause(s) || s.Analysis != nil || s.Experiment != nil
	})
	if !ok || !background.IsComplete || isWatched {
		return none, false
	}
	var elapsed time.Duration
	start, _ := w.spec("strategy", "canary", "analysis")["startingStep"].(int64)
	for i, s := range steps[:step] {
		if i >= int(start) && manifest.IsTimedPause(s) {
			elapsed += time.Duration(s.Pause.DurationSeconds()) * time.Second
		}
	}
	metrics := lists.Filter(background.Metrics, func(m rolloutvalidation.Metric) bool {
		return analysis.MayNoticeErrors(m.Metric)
	})
	for _, m := range metrics {
		s, ok := m.Schedule()
		if !ok || s.Count == 0 || s.InitialDelay+time.Duration(s.Count-1)*s.Interval >= elapsed {
			return none, false
		}
	}
	return lists.Find(metrics, func(m rolloutvalidation.Metric) bool { // a single measurement is a smoke test
		s, _ := m.Schedule()
		return s.Count > 1
	})
}
