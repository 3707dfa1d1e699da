package argorollouts_test

import (
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/scenario"
)

func TestShortfallLimitFollowsMaxUnavailable(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, file, set string
		limits          map[string]float64
		limit           float64
		unsafe          bool
	}{
		{"a normal update", "basic-canary", `{script: [update, promote]}`, nil, 2, false},
		{"more lost pods than allowed", "basic-canary", `{script: [lose 3 stable]}`, nil, 2, true},
		{"the user's limit", "basic-canary", `{script: [update, promote]}`, map[string]float64{"missing": 0}, 0, true},
		{"traffic routing", "applied/alb", `{script: [lose 1 stable]}`, nil, 0, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			s, params := loadParams(t, "rollout", "runner/testdata/"+c.file+".yaml", c.set)
			p, err := s.Predict(params, scenario.PredictionInput{Versions: map[string]string{scenario.ArgoRollouts: "v1.8.2"}, Guards: c.limits})
			if err != nil {
				t.Fatal(err)
			}
			g := p.Guards[slices.IndexFunc(p.Guards, func(g judge.Guard) bool { return g.ID == "missing" })]
			if g.Limit != c.limit || g.IsPredictedUnsafe() != c.unsafe {
				t.Errorf("limit %g, unsafe %t; want %g, %t", g.Limit, g.IsPredictedUnsafe(), c.limit, c.unsafe)
			}
		})
	}
}
