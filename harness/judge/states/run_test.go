package states

import (
	"bytes"
	"fmt"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// sampleRun lists the records of one move: a resource and an object, or "log" and a line.
const sampleRun = `deployments.apps {"metadata": {"name": "app", "generation": 4}}
replicasets.apps {"metadata": {"name": "app-h4sh1"}}
replicasets.apps {"metadata": {"annotations": {"scale-down-deadline": "2026-01-01T00:00:30Z"}, ` +
	`"labels":{"rollouts-pod-template-hash": "h4sh1"}}}
replicasets.apps {"metadata": {"name": "app-h4sh1", "namespace": "first", "generation": 2, ` +
	`"uid": "11111111-1111-1111-1111-111111111111", "annotations": {"scale-down-deadline": "2026-01-01T02:00:01Z"}, ` +
	`"labels": {"rollouts-pod-template-hash": "h4sh1", "reckon.dev/version": "v1"}}, "spec": {"replicas": 2}}
rollouts.argoproj.io {"kind": "Rollout", "metadata": {"name": "app", "generation": 3}, ` +
	`"spec": {"workloadRef": {"name": "app"}}, "status": {"workloadObservedGeneration": "4", "other": "5db547667d", ` +
	`"observedGeneration": "3", "stableRS": "h4sh1", "message": "first/app-h4sh1 at 2026-01-01T00:00:01Z", ` +
	`"conditions": [{"type": "A", "status": "True"}, {"type": "B", "status": "True"}]}}
virtualservices.networking.istio.io {"kind": "VirtualService", "metadata": {"name": "app"}, ` +
	`"spec": {"http": [{"name": "x"}, {"name": "y"}]}}
log {"event_reason": "RolloutUpdated", "msg": "updated"}`

func readSample(t testing.TB, text string) Run {
	t.Helper()
	var out bytes.Buffer
	w, err := recording.NewWriter(&out, recording.Header{StartTime: time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)})
	if err != nil {
		t.Fatal(err)
	}
	namespace := "first"
	if !strings.Contains(text, namespace) {
		namespace = "second"
	}
	records := []recording.Record{{Step: &recording.StepEvent{Name: "1: create", Phase: "begin"}}}
	for line := range strings.Lines(text) {
		resource, body, _ := strings.Cut(strings.TrimSpace(line), " ")
		r := recording.Record{Log: &recording.Log{Component: controllerComponent, Line: body}}
		if resource != "log" {
			r = recording.Record{Object: &recording.Object{Change: recording.Added, Resource: resource,
				Namespace: namespace, Name: "app", ResourceVersion: 1, Body: []byte(body)}}
		}
		records = append(records, r)
	}
	for _, r := range append(records, recording.Record{Step: &recording.StepEvent{Name: "1: create", Phase: "end"}}) {
		if err := w.Append(r); err != nil {
			t.Skip(err) // only the fuzzer's input is invalid
		}
	}
	if err := w.Close(1); err != nil {
		t.Fatal(err)
	}
	run, err := ReadRun(&out, judge.Verdict{}, &series.Set{})
	if err != nil {
		t.Skip(err)
	}
	return run
}

func TestWhatCountsAsADifference(t *testing.T) {
	t.Parallel()
	original := readSample(t, sampleRun)
	if len(original.Steps) != 1 {
		t.Fatalf("got %d steps, want one", len(original.Steps))
	}
	for _, c := range []struct{ name, old, new, want string }{
		{"hash", "h4sh1", "0th3r", ""},
		{"namespace", "first", "second", ""},
		{"UID", "11111111-", "22222222-", ""},
		{"time", "00:00:01Z", "00:00:09Z", ""},
		{"seconds of a deadline", "02:00:01Z", "02:00:09Z", ""},
		{"number of writes", `"generation": 2`, `"generation": 7`, ""},
		{"order of conditions", `"A", "status": "True"}, {"type": "B"`, `"B", "status": "True"}, {"type": "A"`, ""},
		{"hours of a deadline", "02:00:01Z", "03:00:01Z",
			"{ReplicaSet v1 metadata.annotations.scale-down-deadline in 2 h in 3 h}"},
		{"replicas", `"replicas": 2`, `"replicas": 1`, "{ReplicaSet v1 spec.replicas 2 1}"},
		{"unknown field", `"replicas": 2`, `"replicas": 2, "new": {"a": true}`,
			"{ReplicaSet v1 spec.new.a unset true}"},
		{"condition", `"B", "status": "True"`, `"B", "status": "False"`,
			"{Rollout app status.conditions[B].status True False}"},
		{"stale status", `"generation": 3`, `"generation": 4`,
			"{Rollout app status.observedGeneration current outdated}"},
		{"order of routes", `"x"}, {"name": "y"`, `"y"}, {"name": "x"`, "{VirtualService app spec.http x, y y, x}"},
		{"empty label", `"labels": {`, `"labels": {"a": "", `, `{ReplicaSet v1 metadata.labels.a unset ""}`},
		{"number as text", `"replicas": 2`, `"replicas": "2"`, `{ReplicaSet v1 spec.replicas 2 "2"}`},
		{"hash without a ReplicaSet", "5db547667d", "6ddfc948b", ""},
		{"stale template", `"workloadObservedGeneration": "4"`, `"workloadObservedGeneration": "3"`,
			"{Rollout app status.workloadObservedGeneration current outdated}"},
		{"length of a short delay", "00:00:30Z", "00:00:02Z",
			"{controller scale-down delay of ReplicaSet v1 about 30s about 0s}"},
		{"event", "RolloutUpdated", "", "{controller event RolloutUpdated present unset}"},
		{"panic", "updated", "Recovered from panic: nil map", "{controller panic unset nil map}"},
	} {
		changed := readSample(t, strings.ReplaceAll(sampleRun, c.old, c.new))
		got := ""
		for _, d := range Compare([]Run{original}, []Run{changed}).Differences {
			got = strings.Trim(fmt.Sprint(d.Changes), "[]")
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got, c.want)
		}
	}
}

func FuzzARunEqualsItself(f *testing.F) {
	f.Add(sampleRun)
	f.Add(`pods {"metadata": {"labels": 1}, "status": [[null], {"name": ""}]}`)
	f.Fuzz(func(t *testing.T, text string) {
		if d := Compare([]Run{readSample(t, text)}, []Run{readSample(t, text)}).Differences; d != nil {
			t.Errorf("got %+v", d)
		}
	})
}
