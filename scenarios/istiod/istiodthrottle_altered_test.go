package istiod_test

import (
	"testing"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/istiod/connections"
)

// recorded is a recording of a real istiod with a CPU limit of 600m.
const recorded = "../../results/baselines/istiod-throttle/small-pushes-cpu-600m-1"

// In the kind recording, the kubelet refreshes the CPU counters only every ten seconds.
func TestRealThrottleRecordingsPass(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, recorded, "istiodthrottle/testdata/kind")
}

func TestTamperedThrottleRecordingsBreakClaims(t *testing.T) {
	t.Parallel()
	times := func(series string, factor float64) func(tp *enginetest.Recording) {
		return func(tp *enginetest.Recording) {
			for i := range tp.Records {
				if s := tp.Records[i].Sample; s != nil && s.Series == series {
					s.Value *= factor
				}
			}
		}
	}
	for name, c := range map[string]struct {
		alter func(tp *enginetest.Recording)
		claim string
	}{
		"GOMAXPROCS is twice the limit": {times("go_sched_gomaxprocs_threads", 2), "gomaxprocs"},
		"admissions take half as long": {func(tp *enginetest.Recording) {
			begin := tp.Records[tp.IndexOfStepStart(connections.StepConnectProxies)].ReceivedNS
			for i := range tp.Records {
				if c := tp.Records[i].Connection; c != nil && c.AtNS > begin && c.AtNS < begin+int64(20*time.Second) {
					c.AtNS = begin + (c.AtNS-begin)/2
				}
			}
		}, "admissions"},
		"the kernel enforces no limit":    {times(recording.CPUPeriodsMetric, 0), "in-force"},
		"four times as much is used":      {times(recording.CPUUsageSecondsMetric, 4), "capped"},
		"twice as many are throttled":     {times(recording.CPUThrottledPeriodsMetric, 2), "throttled"},
		"nothing was used when throttled": {times(recording.CPUUsageSecondsMetric, 0.3), "throttled"},
	} {
		enginetest.AssertTamperingBreaks(t, name, recorded, c.alter, c.claim)
	}
}
