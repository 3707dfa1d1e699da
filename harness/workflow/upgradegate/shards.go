package upgradegate

import (
	"context"
	"errors"
	"fmt"

	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// selectShard returns the cells of m that this machine runs, and marks m as a shard unless shard is empty.
// Both versions of a case are in one shard, so that it can rerun them. The first shard has all other cells.
func (f *Gate) selectShard(m *campaign.Manifest, shard string) ([]plan.Cell, error) {
	if shard == "" {
		return m.Plan.Cells, nil
	}
	own, err := plan.ParseShard(shard)
	if err != nil {
		return nil, err
	}
	if f.Cases == nil || f.Chaos != nil || f.MaxSearchedScripts != 0 {
		return nil, errors.New("only a gate with generated cases can be split, without --chaos and --search")
	}
	m.ShardInfo = &campaign.ShardInfo{Shard: own, AllCellNames: plan.CellNames(m.Plan.Cells)}
	cases := CasesOf(m.Plan.Cells)
	if own.Total > len(cases) {
		return nil, fmt.Errorf("got %d shards, expected at most one for each of the %d cases", own.Total, len(cases))
	}
	cells := lists.Filter(m.Plan.Cells, func(c plan.Cell) bool { return own.Number == 1 && !isCase(c) })
	for i := own.Number - 1; i < len(cases); i += own.Total {
		cells = append(cells, cases[i].Old.Cell, cases[i].New.Cell)
	}
	return cells, nil
}

func (f *Gate) noteShard(m *campaign.Manifest) {
	if m.ShardInfo != nil {
		f.notes = append(f.notes,
			fmt.Sprintf("this is only shard %s. `reckon merge` decides for all shards.", m.ShardInfo.Shard))
	}
}

// Merge combines the shards of a gate and prints the decision. lacks names the missing shards.
func Merge(ctx context.Context, x *campaignrun.Executor, pieces []campaign.MergeInput, lacks []string,
	printResult PrintGateFunc) error {
	return x.MergeGate(ctx, pieces, lacks, func(m *campaign.Manifest, all []scheduler.Result, codes []int) error {
		f := gateOf(m)
		f.campaignDir = x.CampaignDir()
		cases := CasesOf(m.Cells())
		others, err := addRuns(cases, all)
		if err != nil {
			return err
		}
		sides := GateRuns{}
		sides.add(others)
		result, err := f.Decide(sides, cases, codes, missingRuns(others)...)
		if err != nil {
			return err
		}
		x.WriteGatePage(all, &result, sides[plan.SideOld], sides[plan.SideNew])
		return printResult(result, sides)
	})
}

// missingRuns returns an inconclusive result for each run that no shard has.
func missingRuns(results []scheduler.Result) (out []gate.CellResult) {
	for _, r := range results {
		if r.Outcome == nil {
			id := compare.CellID{Scenario: r.Cell.Scenario, Cell: r.Cell.Name, Provider: r.Cell.Provider}
			out = append(out, gate.CellResult{CellID: id, Class: gate.Inconclusive, PairIndex: -1,
				Reasons: []string{"this test case has no run"}})
		}
	}
	return out
}
