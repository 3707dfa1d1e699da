package casegen

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/repeatable/statescript"
)

// planned returns n cases of each table, as a plan stores them.
func planned(t *testing.T, n int) (out []statescript.Params) {
	t.Helper()
	text, _ := json.Marshal(append(rollouts.Generate(3, n), TableOf(scenario.Kubernetes).Generate(3, n)...))
	if err := json.Unmarshal(text, &out); err != nil {
		t.Fatal(err)
	}
	return out
}

func TestACaseWithoutSomePartsIsValid(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 1))
	untouched := planned(t, 40)
	for i, c := range planned(t, 40) {
		smaller := Without(c, lists.Filter(PartsOf(c), func(Part) bool { return random.IntN(2) == 0 }))
		if err := smaller.Check(); err != nil {
			t.Errorf("case %d: %v", i+1, err)
		}
		if !reflect.DeepEqual(c, untouched[i]) {
			t.Errorf("case %d was modified", i+1)
		}
	}
}

func TestEachKeyOfAStepIsAField(t *testing.T) {
	t.Parallel()
	rollout := statescript.SampleWorkload(statescript.KindRollout)
	tree.MapAt(rollout, canaryPath...)["steps"] = []any{map[string]any{"setWeight": 5, "setHeaderRoute": "a"}}
	want := []string{"Rollout", "canary.steps.setHeaderRoute", "canary.steps.setWeight"}
	if got := FieldsOf(statescript.Params{Objects: []manifest{rollout}}); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestACaseWithoutAllPartsIsTheSample(t *testing.T) {
	t.Parallel()
	for i, c := range planned(t, 40) {
		if got := Without(c, nil); len(got.Objects) < len(c.Objects)-1 { // only a patch may have a template
			t.Errorf("case %d loses objects: %q", i+1, lists.Map(got.Objects, manifest.ID))
		}
		got := Without(c, PartsOf(c))
		fields, objects := FieldsOf(got), lists.Map(got.Objects, manifest.ID)
		if !slices.Equal(fields, []string{c.Workload().Kind()}) || len(objects) != 1 || len(got.Script) != 1 {
			t.Errorf("case %d keeps %q, %q and %q", i+1, fields, objects, got.Script.Phrases())
		}
	}
}
