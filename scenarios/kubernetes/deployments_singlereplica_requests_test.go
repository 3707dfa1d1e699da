package kubernetes_test

import (
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// refused is the failure of a request that was routed to a pod that no longer accepts connections.
var refused = recording.Failure{Cause: recording.CauseRefused, FirstError: "connection refused"}

// servedBy returns the intervals in which one version served all requests without a failure.
func servedBy(tp *enginetest.Recording, intervals []int, version string) []int {
	var out []int
	for _, i := range intervals {
		tr := tp.Records[i].Traffic
		if len(tr.Failures) == 0 && len(tr.Responses) == 1 && tr.Responses[0].Version == version {
			out = append(out, i)
		}
	}
	return out
}

// allFailed returns the intervals in which every request failed.
func allFailed(tp *enginetest.Recording, intervals []int) []int {
	var out []int
	for _, i := range intervals {
		if tr := tp.Records[i].Traffic; len(tr.Responses) == 0 && len(tr.Failures) > 0 {
			out = append(out, i)
		}
	}
	return out
}

// turnIntoSuccesses replaces the failures in the intervals with responses from a version.
func turnIntoSuccesses(tp *enginetest.Recording, intervals []int, version string) {
	for _, i := range intervals {
		tr := *tp.Records[i].Traffic
		for _, f := range tr.Failures {
			tr.Responses = append(tr.Responses, recording.PodResponses{Version: version, Pod: version + "-doctored", Count: f.Count})
		}
		tr.Failures = nil
		tp.Records[i].Traffic = &tr
	}
}

// dropSucceededEvents removes the events in which a v1 pod has phase Succeeded, so that it appears
// to run until it is deleted.
func dropSucceededEvents(tp *enginetest.Recording) {
	for i := len(tp.Records) - 1; i >= 0; i-- {
		o := tp.Records[i].Object
		if o != nil && o.Resource == recording.ResourcePods && o.Change == recording.Modified &&
			tp.ObjectMatches(i, of("v1", func(v *series.ObjectView) bool { return v.Status.Phase == "Succeeded" })) {
			tp.DropRecord(i)
		}
	}
}

func TestSingleReplicaTamperedRequestsBreakClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		recording string
		alter     func(tp *enginetest.Recording)
		claim     string
	}{
		"a request is lost although the pod served on": {"kind-preStop", func(tp *enginetest.Recording) {
			tp.FailRequests(servedBy(tp, updateIntervals(tp), "v2")[:1], "v2", refused, 1)
		}, "lost"},
		"more requests fail than stale routes explain": {"kind-drain", func(tp *enginetest.Recording) {
			tp.FailRequests(updateIntervals(tp), "v1", refused, 10)
			tp.FailRequests(updateIntervals(tp), "v2", refused, 10)
		}, "lost"},
		"a request is lost before the pod is deleted": {"kind-drain", func(tp *enginetest.Recording) {
			tp.FailRequests(servedBy(tp, updateIntervals(tp), "v1")[:1], "v1", refused, 1)
		}, "lost-only-then"},
		"a request is lost long after the pod is gone": {"kind-drain", func(tp *enginetest.Recording) {
			tp.FailRequests(tp.TrafficIndexesDuringStep(workload.StepQuietPeriod, tp.TrafficRecordIndexes(driver.HTTPClient))[40:41],
				"v2", refused, 1)
		}, "lost-only-then"},
		"a request is lost while the pod sleeps before SIGTERM": {"kind-preStop-and-no-surge", func(tp *enginetest.Recording) {
			tp.FailRequests(servedBy(tp, updateIntervals(tp), "v1")[5:6], "v1", refused, 1)
		}, "lost-only-then"},
		"too few are lost in an outage": {"kind-exit-and-no-surge", func(tp *enginetest.Recording) {
			turnIntoSuccesses(tp, updateIntervals(tp), "v1")
		}, "lost"},
		"a request is answered while no pod serves": {"kind-exit-and-no-surge", func(tp *enginetest.Recording) {
			gone := allFailed(tp, updateIntervals(tp))
			turnIntoSuccesses(tp, gone[len(gone)/2:len(gone)/2+1], "v2")
		}, "unserved"},
		"v2 answers before it has a ready pod": {"kind-drain", func(tp *enginetest.Recording) {
			tp.MoveResponses(servedBy(tp, updateIntervals(tp), "v1")[:1], "v1", "v2", 1)
		}, "answers-v2"},
		"v1 answers after its pod has ended": {"kind-drain", func(tp *enginetest.Recording) {
			tp.MoveResponses(tp.TrafficIndexesDuringStep(workload.StepQuietPeriod, tp.TrafficRecordIndexes(driver.HTTPClient))[:1],
				"v2", "v1", 1)
		}, "answers-v1"},
		"Recreate makes a new pod while the old one runs": {"kind-Recreate-and-lingering", dropSucceededEvents, "moves"},
		"more pods run than Recreate allows":              {"kind-Recreate-and-lingering", dropSucceededEvents, "existing"},
	} {
		enginetest.AssertTamperingBreaks(t, name, "deployments/testdata/single-replica-restart/"+c.recording, c.alter, c.claim)
	}
}

// A client that died may have missed failed requests.
func TestSingleReplicaIsInconclusiveIfClientDies(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"kind-preStop", "kind-drain", "kind-preStop-and-no-surge"} {
		tp := enginetest.Load(t, "deployments/testdata/single-replica-restart/"+name)
		tp.TruncateClient(driver.HTTPClient, len(tp.TrafficRecordIndexes(driver.HTTPClient))/2)
		v := tp.Verdict()
		if v.Outcome != judge.OutcomeInconclusive {
			t.Errorf("%s: %s: %q", name, v.Outcome, v.Reasons)
		}
		for _, c := range v.Claims {
			if c.ID == "lost" && c.Status != judge.Inconclusive {
				t.Errorf("%s: lost is %s: %s", name, c.Status, c.Observed)
			}
		}
	}
}

func TestSingleReplicaKindRecordingsPass(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, "deployments/testdata/single-replica-restart/kind-drain", "deployments/testdata/single-replica-restart/kind-preStop",
		"deployments/testdata/single-replica-restart/kind-exit-and-no-surge", "deployments/testdata/single-replica-restart/kind-preStop-and-no-surge",
		"deployments/testdata/single-replica-restart/kind-Recreate-and-lingering")
}
