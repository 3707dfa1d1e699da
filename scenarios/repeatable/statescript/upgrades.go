package statescript

import (
	"context"
	"iter"
	"slices"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
)

// decisiveConditions tell the situations apart in which an upgrade can meet a workload.
var decisiveConditions = []states.Condition{states.Promoted, states.Updating, states.Aborted, states.Paused,
	states.Analyzing}

// withUpgrades adds the move upgrade after each step that has brought the workload into a new situation, if the run
// has Params.Upgrades.
func (s *session) withUpgrades(steps iter.Seq[Move]) iter.Seq[Move] {
	if !s.params.Upgrades {
		return steps
	}
	return func(yield func(Move) bool) {
		for m := range steps {
			if !yield(m) || s.entersSituation() && !yield(Move{Keyword: MoveUpgrade}) {
				return
			}
		}
	}
}

// reapply completes the move upgrade as the next sync of a deployment tool would. That removes the defaults which
// the old version has written into lists, such as the steps. A Rollout that the script has edited stays as it is.
func (s *session) reapply(ctx context.Context, _ Move) error {
	before, strategy := s.rollout(), tree.MapAt(s.params.Workload(), "spec", "strategy")
	if before == nil || strategy == nil || len(s.Undo) > 0 {
		return nil
	}
	if err := s.mergePatch(ctx, KindRollout, before.Name, nested(strategy, "spec", "strategy"), false); err != nil {
		return err
	}
	s.isReapplied = s.rollout().Generation != before.Generation
	return nil
}

// entersSituation reports whether the workload is in a situation for the first time since its first update.
func (s *session) entersSituation() bool {
	conditions := states.NewLiveReplay(s.params.HasRollout()).ConditionsOf(s.objects())
	isDecisive := func(c states.Condition) bool { return slices.Contains(decisiveConditions, c) }
	situation := lists.Filter(conditions, isDecisive)
	isSame := func(earlier []states.Condition) bool { return slices.Equal(earlier, situation) }
	if len(s.Deployed) == 1 || len(situation) == 0 || slices.ContainsFunc(s.situations, isSame) {
		return false
	}
	s.situations = append(s.situations, situation)
	return true
}
