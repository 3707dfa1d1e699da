package istiod_test

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/scenarios/istiod/connections"
)

// In both recordings all replicas are lost. In deadlock, the webhook also refuses their replacements.
const (
	recovery = "connections/testdata/webhook-fails-closed"
	deadlock = "connections/testdata/webhook-covers-istiod"
)

func TestRefusedPodsAreCreatedOnceIstiodIsBack(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	enginetest.AssertPass(t, recovery)
}

func TestIstiodThatItsWebhookRefusesNeverComesBack(t *testing.T) {
	t.Parallel()
	enginetest.AssertPass(t, deadlock)
	admitPod := func(rec *enginetest.Recording) {
		for i, r := range rec.Records {
			if r.Object != nil && rec.ObjectMatches(i, func(o *recording.Object, v *series.ObjectView) bool {
				return o.Resource == recording.ResourceReplicaSets && v.Metadata.Labels["app"] == "injected"
			}) {
				rec.SetObjectField(i, 1, "status", "replicas")
			}
		}
	}
	enginetest.AssertTamperingBreaks(t, "a pod is admitted during the outage", deadlock, admitPod, "pods-during")
	enginetest.AssertTamperingBreaks(t, "a pod exists at the end", deadlock, admitPod, "pods-after")
	enginetest.AssertTamperingBreaks(t, "a replica comes back", deadlock, func(rec *enginetest.Recording) {
		at := rec.IndexOfStepStart(connections.StepObserveAfterChange) + 1
		ns := rec.Records[at-1].ReceivedNS
		for _, event := range []recording.ReplicaEvent{recording.ReplicaReady, recording.ReplicaStarted} {
			rec.Records = slices.Insert(rec.Records, at,
				recording.Record{ReceivedNS: ns, Replica: &recording.Replica{Name: "istiod-2", Event: event, AtNS: ns}})
		}
	}, "istiod-back")
}
