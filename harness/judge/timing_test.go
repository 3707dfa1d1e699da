package judge

import (
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
)

// starvedSet returns a recording of 30 s that loses all of the seconds from 10 to 13, and 10 % of the others.
func starvedSet(t *testing.T, last ...recording.Record) *series.Set {
	var records []recording.Record
	total := 0.0
	for second := range 30 {
		total += 0.1
		if second > 10 && second <= 13 {
			total += 0.9
		}
		records = append(records, recording.Record{ReceivedNS: int64(second) * int64(time.Second),
			Sample: &recording.Sample{Series: recording.CPUWaitMetric, Value: total}})
	}
	for _, r := range last {
		r.ReceivedNS = int64(29 * time.Second)
		records = append(records, r)
	}
	set, err := series.Read(recordingtest.NewReader(t, 30*time.Second, records...), nil)
	if err != nil {
		t.Fatal(err)
	}
	return set
}

func TestStarvationExcusesOnlyWhatItExplains(t *testing.T) {
	t.Parallel()
	const s = time.Second
	set := starvedSet(t, recording.Record{LateTick: &recording.LateSamplerTick{Sampler: recording.CPUWaitSampler, DelayNS: int64(2 * s)}})
	for name, c := range map[string]struct {
		from, to, low, high time.Duration
		before, want        Status
	}{
		"held although starved":          {9, 15, 5, 7, StatusHeld, StatusHeld},
		"late by less than was lost":     {9, 15, 0, 4, StatusBroken, Inconclusive},
		"late by more than was lost":     {9, 15, 0, 2, StatusBroken, StatusBroken},
		"late at another time":           {14, 26, 0, 11, StatusBroken, StatusBroken},
		"short after a delayed start":    {13, 16, 5, 9, StatusBroken, Inconclusive},
		"short, and starved only later":  {9, 13, 5, 9, StatusBroken, StatusBroken},
		"a standstill may hide a miss":   {24, 29, 4, 9, StatusHeld, Inconclusive},
		"a standstill within the margin": {24, 29, 2, 9, StatusHeld, StatusHeld},
	} {
		f := WeighDuration(Finding{Status: c.before}, set, series.Interval{From: c.from * s, To: c.to * s}, c.low*s, c.high*s)
		if f.Status != c.want || (c.want == Inconclusive) != strings.Contains(f.Reason, "starved of CPU") {
			t.Errorf("%s: got %s (%s), want %s", name, f.Status, f.Reason, c.want)
		}
	}
	for count, want := range map[float64]Status{3: Inconclusive, 2: StatusBroken, 0: StatusBroken} {
		if f := weighRate(Finding{Status: StatusBroken}, set, series.Interval{From: 9 * s, To: 15 * s}, count, 5); f.Status != want {
			t.Errorf("%g of 5 events with half of the time lost is %s, want %s", count, f.Status, want)
		}
	}
	for limit, want := range map[float64]Status{4: Inconclusive, 2: StatusBroken} {
		r := GuardResult{Status: StatusBroken, Unit: UnitSeconds, Limit: limit, Worst: new(6.0), AtSec: new(9.0)}
		Guard{}.weighStarvation(set, &r)
		if r.Status != want {
			t.Errorf("a guard of 6 s with the limit %g s is %s, want %s", limit, r.Status, want)
		}
	}
}

func TestOnlySpoiledRunsAreRepeated(t *testing.T) {
	t.Parallel()
	fault := func(isTimeout bool) *series.Set {
		return starvedSet(t, recording.Record{Fault: &recording.RunFailure{FailedPart: "script", IsTimeout: isTimeout}})
	}
	unclear, lasting := []ClaimResult{{Status: Inconclusive}}, []ClaimResult{{Status: Inconclusive, IsLasting: true}}
	for name, c := range map[string]struct {
		verdict      Verdict
		set          *series.Set
		repeatReason string
		want         bool
	}{
		"a timeout":                {Verdict{Outcome: Invalid}, fault(true), "", true},
		"a second timeout":         {Verdict{Outcome: Invalid}, fault(true), "timed out", false},
		"a crash":                  {Verdict{Outcome: Invalid}, fault(false), "", false},
		"inconclusive and starved": {Verdict{Outcome: OutcomeInconclusive, Claims: unclear}, starvedSet(t), "", true},
		"inconclusive while idle":  {Verdict{Outcome: OutcomeInconclusive, Claims: unclear}, &series.Set{}, "", false},
		"inconclusive for good":    {Verdict{Outcome: OutcomeInconclusive, Claims: lasting}, starvedSet(t), "", false},
		"failed and starved":       {Verdict{Outcome: Fail, Claims: unclear}, starvedSet(t), "", false},
		"passed and starved":       {Verdict{Outcome: Pass}, starvedSet(t), "", false},
	} {
		v := c.verdict
		v.weighAttempt(recording.Attempt{RepeatReason: c.repeatReason}, c.set)
		if v.NeedsRepeat != c.want || v.Outcome != c.verdict.Outcome {
			t.Errorf("%s: the outcome is %s, and NeedsRepeat is %t", name, v.Outcome, v.NeedsRepeat)
		}
	}
}
