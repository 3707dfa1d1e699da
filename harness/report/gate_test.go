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
				Verdicts: []judge.Verdict{{Workload: "shop/cart", Event: "a rollback", Outcome: judge.Pass,
					Guards: []judge.GuardResult{{Status: guard, Impact: "sent 100 % of traffic to 1 of 20 pods"}}}},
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
		Kind: compare.KindGuard, SubjectID: "overload", Title: "Load per pod",
		Evidence: compare.EvidenceFromModel, PredictedByModels: true, Worse: true,
		A: compare.RunSetResult{Observed: "10x", Predicted: "10x", Result: broken},
		B: compare.RunSetResult{Observed: "20x", Predicted: "20x", Result: broken},
	}}
	flaky.Variations = []compare.Variation{{Side: "B", Kind: compare.KindClaim, SubjectID: "weights",
		Description: "held in 1 of 2 runs, broken in 1 of 2 runs",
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
	decision := gate.Decide("argo-rollouts", "v1", "v2", c, []judge.Verdict{{
		Scenario: "upgrade-noop", Cell: "upgrade-noop", Outcome: judge.Pass,
		Claims: []judge.ClaimResult{
			{ID: "loaded", Status: judge.StatusHeld, Observed: "1 problem",
				Detail: &judge.Table{Title: "Problems in the manifests", Head: []string{"what"}, Rows: [][]string{{"a.yaml:3: no name"}}}},
			{ID: "Rollouts on v2", Status: judge.StatusHeld, Observed: "9 untouched, 1 redeployed", Detail: &judge.Table{
				Title: "Rollouts, by v2: 9 untouched, 1 redeployed", Head: []string{"rollout", "what to do"},
				Rows: [][]string{{"shop/cart", "schedule it"}},
			}},
		},
	}})
	d := report.GateResult{Decision: decision, Exit: report.CommandExit{Code: 1}}
	for name, write := range map[string]func(w io.Writer) error{
		"gate.text":       func(w io.Writer) error { return report.WriteGateText(w, d, report.TextOptions{}) },
		"gate.text-color": func(w io.Writer) error { return report.WriteGateText(w, d, report.TextOptions{Color: true}) },
		"gate.markdown":   func(w io.Writer) error { return report.WriteGateMarkdown(w, d) },
		"compared.text":   func(w io.Writer) error { return report.WriteComparisonText(w, c, 1, report.TextOptions{}) },
		"compared.verbose": func(w io.Writer) error {
			return report.WriteComparisonText(w, c, 1, report.TextOptions{Verbose: true, Width: 80})
		},
		"compared.markdown": func(w io.Writer) error { return report.WriteComparisonMarkdown(w, c, 1) },
		"compared.json":     func(w io.Writer) error { return report.WriteComparisonJSON(w, c, 1) },
		"compared.one-line": func(w io.Writer) error { _, err := io.WriteString(w, report.ComparisonSummary(c)+"\n"); return err },
		"compared.none-left": func(w io.Writer) error {
			return report.WriteComparisonText(w, compare.Comparison{Cells: c.Cells[6:]}, 0, report.TextOptions{})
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
	d := report.GateResult{Decision: gate.Decide("argo-rollouts", "v1", "v2", compared(), nil), Exit: report.CommandExit{Code: 1}}
	var page, text bytes.Buffer
	if err := report.WriteGateHTML(&page, d, nil, nil); err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"FAILED", "argo-rollouts v1 → v2", "unknown | odd",
		"unexpected change", "unchanged", "this test case has no run on v2", "</html>"} {
		if !strings.Contains(page.String(), want) {
			t.Errorf("no %q on the page", want)
		}
	}
	if err := report.WriteGateJSON(&text, d); err != nil {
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

// The first word and the last line must agree with the exit code, whatever the runs' own results are.
func TestGateStartsWithItsDecisionAndEndsWithItsExitCode(t *testing.T) {
	t.Parallel()
	const worse, flaky, unconfirmed, unsafeOnBoth = 2, 3, 5, 6
	for name, c := range map[string]struct {
		cell                int
		exit                report.CommandExit
		first, last, absent string
	}{
		"unsafe on both versions": {unsafeOnBoth, report.CommandExit{}, "PASSED", "Exit code 0: the gate passed", "UNSAFE"},
		"possible difference":     {unconfirmed, report.CommandExit{}, "PASSED", "Exit code 0: the gate passed", "unchanged"},
		"less safe":               {worse, report.CommandExit{Code: 1}, "FAILED", "Exit code 1: the gate failed", "passed"},
		"runs disagree":           {flaky, report.CommandExit{Code: 3}, "UNDECIDED", "Exit code 3: the gate is undecided", "passed"},
		"interrupted": {unsafeOnBoth, report.CommandExit{Code: 5, Interrupted: true},
			"UNDECIDED", "Exit code 5: the command was interrupted", "passed"},
		"cleanup failed": {unsafeOnBoth, report.CommandExit{Code: 7, CleanupFailed: true},
			"PASSED", "Exit code 7: cleanup failed", "UNSAFE"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			one := compare.Comparison{Cells: compared().Cells[c.cell : c.cell+1], SignificanceLevel: stats.DefaultSignificanceLevel}
			result := report.GateResult{Decision: gate.Decide("argo-rollouts", "v1", "v2", one, nil), Exit: c.exit}
			var text, page strings.Builder
			if err := report.WriteGateText(&text, result, report.TextOptions{}); err != nil {
				t.Fatal(err)
			}
			lines := strings.Split(strings.TrimSpace(text.String()), "\n")
			if !strings.HasPrefix(lines[0], c.first) || !strings.HasPrefix(lines[len(lines)-1], c.last) ||
				strings.Contains(text.String(), c.absent) {
				t.Errorf("want %q first, %q last and no %q in\n%s", c.first, c.last, c.absent, &text)
			}
			if err := report.WriteCampaignHTML(&page, report.CampaignPage{Gate: &result}); err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(page.String(), "<title>"+c.first) {
				t.Errorf("the campaign page does not start with %s", c.first)
			}
		})
	}
}

func TestGateWithAnIncompleteSweepIsNotPassed(t *testing.T) {
	t.Parallel()
	const coverage = "2 of 180 cases passed"
	d := gate.Decision{Outcome: judge.Pass, Cells: []gate.CellResult{{CellID: compare.CellID{Cell: "chaos sweep"},
		Class: gate.Unchanged, IsIncomplete: true, Reasons: []string{coverage}, PairIndex: -1}}}
	var text strings.Builder
	if err := report.WriteGateText(&text, report.GateResult{Decision: d}, report.TextOptions{}); err != nil {
		t.Fatal(err)
	}
	if lines := strings.Split(text.String(), "\n"); !strings.HasPrefix(lines[0], "INCOMPLETE") || !strings.Contains(lines[1], coverage) {
		t.Errorf("got\n%s", &text)
	}
}
