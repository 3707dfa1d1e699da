package rolloutspec

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

func TestEachRowAccessesTheFieldAtItsPath(t *testing.T) {
	samples := []any{7, true, &v1alpha1.ReplicaProgressThreshold{Type: v1alpha1.ProgressTypePercentage, Value: 7}}
	for _, f := range fieldTable {
		t.Run(f.path, func(t *testing.T) {
			spec := &apiSpec{Strategy: v1alpha1.RolloutStrategy{Canary: &v1alpha1.CanaryStrategy{}, BlueGreen: &v1alpha1.BlueGreenStrategy{}}}
			var value any
			for _, sample := range samples {
				if value == nil {
					f.api.set(spec, sample)
					value = f.api.get(spec)
				}
			}
			ro := &unstructured.Unstructured{}
			if err := json.Unmarshal([]byte(toJSON(t, map[string]any{"spec": spec})), &ro.Object); err != nil {
				t.Fatal(err)
			}
			if got := userobjects.Get(ro, f.path); value == nil || toJSON(t, got) != toJSON(t, value) {
				t.Errorf("the Rollout has %v, want %v", got, value)
			}
			m := &modelSpec{BlueGreen: &rollouts.BlueGreen{}}
			f.model.set(m, value)
			if got := f.model.get(m); !reflect.DeepEqual(got, value) {
				t.Errorf("the model has %v, want %v", got, value)
			}
		})
	}
}

func toJSON(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
