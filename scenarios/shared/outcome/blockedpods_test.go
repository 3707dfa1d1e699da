package outcome

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

func TestBlockedPodsAreStuck(t *testing.T) {
	t.Parallel()
	pod := func(owner, phase, condition string) string {
		return `{"metadata":{"name":"p","uid":"u","ownerReferences":[{"kind":"ReplicaSet","name":"` + owner + `","controller":true}]},` +
			`"status":{"phase":"` + phase + `","conditions":[` + condition + `]}}`
	}
	event := func(uid, message string) []string {
		return []string{`{"involvedObject":{"kind":"Pod","uid":"` + uid + `"},"reason":"Failed","message":"` + message + `"}`}
	}
	const (
		unschedulable = `{"type":"PodScheduled","status":"False","reason":"Unschedulable","message":"0/3 nodes are available. preemption: none"}`
		refused       = `{"type":"reckon.dev/admitted","status":"False","reason":"FailedMount","message":"gone"}`
		terminating   = `{"metadata":{"name":"old","deletionTimestamp":"2026-01-01T00:00:00Z"}}`
		missing       = `Error: configmap \"c\" not found`
	)
	for name, tt := range map[string]struct {
		pods, events []string
		state        State
		detail       string
	}{
		"starting":           {[]string{pod("web-1", "Pending", "")}, nil, WaitingForPods, ""},
		"unschedulable":      {[]string{pod("web-1", "Pending", unschedulable)}, nil, Stuck, "pod p cannot be scheduled (0/3 nodes are available)"},
		"a node gets free":   {[]string{pod("web-1", "Pending", unschedulable), terminating}, nil, WaitingForTimer, ""},
		"another workload":   {[]string{pod("mail-1", "Pending", unschedulable)}, nil, WaitingForPods, ""},
		"refused":            {[]string{pod("web-1", "Pending", refused)}, nil, Stuck, "cannot start (FailedMount: gone)"},
		"admitted":           {[]string{pod("web-1", "Running", `{"type":"reckon.dev/admitted","status":"True"}`)}, nil, WaitingForPods, ""},
		"real kubelet":       {[]string{pod("web-1", "Pending", "")}, event("u", missing), Stuck, `configmap "c" not found`},
		"the object is back": {[]string{pod("web-1", "Running", "")}, event("u", missing), WaitingForPods, ""},
		"earlier namesake":   {[]string{pod("web-1", "Pending", "")}, event("other", missing), WaitingForPods, ""},
		"real probe": {[]string{pod("web-1", "Running", "")},
			event("u", `Readiness probe errored: strconv.Atoi: parsing \"web\": invalid syntax`), Stuck, "cannot become ready"},
	} {
		objects := map[string][]string{
			recording.ResourceDeployments: {`{"metadata":{"name":"web","generation":1},"status":{"observedGeneration":1}}`},
			recording.ResourceReplicaSets: {`{"metadata":{"name":"web-1","ownerReferences":[{"kind":"Deployment","name":"web","controller":true}]},` +
				`"status":{"replicas":1}}`},
			recording.ResourcePods: tt.pods, recording.ResourceEvents: tt.events,
		}
		got := Classify(recording.Workload{Kind: recording.KindDeployment, Name: "web"}, func(resource string, yield func(*series.ObjectView)) {
			for _, body := range objects[resource] {
				yield(series.DecodeView([]byte(body)))
			}
		})
		if got.State != tt.state || !strings.Contains(got.Detail, tt.detail) || got.HasBlockedPod != (tt.state == Stuck) {
			t.Errorf("%s: got %+v, want %s with %q", name, got, tt.state, tt.detail)
		}
	}
}
