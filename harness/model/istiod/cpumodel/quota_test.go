package cpumodel_test

import (
	"encoding/json"
	"testing"
	"time"

	"reckon.dev/reckon/harness/model/istiod/cpumodel"
)

const ms = time.Millisecond

func TestALimitReadsAsKubernetesWritesIt(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]cpumodel.Limit{`"600m"`: 600, `1`: 1000, `"2"`: 2000, `"1.5"`: 1500, `0.6`: 600, `"1500m"`: 1500} {
		var l cpumodel.Limit
		if err := json.Unmarshal([]byte(text), &l); err != nil || l != want {
			t.Errorf("%s is %d (%v), want %d", text, l, err, want)
		}
		raw, err := json.Marshal(l)
		var again cpumodel.Limit
		if err != nil || json.Unmarshal(raw, &again) != nil || again != want {
			t.Errorf("%s is written as %s (%v), which is %d", text, raw, err, again)
		}
	}
	for _, text := range []string{`"600"m`, `""`, `"m"`, `-1`, `"-600m"`, `"0.6001"`, `null`, `true`, `{}`, `"1e3m"`, `"1Gi"`} {
		var l cpumodel.Limit
		if err := json.Unmarshal([]byte(text), &l); err == nil {
			t.Errorf("%s is read as %d", text, l)
		}
	}
}

func TestValuesDerivedFromLimit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		limit                 cpumodel.Limit
		chart, runtime2, many int
		quota                 time.Duration
	}{
		"600m: the chart has one, Go two": {600, 1, 2, 2, 60 * ms},
		"one core":                        {1000, 1, 2, 2, 100 * ms},
		"just above one":                  {1001, 2, 2, 2, 100*ms + 100*time.Microsecond},
		"two":                             {2000, 2, 2, 2, 200 * ms},
		"more than the machine has":       {3500, 4, 2, 4, 350 * ms},
	} {
		if c.limit.ChartGOMAXPROCS() != c.chart || c.limit.RuntimeGOMAXPROCS(2) != c.runtime2 || c.limit.RuntimeGOMAXPROCS(64) != c.many ||
			c.limit.QuotaPerPeriod() != c.quota {
			t.Errorf("%s: %d, %d, %d, %s", name, c.limit.ChartGOMAXPROCS(), c.limit.RuntimeGOMAXPROCS(2),
				c.limit.RuntimeGOMAXPROCS(64), c.limit.QuotaPerPeriod())
		}
	}
	if got := cpumodel.Limit(600).RuntimeGOMAXPROCS(1); got != 1 {
		t.Errorf("Go has %d processors on one CPU", got)
	}
}

func TestBurstDurationUnderLimit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		limit cpumodel.Limit
		work  time.Duration
		procs int
		want  cpumodel.Burst
	}{
		"within one quota":                      {600, 50 * ms, 1, cpumodel.Burst{WallTime: 50 * ms}},
		"exactly one quota, without throttling": {600, 60 * ms, 1, cpumodel.Burst{WallTime: 60 * ms}},
		"three quotas and a rest":               {600, 200 * ms, 1, cpumodel.Burst{WallTime: 320 * ms, ThrottledPeriods: 3}},
		"a limit of what its processors use":    {1000, 200 * ms, 1, cpumodel.Burst{WallTime: 200 * ms}},
		"two processors use it up faster":       {600, 200 * ms, 2, cpumodel.Burst{WallTime: 310 * ms, ThrottledPeriods: 3}},
		"two processors with two cores":         {2000, 200 * ms, 2, cpumodel.Burst{WallTime: 100 * ms}},
		"more limit than processors can spend":  {2000, 200 * ms, 1, cpumodel.Burst{WallTime: 200 * ms}},
	} {
		if got := c.limit.PredictThrottledBurst(c.work, c.procs); got != c.want {
			t.Errorf("%s: %+v, want %+v", name, got, c.want)
		}
	}
}

// Using 17.4 ms of a 60 ms quota per period is consistent with 30.9 % throttled periods, even on
// two CPUs.
func TestUseAndThrottlingOfTheIncidentFit(t *testing.T) {
	t.Parallel()
	minute := cpumodel.CPUStats{Span: time.Minute, UsedTime: 10440 * ms, Periods: 600, ThrottledPeriods: 185}
	for cpus, want := range map[int]int64{1: 175, 2: 191, 4: 234, 13: 600} {
		if got := (cpumodel.Cgroup{Limit: 600, CPUs: cpus}).MaxThrottledPeriods(minute); got != want {
			t.Errorf("on %d CPUs %d of 600 periods can have been throttled, want %d", cpus, got, want)
		}
	}
}
