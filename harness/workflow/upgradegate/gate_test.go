package upgradegate

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
	"reckon.dev/reckon/results"
)

// The binary must embed every recording that a gate with the default drill needs.
func TestGatesFindTheSameRecordingsWithoutACheckout(t *testing.T) {
	t.Parallel()
	for _, f := range []Gate{
		{Component: "argo-rollouts", OldVersion: "v1.8.3", NewVersion: "v1.9.2"},
		{Component: "argo-rollouts", OldVersion: "v1.10.1", NewVersion: "v1.9.2"},
		{Component: "kubernetes", OldVersion: "v1.34.2", NewVersion: "v1.37.2"},
	} {
		t.Run(f.Component+" "+f.OldVersion, func(t *testing.T) {
			t.Parallel()
			p, err := f.Plan(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			want := runsOfCells(t, filepath.Join("../../..", results.BaselinesDir), p.old)
			// This relative path does not exist here, so the embedded recordings are used.
			if got := runsOfCells(t, results.BaselinesDir, p.old); len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("carried:\n%s\nin a checkout:\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
			}
		})
	}
}

func TestAGateOfAControllerRunsOnOneKubernetes(t *testing.T) {
	t.Parallel()
	for given, want := range map[string]string{"": "v1.34.3", "v1.33.4": "v1.33.4"} {
		f := &Gate{Component: "argo-rollouts", OldVersion: "v1.8.3", NewVersion: "v1.9.2",
			Overrides: plan.Overrides{KubernetesVersion: given}}
		p, err := f.Plan(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		all := p.Combined(f)
		for _, c := range all.Cells {
			if got := c.Versions["kubernetes"]; got != want {
				t.Errorf("%s runs on %s, want %s", c.Name, got, want)
			}
		}
	}
}

func TestBaselinesOfACellHaveOneKubernetesVersion(t *testing.T) {
	t.Parallel()
	standard := toolchain.ComponentByName("kubernetes").Default
	for name, c := range map[string]struct {
		cell     string
		recorded []string
		want     []int
		warning  string
	}{
		"the default was recorded":     {standard, []string{"v1.37.2", standard, standard}, []int{1, 2}, ""},
		"only others were recorded":    {standard, []string{"v1.37.2", "v1.33.4", "v1.37.2"}, []int{0, 2}, "add --kubernetes v1.37.2"},
		"a chosen version":             {"v1.33.4", []string{"v1.37.2", "v1.33.4"}, []int{1}, ""},
		"a chosen version without run": {"v1.33.4", []string{"v1.37.2"}, nil, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &plan.Plan{Cells: []plan.Cell{{Versions: map[string]string{"kubernetes": c.cell}}}}
			var runs []compare.JudgedRun
			for _, v := range c.recorded {
				runs = append(runs,
					compare.JudgedRun{Header: recording.Header{Components: []recording.Component{{Name: "kubernetes", Version: v}}}})
			}
			got := resolve.IndexesOfReusableRuns(runs, p.Cells)
			if !slices.Equal(got, c.want) {
				t.Errorf("runs %v, want %v", got, c.want)
			}
			var matched []report.RunData
			for _, i := range got {
				matched = append(matched, report.RunData{Header: runs[i].Header})
			}
			var stderr strings.Builder
			warnOfOtherKubernetes(&stderr, matched, p)
			if text := stderr.String(); !strings.Contains(text, c.warning) || (text == "") != (c.warning == "") {
				t.Errorf("warning %q, want %q", text, c.warning)
			}
		})
	}
}

// runsOfCells returns the IDs of the runs in dir that match a cell of p.
func runsOfCells(t *testing.T, dir string, p *plan.Plan) []string {
	t.Helper()
	dirs, err := resolve.FindRunDirs(dir)
	if err != nil {
		t.Fatal(err)
	}
	var out []string
	for _, dir := range dirs {
		h, err := engine.ReadHeader(dir)
		if err != nil {
			t.Fatal(err)
		}
		run, err := engine.ToComparableRun(report.RunData{Header: h})
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(p.Cells, func(c plan.Cell) bool { return resolve.RunMatchesCell(run, c) }) {
			out = append(out, h.RunID)
		}
	}
	slices.Sort(out)
	return out
}
