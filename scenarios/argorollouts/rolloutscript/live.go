package rolloutscript

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// LiveRollout describes a Rollout that existed on a user's cluster before the first move. Versions
// that take part in the script are named v1, v2 and so on, oldest first. Uninvolved versions get
// other names.
type LiveRollout struct {
	// InitialState holds the Rollout, its ReplicaSets and its traffic routing before the first move.
	InitialState rollouts.World `json:"world"`
	// TemplateHashByVersion maps each version to its pod template hash, including versions deployed later.
	TemplateHashByVersion map[string]string `json:"hashes"`
	// SoleRouteName is the name of the VirtualService's only route if the Rollout lists no routes.
	SoleRouteName string `json:"route,omitempty"`
	// UnrecordedResources maps each resource that was not recorded to the reason.
	UnrecordedResources map[string]string `json:"unseen,omitempty"`
	// NoPodsReason explains why the recording contains none of the Rollout's pods. It is empty if the
	// pods were recorded.
	NoPodsReason string `json:"noPods,omitempty"`
	// HarmlessPodLosses describes each time that pods were briefly unavailable without changing the
	// controller's behavior.
	HarmlessPodLosses []string `json:"losses,omitempty"`
	// MovesOverlap is set if a move happened before the controller had scaled the ReplicaSets for
	// the previous one.
	MovesOverlap bool `json:"hasty,omitempty"`
	// StopReason explains why the inferred script ends before the recording does.
	StopReason string `json:"cut,omitempty"`
	// Truncated is set if the recording ends at an arbitrary write, possibly within a reconcile.
	Truncated bool `json:"truncated,omitempty"`
}

// versions returns the initially present versions that take part in the script, oldest first.
func (f *LiveRollout) versions() []string {
	var out []string
	for _, rs := range f.InitialState.ReplicaSets {
		if _, matters := f.TemplateHashByVersion[rs.Version]; matters {
			out = append(out, rs.Version)
		}
	}
	return out
}

// checkUnchanged rejects replicas or routing parameters that contradict the recorded initial state.
func (f *LiveRollout) checkUnchanged(p *Params) error {
	ro := p.UserRollout.RolloutObject()
	routed := ro.Spec.Strategy.Canary != nil && ro.Spec.Strategy.Canary.TrafficRouting != nil
	switch {
	case ro.Spec.Replicas != nil && int(*ro.Spec.Replicas) != p.Replicas:
		return scenario.NewFieldError("replicas",
			"the replica count comes from the Rollout in the cluster (%d); remove the replicas parameter", *ro.Spec.Replicas)
	case routed && (rollouts.Routing(p.Routing) == rollouts.RoutingServices) != (ro.Spec.Strategy.Canary.CanaryService != ""):
		return scenario.NewFieldError("routing",
			"the Rollout in the cluster does not route traffic by %s; remove the routing parameter", p.Routing)
	}
	return nil
}

// podTimings lists the ways in which pods may become ready on a user's cluster, where Reckon does not
// control them. Reports show the simulation with the first one.
var podTimings = []podTiming{{}, {together: true}, {prompt: true}, {late: true}, {together: true, late: true}}

// predictLive returns the prediction for a Rollout on a user's cluster. Reckon does not control pod
// readiness there, so it keeps only the claims that hold however fast pods become ready. Notes list
// the skipped claims with the reason.
func (p *Params) predictLive(version string, limits map[string]float64) judge.Prediction {
	rules, _ := rollouts.RulesFor(version)
	plan := p.planOf(p.simulate(runner.Environment{Rules: rules}, podTiming{}))
	out, not := plan.Predict(limits), skippedClaims{}
	for _, pace := range podTimings[1:] {
		if pace.prompt && slices.ContainsFunc(p.Script, func(m ScriptMove) bool { return m.MakeUnready != nil }) {
			continue
		}
		next := p.planOf(p.simulate(runner.Environment{Rules: rules}, pace)).Predict(limits)
		not.skip(&out, "the result depends on how fast pods become ready", func(claim judge.Claim) bool {
			return !slices.ContainsFunc(next.Claims, func(c judge.Claim) bool {
				return c.ID == claim.ID && reflect.DeepEqual(c.Check, claim.Check)
			})
		})
		for i, g := range next.Guards {
			if g.PredictedWorst != nil && *g.PredictedWorst > *out.Guards[i].PredictedWorst {
				out.Guards[i] = g
			}
		}
	}
	not.skip(&out,
		"the Rollout was changed again before the controller had reacted to the previous change", func(claim judge.Claim) bool {
			return p.LiveRollout.MovesOverlap && (strings.HasPrefix(claim.ID, "size-") || claim.ID == "most-pods")
		})
	for i := range out.Guards { // guards also cover the part of the recording that has no prediction
		out.Guards[i].Window.LastStep = ""
	}
	if len(p.LiveRollout.HarmlessPodLosses) == 0 { // otherwise pods could be unavailable for an unrelated reason
		claims, defs := plan.PredictMaxCanaryWeights()
		out.Claims, out.SeriesDefinitions = append(out.Claims, claims...), append(out.SeriesDefinitions, defs...)
	}
	if n := len(p.Script); p.LiveRollout.Truncated && n > 0 && p.Script[n-1].UntilWeight != nil {
		// The writes that the model expects next may be missing only because the file ends.
		not.skip(&out, "an input file ends while the controller is still working", func(judge.Claim) bool { return true })
	}
	blind := p.LiveRollout.unrecordedSeries(out.SeriesDefinitions)
	for _, reason := range slices.Sorted(maps.Keys(blind)) {
		unrecorded := blind[reason]
		not.skip(&out, reason, func(claim judge.Claim) bool { return unrecorded.HasAny(claim.Check.Series()...) })
		out.Guards = slices.DeleteFunc(out.Guards, func(g judge.Guard) bool {
			isSkipped := unrecorded.Has(g.Series) ||
				outcome.ReadsObjects(g.ID) && p.LiveRollout.UnrecordedResources[recording.ResourceReplicaSets] == reason
			if isSkipped {
				out.SkippedGuards = append(out.SkippedGuards, judge.SkippedGuard{ID: g.ID, Title: g.Title, Reason: reason})
			}
			return isSkipped
		})
	}
	if p.LiveRollout.NoPodsReason != "" && slices.ContainsFunc(out.Guards, func(g judge.Guard) bool {
		return g.ID == routing.GuardNoReadyPodTraffic
	}) {
		out.Notes = append(out.Notes, fmt.Sprintf("the safety check %s is based on the status of ReplicaSets, because %s. "+
			"The status lags behind deleted pods, so the check can miss a short time without any pod",
			routing.GuardNoReadyPodTraffic, p.LiveRollout.NoPodsReason))
	}
	out.Chart.EventMarkSeries = nil // marks come from the controller log, which was not recorded
	out.Chart.Window.LastStep, out.RoutingWindow.LastStep = "", ""
	if p.LiveRollout.StopReason != "" {
		if p.LiveRollout.Truncated { // the guards miss the rest too, so they cannot pass the run without claims
			out.Notes = append(out.Notes, "the result covers only the first part of the recording, because "+p.LiveRollout.StopReason)
		} else {
			moves := len(p.Script.Phases(p.Steps)) // the event that ended the script counts as one more
			out.Coverage = &judge.Coverage{PredictedMoves: moves, TotalMoves: moves + 1, Reason: p.LiveRollout.StopReason}
		}
		// Guards are evaluated on the whole recording, but only its first part was simulated. Do not
		// predict that they stay within their limits.
		for i, g := range out.Guards {
			if !g.IsPredictedUnsafe() || g.ID == outcome.GuardStuck {
				out.Guards[i].PredictedWorst = nil
			}
		}
	}
	if out.Coverage != nil && len(p.Script) > 0 && p.Script[0].Evict != nil { // it only marks the start of the run
		out.LimitTo(judge.Coverage{TotalMoves: 1, Reason: p.LiveRollout.StopReason})
		not = nil
	} else {
		out.Notes = append(p.productionNotes(version, limits), out.Notes...)
	}
	out.Notes = slices.Concat(not.notes(), out.Notes, p.LiveRollout.HarmlessPodLosses, p.UserRollout.Notes,
		[]string{p.LiveRollout.versionLegend()})
	return out
}

// skippedClaims lists the IDs of skipped claims by reason.
type skippedClaims map[string][]string

func (n skippedClaims) skip(p *judge.Prediction, reason string, out func(judge.Claim) bool) {
	p.Claims = slices.DeleteFunc(p.Claims, func(claim judge.Claim) bool {
		if !out(claim) {
			return false
		}
		n[reason] = append(n[reason], claim.ID)
		return true
	})
}

func (n skippedClaims) notes() []string {
	var out []string
	for _, reason := range slices.Sorted(maps.Keys(n)) {
		out = append(out, fmt.Sprintf("skipped checks: %s (%s)", strings.Join(n[reason], ", "), reason))
	}
	return out
}

// unrecordedSeries returns the names of the series that the recording has no data for, grouped by
// reason.
func (f *LiveRollout) unrecordedSeries(defs []series.Definition) map[string]sets.Set[string] {
	out := map[string]sets.Set[string]{}
	add := func(reason, name string) { out[reason] = sets.New(name).Union(out[reason]) }
	for _, d := range defs { // inputs precede the series derived from them
		switch {
		case d.Log != nil:
			add("the controller's log was not recorded", d.Name)
		case d.Sample != nil:
			add("the controller's metrics were not recorded", d.Name)
		case d.Object != nil && f.UnrecordedResources[d.Object.Resource] != "":
			add(f.UnrecordedResources[d.Object.Resource], d.Name)
		case d.Sum != nil && d.Sum.SumWhenNoObjects == nil && f.UnrecordedResources[d.Sum.Resource] != "":
			add(f.UnrecordedResources[d.Sum.Resource], d.Name)
		case d.Derive != nil:
			for reason, names := range out {
				if names.HasAny(d.Derive.Inputs...) {
					add(reason, d.Name)
				}
			}
		}
	}
	return out
}

// versionLegend returns a note that maps version names to pod template hashes.
func (f *LiveRollout) versionLegend() string {
	var out []string
	for _, version := range slices.Sorted(maps.Keys(f.TemplateHashByVersion)) {
		text := version + " is " + f.TemplateHashByVersion[version]
		if i := slices.IndexFunc(f.InitialState.ReplicaSets, func(rs rollouts.ReplicaSet) bool { return rs.Version == version }); i >= 0 {
			text += fmt.Sprintf(" (initially revision %d)", f.InitialState.ReplicaSets[i].Revision)
		}
		out = append(out, text)
	}
	return "pod template hashes: " + strings.Join(out, ", ")
}

// PlanWithoutMoves returns a plan without moves. It describes only the Rollout and its routing objects.
func (p *Params) PlanWithoutMoves() *runner.RolloutPlan {
	plan := &runner.RolloutPlan{UserRollout: p.UserRollout, SoleRouteName: p.LiveRollout.SoleRouteName}
	plan.Spec = p.ModelSpec()
	return plan
}

// IsSettled reports whether the controller would leave the given state unchanged until a user acts.
// It also returns the weight that the canary has reached in that state.
func (p *Params) IsSettled(rules rollouts.ReleaseRules, found rollouts.World) (rest bool, weight int) {
	simulator := rollouts.NewSimulator(rollouts.NewMachineFromState(rules, p.ModelSpec(), found))
	c := &Simulation{simulator: simulator}
	before := simulator.Machine.World()
	simulator.Machine.ReconcileUntilStable(maxModelMoves)
	after := simulator.Machine.World()
	return equalIgnoringStatus(before, after) && !c.readyNextPod() && !c.fireNextTimer(maxWaitSeconds),
		reachedWeight(rollouts.NewMachineFromState(rules, p.ModelSpec(), found))
}

// HasStableReplicaCounts reports whether the controller would leave the ReplicaSet sizes of the given
// state unchanged.
func (p *Params) HasStableReplicaCounts(rules rollouts.ReleaseRules, found rollouts.World) bool {
	m := rollouts.NewMachineFromState(rules, p.ModelSpec(), found)
	m.ReconcileUntilStable(maxModelMoves)
	return slices.EqualFunc(found.ReplicaSets, m.ReplicaSets(),
		func(a, b rollouts.ReplicaSet) bool { return a.SpecReplicas == b.SpecReplicas })
}

// ReactsIdentically reports whether the controller reaches the same state from a and b, which
// differ in pod availability.
func (p *Params) ReactsIdentically(rules rollouts.ReleaseRules, a, b rollouts.World) bool {
	after := func(w rollouts.World) rollouts.World {
		m := rollouts.NewMachineFromState(rules, p.ModelSpec(), w)
		m.ReconcileUntilStable(maxModelMoves)
		out := m.World()
		for i := range out.ReplicaSets {
			out.ReplicaSets[i].Available = 0
		}
		return out
	}
	return equalIgnoringStatus(after(a), after(b))
}

// equalIgnoringStatus compares two states, ignoring the fields that the controller rewrites
// routinely.
func equalIgnoringStatus(a, b rollouts.World) bool {
	for _, w := range []*rollouts.World{&a, &b} {
		w.Phase, w.CanaryService, w.StableService = "", rollouts.Service{}, rollouts.Service{}
		w.Status.Progress, w.Status.Healthy, w.Status.PodCounts = rollouts.ProgressingCondition{}, false, rollouts.StatusPodCounts{}
		for i := range w.ReplicaSets {
			w.ReplicaSets[i].DesiredReplicasAnnotation = nil
		}
	}
	return reflect.DeepEqual(a, b)
}
