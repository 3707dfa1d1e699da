package analysis

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// A waitSkipper skips the time until the next timer of an update ends, once nothing can change before that. It
// advances Prometheus' clock and backdates every running timer by the same amount, so the timers keep their order.
type waitSkipper struct {
	*script
	approvals *approver
	// state summarizes the Rollout's progress, which has been the same since steadySince.
	state       string
	steadySince time.Time
}

// A runningTimer is something that the update waits for.
type runningTimer struct {
	end time.Time
	// minSkip is the shortest wait for it that is worth skipping.
	minSkip  time.Duration
	backdate func(context.Context, time.Duration) error
}

func (s *waitSkipper) skipIfDue(ctx context.Context, ro *v1alpha1.Rollout) error {
	if s.hasRealPods() || !s.skipsWaits() {
		return nil
	}
	now, status := s.driver.Clock.Now(), &ro.Status
	state := fmt.Sprint(ptr.Deref(status.CurrentStepIndex, 0), status.AvailableReplicas, status.BlueGreen.ActiveSelector,
		status.PauseConditions == nil, status.Canary.CurrentExperiment)
	if state != s.state {
		s.state, s.steadySince = state, now
	}
	if now.Sub(s.steadySince) < idlePeriod {
		return nil
	}
	timers := s.runningTimers(ro)
	if len(timers) == 0 {
		return nil
	}
	next := slices.MinFunc(timers, func(a, b runningTimer) int { return a.end.Compare(b.end) })
	skip := next.end.Sub(now).Truncate(time.Second) // timestamps have whole seconds
	if skip < next.minSkip {
		return nil
	}
	if err := s.exporter.Advance(ctx, skip*time.Duration(s.SimulatedSecondsPerSecond())); err != nil {
		return err
	}
	for _, t := range timers {
		if err := t.backdate(ctx, skip); err != nil {
			return fmt.Errorf("skipping a wait of %s: %w", skip, err)
		}
	}
	// The next call must not see the old timestamps.
	return cmp.Or(s.driver.Recorder.Sync(ctx, recording.ResourceRollouts),
		s.driver.Recorder.Sync(ctx, recording.ResourceAnalysisRuns),
		s.driver.Recorder.Sync(ctx, recording.ResourceExperiments))
}

// runningTimers returns the timers of an update that only waits. It returns none if anything else is in progress.
func (s *waitSkipper) runningTimers(ro *v1alpha1.Rollout) []runningTimer {
	status, timers := &ro.Status, s.pauseTimers(ro)
	runs := runningNames(status.Canary.CurrentStepAnalysisRunStatus, status.BlueGreen.PrePromotionAnalysisRunStatus,
		status.BlueGreen.PostPromotionAnalysisRunStatus)
	if name := status.Canary.CurrentExperiment; name != "" {
		e := &v1alpha1.Experiment{}
		if !s.readRecorded(recording.ResourceExperiments, name, e) || e.Status.Phase != v1alpha1.AnalysisPhaseRunning ||
			e.Status.AvailableAt == nil || len(e.Status.AnalysisRuns) < len(e.Spec.Analyses) {
			return nil
		}
		timers = append(timers, s.experimentTimers(e)...)
		for _, run := range e.Status.AnalysisRuns {
			runs = append(runs, runningNames(&v1alpha1.RolloutAnalysisRunStatus{Name: run.AnalysisRun,
				Status: run.Phase})...)
		}
	}
	if len(timers)+len(runs) == 0 { // a background analysis does not keep the update waiting
		return nil
	}
	for _, name := range append(runs, runningNames(status.Canary.CurrentBackgroundAnalysisRunStatus)...) {
		run := &v1alpha1.AnalysisRun{}
		if !s.readRecorded(recording.ResourceAnalysisRuns, name, run) ||
			run.Status.Phase != v1alpha1.AnalysisPhaseRunning ||
			run.Status.StartedAt == nil || run.Spec.Terminate {
			return nil
		}
		ofRun, isIdle := s.analysisTimers(run)
		if !isIdle {
			return nil
		}
		timers = append(timers, ofRun...)
	}
	return timers
}

// runningNames returns the names of the AnalysisRuns that exist and have not passed.
func runningNames(runs ...*v1alpha1.RolloutAnalysisRunStatus) (names []string) {
	for _, run := range runs {
		if run != nil && run.Status != v1alpha1.AnalysisPhaseSuccessful {
			names = append(names, run.Name)
		}
	}
	return names
}

func (s *waitSkipper) readRecorded(resource, name string, into client.Object) bool {
	body, _ := s.driver.Recorder.LatestObject(resource, s.driver.Namespace, name)
	return json.Unmarshal(body, into) == nil
}

func (s *waitSkipper) pauseTimers(ro *v1alpha1.Rollout) []runningTimer {
	if awaitsApproval(ro) {
		return []runningTimer{{s.approvals.dueAt, minSkippedWait, func(_ context.Context, d time.Duration) error {
			s.approvals.dueAt = s.approvals.dueAt.Add(-d)
			return nil
		}}}
	}
	if len(ro.Status.PauseConditions) != 1 {
		return nil
	}
	pause, step := ro.Status.PauseConditions[0], int(ptr.Deref(ro.Status.CurrentStepIndex, 0))
	t := runningTimer{minSkip: minSkippedWait}
	if b := ro.Spec.Strategy.BlueGreen; b != nil {
		t.end = pause.StartTime.Add(time.Duration(b.AutoPromotionSeconds) * time.Second)
		if t.end.Before(s.driver.Clock.Now()) { // only an analysis can still hold the promotion
			return nil
		}
	} else if steps := ro.Spec.Strategy.Canary.Steps; step < len(steps) && steps[step].Pause != nil {
		t.end = pause.StartTime.Add(time.Duration(steps[step].Pause.DurationSeconds()) * time.Second)
		t.minSkip = s.shortestSkippedPause()
	}
	// Unlike a promotion, this cannot end the next pause if the current one has just expired.
	t.backdate = backdater(s.driver.Client, ro, func(ro *v1alpha1.Rollout) *metav1.Time {
		if len(ro.Status.PauseConditions) != 1 {
			return nil
		}
		return &ro.Status.PauseConditions[0].StartTime
	})
	return []runningTimer{t}
}

func (s *waitSkipper) experimentTimers(e *v1alpha1.Experiment) []runningTimer {
	duration, err := e.Spec.Duration.Duration()
	isRequired := func(a v1alpha1.ExperimentAnalysisTemplateRef) bool { return a.RequiredForCompletion }
	end := e.Status.AvailableAt.Add(duration)
	if err != nil || end.Before(s.driver.Clock.Now()) && slices.ContainsFunc(e.Spec.Analyses, isRequired) {
		return nil // it ends with its analyses
	}
	return []runningTimer{{end, minSkippedWait,
		backdater(s.driver.Client, e, func(e *v1alpha1.Experiment) *metav1.Time { return e.Status.AvailableAt })}}
}

// analysisTimers returns the timers until the next measurements that matter. isIdle is false while one is being
// taken or retried, and if the run is about to end.
func (s *waitSkipper) analysisTimers(run *v1alpha1.AnalysisRun) (timers []runningTimer, isIdle bool) {
	var delays []time.Duration
	for _, m := range recordedMetrics(run) {
		last := m.lastMeasurement()
		switch {
		case m.Phase == v1alpha1.AnalysisPhaseSuccessful, m.Phase.Completed() && m.DryRun:
			continue
		case len(m.Measurements) == 0:
			delay, _ := m.spec.InitialDelay.Duration() // 0 if it is not set
			delays = append(delays, delay)
		case m.Phase.Completed(), last.FinishedAt == nil, last.Phase == v1alpha1.AnalysisPhaseError:
			return nil, false
		case !s.isSettled(m):
			interval, _ := m.spec.Interval.Duration() // the controller has accepted it
			timers = append(timers, runningTimer{last.FinishedAt.Add(interval), minSkippedWait,
				backdater(s.driver.Client, run, func(run *v1alpha1.AnalysisRun) *metav1.Time {
					now, _ := lists.Find(recordedMetrics(run), func(now recordedMetric) bool { return now.Name == m.Name })
					return now.lastMeasurement().FinishedAt
				})})
		}
		isIdle = true
	}
	if len(delays) > 0 { // they all count from the start of the run
		timers = append(timers, runningTimer{run.Status.StartedAt.Add(slices.Min(delays)), minSkippedWait,
			backdater(s.driver.Client, run, func(run *v1alpha1.AnalysisRun) *metav1.Time { return run.Status.StartedAt })})
	}
	return timers, isIdle
}

// isSettled reports whether an endless metric would keep passing for as long as the Rollout stays as it is.
func (s *waitSkipper) isSettled(m recordedMetric) bool {
	t, last := s.timeline(), m.lastMeasurement()
	// restarts keep changing
	if s.ReadsPodHealth || last.Phase != v1alpha1.AnalysisPhaseSuccessful || last.StartedAt == nil {
		return false
	}
	interval, _ := m.spec.Interval.Duration() // the controller has accepted it
	written := lists.Filter(metricsOf(t.OfKind(kindTemplate)...), func(f metricField) bool {
		return f.get("name") == m.Name
	})
	return len(written) > 0 && !slices.ContainsFunc(written, func(f metricField) bool {
		lookback, settles := t.settlingLookback(f)
		// The measurement must have seen only the current weight, even if the controller is behind.
		from := s.steadySince.Add(idlePeriod + s.realTime(lookback))
		return !settles || last.StartedAt.Time.Before(from) || s.driver.Clock.Since(from) < 2*interval
	})
}

// backdater returns a function that moves a timestamp in an object's status back, unless the timestamp has
// changed since the object was recorded.
func backdater[T any, P interface {
	*T
	client.Object
}](c client.Client, recorded P, timestamp func(P) *metav1.Time) func(context.Context, time.Duration) error {
	return func(ctx context.Context, d time.Duration) error {
		for {
			o := P(new(T))
			if err := c.Get(ctx, client.ObjectKeyFromObject(recorded), o); err != nil ||
				!timestamp(o).Equal(timestamp(recorded)) {
				return client.IgnoreNotFound(err)
			}
			patch := client.MergeFromWithOptions(o.DeepCopyObject().(P), client.MergeFromWithOptimisticLock{})
			timestamp(o).Time = timestamp(o).Add(-d)
			var err error
			if _, hasSubresource := client.Object(o).(*v1alpha1.Rollout); hasSubresource {
				err = c.Status().Patch(ctx, o, patch)
			} else {
				err = c.Patch(ctx, o, patch)
			}
			if !apierrors.IsConflict(err) {
				return client.IgnoreNotFound(err)
			}
		}
	}
}
