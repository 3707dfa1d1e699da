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
		rc.Facts = append(rc.Facts, recording.Record{T: at, Step: &recording.StepEvent{Name: "act", Phase: phase}})
	}
	requests := func(client string, seq int64) {
		rc.Facts = append(rc.Facts, recording.Record{T: 100 * (seq + 1), Traffic: &recording.Traffic{
			Client: client, Seq: seq, FromNS: 100 * seq, ToNS: 100 * (seq + 1), Due: 10,
			Answers: []recording.PodResponses{{Version: "v1", Pod: "a", N: 4}, {Version: "v1", Pod: "b", N: 4},
				{Version: "v2", Pod: "c", N: 2}},
			Latency: []recording.Bucket{{US: 100, N: 3}, {US: 200, N: 7}},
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
func tally(t *testing.T, rc *Recording, facts []int) *series.Tally {
	t.Helper()
	sum := series.NewTally()
	for _, i := range facts {
		b := series.Bin{Traffic: *rc.Facts[i].Traffic}
		if !b.IsConsistent() {
			t.Errorf("interval %d does not add up", b.Seq)
		}
		sum.Add(&b)
	}
	return sum
}

func TestRequestsFilterByClientAndStep(t *testing.T) {
	rc := newRecording(t)
	all := rc.Requests("grpc")
	if got := rc.RequestsDuring("act", all); len(all) != 3 || len(got) != 2 {
		t.Errorf("%d of %d are during the step, want 2 of 3", len(got), len(all))
	}
}

func TestMoveResponsesKeepsTotal(t *testing.T) {
	rc := newRecording(t)
	all := rc.Requests("grpc")
	before := rc.Facts[all[0]].Traffic
	if moved := rc.MoveResponses(all, "v1", "v2", 5); moved != 15 {
		t.Errorf("%d were moved, want 15", moved)
	}
	if got := tally(t, rc, all); got.Succeeded("v1") != 9 || got.Succeeded("v2") != 21 || got.Latency.N() != 30 {
		t.Errorf("%+v", got)
	}
	if before.Answers[0].N != 4 {
		t.Error("the fact that was read was changed in place")
	}
	if moved := rc.MoveResponses(all, "v1", "v2", 100); moved != 9 {
		t.Errorf("%d were moved of the 9 that are left", moved)
	}
}

func TestFailRequestsRemovesResponsesAndLatencies(t *testing.T) {
	rc := newRecording(t)
	all := rc.Requests("grpc")
	if failed := rc.FailRequests(all, "v1", recording.Failure{Cause: recording.Reset, Text: "reset"}, 4); failed != 12 {
		t.Errorf("%d failed, want 12", failed)
	}
	got := tally(t, rc, all)
	if got.Failed(recording.Reset) != 12 || got.Succeeded() != 18 || got.Latency.N() != 18 {
		t.Errorf("%+v", got)
	}
}

func TestTruncateClient(t *testing.T) {
	rc := newRecording(t)
	rc.TruncateClient("grpc", 1)
	if got := rc.Requests("grpc"); len(got) != 1 || len(rc.Requests("http")) != 1 || len(rc.Facts) != 4 {
		t.Errorf("%d intervals are left of %d facts", len(got), len(rc.Facts))
	}
}
