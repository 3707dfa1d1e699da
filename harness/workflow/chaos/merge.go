package chaos

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// Merge combines the shards of a sweep into one campaign, and compares every case with the undisturbed
// runs of all shards. The cases of missing shards are added as not run, so that Resume can run them.
func Merge(ctx context.Context, r Runner, inputs []campaign.MergeInput) (Result, error) {
	m, missing, err := combine(inputs)
	if err != nil {
		return Result{}, &exit.Error{Code: exit.CodeInconclusive,
			Err: fmt.Errorf("%w. Pass only the campaign directories that belong together", err)}
	}
	m.StartTime, m.ReckonVersion = r.Now(), r.ReckonVersion()
	c, done, lost, err := campaign.MergeInto(ctx, r.Options().ResultsDir, m, m.Plan.Cells, inputs)
	if err != nil {
		return Result{}, invalid(err)
	}
	defer c.Unlock()
	s := newSweep(r, c)
	err = s.add(lists.Filter(done, func(r campaign.CompletedRun) bool { return campaign.IsFinalOutcome(r.Report.Verdict.Outcome) }))
	if err != nil {
		return Result{}, err
	}
	if len(s.runs)+len(s.undisturbed) < len(done) {
		s.codes = append(s.codes, exit.CodeInvalid)
	}
	if !s.checkUndisturbed() {
		return s.finish()
	}
	if len(missing) > 0 {
		if err := s.planCases(func(c chaos.Case) bool { return slices.Contains(missing, shardOf(c, missing[0].Total)) }); err != nil {
			return Result{}, err
		}
	}
	for _, shard := range missing {
		lost = append(lost, fmt.Sprintf("shard %s is missing", shard))
	}
	if _, next := s.evaluate(); len(lost) == 0 && len(next) > 0 && s.Chaos.Budget == 0 {
		lost = append(lost, "a shard did not finish")
	}
	s.obstacle = strings.Join(lost, "; ")
	return s.finish()
}

// combine returns a manifest with the cells and cases of all inputs, and the shards that have no cases yet.
func combine(inputs []campaign.MergeInput) (m campaign.Manifest, missing []plan.Shard, err error) {
	shardIn := func(p campaign.MergeInput) plan.Shard {
		if p.ShardInfo == nil {
			return plan.Shard{Number: 1, Total: 1}
		}
		return p.ShardInfo.Shard
	}
	first := inputs[0]
	seen, planned := map[plan.Shard]string{}, map[plan.Shard]bool{}
	m = campaign.Manifest{Drill: first.Drill, Overrides: first.Overrides, Plan: &plan.Plan{Drill: drillName}, Chaos: &campaign.ChaosSpec{}}
	for _, p := range inputs {
		problem, dir, shard := "", p.Dir(p.ResultsDir), shardIn(p)
		switch {
		case p.Chaos == nil || first.Chaos == nil || p.Chaos.Fingerprint != first.Chaos.Fingerprint:
			problem = fmt.Sprintf("%s and %s differ in their workload, script, versions or faults", first.Dir(first.ResultsDir), dir)
		case shard.Total != shardIn(first).Total:
			problem = fmt.Sprintf("%s and %s were sharded differently", first.Dir(first.ResultsDir), dir)
		case seen[shard] != "":
			problem = fmt.Sprintf("%s and %s are both shard %s", seen[shard], dir, shard)
		}
		if problem != "" {
			return m, nil, &campaign.MergeError{Problems: []string{problem}}
		}
		seen[shard], planned[shard] = dir, p.Chaos.Cases != nil
		m.Plan.Cells, m.Chaos.Cases = append(m.Plan.Cells, p.Plan.Cells...), append(m.Chaos.Cases, p.Chaos.Cases...)
		m.Chaos.WallSeconds += p.Chaos.WallSeconds
	}
	m.Chaos.ChaosOptions, m.Chaos.Fingerprint = first.Chaos.ChaosOptions, first.Chaos.Fingerprint
	m.Chaos.RequireComplete = slices.ContainsFunc(inputs, func(p campaign.MergeInput) bool { return p.Chaos.RequireComplete })
	for n, total := 1, shardIn(first).Total; n <= total; n++ {
		if shard := (plan.Shard{Number: n, Total: total}); !planned[shard] {
			missing = append(missing, shard)
		}
	}
	return m, missing, nil
}
