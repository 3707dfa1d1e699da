package judge

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
)

func TestOverlappingRunsCountOnlyIfTheMachineKeptUp(t *testing.T) {
	t.Parallel()
	const reckon, api = recording.RunnerPodSampler, recording.LivenessSampler
	overlaps, repeat := recording.Attempt{Overlaps: true}, recording.Attempt{RepeatReason: "it was busy"}
	unclear := Verdict{Outcome: OutcomeInconclusive, Guards: []GuardResult{{Status: Inconclusive, Why: "sent late"}}}
	lasting := Verdict{Outcome: OutcomeInconclusive, Guards: []GuardResult{{Status: Inconclusive, IsLasting: true}}}
	for name, c := range map[string]struct {
		attempt recording.Attempt
		verdict Verdict
		// sampler is 1.5 s late at the second at. The set-up ends at second 10.
		sampler    string
		at         time.Duration
		wantReason string
	}{
		"no stall":                    {overlaps, Verdict{Outcome: Fail}, "other", 15, ""},
		"a stall may hide harm":       {overlaps, Verdict{Outcome: Pass}, reckon, 15, "Reckon stalled"},
		"guards that weigh stalls":    {overlaps, Verdict{Outcome: Pass, Requests: &RequestCount{}}, reckon, 15, ""},
		"a stall may cause harm":      {overlaps, Verdict{Outcome: Fail}, api, 15, "the API server stalled"},
		"a stall in the set-up":       {overlaps, Verdict{Outcome: Pass}, api, 5, ""},
		"a set-up that broke off":     {overlaps, Verdict{Outcome: Invalid}, api, 5, "the API server stalled"},
		"invalid without a stall":     {overlaps, Verdict{Outcome: Invalid}, "other", 5, ""},
		"stopped by the user":         {overlaps, Verdict{Outcome: Invalid, StoppedDeliberately: true}, api, 15, ""},
		"inconclusive":                {overlaps, unclear, "other", 15, "inconclusive beside other runs: sent late"},
		"inconclusive on any machine": {overlaps, lasting, "other", 15, ""},
		"a repeat stays inconclusive": {repeat, unclear, api, 15, ""},
	} {
		var records []recording.Record
		for i, step := range []string{"set-up", "update"} {
			for j, phase := range []string{"begin", "end"} {
				records = append(records, recording.Record{ReceivedNS: int64(time.Duration(i+j) * 10 * time.Second),
					Step: &recording.StepEvent{Name: step, Phase: phase}})
			}
		}
		records = append(records, recording.Record{ReceivedNS: int64(c.at * time.Second),
			LateTick: &recording.LateSamplerTick{Sampler: c.sampler, DelayNS: int64(1500 * time.Millisecond)}})
		for at := 11 * time.Second; at < 14*time.Second; at += 50 * time.Millisecond { // short delays never count
			records = append(records, recording.Record{ReceivedNS: int64(at),
				LateTick: &recording.LateSamplerTick{Sampler: reckon, DelayNS: int64(40 * time.Millisecond)}})
		}
		slices.SortStableFunc(records, func(a, b recording.Record) int { return cmp.Compare(a.ReceivedNS, b.ReceivedNS) })
		set, err := series.Read(recordingtest.NewReader(t, 21*time.Second, records...), nil)
		if err != nil {
			t.Fatal(err)
		}
		v := c.verdict
		v.weighAttempt(c.attempt, set)
		switch {
		case c.wantReason == "" && (v.NeedsRepeat || v.Outcome != c.verdict.Outcome):
			t.Errorf("%s: the outcome became %s: %q", name, v.Outcome, v.Reasons)
		case c.wantReason != "" && (!v.NeedsRepeat || v.Outcome != Invalid || !strings.Contains(v.Reasons[0], c.wantReason)):
			t.Errorf("%s: got %s, %q; want an invalid run that needs a repeat because of %q", name, v.Outcome, v.Reasons, c.wantReason)
		case c.attempt == repeat && (v.RepeatReason != repeat.RepeatReason || len(v.Notes) != 1):
			t.Errorf("%s: the verdict does not show the repeat: %q, %q", name, v.RepeatReason, v.Notes)
		}
	}
}

func TestTheReasonForARepeatNamesACheckByItsTitle(t *testing.T) {
	t.Parallel()
	guards := []GuardResult{{ID: "stuck", Status: Inconclusive, IsLasting: true}, {ID: "errors", Title: "Failed requests", Status: Inconclusive, Why: "sent late"}}
	claims := []ClaimResult{{ID: "delay", Title: "Delay", Status: Inconclusive, Why: "starved"}}
	for want, v := range map[string]Verdict{
		`"Failed requests" could not be checked: sent late`: {Outcome: OutcomeInconclusive, Guards: guards, Reasons: []string{"guard errors: sent late"}},
		`"Delay" could not be checked: starved`:             {Outcome: OutcomeInconclusive, Claims: claims, Reasons: []string{"claim delay: starved"}},
		"the set-up timed out":                              {Outcome: Invalid, Guards: guards, Reasons: []string{"the set-up timed out"}},
	} {
		if got := v.WhyRepeat(); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
