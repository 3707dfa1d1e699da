package report_test

import (
	"bytes"
	"encoding/json"
	"io"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/stats"
	"reckon.dev/reckon/harness/util/testutil/golden"
)

// compared returns a comparison with one cell of each kind.
func compared() compare.Comparison {
	cell := func(name string) compare.CellPair {
		guard := judge.StatusHeld
		if name == "worse" || name == "same" { // the guard of "same" was already broken before
			guard = judge.StatusBroken
		}
		return compare.CellPair{
			CellID: compare.CellID{Scenario: "toy", Cell: name, Provider: "embedded"},
			A:      compare.RunSetSummary{ValidRunCount: 2, Versions: []string{"argo-rollouts v1", "kubernetes v1.37.2"}, PredictionModelName: "rollouts 1"},
			B: compare.RunSetSummary{
				ValidRunCount: 2, Versions: []string{"argo-rollouts v2", "kubernetes v1.37.2"}, PredictionModelName: "rollouts 2",
				Verdicts: []judge.Verdict{{Outcome: judge.Pass, Guards: []judge.GuardResult{{Status: guard}}}},
			},
		}
	}
	held, broken := string(judge.StatusHeld), string(judge.StatusBroken)
	known, unknown, worse, flaky, slower, unsettled := cell("known"), cell("unknown | odd"), cell("worse"),
		cell("flaky"), cell("slower"), cell("unsettled")
	known.Differences = []compare.Difference{{
		Kind: compare.KindClaim, SubjectID: "exposure", Sentence: "the greatest weight", Evidence: compare.EvidenceFromModel,
		PredictedByModels: true,
		A:                 compare.RunSetResult{Observed: "1", Predicted: "1", Result: held},
		B:                 compare.RunSetResult{Observed: "2", Predicted: "2", Result: held},
	}}
	unknown.Differences = []compare.Difference{{
		Kind: compare.KindClaim, SubjectID: "weights", Evidence: compare.EvidenceFromModel,
		A: compare.RunSetResult{Observed: "0 → 100", Predicted: "0 → 100", Result: held},
		B: compare.RunSetResult{Observed: "0 → 50", Predicted: "0 → 100", Result: broken},
	}, {
		Kind: compare.KindTransition, SubjectID: "weight", Evidence: compare.EvidenceFromRuns, A: compare.RunSetResult{Observed: "0 → 100"},
		B: compare.RunSetResult{Observed: "0 → 50"},
	}}
	worse.Differences = []compare.Difference{{
		Kind: compare.KindGuard, SubjectID: "overload", Evidence: compare.EvidenceFromModel, PredictedByModels: true, Worse: true,
		A: compare.RunSetResult{Observed: "worst 10", Predicted: "worst 10", Result: broken},
		B: compare.RunSetResult{Observed: "worst 20", Predicted: "worst 20", Result: broken},
	}}
	flaky.Variations = []compare.Variation{{Side: "B", Kind: compare.KindClaim, SubjectID: "weights",
		Description: "held in 1 of 2, broken in 1 of 2",
		Unreliable:  true, HeldFractions: &[2]compare.Fraction{{Count: 2, Total: 2}, {Count: 1, Total: 2}}}}
	slower.Differences = []compare.Difference{{
		Kind: compare.KindDuration, SubjectID: "step go", Evidence: compare.EvidenceFromRuns, A: compare.RunSetResult{Observed: "1 s"},
		B:    compare.RunSetResult{Observed: "2 s"},
		Unit: "s", Shift: &stats.ShiftEstimate{FirstSampleSize: 4, SecondSampleSize: 4, MedianDifference: 1,
			ConfidenceLow: 0.9, ConfidenceHigh: 1.25, HasInterval: true, PValue: 0.03},
	}}
	unsettled.UnconfirmedDifferences = []compare.Difference{{
		Kind: compare.KindOrder, SubjectID: "weight = 100", Evidence: compare.EvidenceTooFewRuns,
		A: compare.RunSetResult{Observed: "before pods = 2"},
		B: compare.RunSetResult{Observed: "after pods = 2"},
	}, {
		Kind: compare.KindDuration, SubjectID: "step stop", Evidence: compare.EvidenceTooFewRuns, A: compare.RunSetResult{Observed: "1 s"},
		B: compare.RunSetResult{Observed: "2 s"}, Unit: "s", Shift: &stats.ShiftEstimate{MedianDifference: 1},
	}}
	return compare.Comparison{
		Format: compare.Format, A: "argo-rollouts v1", B: "argo-rollouts v2", SignificanceLevel: stats.DefaultSignificanceLevel,
		RunsNeeded:     4,
		Cells:          []compare.CellPair{known, unknown, worse, flaky, slower, unsettled, cell("same")},
		OnlyInBaseline: []compare.CellID{{Cell: "gone", Provider: "embedded"}},
	}
}

func TestGatesAndComparisonsMatchTheirGoldenFiles(t *testing.T) {
	t.Parallel()
	c := compared()
	d := gate.Decide("argo-rollouts", "v1", "v2", c, []judge.Verdict{{
		Scenario: "upgrade-noop", Cell: "upgrade-noop", Outcome: judge.Pass,
		Claims: []judge.ClaimResult{
			{ID: "loaded", Status: judge.StatusHeld, Observed: "1 problem",
				Detail: &judge.Table{Title: "Problems of the fleet", Head: []string{"what"}, Rows: [][]string{{"a.yaml:3: no name"}}}},
			{ID: "fleet under v2", Status: judge.StatusHeld, Observed: "9 untouched, 1 redeployed", Detail: &judge.Table{
				Title: "Rollouts, by v2: 9 untouched, 1 redeployed", Head: []string{"rollout", "what to do"},
				Rows: [][]string{{"shop/cart", "schedule it"}},
			}},
		},
	}})
	for name, write := range map[string]func(w io.Writer) error{
		"gate.text":       func(w io.Writer) error { return report.WriteGateText(w, d, report.TextOptions{}) },
		"gate.text-color": func(w io.Writer) error { return report.WriteGateText(w, d, report.TextOptions{Color: true}) },
		"gate.markdown":   func(w io.Writer) error { return report.WriteGateMarkdown(w, d) },
		"compared.text":   func(w io.Writer) error { return report.WriteComparisonText(w, c, report.TextOptions{}) },
		"compared.verbose": func(w io.Writer) error {
			return report.WriteComparisonText(w, c, report.TextOptions{Verbose: true, Width: 80})
		},
		"compared.markdown": func(w io.Writer) error { return report.WriteComparisonMarkdown(w, c) },
		"compared.json":     func(w io.Writer) error { return report.WriteComparisonJSON(w, c, 1) },
		"compared.one-line": func(w io.Writer) error { _, err := io.WriteString(w, report.ComparisonSummary(c)+"\n"); return err },
		"compared.none-left": func(w io.Writer) error {
			return report.WriteComparisonText(w, compare.Comparison{Cells: c.Cells[6:]}, report.TextOptions{})
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var out bytes.Buffer
			if err := write(&out); err != nil {
				t.Fatal(err)
			}
			golden.Check(t, name+".golden", out.Bytes())
		})
	}
}

func TestGateAsPageAndAsJSON(t *testing.T) {
	t.Parallel()
	d := gate.Decide("argo-rollouts", "v1", "v2", compared(), nil)
	var page, text bytes.Buffer
	if err := report.WriteGateHTML(&page, d, nil, nil); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"NOT AS PREDICTED", "UNSAFE", "argo-rollouts v1 → v2", "unknown | odd",
		"changed, unknown", "same: unchanged", "gone: inconclusive: there is no run of it with v2", "</html>"} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("no %q on the page", want)
		}
	}
	if err := report.WriteGateJSON(&text, d, 1); err != nil {
		t.Fatal(err)
	}
	var got struct {
		Outcome  judge.Outcome
		ExitCode int
		Cells    []gate.CellResult
	}
	if err := json.Unmarshal(text.Bytes(), &got); err != nil || got.Outcome != judge.Fail || got.ExitCode != 1 ||
		len(got.Cells) != len(d.Cells) {
		t.Errorf("%v: %+v", err, got)
	}
}
