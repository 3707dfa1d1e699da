package routing

import (
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/scenarios/shared/timescale"
)

// An EarlyStop is a scale-down that follows a shift of traffic so closely that the pods can stop while
// the proxy still uses the old weights or selector. The application can prevent the loss by serving for
// longer, so it is a warning and not a guard.
type EarlyStop struct {
	Router routers.Router
	// Gap is the time from the shift to the pods' deletion, and Serving the time for which they then serve.
	Gap, Serving time.Duration
}

// Exposure returns for how long the proxy can send requests to stopped pods. They are safe unless it is positive.
func (e EarlyStop) Exposure() time.Duration { return e.Router.Delay - e.Gap - e.Serving }

// SafeDelay returns a preStop sleep or scale-down delay that prevents the loss.
func (e EarlyStop) SafeDelay() time.Duration { return judge.SafeStopDelay(e.Router.Delay) }

// IsImmediate reports whether the pods are deleted without a scale-down delay.
func (e EarlyStop) IsImmediate() bool { return e.Gap < 500*time.Millisecond }

// Cause returns a clause that states when the pods are deleted.
func (e EarlyStop) Cause() string {
	if e.IsImmediate() {
		return "pods are deleted as soon as traffic shifts away from them"
	}
	return "pods are deleted " + formatSeconds(e.Gap) + " after traffic shifts away from them"
}

// Assumption returns a sentence that states what the loss depends on.
func (e EarlyStop) Assumption() string {
	stop := "as soon as they are deleted"
	if e.Serving > 0 {
		stop = formatSeconds(e.Serving) + " after they are deleted"
	}
	return fmt.Sprintf("This assumes that a change takes up to %s to reach %s, and that the pods stop serving %s.",
		formatSeconds(e.Router.Delay), e.Router.Title, stop)
}

// Warning returns the cause, the assumption and the remedy.
func (e EarlyStop) Warning() string {
	remedy := "A preStop sleep"
	if !e.IsImmediate() {
		remedy += " or a scale-down delay"
	}
	return fmt.Sprintf("requests can fail, because %s. %s %s of %s prevents it. %s", e.Cause(), e.Assumption(), remedy,
		formatSeconds(e.SafeDelay()), judge.GracePeriodAdvice)
}

// HookAssumption returns the text that replaces the warning if the preStop hook does more than sleep, so
// that Serving is only a lower bound.
func (e EarlyStop) HookAssumption() string {
	return fmt.Sprintf("The preStop hook is assumed to keep a pod serving for %s, until the change has reached %s. "+
		"If it does not, requests can fail, because %s. To be sure, start the hook with a sleep of %s. %s",
		formatSeconds(e.Router.Delay-e.Gap), e.Router.Title, e.Cause(), formatSeconds(e.SafeDelay()), judge.GracePeriodAdvice)
}

func formatSeconds(d time.Duration) string { return fmt.Sprintf("%g s", tenths(d.Seconds())) }

// VersionState describes one version of a Rollout at one moment.
type VersionState struct {
	// Percent is the share of the traffic whose destinations select the version, whether or not it has pods.
	Percent float64
	// Size is the ReplicaSet's spec.replicas, and Replicas the Rollout's.
	Size, Replicas int
	// HasReadyPods is false if a scale-down removes no pod that gets traffic.
	HasReadyPods bool
}

// ShiftTracker finds early stops in the successive states of a Rollout, whether simulated or recorded.
// Pods that stop without a shift of traffic, as in a rolling update or an eviction, do not count: that
// risk is common to all workloads without a preStop hook.
type ShiftTracker struct {
	// ShortenedDelays lists the scale-down delays that the run shortens.
	ShortenedDelays []timescale.Shortened

	states    map[string]VersionState
	shiftedAt map[string]time.Duration
}

// Observe records the state of a version. If it was scaled down after a shift of traffic, Observe returns
// the time between the two, as it would be without shortened delays.
func (t *ShiftTracker) Observe(at time.Duration, version string, now VersionState) (gap time.Duration, ok bool) {
	if t.states == nil {
		t.states, t.shiftedAt = map[string]VersionState{}, map[string]time.Duration{}
	}
	before := t.states[version]
	t.states[version] = now
	switch {
	case now.Percent < before.Percent:
		t.shiftedAt[version] = at
	case now.Percent > before.Percent, now.Replicas != before.Replicas:
		delete(t.shiftedAt, version)
	}
	shiftedAt, hasShifted := t.shiftedAt[version]
	if !hasShifted || now.Size >= before.Size || !before.HasReadyPods {
		return 0, false
	}
	return at - shiftedAt + t.timeSaved(version, at), true
}

// timeSaved returns how much later a version would lose its pods if no scale-down delay were shortened.
func (t *ShiftTracker) timeSaved(version string, at time.Duration) (saved time.Duration) {
	// A deadline is rounded down to seconds, and can be set just before the last shift.
	const slack = 2 * time.Second
	shiftedAt, hasShifted := t.shiftedAt[version]
	for _, d := range t.ShortenedDelays {
		if hasShifted && at-shiftedAt >= d.Applied-slack {
			saved = max(saved, d.Real-d.Applied)
		}
	}
	return saved
}
