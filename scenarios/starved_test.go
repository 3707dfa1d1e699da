package scenarios_test

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
)

func TestFailuresInStarvedPodsInvalidateTheRun(t *testing.T) {
	for name, c := range map[string]struct {
		broken bool
		// every is the interval at which the pod stalls for 70 ms.
		every time.Duration
		want  judge.Outcome
	}{
		"throttled in each period": {true, 100 * time.Millisecond, judge.Invalid},
		"now and then":             {true, 500 * time.Millisecond, judge.Fail},
		"and all holds":            {false, 100 * time.Millisecond, judge.Pass},
	} {
		tp := enginetest.Load(t, "../results/baselines/applies/shared-budget-one-pod-each-1")
		for _, f := range tp.Records {
			if c.broken && f.APICall != nil {
				f.APICall.HTTPStatusCode = 201
			}
		}
		for at, end := c.every, tp.Records[len(tp.Records)-1].ReceivedAt(); at < end; at += c.every {
			tp.Records = append(tp.Records,
				recording.Record{ReceivedNS: int64(at),
					LateTick: &recording.LateSamplerTick{Sampler: recording.RunnerPodSampler, DelayNS: int64(70 * time.Millisecond)}})
		}
		slices.SortStableFunc(tp.Records, func(a, b recording.Record) int { return cmp.Compare(a.ReceivedNS, b.ReceivedNS) })
		if v := tp.Verdict(); v.Outcome != c.want {
			t.Errorf("%s: %s, want %s: %v", name, v.Outcome, c.want, v.Reasons)
		}
	}
}

// Both were recorded on a machine that was overloaded twentyfold.
func TestProxyBacklogIsInconclusive(t *testing.T) {
	for _, dir := range []string{"testdata/istiod-cost-overloaded", "testdata/istiod-throttle-overloaded"} {
		if v := enginetest.Load(t, dir).Verdict(); v.Outcome != judge.OutcomeInconclusive ||
			!strings.Contains(v.Reasons[0], "too slow for a reliable result") {
			t.Errorf("%s: %s: %q", dir, v.Outcome, v.Reasons)
		}
	}
}

// In this recording, the HPA scaled a second time before the script had finished waiting for the first.
func TestAScriptThatFallsBehindTheHPAIsRepeated(t *testing.T) {
	rc := enginetest.Load(t, "testdata/canary-autoscaled-overloaded")
	if v := rc.Verdict(); v.Outcome != judge.OutcomeInconclusive || !v.NeedsRepeat {
		t.Errorf("%s, and NeedsRepeat is %t: %q", v.Outcome, v.NeedsRepeat, v.Reasons)
	}
	rc.KeepRecordsWhere(func(_ int, r *recording.Record) bool {
		return r.Sample == nil || r.Sample.Series != recording.CPUWaitMetric
	})
	if v := rc.Verdict(); v.Outcome != judge.Fail {
		t.Errorf("without starvation: %s: %q", v.Outcome, v.Reasons)
	}
}
