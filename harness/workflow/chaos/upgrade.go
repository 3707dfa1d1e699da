package chaos

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
)

// RunUpgrade runs, or continues, the sweeps of the gate whose campaign is gateID. older and newer come
// from Plan. It returns the gate's entries, and exit codes for an interruption or an incomplete cleanup.
// The newer version runs first, so that its failures are tried on the older one whatever the budget.
func RunUpgrade(ctx context.Context, r Runner, gateID string, older, newer campaign.Manifest) ([]gate.CellResult, []int, error) {
	after, err := startOrResume(ctx, r, gateID+" new", newer, nil)
	if err != nil {
		return nil, nil, err
	}
	var failed []string
	for _, c := range after.Sweep.Cases {
		if c.Result == chaos.Failed {
			failed = append(failed, caseName(c))
		}
	}
	var before Result
	if !after.Exit.Interrupted && !after.Exit.CleanupFailed {
		if before, err = startOrResume(ctx, r, gateID+" old", older, failed); err != nil {
			return nil, nil, err
		}
	}
	var codes []int
	if before.Exit.Interrupted || after.Exit.Interrupted {
		codes = append(codes, exit.CodeAborted)
	}
	if before.Exit.CleanupFailed || after.Exit.CleanupFailed {
		codes = append(codes, exit.CodeCleanupFailed)
	}
	return gateEntries(newer.Plan.Cells[0].Scenario, before, after), codes, nil
}

func startOrResume(ctx context.Context, r Runner, owner string, m campaign.Manifest, priority []string) (Result, error) {
	all, err := campaign.List(r.Options().ResultsDir)
	if err != nil {
		return Result{}, invalid(err)
	}
	var s *sweep
	if i := slices.IndexFunc(all, func(m *campaign.Manifest) bool { return m.Chaos != nil && m.Chaos.Gate == owner }); i >= 0 {
		s, err = open(ctx, r, all[i].ID)
	} else {
		m.Chaos.Gate = owner
		s, err = create(r, m)
	}
	if err != nil {
		return Result{}, err
	}
	s.priority = priority
	result, err := s.run(ctx)
	if err == nil {
		r.Printf("report: %s", filepath.Join(result.Dir, campaign.HTMLReportFile))
	}
	return result, err
}

// gateEntries returns one entry for the sweep as a whole, and one for each cause of the newer version.
func gateEntries(scenarioName string, before, after Result) []gate.CellResult {
	entry := func(name string, class gate.UpgradeEffect, reasons ...string) gate.CellResult {
		return gate.CellResult{CellID: compare.CellID{Scenario: scenarioName, Cell: name}, Class: class, Reasons: reasons, PairIndex: -1}
	}
	u := chaos.CompareSweeps(before.Sweep, after.Sweep)
	out := []gate.CellResult{entry("chaos sweep", gate.Unchanged, "on the new version, "+after.Reason)}
	out[0].IsIncomplete = after.Sweep.Counts[chaos.NotRun] > 0
	if after.isDisrupted || after.Sweep.Outcome() == judge.OutcomeInconclusive || after.Sweep.Counts[chaos.Unconfirmed] > 0 ||
		out[0].IsIncomplete && after.Sweep.RequireComplete {
		out[0].Class = gate.Inconclusive
	} else if len(u.New)+len(u.Undecided) > 0 {
		out = nil
	}
	for _, group := range []struct {
		causes []chaos.Cause
		class  gate.UpgradeEffect
		note   string
	}{
		{u.New, gate.UnpredictedChange, "the old version does not fail this way"},
		{u.Undecided, gate.Inconclusive, "the old version has no result for this case"},
		{u.Known, gate.Unchanged, "the old version fails in the same way"},
	} {
		for _, cause := range group.causes {
			c := after.Sweep.Cases[cause.Cases[0]]
			out = append(out, entry("chaos: "+caseName(c), group.class, fmt.Sprintf("%s; %s. Reproduce: reckon run %s",
				cause.Difference.Summary, group.note, filepath.Join(after.Dir, c.DrillFile))))
		}
	}
	return out
}
