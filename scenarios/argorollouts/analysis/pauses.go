package analysis

import (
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
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// minSkippedTime is the shortest part of a pause that is worth skipping, in real time.
const minSkippedTime = 2 * time.Second

// skippablePause returns how long a step pauses, and after how long nothing can change in it any more. Both
// are in real time, and are 0 unless the script skips the rest of the step.
func (p *Params) skippablePause(step int32) (length, settledAfter time.Duration) {
	k, t, canary := time.Duration(p.SimulatedSecondsPerSecond()), p.timeline(), p.rollout().Spec.Strategy.Canary
	if k == 1 || canary == nil {
		return 0, 0
	}
	length, settledAfter = t.duration(t.Workload(), fmt.Sprintf("%s.steps[%d].pause.duration", canaryPath, step))/k, idlePeriod
	if canary.Analysis != nil && step >= ptr.Deref(canary.Analysis.StartingStep, 0) {
		d, ok := t.backgroundSettleTime()
		if !ok || p.ReadsPodHealth { // restarts keep changing
			return 0, 0
		}
		settledAfter += d / k
	}
	if length-settledAfter < minSkippedTime {
		return 0, 0
	}
	return length, settledAfter
}

// backgroundSettleTime returns how long after a change of the weight each background metric has measured only
// that weight. It returns false if a metric ends after enough successes, or reads totals that keep growing.
func (t timeline) backgroundSettleTime() (longest time.Duration, ok bool) {
	for _, m := range metricsOf(t.templatesAt(canaryPath + ".analysis")...) {
		if m.get("count") != nil { // the script waits until it has ended
			continue
		}
		window, lookback := t.queryWindow(m)
		interval := t.duration(m.template, m.path+".interval")
		if interval == 0 || m.get("consecutiveSuccessLimit") != nil || window == 0 && !m.isScripted() {
			return 0, false
		}
		longest = max(longest, max(t.duration(m.template, m.path+".initialDelay"), lookback)+2*interval)
	}
	return longest, true
}

// realUpdateLength returns how long the timers of a promoted update take in real time.
func (p *Params) realUpdateLength() time.Duration {
	t := p.timeline()
	k := time.Duration(p.SimulatedSecondsPerSecond())
	total := t.updateLength() / k
	for step := range userobjects.Items(t.Workload(), canaryPath+".steps") {
		length, settledAfter := p.skippablePause(int32(step))
		total -= length - settledAfter
	}
	return max(total, min(t.updateLength(), t.analysisLength(canaryPath+".analysis"))/k)
}

// A pauseSkipper ends a timed pause once nothing can change in it, after it has advanced Prometheus'
// clock by the remaining time.
type pauseSkipper struct {
	*script
	// step is the index of the last such pause, and seenAt is when it started.
	step       int32
	seenAt     time.Time
	isAdvanced bool
	// length and settledAfter are the result of skippablePause.
	length, settledAfter time.Duration
}

// isBackgroundPassing reports whether each background metric has passed its last measurement, or
// all of them if it has a count.
func (s *pauseSkipper) isBackgroundPassing(ro *v1alpha1.Rollout) bool {
	status := ro.Status.Canary.CurrentBackgroundAnalysisRunStatus
	if status == nil {
		return true
	}
	run := &v1alpha1.AnalysisRun{}
	body, _ := s.driver.Recorder.LatestObject(recording.ResourceAnalysisRuns, s.driver.Namespace, status.Name)
	return json.Unmarshal(body, run) == nil && !slices.ContainsFunc(recordedMetrics(run), func(m recordedMetric) bool {
		if m.spec.Count != nil {
			return m.Phase != v1alpha1.AnalysisPhaseSuccessful
		}
		last := m.lastMeasurement()
		interval, _ := m.spec.Interval.Duration() // the controller has accepted it
		// The measurement must have seen only this step's weight, even if the controller is behind.
		return last.Phase != v1alpha1.AnalysisPhaseSuccessful || last.StartedAt == nil ||
			last.StartedAt.Sub(s.seenAt) < s.settledAfter-2*interval
	})
}

func (s *pauseSkipper) skipIfDue(ctx context.Context, ro *v1alpha1.Rollout) error {
	if s.hasRealPods() || len(ro.Status.PauseConditions) != 1 || !isPausedFor(&ro.Status, v1alpha1.PauseReasonCanaryPauseStep) {
		return nil
	}
	step := ptr.Deref(ro.Status.CurrentStepIndex, 0)
	if step != s.step {
		s.step, s.seenAt, s.isAdvanced = step, s.driver.Clock.Now(), false
		s.length, s.settledAfter = s.skippablePause(step)
	}
	length, elapsed, start := s.length, s.driver.Clock.Since(s.seenAt), ro.Status.PauseConditions[0].StartTime
	if length == 0 || elapsed < s.settledAfter || s.driver.Clock.Since(start.Time) > length-time.Second ||
		!s.isAdvanced && !s.isBackgroundPassing(ro) {
		return nil
	}
	if !s.isAdvanced {
		s.isAdvanced = true
		if err := s.exporter.Advance(ctx, (length-elapsed)*time.Duration(s.SimulatedSecondsPerSecond())); err != nil {
			return err
		}
	}
	// Unlike a promotion, this cannot end the next pause if the current one has just expired.
	backdated := ro.DeepCopy()
	backdated.Status.PauseConditions[0].StartTime = metav1.NewTime(start.Add(-length))
	err := s.driver.Client.Status().Patch(ctx, backdated, client.MergeFromWithOptions(ro, client.MergeFromWithOptimisticLock{}))
	if err != nil && !apierrors.IsConflict(err) { // the next poll sees the newer version
		return fmt.Errorf("skipping the pause at step %d: %w", step, err)
	}
	return nil
}
