package campaign_test

import (
	"errors"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
)

func TestCheckReportsDifferences(t *testing.T) {
	t.Parallel()
	const first = "rollback-window[argo-rollouts=v1.7.2,routing=services]"
	for name, c := range map[string]struct {
		today  plan.Overrides
		change func(m *campaign.Manifest, today *plan.Plan)
		want   string // empty if nothing differs
	}{
		"nothing":                     {},
		"how many at a time":          {today: plan.Overrides{Parallel: 4}},
		"how long it is said to take": {change: func(_ *campaign.Manifest, today *plan.Plan) { today.Cells[0].ExpectedDurationSec *= 2 }},
		"a parameter": {today: plan.Overrides{ParamAssignments: []string{"rollbackWindow=7"}},
			want: "cell " + first + ": parameter rollbackWindow was 3 and is now 7"},
		"a version that the drill pins": {change: func(_ *campaign.Manifest, today *plan.Plan) {
			today.Cells[0].Versions["kubernetes"] = "v1.34.2"
		},
			want: "cell " + first + ": kubernetes was v1.34.3 and is now v1.34.2"},
		"a version that is in the cells' names": {today: plan.Overrides{Versions: []string{"argo-rollouts=v1.9.2"}},
			want: "cell " + first + " was removed from the drill"},
		"repetitions": {today: plan.Overrides{Repetitions: 3}, want: "cell " + first + ": repetitions was 1 and is now 3"},
		"a cell that is new": {change: func(m *campaign.Manifest, _ *plan.Plan) { m.Plan.Cells = m.Plan.Cells[1:] },
			want: "cell " + first + " was added to the drill"},
		"the gate": {change: func(_ *campaign.Manifest, today *plan.Plan) { today.Cells[0].Gate.Guards = "fail" },
			want: "cell " + first + ": gate.guards was report and is now fail"},
		"a guard": {change: func(_ *campaign.Manifest, today *plan.Plan) {
			today.Cells[0].GuardLimits = map[string]float64{"overload": 2}
		}, want: "cell " + first + ": guard overload was unset and is now 2"},
		"the model": {change: changePrediction(func(k *campaign.PredictionSummary) { k.Model = "rollouts 1.8 as of yesterday" }),
			want: "cell " + cell + ": the model was rollouts 1.8 as of yesterday and is now rollouts 1.8.0-1.8.2"},
		"a prediction": {change: changePrediction(func(k *campaign.PredictionSummary) {
			k.PredictedByClaimID["weights"], k.Digests["weights"] = "0 → 5", "other"
		}),
			want: "cell " + cell + ": the prediction of claim weights was 0 → 5 and is now 0 → 100 → 0"},
		"a reworded prediction": {change: changePrediction(func(k *campaign.PredictionSummary) {
			k.PredictedByClaimID["weights"] = "0, 100, 0"
		})},
		"other values behind the same text": {change: changePrediction(func(k *campaign.PredictionSummary) { k.Digests["weights"] = "other" }),
			want: "cell " + cell + ": the prediction of claim weights was 0 → 100 → 0 and is now 0 → 100 → 0 with other values"},
		"a digest that an earlier release stored": {change: changePrediction(func(k *campaign.PredictionSummary) {
			k.PredictedByClaimID["weights"], k.Digests["weights"] = "0, 100, 0", "cb15c17d859f745b"
		})},
		"no digests and the same texts": {change: changePrediction(func(k *campaign.PredictionSummary) { k.Digests = nil })},
		"no digests and another text": {change: changePrediction(func(k *campaign.PredictionSummary) {
			k.PredictedByClaimID["weights"], k.Digests = "0 → 5", nil
		}), want: "cell " + cell + ": the prediction of claim weights was 0 → 5 and is now 0 → 100 → 0"},
		"a guard that a later release added": {change: changePrediction(func(k *campaign.PredictionSummary) {
			delete(k.PredictedByGuardID, "stuck")
		})},
		"a guard's prediction": {change: changePrediction(func(k *campaign.PredictionSummary) {
			k.PredictedByGuardID["stuck"] = "limit 0, worst 1"
		}), want: "cell " + cell + ": the prediction of guard stuck was limit 0, worst 1 and is now limit 0, worst 0"},
		"a claim that is gone": {change: changePrediction(func(k *campaign.PredictionSummary) { k.PredictedByClaimID["peace"] = "always" }),
			want: "cell " + cell + ": the prediction of claim peace was always and is now unset"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			held := begin(t, t.TempDir())
			today := planOf(t, c.today)
			if c.change != nil {
				c.change(&held.Manifest, today)
			}
			err := held.CheckPlanUnchanged(today)
			if c.want == "" {
				if err != nil {
					t.Error(err)
				}
				return
			}
			want := "cannot resume campaign " + held.ID + ", so start a new one: " + c.want
			if _, ok := errors.AsType[*campaign.MismatchError](err); !ok || !strings.HasPrefix(err.Error(), want) ||
				strings.Contains(err.Error(), "\n") {
				t.Errorf("\n got %v\nwant %s", err, want)
			}
		})
	}
}

// changePrediction returns a function that edits the prediction stored in a manifest.
func changePrediction(change func(*campaign.PredictionSummary)) func(*campaign.Manifest, *plan.Plan) {
	return func(m *campaign.Manifest, _ *plan.Plan) {
		k := m.Predictions[cell]
		change(&k)
		m.Predictions[cell] = k
	}
}

// A manifest that is read back still matches its plan.
func TestManifestRoundTrip(t *testing.T) {
	t.Parallel()
	results := t.TempDir()
	begin(t, results).Unlock()
	c, err := campaign.Resume(results, campaign.LatestAlias)
	if err != nil {
		t.Fatal(err)
	}
	defer c.Unlock()
	if err := c.CheckPlanUnchanged(planOf(t, plan.Overrides{})); err != nil {
		t.Error(err)
	}
	if c.PlanHash != planOf(t, plan.Overrides{}).Hash() {
		t.Errorf("plan hash %s", c.PlanHash)
	}
}

func TestOtherBinariesAreNotMixed(t *testing.T) {
	t.Parallel()
	fork := map[string]string{"argo-rollouts": "../fork@v1.8.2"}
	of := func(version string, digests map[string]string) []recording.Component {
		return []recording.Component{{Name: "argo-rollouts", Version: version, Digests: digests}}
	}
	for name, c := range map[string]struct {
		then, now         []recording.Component
		thenCell, nowCell map[string]string
		want              string
	}{
		"the same": {then: of("v1.8.2", map[string]string{"controller": "sha256:1"}),
			now: of("v1.8.2", map[string]string{"controller": "sha256:1"})},
		"built anew": {then: of("v1.8.2", map[string]string{"controller": "sha256:1"}),
			now:  of("v1.8.2", map[string]string{"controller": "sha256:2"}),
			want: "the binaries of argo-rollouts v1.8.2 have changed: controller was sha256:1 and is now sha256:2"},
		"a directory that was edited": {thenCell: fork, nowCell: fork, then: of("dir:1", map[string]string{"controller": "sha256:1"}),
			now:  of("dir:2", map[string]string{"controller": "sha256:2"}),
			want: "argo-rollouts was dir:1 and is now dir:2"},
		"another cell's version": {nowCell: fork, then: of("v1.8.2", map[string]string{"controller": "sha256:1"}),
			now: of("dir:2", map[string]string{"controller": "sha256:2"})},
		"after an upgrade in place": {then: append(of("v1.8.2", map[string]string{"controller": "sha256:1"}),
			of("v1.9.2", map[string]string{"controller": "sha256:2"})...), now: of("v1.8.2", map[string]string{"controller": "sha256:1"})},
		"what nodes bring along": {then: of("v1.37.1", nil), now: of("v1.37.2", nil)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			done := campaign.CompletedRun{Cell: plan.Cell{Versions: c.thenCell},
				Report: report.RunData{Header: recording.Header{Components: c.then}}}
			next := campaign.CellComponents{Cell: plan.Cell{Versions: c.nowCell}, Components: c.now}
			err := (&campaign.Manifest{ID: "x"}).CheckBinariesUnchanged([]campaign.CompletedRun{done, done}, []campaign.CellComponents{next, next})
			if c.want == "" && err != nil ||
				c.want != "" && (err == nil || err.Error() != "cannot resume campaign x, so start a new one: "+c.want) {
				t.Errorf("%v, want %s", err, c.want)
			}
		})
	}
}
