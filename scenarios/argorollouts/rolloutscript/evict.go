package rolloutscript

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/model/disruption"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// evict simulates one eviction request for each selected pod, and the start-up of the replacements.
func (c *Simulation) evict(move ScriptMove) {
	if c.endPredictionIf(c.params == nil || !c.params.PredictsEvictions || c.params.LiveRollout != nil, uncoveredMove) {
		return
	}
	if move.shared().EvictsIstiod() { // Argo Rollouts does not depend on istiod
		c.endPredictionIf(c.currentPhase.UntilWeight != nil, "the update goes on for an unknown time while istiod recovers")
		c.do(rollouts.EvictPods("", 0))
		return
	}
	rs, ok := c.replicaSetToEvict(move.Evict.Role)
	if !ok {
		return
	}
	budgets, ok := c.budgets()
	if !ok {
		return
	}
	requested := move.Evict.OutOf(rs.SpecReplicas)
	granted := c.countGrantedEvictions(rs, requested, budgets)
	if c.endPredictionIf(c.dependsOnPace(rs.Version, granted),
		"the result depends on how many pods are gone when the controller reconciles") {
		return
	}
	switch {
	case len(budgets) > 1:
		c.note("the API server refuses every eviction, because more than one PodDisruptionBudget selects the pods")
	case granted < requested:
		c.note("PodDisruptionBudget %s allows %d of the %d evictions at once", budgets[0].Name, granted, requested)
	}
	c.do(rollouts.EvictPods(rs.Version, granted))
	if startup := c.params.startupAfter(c.currentPhase); startup > 0 && granted > 0 {
		c.advanceClock(startup)
	}
}

// startupAfter returns how long the pods that a phase's move replaces are kept unready.
func (p *Params) startupAfter(phase ScriptPhase) time.Duration {
	if phase.Move.Evict == nil || phase.Move.shared().EvictsIstiod() || phase.SkipWait {
		return 0
	}
	return p.ReplacementStartup.AsTimeDuration()
}

// replicaSetToEvict returns the ReplicaSet whose pods a move selects. A move selects pods by their
// random names, so it ends the prediction unless all candidates are alike.
func (c *Simulation) replicaSetToEvict(role string) (rs rollouts.ReplicaSet, ok bool) {
	candidates := lists.Filter(c.Machine().ReplicaSets(), func(rs rollouts.ReplicaSet) bool {
		return rs.SpecReplicas > 0 && (role == "" || rs.Version == c.versionInRole(role))
	})
	if c.endPredictionIf(len(candidates) == 0, "there is no pod to evict") ||
		c.endPredictionIf(len(candidates) > 1, "the pods' names decide which version is evicted; add \"stable\" or \"canary\"") ||
		c.endPredictionIf(candidates[0].Available < candidates[0].SpecReplicas, "the pods' names decide whether ready pods are evicted") {
		return rs, false
	}
	return candidates[0], true
}

// budgets returns the PodDisruptionBudgets of the Rollout. It ends the prediction unless they count
// exactly the pods of its ReplicaSets.
func (c *Simulation) budgets() (out []disruption.Budget, ok bool) {
	out, err := c.params.UserObjects().DisruptionBudgets()
	spec := c.Machine().Spec()
	hasOtherPods := spec.TemplateFromWorkloadRef ||
		slices.ContainsFunc(spec.Steps, func(s rollouts.CanaryStep) bool { return s.Experiment != nil })
	if c.endPredictionIf(err != nil, "%v", err) ||
		c.endPredictionIf(c.applied != nil || c.templateEdited, "an earlier move may have changed which pods a PodDisruptionBudget protects") ||
		c.endPredictionIf(len(out) > 0 && hasOtherPods, "the PodDisruptionBudget may also count the pods of a Deployment or an Experiment") {
		return nil, false
	}
	return out, true
}

// countGrantedEvictions returns how many of the requests for pods of target the API server grants.
func (c *Simulation) countGrantedEvictions(target rollouts.ReplicaSet, requests int, budgets []disruption.Budget) (granted int) {
	var pods []disruption.Pod
	sizes := disruption.ReplicasByController{}
	for _, rs := range c.Machine().ReplicaSets() {
		sizes[rs.Version] = rs.SpecReplicas
		for i := range rs.SpecReplicas {
			pods = append(pods, disruption.Pod{Name: rs.Version + "-" + strconv.Itoa(i), Phase: disruption.Running,
				Ready: i < rs.Available, Controller: rs.Version})
		}
	}
	pdbs := lists.Map(budgets, func(b disruption.Budget) disruption.MatchingPDB {
		return disruption.MatchingPDB{Budget: b, Status: b.Sync(disruption.Status{}, pods, sizes, 0)}
	})
	rules, _ := disruption.RulesFor(c.kubernetes)
	for _, pod := range lists.Filter(pods, func(p disruption.Pod) bool { return p.Controller == target.Version })[:requests] {
		response, status := rules.Evict(disruption.EvictionRequest{Pod: pod, PDBs: pdbs})
		if response.BudgetDecremented {
			pdbs[0].Status = status
		}
		if response.PodDeleted {
			granted++
		}
	}
	return granted
}

// dependsOnPace reports whether the controller decides differently if it sees the evictions of a
// version's pods one by one and if it sees them together. A real one may see any count in between.
func (c *Simulation) dependsOnPace(version string, pods int) bool {
	together, oneByOne := c.Clone(), c.Clone()
	before := c.Machine().Decisions()
	together.do(rollouts.EvictPods(version, pods))
	expected := slices.Compact([]rollouts.Decisions{before, together.Machine().Decisions()})
	seen := []rollouts.Decisions{before}
	for range pods {
		oneByOne.do(rollouts.EvictPods(version, 1))
		seen = append(seen, oneByOne.Machine().Decisions())
	}
	return !slices.Equal(slices.Compact(seen), expected)
}

// evictAsPredicted performs the eviction that starts the named phase of the simulation.
func evictAsPredicted(ctx context.Context, s *runner.Executor, move moves.Move, title string) error {
	if move.EvictsIstiod() {
		return s.Target.Perform(ctx, move)
	}
	phase, _ := s.PhaseByTitle(title)
	if err := s.Target.AwaitBudgets(ctx, phase.InitialRow.TotalAvailablePods()); err != nil {
		return err
	}
	before, err := s.Target.Pods(ctx)
	if err != nil {
		return err
	}
	if err := s.Target.Perform(ctx, move); err != nil {
		return err
	}
	after, err := s.Target.Pods(ctx)
	if err != nil {
		return fmt.Errorf("after the evictions: %w", err)
	}
	for _, pod := range before { // the watch behind the readiness gates may still show evicted pods as ready
		if !slices.ContainsFunc(after, func(p corev1.Pod) bool { return p.UID == pod.UID }) {
			s.Driver.Readiness.SetUnready(pod.Name, true)
		}
	}
	return nil
}
