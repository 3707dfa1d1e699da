package scenarios_test

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios"
)

func TestAQuietPeriodTooShortToTellIsRefused(t *testing.T) {
	t.Parallel()
	for _, s := range scenarios.All() {
		// That of istiod-throttle comes before anything is done, and no claim says that nothing happens in it.
		if !slices.Contains(scenario.Names(s.Defaults()), "quiet") || s.Name() == "istiod-throttle" {
			continue
		}
		params, err := scenario.With(s.Defaults(), "quiet", []byte(`"999ms"`))
		if err == nil {
			err = scenario.CheckBounds(params)
		}
		if err == nil || !strings.HasPrefix(err.Error(), "quiet: 999ms is too short") {
			t.Errorf("%s: %v", s.Name(), err)
		}
	}
}
