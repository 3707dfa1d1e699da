package argorollouts_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
)

// change is one write to an object: new values by field path, and the field manager.
type change struct {
	resource, name string
	set            map[string]any
	by             string
}

// detectorAfter returns a detector that has observed a three-step Rollout, its VirtualService, and
// the given changes.
func detectorAfter(t *testing.T, changes ...change) *infer.MoveDetector {
	t.Helper()
	const ro = `{"metadata":{"name":"checkout","namespace":"shop","generation":2},"spec":{"replicas":4,"template":{},"strategy":{"canary":{
		"steps":[{"setWeight":20},{"setWeight":60},{"pause":{}}]}}},
		"status":{"stableRS":"a","currentPodHash":"b","currentStepIndex":0,"observedGeneration":"2"}}`
	const vs = `{"metadata":{"name":"checkout","namespace":"shop"},"spec":{"http":[{"name":"primary","route":[{"weight":80},{"weight":20}]}]}}`
	states, owners := map[string]map[string]any{}, map[string]map[string]string{}
	for resource, text := range map[string]string{recording.ResourceRollouts: ro, recording.ResourceVirtualServices: vs} {
		v := map[string]any{}
		if err := json.Unmarshal([]byte(text), &v); err != nil {
			t.Fatal(err)
		}
		states[resource], owners[resource] = v,
			map[string]string{"status.observedGeneration": "rollouts-controller", "status.currentStepIndex": "rollouts-controller"}
	}
	r := infer.NewMoveDetector("shop", "checkout")
	see := func(i int, resource string, how recording.WatchEventType) {
		var managed []any
		for path, who := range owners[resource] {
			at := map[string]any{}
			fields := at
			for part := range strings.SplitSeq(path, ".") {
				next := map[string]any{}
				at["f:"+part], at = next, next
			}
			managed = append(managed, map[string]any{"manager": who, "fieldsV1": fields, "time": "2026-01-01T00:00:00Z"})
		}
		states[resource]["metadata"].(map[string]any)["managedFields"] = managed
		body, err := json.Marshal(states[resource])
		if err != nil {
			t.Fatal(err)
		}
		o := recording.Object{Resource: resource, Namespace: "shop", Name: "checkout", Change: how, ResourceVersion: uint64(i), Body: body}
		if err := r.Observe(time.Duration(i)*time.Second, o); err != nil {
			t.Fatal(err)
		}
	}
	see(1, recording.ResourceVirtualServices, recording.ChangeListed)
	see(2, recording.ResourceRollouts, recording.ChangeListed)
	for i, c := range changes {
		for path, value := range c.set {
			at, parts := states[c.resource], strings.Split(path, ".")
			for _, part := range parts[:len(parts)-1] {
				at = at[part].(map[string]any)
			}
			at[parts[len(parts)-1]] = value
			owners[c.resource][path] = c.by
		}
		see(3+i, c.resource, recording.Modified)
	}
	return r
}

func TestManagedFieldsIdentifyWhoAdvancedTheStep(t *testing.T) {
	t.Parallel()
	index := func(by string) change {
		return change{recording.ResourceRollouts, "checkout", map[string]any{"status.currentStepIndex": 1}, by}
	}
	for by, want := range map[string]string{"rollouts-controller": "", "kubectl-argo-rollouts": "promote by kubectl-argo-rollouts"} {
		var got []string
		for _, a := range detectorAfter(t, index(by)).Moves() {
			got = append(got, fmt.Sprintf("%s by %s", a.Move, a.FieldManager))
		}
		if text := strings.Join(got, ", "); text != want {
			t.Errorf("the index was written by %s, inferred %q, want %q", by, text, want)
		}
	}
}

func TestWeightWrittenByAnotherClientStopsDetection(t *testing.T) {
	t.Parallel()
	scale := change{recording.ResourceRollouts, "checkout", map[string]any{"metadata.generation": 3, "spec.replicas": 6}, "hpa"}
	weight := func(by string) change {
		return change{recording.ResourceVirtualServices, "checkout",
			map[string]any{"spec.http": []any{map[string]any{"name": "primary", "route": []any{map[string]any{"weight": 50}}}}}, by}
	}
	for by, want := range map[string]bool{"rollouts-controller": false, "kubectl-edit": true} {
		r := detectorAfter(t, scale, weight(by))
		if got := r.StopReason(); (got != "") != want || want && !strings.Contains(got, by) {
			t.Errorf("%s wrote the weight, stop reason %q", by, got)
		}
	}
}
