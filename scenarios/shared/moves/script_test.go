package moves_test

import (
	"encoding/json"
	"slices"
	"testing"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/shared/moves"
)

func TestReportsShowAScriptAsMoves(t *testing.T) {
	t.Parallel()
	type params struct {
		Script moves.Script `json:"script" doc:"moves"`
	}
	var p params
	if err := json.Unmarshal([]byte(`{"script":["update","wait 5s"]}`), &p); err != nil {
		t.Fatal(err)
	}
	if got, want := scenario.ChosenParams(&params{}, &p), []string{"script=[update, wait 5s]"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
