package runner

import (
	"context"
	"errors"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// maxSkippedQuietPeriod is the default quiet period. A longer one is the user's choice, and is always
// waited for.
const maxSkippedQuietPeriod = 10 * time.Second

// waitForEmptyQueue waits until the Rollout has been unchanged for d, and no reconcile is in progress. On
// a busy machine, one reconcile can take longer than d, and would hide the next move from the controller.
func (s *Executor) waitForEmptyQueue(ctx context.Context, d time.Duration) error {
	limited, cancel := context.WithTimeout(ctx, idleLimit)
	defer cancel()
	for ; ; d = idleBetweenPods {
		if err := s.Driver.WaitUnchanged(ctx, recording.ResourceRollouts, d, idleLimit); err != nil || s.Driver.ProbeController == nil {
			return err
		}
		// A controller that stays silent or busy is for the claims to report.
		if now, err := s.Driver.ProbeController(limited); err != nil || now.Queued <= 0 {
			return context.Cause(ctx)
		}
	}
}

// waitQuietPeriod gives the controller time to do something unexpected after the last move.
func (s *Executor) waitQuietPeriod(ctx context.Context) error {
	if c := s.Driver.Controller; c != nil && s.Gap != nil && c.CheckRunning() != nil { // the script left it stopped
		return s.Driver.WaitQuietPeriod(ctx, s.QuietPeriod, argorollouts.ComponentName)
	}
	if s.Fast && s.waiter().HasSettled() {
		return s.Driver.WaitQuietPeriod(ctx, scenario.FastQuietPeriod)
	}
	if s.QuietPeriod <= maxSkippedQuietPeriod && !s.CountsAllWrites && s.Driver.ProbeController != nil && s.shouldBeIdle() {
		idle, err := s.isControllerIdle(ctx)
		if err != nil {
			return err
		}
		if idle {
			s.Driver.Recorder.RecordExternal(recording.Record{Sample: &recording.Sample{Series: recording.ControllerIdleMetric, Value: 1}})
			return s.Driver.WaitQuietPeriod(ctx, judge.QuietPeriodWhenIdle)
		}
	}
	return s.Driver.WaitQuietPeriod(ctx, s.QuietPeriod)
}

// shouldBeIdle reports whether the run has reached a predicted healthy state that only the Argo Rollouts
// controller could change. Autoscalers, istiod and real pods act on timers of their own.
func (s *Executor) shouldBeIdle() bool {
	d, end := s.Driver, s.FinalRow()
	isPredicted := s.mode == modePredicted && s.endsAsSimulated()
	isHealthy := end.Phase == rollouts.PhaseHealthy && end.Err == "" && !s.IsHotLooping()
	hasOtherActors := d.Readiness == nil || d.APIFaults != nil || s.HasSidecar || s.hasExperiments() ||
		len(d.Recorder.Objects("horizontalpodautoscalers.autoscaling", d.Namespace)) > 0
	return isPredicted && isHealthy && !hasOtherActors
}

// isControllerIdle triggers one reconcile, and reports whether it succeeded and left neither work nor a
// timer behind. A controller that does not answer within the quiet period is not idle.
//
// The controller queues each event with a delay of 1 ms, and its queue keeps only the earliest timer of
// a Rollout (utils/controller/controller.go, v1.8.2). The event therefore replaces any pending timer, and
// the reconcile sets it again if it is still needed.
func (s *Executor) isControllerIdle(ctx context.Context) (bool, error) {
	limited, cancel := context.WithTimeout(ctx, s.QuietPeriod)
	defer cancel()
	before, err := s.Driver.ProbeController(limited)
	if err == nil {
		err = s.touchReplicaSet(limited)
	}
	now := before
	for err == nil && (now.Reconciles == before.Reconciles || now.Queued > 0) {
		if err = s.Driver.Sleep(limited, pollInterval); err == nil {
			now, err = s.Driver.ProbeController(limited)
		}
	}
	if err == nil { // a scrape does not read all counters at the same moment
		now, err = s.Driver.ProbeController(limited)
	}
	oneEvent := driver.Activity{Reconciles: before.Reconciles + 1, Failures: before.Failures, Timers: before.Timers + 1,
		Finished: now.Finished}
	return err == nil && now == oneEvent, context.Cause(ctx)
}

// touchReplicaSet triggers a reconcile without changing an object of the user.
func (s *Executor) touchReplicaSet(ctx context.Context) error {
	current, ok := s.observe().sets[s.FinalRow().CurrentVersion]
	if !ok {
		return errors.New("the Rollout has no current ReplicaSet")
	}
	rs := &appsv1.ReplicaSet{ObjectMeta: metav1.ObjectMeta{Namespace: s.Driver.Namespace, Name: current.Metadata.Name}}
	return s.Driver.Client.Patch(ctx, rs, client.RawPatch(types.MergePatchType,
		fmt.Appendf(nil, `{"metadata":{"annotations":{"reckon.dev/idle-check":"%d"}}}`, s.Driver.Clock.Now().UnixMilli())))
}
