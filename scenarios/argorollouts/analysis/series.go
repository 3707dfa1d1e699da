package analysis

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strconv"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"github.com/argoproj/argo-rollouts/utils/defaults"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// Names of the series in the timeline.
const (
	seriesWeight         = "canary-weight"
	seriesFailed         = "failed-measurements"
	seriesErrored        = "errored-measurements"
	seriesMeasuredPrefix = "measured."
)

// updates returns the updates of all cases in the order in which they ended.
func (p *Params) updates(set *series.Set) []*recordedUpdate {
	steps := append(lists.Map(p.Cases(), Case.Step), lists.Map(ErrorPercentLadder, SearchStep)...)
	var out []*recordedUpdate
	for _, step := range set.Steps {
		if slices.Contains(steps, step.Name) && step.Ended {
			out = append(out, p.readUpdate(set, step.Name))
		}
	}
	return out
}

func (p *Params) computeSeries(set *series.Set) []*series.Series {
	out := lists.Map(p.caseGuards(), func(g caseGuard) *series.Series { return p.guardSeries(set, g) })
	named := func(name string) *series.Series {
		i := slices.IndexFunc(out, func(s *series.Series) bool { return s.Name == name })
		if i < 0 {
			i, out = len(out), append(out, &series.Series{Name: name, Resources: objectChanges.Resources})
		}
		return out[i]
	}
	for _, name := range []string{claimMetricPhases, claimFailureAborts, claimRollbackSkips} {
		named(name)
	}
	for _, panel := range p.chart().Panels {
		for _, line := range panel.Lines {
			named(line.Series)
		}
	}
	add := func(name string, at series.Point, value series.Value) {
		at.Value = value
		named(name).Points = append(named(name).Points, at)
	}
	for _, u := range p.updates(set) {
		add(claimMetricPhases, u.decision, series.Text(u.wrongPhase()))
		add(claimFailureAborts, u.decision, series.Text(p.ignoredFailure(u)))
		for _, q := range u.queries {
			i := slices.IndexFunc(u.metrics, func(m recordedMetric) bool { return m.spec.Provider.Prometheus.Query == q.Text })
			if i < 0 || len(q.Values) == 0 {
				continue
			}
			if v, err := strconv.ParseFloat(q.Values[0], 64); err == nil && !math.IsNaN(v) && !math.IsInf(v, 0) {
				add(seriesMeasuredPrefix+u.metrics[i].Name, series.Point{Time: q.At}, series.Number(v))
			}
		}
	}
	for _, change := range set.ChangesOf(objectChanges) {
		if status, ok := change.Decoded.(*v1alpha1.RolloutStatus); ok && status.Canary.Weights != nil {
			add(seriesWeight, change.Point(series.Value{}), series.Number(float64(status.Canary.Weights.Canary.Weight)))
		}
		if run, ok := change.Decoded.(*v1alpha1.AnalysisRun); ok && !run.Spec.Terminate {
			var failed, errored int32
			for _, m := range run.Status.MetricResults {
				failed, errored = failed+m.Failed, errored+m.Error
			}
			add(seriesFailed, change.Point(series.Value{}), series.Number(float64(failed)))
			add(seriesErrored, change.Point(series.Value{}), series.Number(float64(errored)))
		}
	}
	if u := p.readUpdate(set, CaseRollback.Step()); u != nil && u.ending != undecided {
		add(claimRollbackSkips, u.decision, series.Number(float64(len(u.runs))))
	}
	return out
}

// wrongPhase describes the first metric whose phase does not follow from its counts, or returns "".
func (u *recordedUpdate) wrongPhase() string {
	for _, m := range slices.Concat(u.metrics, u.scripted) {
		var want v1alpha1.AnalysisPhase
		switch limit := limitOf(m.spec.FailureLimit); {
		case m.ConsecutiveError > defaults.GetConsecutiveErrorLimitOrDefault(&m.spec):
			want = v1alpha1.AnalysisPhaseError
		case m.Inconclusive > limitOf(m.spec.InconclusiveLimit):
			want = v1alpha1.AnalysisPhaseInconclusive
		case limit >= 0 && m.Failed > limit:
			want = v1alpha1.AnalysisPhaseFailed
		case !m.Phase.Completed() || m.Phase == v1alpha1.AnalysisPhaseSuccessful ||
			m.ConsecutiveSuccess < limitOf(m.spec.ConsecutiveSuccessLimit):
			continue
		}
		if m.Phase != want {
			return fmt.Sprintf("%s for metric %s instead of %s", m.Phase, m.Name, cmp.Or(want, "Running or Successful"))
		}
	}
	return ""
}

// ignoredFailure describes an AnalysisRun that should have prevented the promotion, or returns "".
func (p *Params) ignoredFailure(u *recordedUpdate) string {
	for _, run := range u.runs {
		if phase := run.Status.Phase; u.ending == promoted && !run.Spec.Terminate && p.optionalAnalysisOf(run) == "" &&
			(phase == v1alpha1.AnalysisPhaseFailed || phase == v1alpha1.AnalysisPhaseError) {
			return fmt.Sprintf("a promotion after AnalysisRun %s was %s", run.Name, phase)
		}
	}
	return ""
}

// limitOf returns the value of a metric's limit, which defaults to 0.
func limitOf(limit *intstr.IntOrString) int32 {
	if limit == nil {
		return 0
	}
	return int32(limit.IntValue())
}
