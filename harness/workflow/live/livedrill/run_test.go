package livedrill

import (
	"encoding/json"
	"errors"
	"fmt"
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/live/livewatch"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// A write that only removes a field leaves no entry in managedFields. The newest entry for the
// template is then an older one, here from an earlier drill.
func TestRemovingATemplateFieldIsNotTakenForReckonsWrite(t *testing.T) {
	t.Parallel()
	r := infer.NewMoveDetector("shop", "checkout")
	for i, s := range []struct {
		generation        int
		annotations, hash string
	}{{1, `{"x":"1"}`, "b"}, {2, "null", "b"}, {2, "null", "a"}} {
		body := fmt.Sprintf(`{"metadata":{"generation":%d,"managedFields":[
			{"manager":%q,"time":"2026-01-01T00:00:00Z","fieldsV1":{"f:spec":{"f:template":{}}}}]},
			"spec":{"template":{"metadata":{"annotations":%s}}},"status":{"stableRS":"b","currentPodHash":%q,"phase":"Healthy"}}`,
			s.generation, trust.FieldManager, s.annotations, s.hash)
		state := recording.Object{Resource: recording.ResourceRollouts, Namespace: "shop", Name: "checkout", ResourceVersion: uint64(i + 1),
			Body: json.RawMessage(body)}
		if err := r.Observe(0, state); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		awaited *rolloutscript.ScriptMove
		wrote   []uint64
		want    error
	}{
		"awaited":           {awaited: &rolloutscript.ScriptMove{Keyword: moves.Update}},
		"by another client": {want: errInterference},
		"by this drill":     {wrote: []uint64{2}},
	} {
		d := &Drill{Run: livewatch.Run{Logf: func(string, ...any) {}}}
		w := &supervisor{drill: d, target: &target{wrote: &writtenVersions{all: c.wrote}}, awaited: c.awaited}
		if err := w.check(nil, r); !errors.Is(err, c.want) || w.arrived != (c.awaited != nil) {
			t.Errorf("%s: error %v, observed %t", name, err, w.arrived)
		}
	}
}

func TestStepTitleShowsUntilAsAMinimum(t *testing.T) {
	t.Parallel()
	const want = "7: roll back until the weight is at least 5"
	if got := (PlanStep{Move: "roll back", UntilCanaryWeight: new(5)}).Title(6); got != want {
		t.Errorf("%q, want %q", got, want)
	}
}
