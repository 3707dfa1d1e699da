package steady

import (
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

const (
	// MaxDelay is the longest scale-down delay or progress deadline that a step waits for. Longer ones
	// keep running while the script continues. Pauses are waited for whatever their length.
	MaxDelay = 60 * time.Second
	// realPodStartLimit is how long a real pod may take to become ready.
	realPodStartLimit = 2 * time.Minute
	// stallMargin keeps the recorded stall longer than the stuck guard's limit despite watch lag.
	stallMargin = time.Second
)

// patience returns how long to wait for an idle workload to change by itself. It is 0 if only a user
// can change it.
func (w *Waiter) patience() time.Duration {
	if w.last.Stopped {
		return 0
	}
	var out time.Duration
	status := w.Status()
	for _, left := range w.last.timers(status, w.now()) {
		out = max(out, max(left, 0)+stallTime)
	}
	switch {
	case w.runsRealImages && (status.State == outcome.WaitingForPods || status.HasBlockedPod ||
		slices.ContainsFunc(w.last.pods, (*series.ObjectView).IsTerminating)):
		return driver.MaxApplicationWait // package application ends the script if a pod does not start
	case (status.State == outcome.WaitingForPods || status.HasBlockedPod) && w.pods == nil:
		return max(out, realPodStartLimit)
	case status.State == outcome.WaitingForTimer && !status.HasTimer: // pods are terminating
		return max(out, MaxDelay)
	case status.State.IsSettled():
		return out
	case w.failuresInARow > 0: // the next retry may succeed
		return max(out, stallTime-w.unchangedFor)
	}
	return max(out, outcome.StallLimit+stallMargin-w.unchangedFor)
}

// recoveryTime returns how long the controller may take to retry once the faults have ended. It is 0
// if the controller has nothing to retry.
func (w *Waiter) recoveryTime() time.Duration {
	switch {
	case w.last.Stopped, w.Status().State.IsSettled() && !w.mayBeInBackoff():
		return 0
	case w.hasCounters:
		return stallTime
	}
	// The backoff of kube-controller-manager keeps doubling, so it is about as long as the stall so far.
	return stallTime + w.stalledFor
}

// timers returns an upper bound on the time left of each running timer that is worth waiting for.
func (s *snapshot) timers(status outcome.Status, now time.Time) (out []time.Duration) {
	if s.workload == nil {
		return nil
	}
	if left, running := s.minReadyTimer(); running {
		out = append(out, left)
	}
	if s.workload.Spec.Paused {
		return out
	}
	out = append(out, outcome.PauseTimers(s.workload)...)
	for _, rs := range s.replicaSets {
		deadline, err := time.Parse(time.RFC3339, rs.Metadata.Annotations[recording.ScaleDownDeadlineAnnotation])
		if left := deadline.Sub(now); err == nil && status.HasTimer && ptr.Deref(rs.Spec.Replicas, 1) > 0 && left <= MaxDelay {
			out = append(out, left)
		}
	}
	for _, o := range s.objects[recording.ResourceExperiments] {
		if e := series.DecodeView(o.Body); e.Spec.Duration != nil && e.Status.Phase == "Running" {
			out = append(out, outcome.ParseDuration(e.Spec.Duration))
		}
	}
	if d := seconds(s.workload.Spec.ProgressDeadlineSeconds); 0 < d && d <= MaxDelay && status.State == outcome.WaitingForPods &&
		isProgressTimed(s.workload) {
		out = append(out, d)
	}
	return out
}

// isProgressTimed reports whether the progress deadline runs: an update is neither complete nor failed.
func isProgressTimed(workload *series.ObjectView) bool {
	for _, c := range workload.Status.Conditions {
		if c.Type == "Progressing" {
			return c.Status == "True" && c.Reason != "NewReplicaSetAvailable"
		}
	}
	return false
}

// minReadyTimer returns minReadySeconds, and whether a ready pod is waiting for it to become available.
func (s *snapshot) minReadyTimer() (time.Duration, bool) {
	if s == nil || s.workload == nil {
		return 0, false
	}
	d := seconds(s.workload.Spec.MinReadySeconds)
	for _, v := range append([]*series.ObjectView{s.workload}, s.replicaSets...) {
		if d > 0 && v.Status.AvailableReplicas < v.Status.ReadyReplicas {
			return d, true
		}
	}
	return 0, false
}

func seconds(n int) time.Duration { return time.Duration(n) * time.Second }
