package cli

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/engine"
	"reckon.dev/reckon/harness/plan"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/results"
)

// TestGatesFindTheSameRecordingsWithoutACheckout: the program carries each recording that
// a gate compares with where no drill is named.
func TestGatesFindTheSameRecordingsWithoutACheckout(t *testing.T) {
	t.Parallel()
	for _, f := range []gateFlags{
		{component: "argo-rollouts", from: "v1.8.3", to: "v1.9.2"},
		{component: "argo-rollouts", from: "v1.10.1", to: "v1.9.2"},
		{component: "kubernetes", from: "v1.34.2", to: "v1.37.2"},
	} {
		t.Run(f.component+" "+f.from, func(t *testing.T) {
			t.Parallel()
			p, err := f.plan(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			want := runsOfCells(t, filepath.Join(root, results.Baselines), p.old)
			// Below this package there is no such directory.
			if got := runsOfCells(t, results.Baselines, p.old); len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("carried:\n%s\nin a checkout:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}

func TestAGateOfAControllerRunsOnOneKubernetes(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{"": "v1.37.2", "v1.33.4": "v1.33.4"} {
		f := &gateFlags{component: "argo-rollouts", from: "v1.8.3", to: "v1.9.2", Overrides: plan.Overrides{Kubernetes: given}}
		p, err := f.plan(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		all, _ := p.joined(f)
		for _, c := range all.Cells {
			if got := c.Versions["kubernetes"]; got != want {
				t.Errorf("%s runs on %s, want %s", c.Name, got, want)
			}
		}
	}
}

func TestACarriedRunIsARunDirectory(t *testing.T) {
	t.Parallel()
	if err := checkRunDir("./" + results.Runs()[0] + "/"); err != nil {
		t.Error(err)
	}
}

// runsOfCells are the runs in a directory that are of cells of a plan.
func runsOfCells(t *testing.T, dir string, p *plan.Plan) []string {
	t.Helper()
	dirs, err := source{path: dir}.dirs()
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, dir := range dirs {
		h, err := engine.ReadHeader(dir)
		if err != nil {
			t.Fatal(err)
		}
		run, err := engine.Comparable(report.Run{Header: h})
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(p.Cells, func(c plan.Cell) bool { return isOf(run, c) }) {
			out = append(out, h.RunID)
		}
	}
	slices.Sort(out)
	return out
}
