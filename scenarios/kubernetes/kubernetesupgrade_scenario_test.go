package kubernetes_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/kubernetesupgrade"
)

func TestCheckEnforcesVersionSkewPolicy(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		from    string
		through []string
		to      string
		want    string // expected error; empty if valid
	}{
		"one minor version":      {"v1.33.4", nil, "v1.34.0", ""},
		"a patch":                {"v1.34.0", nil, "v1.34.3", ""},
		"the same":               {"v1.34.3", nil, "v1.34.3", ""},
		"several, one by one":    {"v1.31.4", []string{"v1.32.3", "v1.33.4"}, "v1.34.3", ""},
		"back":                   {"v1.34.3", nil, "v1.33.4", "to: v1.33.4 is older than v1.34.3"},
		"two at once":            {"v1.32.3", nil, "v1.34.3", "to: v1.34.3 is 2 minor versions after v1.32.3"},
		"two at once on the way": {"v1.31.4", []string{"v1.33.4"}, "v1.34.3", "through: v1.33.4 is 2 minor versions after v1.31.4"},
		"no version":             {"1.33", nil, "v1.34.3", `from: invalid version "1.33"`},
		"a directory's base":     {"../k@v1.33.4", nil, "v1.34.3", ""},
	} {
		p := kubernetesupgrade.Scenario.Defaults()
		p.FromVersion, p.IntermediateVersions, p.ToVersion = c.from, c.through, c.to
		err := kubernetesupgrade.Scenario.Check(p, nil)
		if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.HasPrefix(err.Error(), c.want)) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}

func TestAffectedObjectsAreListedFirst(t *testing.T) {
	t.Parallel()
	for to, want := range map[string]float64{"v1.34.0": 7, "v1.34.3": 0} {
		p := kubernetesupgrade.Scenario.Defaults()
		p.ToVersion = to
		out, err := kubernetesupgrade.Scenario.Predict(p, scenario.PredictionInput{})
		if err != nil || *out.Guards[0].PredictedWorst != want || len(out.Tables) != 1 {
			t.Errorf("%s: %+v, %v, want %g pods", to, out.Guards, err, want)
		}
	}
}
