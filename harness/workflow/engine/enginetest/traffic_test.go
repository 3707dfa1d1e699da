package enginetest

import (
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// newRecording returns three intervals of one client and one of another, during and after a step.
func newRecording(t *testing.T) *Recording {
	rc := &Recording{t: t, end: 400}
	step := func(at int64, phase string) {
		rc.Records = append(rc.Records, recording.Record{ReceivedNS: at, Step: &recording.StepEvent{Name: "act", Phase: phase}})
	}
	requests := func(client string, seq int64) {
		rc.Records = append(rc.Records, recording.Record{ReceivedNS: 100 * (seq + 1), Traffic: &recording.Traffic{
			Client: client, Seq: seq, FromNS: 100 * seq, ToNS: 100 * (seq + 1), ScheduledRequests: 10,
			Responses: []recording.PodResponses{{Version: "v1", Pod: "a", Count: 4}, {Version: "v1", Pod: "b", Count: 4},
				{Version: "v2", Pod: "c", Count: 2}},
			Latency: []recording.Bucket{{LowMicroseconds: 100, Count: 3}, {LowMicroseconds: 200, Count: 7}},
		}})
	}
	step(0, "begin")
	requests("grpc", 0)
	requests("grpc", 1)
	requests("http", 1)
	step(210, "end")
	requests("grpc", 2)
	return rc
}

// tally sums the given traffic records and checks that each is consistent.
func tally(t *testing.T, rc *Recording, facts []int) *series.RequestTally {
	t.Helper()
	sum := series.NewRequestTally()
	for _, i := range facts {
		b := series.TrafficBin{Traffic: *rc.Records[i].Traffic}
		if !b.IsConsistent() {
			t.Errorf("interval %d does not add up", b.Seq)
		}
		sum.Add(&b)
	}
	return sum
}

func TestRequestsFilterByClientAndStep(t *testing.T) {
	rc := newRecording(t)
	all := rc.TrafficRecordIndexes("grpc")
	if got := rc.TrafficIndexesDuringStep("act", all); len(all) != 3 || len(got) != 2 {
		t.Errorf("%d of %d are during the step, want 2 of 3", len(got), len(all))
	}
}

func TestMoveResponsesKeepsTotal(t *testing.T) {
	rc := newRecording(t)
	all := rc.TrafficRecordIndexes("grpc")
	before := rc.Records[all[0]].Traffic
	if moved := rc.MoveResponses(all, "v1", "v2", 5); moved != 15 {
		t.Errorf("%d were moved, want 15", moved)
	}
	if got := tally(t, rc, all); got.Succeeded("v1") != 9 || got.Succeeded("v2") != 21 || got.Latency.TotalCount() != 30 {
		t.Errorf("%+v", got)
	}
	if before.Responses[0].Count != 4 {
		t.Error("the fact that was read was changed in place")
	}
	if moved := rc.MoveResponses(all, "v1", "v2", 100); moved != 9 {
		t.Errorf("%d were moved of the 9 that are left", moved)
	}
}

func TestFailRequestsRemovesResponsesAndLatencies(t *testing.T) {
	rc := newRecording(t)
	all := rc.TrafficRecordIndexes("grpc")
	if failed := rc.FailRequests(all, "v1", recording.Failure{Cause: recording.CauseReset, FirstError: "reset"}, 4); failed != 12 {
		t.Errorf("%d failed, want 12", failed)
	}
	got := tally(t, rc, all)
	if got.Failed(recording.CauseReset) != 12 || got.Succeeded() != 18 || got.Latency.TotalCount() != 18 {
		t.Errorf("%+v", got)
	}
}

func TestTruncateClient(t *testing.T) {
	rc := newRecording(t)
	rc.TruncateClient("grpc", 1)
	if got := rc.TrafficRecordIndexes("grpc"); len(got) != 1 || len(rc.TrafficRecordIndexes("http")) != 1 || len(rc.Records) != 4 {
		t.Errorf("%d intervals are left of %d facts", len(got), len(rc.Records))
	}
}
