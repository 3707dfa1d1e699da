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

// reset is the failure of a request that was in flight when its pod exited.
var reset = recording.Failure{Cause: recording.CauseReset, FirstError: "connection reset by peer"}

// updateIntervals returns the indexes of the client's traffic intervals during the update.
func updateIntervals(tp *enginetest.Recording) []int {
	return tp.TrafficIndexesDuringStep(workload.StepSettle, tp.TrafficRecordIndexes(driver.HTTPClient))
}

func TestRollingUpdateTamperedRequestsBreakClaims(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		recording string
		alter     func(tp *enginetest.Recording)
		claim     string
	}{
		"a request is lost although the pods served on": {"kind-four-preStop", func(tp *enginetest.Recording) {
			tp.FailRequests(updateIntervals(tp)[20:21], "v2", reset, 1)
		}, "lost"},
		"more requests fail than stale routes explain": {"kind-four", func(tp *enginetest.Recording) {
			tp.FailRequests(updateIntervals(tp), "v1", reset, 2)
			tp.FailRequests(updateIntervals(tp), "v2", reset, 2)
		}, "lost"},
		"requests are lost after the update": {"kind-four", func(tp *enginetest.Recording) {
			tp.FailRequests(tp.TrafficIndexesDuringStep(workload.StepQuietPeriod, tp.TrafficRecordIndexes(driver.HTTPClient))[40:],
				"v2", reset, 1)
		}, "lost-only-then"},
		"v2 answers before it has a ready pod": {"kind-four", func(tp *enginetest.Recording) {
			tp.MoveResponses(updateIntervals(tp)[:1], "v1", "v2", 1)
		}, "answers-v2"},
		"v1 answers after its last pod has ended": {"kind-four", func(tp *enginetest.Recording) {
			tp.MoveResponses(tp.TrafficIndexesDuringStep(workload.StepQuietPeriod, tp.TrafficRecordIndexes(driver.HTTPClient)),
				"v2", "v1", 1)
		}, "answers-v1"},
		"new pods are made while one old pod has not ended": {"kind-Recreate", func(tp *enginetest.Recording) {
			name := tp.Records[readyPod(tp, "v1", 0)].Object.Name
			for i := len(tp.Records) - 1; i >= 0; i-- {
				o := tp.Records[i].Object
				if o != nil && o.Name == name &&
					tp.ObjectMatches(i, func(_ *recording.Object, v *series.ObjectView) bool { return v.Status.Phase == "Succeeded" }) {
					tp.DropRecord(i)
				}
			}
		}, "moves"},
	} {
		enginetest.AssertTamperingBreaks(t, name, "deployments/testdata/rolling-update/"+c.recording, c.alter, c.claim)
	}
}

// A client that died may have missed failed requests.
func TestRollingUpdateIsInconclusiveIfClientDies(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"kind-four", "kind-four-preStop"} {
		tp := enginetest.Load(t, "deployments/testdata/rolling-update/"+name)
		tp.TruncateClient(driver.HTTPClient, len(tp.TrafficRecordIndexes(driver.HTTPClient))/2)
		if v := tp.Verdict(); v.Outcome != judge.OutcomeInconclusive {
			t.Errorf("%s: %s: %q", name, v.Outcome, v.Reasons)
		}
	}
}

func TestRollingUpdateKindRecordingsPass(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, "deployments/testdata/rolling-update/kind-four", "deployments/testdata/rolling-update/kind-four-preStop",
		"deployments/testdata/rolling-update/kind-Recreate")
}
