package istiod_test

import (
	"fmt"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// Recordings of real istiod processes, scaled by KEDA on a query to Prometheus.
const (
	kedaIncident = "../../results/baselines/istiod-keda/incident-1"
	kedaSidecar  = "../../results/baselines/istiod-keda/sidecar-2"
)

// setFieldFrom sets a field in every object of a resource from the start of a step.
func setFieldFrom(step, resource string, value any, path ...string) func(*enginetest.Recording) {
	return func(tp *enginetest.Recording) {
		for i := tp.IndexOfStepStart(step); i < len(tp.Records); i++ {
			if o := tp.Records[i].Object; o != nil && o.Resource == resource {
				tp.SetObjectField(i, value, path...)
			}
		}
	}
}

func isMemoryOf(replica string, f *recording.Record) bool {
	return f.Sample != nil && f.Sample.Labels["replica"] == replica &&
		(f.Sample.Series == recording.ResidentMemoryMetric || f.Sample.Series == recording.PeakMemoryMetric)
}

func scaleMemory(replica string, factor float64) func(*enginetest.Recording) {
	return func(tp *enginetest.Recording) {
		for i := range tp.Records {
			if f := &tp.Records[i]; isMemoryOf(replica, f) {
				f.Sample.Value *= factor
			}
		}
	}
}

// setAttemptDelay makes every connection attempt wait that long to be accepted.
func setAttemptDelay(tp *enginetest.Recording, delay time.Duration) {
	for _, f := range tp.Records {
		if c := f.Connection; c != nil && c.AttemptDurationNS > 0 {
			c.AttemptDurationNS, c.AcceptedNS = int64(delay), int64(delay)
		}
	}
}

func TestTamperedKEDARecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	stickToOneReplica := func(tp *enginetest.Recording) { pinToOneReplica(tp, 0) }
	for name, c := range map[string]struct {
		alter func(*enginetest.Recording)
		claim string
	}{
		"scaled out before the growth": {
			setFieldFrom(connections.StepAutoscale, recording.ResourceDeployments, 5, "spec", "replicas"), "replicas-before"},
		"scaled out too little": {
			setFieldFrom(connections.StepGrowMesh, recording.ResourceDeployments, 4, "spec", "replicas"), "replicas-after"},
		"scaled out too much": {
			setFieldFrom(connections.StepGrowMesh, recording.ResourceDeployments, 6, "spec", "replicas"), "replicas-after"},
		"one replica is not scraped": {setFieldFrom(connections.StepGrowMesh, autoscaling.ResourceHPAs,
			[]any{map[string]any{"external": map[string]any{"current": map[string]any{"averageValue": "64"}}}},
			"status", "currentMetrics"), "trigger"},
		"the metric is lost": {setFieldFrom(connections.StepGrowMesh, autoscaling.ResourceHPAs,
			[]any{map[string]any{"type": "ScalingActive", "status": "False", "reason": "FailedGetExternalMetric"}},
			"status", "conditions"), "active"},
		"one replica gets every connection": {stickToOneReplica, "busiest"},
		"the new replicas stay empty":       {stickToOneReplica, "spread"},
		"connections move at once": {func(tp *enginetest.Recording) {
			n := 0
			for _, events := range tp.ConnectionIndexesByProxy() {
				n++
				for _, i := range events {
					if c := tp.Records[i].Connection; c.Replica != "" {
						c.Replica = fmt.Sprintf("istiod-%d", n%5)
					}
				}
			}
		}, "even-again"},
		"no proxy reconnects": {func(tp *enginetest.Recording) {
			begin := tp.Records[tp.IndexOfStepStart(connections.StepObserveAfterChange)].ReceivedNS
			dropProxyEvents(tp, func(c *recording.Connection) bool {
				return c.Event == recording.Connected && c.AtNS > begin+int64(45*time.Second)
			})
		}, "all-back"},
		"the old replica needs no memory": {scaleMemory("istiod-0", 0.2), "peak-memory"},
	} {
		enginetest.AssertTamperingBreaks(t, name, kedaIncident, func(tp *enginetest.Recording) {
			setAttemptDelay(tp, time.Millisecond) // on a slow machine, a mismatch is only inconclusive
			c.alter(tp)
		}, c.claim)
	}
}

func TestMissedScaleOutOnASlowMachineIsInconclusive(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	tp := enginetest.Load(t, kedaIncident)
	setAttemptDelay(tp, 2*time.Second)
	setFieldFrom(connections.StepGrowMesh, recording.ResourceDeployments, 1, "spec", "replicas")(tp)
	if v := tp.Verdict(); v.Outcome != judge.OutcomeInconclusive {
		t.Errorf("%s: %q", v.Outcome, v.Reasons)
	}
}

func TestKEDAMemoryGuard(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		recording string
		alter     func(*enginetest.Recording)
		guard     judge.Status
		outcome   judge.Outcome
	}{
		"the incident": {kedaIncident, func(*enginetest.Recording) {}, judge.StatusBroken, judge.Pass},
		"a remedy":     {kedaSidecar, func(*enginetest.Recording) {}, judge.StatusHeld, judge.Pass},
		"the newest replica needs more memory": {kedaSidecar, func(tp *enginetest.Recording) {
			setAttemptDelay(tp, time.Millisecond)
			scaleMemory("istiod-4", 2)(tp)
		}, judge.StatusBroken, ""},
		"a slow machine may have caused the excess": {kedaSidecar, func(tp *enginetest.Recording) {
			setAttemptDelay(tp, 2*time.Second)
			scaleMemory("istiod-0", 1.7)(tp)
		}, judge.Inconclusive, judge.OutcomeInconclusive},
		"the same excess on a fast machine": {kedaSidecar, func(tp *enginetest.Recording) {
			setAttemptDelay(tp, time.Millisecond)
			scaleMemory("istiod-0", 1.7)(tp)
		}, judge.StatusBroken, ""},
		"more than a slow machine explains": {kedaSidecar, func(tp *enginetest.Recording) {
			setAttemptDelay(tp, 2*time.Second)
			scaleMemory("istiod-0", 2)(tp)
		}, judge.StatusBroken, ""},
		"only the kernel saw the peak": {kedaIncident, func(tp *enginetest.Recording) {
			for _, f := range tp.Records {
				if s := f.Sample; s != nil && s.Series == recording.ResidentMemoryMetric {
					s.Value = min(s.Value, 200e6)
				}
			}
		}, judge.StatusBroken, judge.Pass},
		"a replica has no samples": {kedaSidecar, func(tp *enginetest.Recording) {
			tp.KeepRecordsWhere(func(_ int, f *recording.Record) bool { return !isMemoryOf("istiod-0", f) })
		}, judge.Inconclusive, judge.OutcomeInconclusive},
	} {
		t.Run(name, func(t *testing.T) {
			tier.SkipUnlessSampled(t)
			t.Parallel()
			tp := enginetest.Load(t, c.recording)
			c.alter(tp)
			if v := tp.Verdict(); v.Guards[0].Status != c.guard || c.outcome != "" && v.Outcome != c.outcome {
				t.Errorf("the guard is %s and the outcome %s: %q", v.Guards[0].Status, v.Outcome, v.Reasons)
			}
		})
	}
}
