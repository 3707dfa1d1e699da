package analysis

import (
	"context"
	"fmt"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// minSkippedPause is the shortest pause that is worth skipping, in real time.
const minSkippedPause = 3 * time.Second

// skippablePause returns the duration of a step if it is a pause during which nothing is measured, or 0.
func skippablePause(canary *v1alpha1.CanaryStrategy, step int32) time.Duration {
	if canary == nil || int(step) >= len(canary.Steps) || canary.Steps[step].Pause == nil ||
		canary.Analysis != nil && step >= ptr.Deref(canary.Analysis.StartingStep, 0) {
		return 0
	}
	return time.Duration(max(canary.Steps[step].Pause.DurationSeconds(), 0)) * time.Second
}

// realUpdateLength returns how long the timers of a promoted update take in real time.
func (p *Params) realUpdateLength() time.Duration {
	k, canary := time.Duration(p.SimulatedSecondsPerSecond()), p.rollout().Spec.Strategy.Canary
	total := p.timeline().updateLength() / k
	for step := 0; k > 1 && canary != nil && step < len(canary.Steps); step++ {
		if d := skippablePause(canary, int32(step)) / k; d >= minSkippedPause {
			total -= d - idlePeriod
		}
	}
	return total
}

// A pauseSkipper ends the timed pauses during which nothing is measured, after it has advanced
// Prometheus' clock by their remaining time.
type pauseSkipper struct {
	*script
	// step is the index of the last such pause, and seenAt is when it started.
	step       int32
	seenAt     time.Time
	isAdvanced bool
}

func (s *pauseSkipper) skipIfDue(ctx context.Context, ro *v1alpha1.Rollout) error {
	step := ptr.Deref(ro.Status.CurrentStepIndex, 0)
	length := skippablePause(ro.Spec.Strategy.Canary, step)
	if s.SimulatedSecondsPerSecond() == 1 || s.hasRealPods() || length < minSkippedPause ||
		len(ro.Status.PauseConditions) != 1 || !isPausedFor(&ro.Status, v1alpha1.PauseReasonCanaryPauseStep) {
		return nil
	}
	if step != s.step {
		s.step, s.seenAt, s.isAdvanced = step, s.driver.Clock.Now(), false
	}
	elapsed, start := s.driver.Clock.Since(s.seenAt), ro.Status.PauseConditions[0].StartTime
	if elapsed < idlePeriod || s.driver.Clock.Since(start.Time) > length-time.Second {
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
