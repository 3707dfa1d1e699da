package argorollouts_test

import (
	"slices"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Recordings made on kind with real pods and real requests.
const (
	incident    = "rollback/testdata/requests/incident"     // [5, pause, 100]
	fivePercent = "rollback/testdata/requests/five-percent" // [5, pause]
)

// deliveredWeightRecords returns the indices of the records with the weight that istiod delivered
// for one destination of the Rollout's route.
func deliveredWeightRecords(tp *enginetest.Recording, target string) []int {
	var out []int
	for i, f := range tp.Records {
		if s := f.Sample; s != nil && s.Series == recording.DeliveredWeightMetric && s.Labels["route"] == "primary" &&
			s.Labels["target"] == target {
			out = append(out, i)
		}
	}
	return out
}

// rampIntervals returns the client's traffic records from while the v1 pods become ready. before
// holds those that precede istiod's first weight for v1, and after those that start over a second
// later.
func rampIntervals(tp *enginetest.Recording) (before, after []int) {
	at := tp.Records[deliveredWeightRecords(tp, "drill-canary")[0]].Sample.AtNS
	for _, i := range tp.TrafficIndexesDuringStep(rollouts.PhaseTitlePodsBecomeReady, tp.TrafficRecordIndexes(driver.GRPCClient)) {
		switch tr := tp.Records[i].Traffic; {
		case tr.ToNS < at:
			before = append(before, i)
		case tr.FromNS > at+int64(time.Second):
			after = append(after, i)
		}
	}
	return before, after
}

// dropDeliveredWeights removes the weights that istiod delivered while the pods became ready.
func dropDeliveredWeights(tp *enginetest.Recording) {
	tp.DropRecords(append(deliveredWeightRecords(tp, "drill-canary"), deliveredWeightRecords(tp, "drill-stable")[1:]...))
}

func TestAlteredRequestsBreakTheirClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		recording string
		alter     func(tp *enginetest.Recording)
		claim     string
	}{
		"one request goes to v2 at a weight of 100": {incident, func(tp *enginetest.Recording) {
			_, after := rampIntervals(tp)
			tp.MoveResponses(after[len(after)/2:][:1], rollouts.V1, rollouts.V2, 1)
		}, "share"},
		"one request goes to v1 at a weight of 0": {incident, func(tp *enginetest.Recording) {
			before, _ := rampIntervals(tp)
			tp.MoveResponses(before[:1], rollouts.V2, rollouts.V1, 1)
		}, "share"},
		"one request goes to v2 when v2 is gone": {incident, func(tp *enginetest.Recording) {
			tp.MoveResponses(tp.TrafficIndexesDuringStep(runner.StepQuietPeriod, tp.TrafficRecordIndexes(driver.GRPCClient))[10:11],
				rollouts.V1, rollouts.V2, 1)
		}, "share"},
		"v1 gets ten percent instead of five": {fivePercent, func(tp *enginetest.Recording) {
			_, after := rampIntervals(tp)
			tp.MoveResponses(after, rollouts.V2, rollouts.V1, 1)
		}, "share"},
		"v2 goes on answering for two seconds": {incident, func(tp *enginetest.Recording) {
			_, after := rampIntervals(tp)
			tp.MoveResponses(after[len(after)-20:], rollouts.V1, rollouts.V2, 20)
		}, "weights-agree"},
		"istiod delivers a weight that was never written": {incident, func(tp *enginetest.Recording) {
			for _, i := range append(deliveredWeightRecords(tp, "drill-canary")[:1], deliveredWeightRecords(tp, "drill-stable")[1]) {
				sample := *tp.Records[i].Sample
				sample.Value = 50
				tp.Records[i].Sample = &sample
			}
		}, "weights-agree"},
		"istiod never delivers what is written": {incident, dropDeliveredWeights, "delivered"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rec := enginetest.Load(t, c.recording)
			if v := rec.Verdict(); v.Outcome != judge.Pass {
				t.Fatalf("as it was recorded: %s: %q", v.Outcome, v.Reasons)
			}
			c.alter(rec)
			rec.AssertBreaks(c.claim)
		})
	}
}

func TestMissingRequestDataIsInconclusive(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		alter   func(tp *enginetest.Recording)
		unclear []string
	}{
		"the client dies in the midst": {func(tp *enginetest.Recording) {
			tp.TruncateClient(driver.GRPCClient, len(tp.TrafficRecordIndexes(driver.GRPCClient))*2/3)
		}, []string{"share", "weights-agree"}},
		"an interval of the client is missing": {func(tp *enginetest.Recording) {
			_, after := rampIntervals(tp)
			tp.DropRecord(after[len(after)/2])
		}, []string{"share", "weights-agree"}},
		"the stream from istiod is down as the weight changes": {func(tp *enginetest.Recording) {
			i := deliveredWeightRecords(tp, "drill-canary")[0]
			at := tp.Records[i].Sample.AtNS
			dropDeliveredWeights(tp)
			tp.Records = slices.Insert(tp.Records, i, recording.Record{ReceivedNS: tp.Records[i].ReceivedNS, Gap: &recording.Gap{
				Resource: recording.XDSStreamGapResource, FromNS: at - int64(time.Second), ToNS: at + int64(20*time.Second),
				Reason: "tampered",
			}})
		}, []string{"delivered"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rec := enginetest.Load(t, incident)
			c.alter(rec)
			v := rec.Verdict()
			if v.Outcome != judge.OutcomeInconclusive {
				t.Errorf("outcome %s: %q", v.Outcome, v.Reasons)
			}
			for _, claim := range v.Claims {
				if slices.Contains(c.unclear, claim.ID) && claim.Status != judge.Inconclusive {
					t.Errorf("claim %s is %s: %s", claim.ID, claim.Status, claim.Observed)
				}
			}
		})
	}
}

func TestClientRacesDoNotCountAsErrors(t *testing.T) {
	t.Parallel()
	rec := enginetest.Load(t, incident)
	before := rec.Verdict()
	_, after := rampIntervals(rec)
	race := recording.Failure{Cause: recording.CauseClientRace, Target: "drill-canary", FirstError: "unknown cluster selected for RPC"}
	if n := rec.FailRequests(after[:5], rollouts.V1, race, 2); n != 10 {
		t.Fatalf("%d requests fail, want 10", n)
	}
	v := rec.Verdict()
	if v.Outcome != judge.Pass {
		t.Errorf("outcome %s: %q", v.Outcome, v.Reasons)
	}
	worst := func(v judge.Verdict) float64 {
		i := slices.IndexFunc(v.Guards, func(g judge.GuardResult) bool { return g.ID == judge.ErrorsGuard })
		return *v.Guards[i].Worst
	}
	if worst(v) > worst(before) {
		t.Errorf("errors reached %g %%, and %g %% without the races", worst(v), worst(before))
	}
}

// In this recording, the start of ten pods delayed responses to 504 ms while the client stayed on time.
func TestLatencyIsInDoubtOnlyIfThePodsWereStarved(t *testing.T) {
	t.Parallel()
	for isStarved, want := range map[bool]judge.Status{true: judge.Inconclusive, false: judge.StatusBroken} {
		rec := enginetest.Load(t, "rollback/testdata/requests/starved-pods")
		rec.KeepRecordsWhere(func(_ int, r *recording.Record) bool {
			return isStarved || r.Sample == nil || r.Sample.Series != recording.CPUWaitMetric
		})
		v := rec.Verdict()
		got := v.Guards[slices.IndexFunc(v.Guards, func(g judge.GuardResult) bool { return g.ID == "latency" })]
		if got.Status != want || v.NeedsRepeat != isStarved {
			t.Errorf("starved: %t; got %s (%s), repeated: %t", isStarved, got.Status, got.Why, v.NeedsRepeat)
		}
	}
}
