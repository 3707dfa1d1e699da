package compare_test

import (
	"encoding/json"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/compare"
)

func TestUnpairedCellListsDifferences(t *testing.T) {
	t.Parallel()
	side := func(params string) []compare.JudgedRun {
		r := seriesList("weight 0@1").run(t, 0)
		r.Params = json.RawMessage(params)
		return []compare.JudgedRun{r}
	}
	manifest := `{"subject": {"rollout": "` + strings.Repeat("x", 160) + `"}}` // too long to print
	for _, c := range []struct{ own, other, want string }{
		{`{"replicas": 3, "routing": "none"}`, `{"replicas": 5, "routing": "none"}`, "replicas (3 here, 5 in B)"},
		{`{"rollout": "web.yaml"}`, `{}`, "rollout (web.yaml here, unset in B)"},
		{manifest, `{}`, "subject"},
	} {
		result, err := compare.Runs("old", side(c.own), "new", side(c.other), compare.Options{})
		if err != nil || len(result.OnlyInBaseline) != 1 {
			t.Fatalf("%s against %s: %d unpaired cells, want 1: %v", c.own, c.other, len(result.OnlyInBaseline), err)
		}
		if got := strings.Join(result.OnlyInBaseline[0].NearestDifferences, "; "); got != c.want {
			t.Errorf("%s against %s: %q, want %q", c.own, c.other, got, c.want)
		}
	}
}
