package upgradeidle

import (
	"encoding/json"
	"testing"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

func view(t *testing.T, body string) *series.ObjectView {
	t.Helper()
	v := &series.ObjectView{}
	if err := json.Unmarshal([]byte(body), v); err != nil {
		t.Fatal(err)
	}
	return v
}

// TestUpdateCompletionIsReadFromStatus covers the moment when the controller has written the new
// revision but the status still describes the old one.
func TestUpdateCompletionIsReadFromStatus(t *testing.T) {
	t.Parallel()
	before := view(t, `{"metadata":{"annotations":{"rollout.argoproj.io/revision":"1"}},"status":{"phase":"Healthy","currentPodHash":"a","stableRS":"a"}}`)
	for name, c := range map[string]struct {
		body string
		want bool
	}{
		"the revision alone": {`{"metadata":{"annotations":{"rollout.argoproj.io/revision":"2"}},"status":{"phase":"Healthy","currentPodHash":"a","stableRS":"a"}}`, false},
		"under way":          {`{"metadata":{"annotations":{"rollout.argoproj.io/revision":"2"}},"status":{"phase":"Progressing","currentPodHash":"b","stableRS":"a"}}`, false},
		"promoted":           {`{"metadata":{"annotations":{"rollout.argoproj.io/revision":"2"}},"status":{"phase":"Healthy","currentPodHash":"b","stableRS":"b"}}`, true},
	} {
		if now := view(t, c.body); (updateStarted(before, now) && isHealthy(now)) != c.want {
			t.Errorf("%s: over %t, want %t", name, !c.want, c.want)
		}
	}
}

func TestALongScaleDownDelayIsNotWaitedFor(t *testing.T) {
	t.Parallel()
	end := time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct {
		body string
		want bool
	}{
		"ends within the wait": {`{"metadata":{"annotations":{"scale-down-deadline":"2030-01-01T11:59:59Z"}},"spec":{"replicas":6}}`, true},
		"ends after it":        {`{"metadata":{"annotations":{"scale-down-deadline":"2030-01-01T12:09:00Z"}},"spec":{"replicas":6}}`, false},
		"has ended":            {`{"metadata":{"annotations":{"scale-down-deadline":"2030-01-01T11:00:00Z"}},"spec":{"replicas":0}}`, false},
		"stays":                {`{"spec":{"replicas":6}}`, false},
		"invalid deadline":     {`{"metadata":{"annotations":{"scale-down-deadline":"soon"}},"spec":{"replicas":6}}`, true},
	} {
		if got := scalesDownBefore(view(t, c.body), end); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}

func TestAnOldReplicaSetWithoutADeadlineIsWaitedFor(t *testing.T) {
	t.Parallel()
	const old = `"labels":{"rollouts-pod-template-hash":"old"}`
	for name, c := range map[string]struct {
		set, phase string
		want       bool
	}{
		"not handled yet":    {`{"metadata":{` + old + `},"spec":{"replicas":4}}`, "Healthy", true},
		"update in progress": {`{"metadata":{` + old + `},"spec":{"replicas":4}}`, "Paused", false},
		"scaled down":        {`{"metadata":{` + old + `},"spec":{"replicas":0}}`, "Healthy", false},
		"stable":             {`{"metadata":{"labels":{"rollouts-pod-template-hash":"new"}},"spec":{"replicas":4}}`, "Healthy", false},
		"has a deadline": {`{"metadata":{` + old + `,"annotations":{"scale-down-deadline":"2030-01-01T12:09:00Z"}},"spec":{"replicas":4}}`,
			"Healthy", false},
	} {
		rollout := view(t, `{"status":{"phase":"`+c.phase+`","stableRS":"new","currentPodHash":"new"}}`)
		if got := awaitsScaleDown(view(t, c.set), rollout); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}
