package scenarios_test

import (
	"bytes"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/tools/pages/trackrecord"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/plan"
)

const issue = `issues:
- url: https://github.com/argoproj/argo-rollouts/issues/3941
  about: all traffic to one pod
  bad: v1 | v2
  good: none
`

const runs = issue + `  runs:
  - drill: rollback-versions
    cell: rollback-window[argo-rollouts=v1.8.2,routing=services]
    shows: [exposure, overload]
`

func TestLoadValidatesIssues(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ text, want string }{
		"all of it":        {runs, ""},
		"no cell":          {issue, ""},
		"no good versions": {strings.Replace(issue, "  good: none\n", "", 1), "x.yaml:2: issues[0]: good is missing"},
		"a cell that is not": {strings.Replace(runs, "v1.8.2", "v1.8.9", 1),
			"x.yaml:7: issues[0].runs[0]: the drill rollback-versions has no cell rollback-window[argo-rollouts=v1.8.9,routing=services]"},
		"a drill that is not": {strings.Replace(runs, "rollback-versions", "rollback-version", 1),
			`x.yaml:7: issues[0].runs[0]: no drill file, built-in drill or scenario is named "rollback-version", did you mean "rollback-versions"?`},
		"nothing that is shown": {strings.Replace(runs, "[exposure, overload]", "[]", 1), "x.yaml:7: issues[0].runs[0]: shows is missing"},
		"an unknown field": {strings.Replace(runs, "shows:", "show:", 1),
			`x.yaml:9: issues[0].runs[0].show: unknown field, did you mean "shows"?`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, err := trackrecord.LoadIssues("x.yaml", []byte(c.text))
			if c.want == "" && err != nil || c.want != "" && (err == nil || !strings.HasPrefix(err.Error(), c.want)) {
				t.Errorf("\n got %v\nwant %s", err, c.want)
			}
		})
	}
}

// issueBaseline returns a recording of the test issue's cell with the given controller version.
func issueBaseline(version string, repetition int) trackrecord.Baseline {
	expected, worst := 20.0, 19.0
	return trackrecord.Baseline{Dir: fmt.Sprintf("baselines/run-%d", repetition), Verdict: judge.Verdict{
		Drill: "rollback-versions", Cell: "rollback-window[argo-rollouts=v1.8.2,routing=services]",
		Scenario: "rollback-window", Repetition: repetition,
		Claims: []judge.ClaimResult{{ID: "exposure", Predicted: "100, first reached at 1 available",
			Observed: "100, first at 2 | 3", Status: judge.StatusBroken}},
		Guards: []judge.GuardResult{{ID: "overload", Limit: 1.5, PredictedWorst: &expected, Worst: &worst,
			SecondsAboveLimit: 12.5, Status: judge.StatusBroken}},
		Components: []recording.Component{{Name: "argo-rollouts", Version: version}},
	}}
}

func TestTrackRecordWriteShowsOnlyMatchingRecordings(t *testing.T) {
	t.Parallel()
	const cell = "| rollback-window[argo-rollouts=v1.8.2,routing=services] | "
	for name, c := range map[string]struct {
		list     string
		recorded []trackrecord.Baseline
		want     string
	}{
		"the list": {issue, nil, "| [argoproj/argo-rollouts#3941](#argoprojargo-rollouts3941) | all traffic to one pod |\n"},
		"no drill": {issue, []trackrecord.Baseline{issueBaseline("v1.8.2", 1)},
			"): all traffic to one pod.\n\n- Reported as affected: v1 | v2.\n- Reported as not affected: none.\n\nNo drill reproduces this report yet.\n"},
		"no recording": {runs, nil,
			cell + "not run; Peak weight before ready: predicted 100 %, first reached at 1 available; Load per pod: predicted 20x |\n\n```sh\nreckon run "},
		"a recording of another version": {runs, []trackrecord.Baseline{issueBaseline("v1.8.3", 1)}, "| not run; "},
		"a recording": {runs, []trackrecord.Baseline{issueBaseline("v1.8.2", 1)},
			cell + "Peak weight before ready: 100, first at 2 \\| 3 **BROKEN** (predicted 100 %, first reached at 1 available); " +
				"Load per pod: **19x**, above the limit of 1.5x for 12.5 s (predicted 20x); [recording](baselines/run-1) |\n"},
		"a contradicting source": {strings.Replace(runs, "  runs:", "  source: a.go:7\n  runs:", 1),
			nil, "- Reported as not affected: none.\n- According to the source code: a.go:7.\n"},
		"several recordings": {runs, []trackrecord.Baseline{issueBaseline("v1.8.2", 2), issueBaseline("v1.8.2", 1)},
			"; [recording](baselines/run-1) (first of 2 runs) |\n"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			issues, err := trackrecord.LoadIssues("x.yaml", []byte(c.list))
			if err != nil {
				t.Fatal(err)
			}
			var out bytes.Buffer
			if err := trackrecord.WriteIssuesPage(&out, issues, c.recorded); err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(out.String(), c.want) {
				t.Errorf("no %q in\n%s", c.want, out.String())
			}
		})
	}
}

func TestUnknownClaimIsAnError(t *testing.T) {
	t.Parallel()
	issues, err := trackrecord.LoadIssues("x.yaml", []byte(strings.Replace(runs, "exposure,", "exposition,", 1)))
	if err != nil {
		t.Fatal(err)
	}
	for _, runs := range [][]trackrecord.Baseline{nil, {issueBaseline("v1.8.2", 1)}} {
		if err := trackrecord.WriteIssuesPage(&bytes.Buffer{}, issues, runs); err == nil ||
			!strings.Contains(err.Error(), `has no claim or guard "exposition"`) {
			t.Errorf("%d recordings: %v", len(runs), err)
		}
	}
}

// For every cell of every built-in drill, planning the printed command gives the same cell.
func TestCommandsRunTheirCells(t *testing.T) {
	t.Parallel()
	for _, name := range drills.BuiltInNames() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, err := drills.LoadBuiltIn(name)
			if err != nil {
				t.Fatal(err)
			}
			p, err := plan.New(d, plan.Overrides{}, rolloutvalidation.Validator)
			if err != nil {
				t.Fatal(err)
			}
			for _, c := range p.Cells {
				command, err := trackrecord.ReproduceCommand(c)
				if err != nil {
					t.Fatal(err)
				}
				t.Run(c.Name, func(t *testing.T) {
					tier.SkipUnlessSampled(t)
					wantCell(t, command, c)
				})
			}
		})
	}
}

func wantCell(t *testing.T, command string, want plan.Cell) {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "sh", "-c", `printf '%s\n' `+command).Output()
	if err != nil {
		t.Fatal(err)
	}
	words := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	var o plan.Overrides
	for i := 3; i < len(words); i += 2 {
		switch value := words[i+1]; words[i] {
		case "--set":
			o.ParamAssignments = append(o.ParamAssignments, value)
		case "--version":
			o.Versions = append(o.Versions, value)
		case "--kubernetes":
			o.KubernetesVersion = value
		case "--provider":
			o.Provider = value
		default:
			t.Fatalf("%s: unknown flag %s", command, words[i])
		}
	}
	d, err := drills.Find(words[2])
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.New(d, o, rolloutvalidation.Validator)
	if err != nil {
		t.Fatalf("%s: %v", command, err)
	}
	got := p.Cells[0]
	if len(p.Cells) != 1 || string(got.Params) != string(want.Params) || got.Provider != want.Provider || got.Scenario != want.Scenario {
		t.Errorf("%s gives %d cells, the first with\n%s\nwant\n%s", command, len(p.Cells), got.Params, want.Params)
	}
	for component, version := range want.Versions {
		if got.Versions[component] != version {
			t.Errorf("%s has %s %s, want %s", command, component, got.Versions[component], version)
		}
	}
}
