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
	live := p.LiveRollout
	rules, _ := rollouts.RulesFor(version)
	on := runner.Environment{Rules: rules}
	plan := p.planOf(p.simulate(on, podTimings[0]))
	out := plan.Predict(limits)
	others := p.predictOtherTimings(on, limits)

	skipped := skippedClaims{}
	claims := skipped.filter(out.Claims, live.timingExclusions(others))
	if len(live.HarmlessPodLosses) == 0 { // otherwise pods could be unavailable for an unrelated reason
		peaks, definitions := plan.PredictMaxCanaryWeights()
		claims = append(claims, peaks...)
		out.SeriesDefinitions = append(out.SeriesDefinitions, definitions...)
	}
	unrecorded := live.unrecordedSeries(out.SeriesDefinitions)
	out.Claims = skipped.filter(claims, p.recordingExclusions(unrecorded))

	guards, skippedGuards := live.splitGuards(live.worstGuards(out.Guards, others), unrecorded)
	out.Guards = guards
	out.SkippedGuards = append(out.SkippedGuards, skippedGuards...)

	for i := range out.KeySeries { // the values depend on how fast pods become ready
		out.KeySeries[i].Predicted = nil
	}
	out.Chart.EventMarkSeries = nil // marks come from the controller log, which was not recorded
	out.Chart.Window.LastStep, out.RoutingWindow.LastStep = "", ""
	out.Coverage = p.liveCoverage()

	notes := slices.Concat(out.Notes, live.limitationNotes(guards), live.HarmlessPodLosses, p.UserRollout.Notes,
		[]string{live.versionLegend()})
	if out.Coverage != nil && len(p.Script) > 0 && p.Script[0].Evict != nil { // it only marks the start of the run
		out.LimitTo(judge.Coverage{TotalMoves: 1, Reason: live.StopReason})
		out.Notes = notes
		return out
	}
	out.Notes = slices.Concat(skipped.notes(), p.productionNotes(version, limits), notes)
	return out
}

// predictOtherTimings returns a prediction for each of podTimings after the first that suits the script.
func (p *Params) predictOtherTimings(on runner.Environment, limits map[string]float64) []judge.Prediction {
	losesPods := slices.ContainsFunc(p.Script, func(m ScriptMove) bool { return m.MakeUnready != nil })
	var out []judge.Prediction
	for _, timing := range podTimings[1:] {
		if !timing.prompt || !losesPods {
			out = append(out, p.planOf(p.simulate(on, timing)).Predict(limits))
		}
	}
	return out
}

// An exclusion is a reason why some claims cannot be checked.
type exclusion struct {
	reason    string
	appliesTo func(judge.Claim) bool
}

// timingExclusions excludes the claims that depend on when pods became ready or moves were made. others
// holds the predictions for the other pod timings.
func (f *LiveRollout) timingExclusions(others []judge.Prediction) []exclusion {
	var out []exclusion
	for _, other := range others {
		out = append(out, exclusion{"the result depends on how fast pods become ready", func(claim judge.Claim) bool {
			return !slices.ContainsFunc(other.Claims, func(c judge.Claim) bool {
				return c.ID == claim.ID && reflect.DeepEqual(c.Check, claim.Check)
			})
		}})
	}
	if f.MovesOverlap {
		out = append(out, exclusion{"the Rollout was changed again before the controller had reacted to the previous change",
			func(claim judge.Claim) bool { return strings.HasPrefix(claim.ID, "size-") || claim.ID == "most-pods" }})
	}
	return out
}

// recordingExclusions excludes the claims that the recording has no data for. unrecorded is the result
// of unrecordedSeries.
func (p *Params) recordingExclusions(unrecorded map[string]sets.Set[string]) []exclusion {
	var out []exclusion
	if n := len(p.Script); p.LiveRollout.Truncated && n > 0 && p.Script[n-1].UntilWeight != nil {
		// The writes that the model expects next may be missing only because the file ends.
		out = append(out, exclusion{"an input file ends while the controller is still working", func(judge.Claim) bool { return true }})
	}
	for _, reason := range slices.Sorted(maps.Keys(unrecorded)) {
		out = append(out, exclusion{reason, func(claim judge.Claim) bool { return unrecorded[reason].HasAny(claim.Check.Series()...) }})
	}
	return out
}

// worstGuards returns each guard as the pod timing with its worst value predicts it. The guards cover the
// whole recording, including any part that has no prediction.
func (f *LiveRollout) worstGuards(guards []judge.Guard, others []judge.Prediction) []judge.Guard {
	out := slices.Clone(guards)
	for _, other := range others {
		for i, g := range other.Guards {
			if g.PredictedWorst != nil && *g.PredictedWorst > *out[i].PredictedWorst {
				out[i] = g
			}
		}
	}
	for i, g := range out {
		out[i].Window.LastStep = ""
		// If only the first part was simulated, do not predict that a guard stays within its limit.
		if f.StopReason != "" && (!g.IsPredictedUnsafe() || g.ID == outcome.GuardStuck) {
			out[i].PredictedWorst = nil
		}
	}
	return out
}

// splitGuards separates the guards that the recording can answer from those that it has no data for.
// unrecorded is the result of unrecordedSeries.
func (f *LiveRollout) splitGuards(guards []judge.Guard, unrecorded map[string]sets.Set[string]) ([]judge.Guard, []judge.SkippedGuard) {
	var skipped []judge.SkippedGuard
	for _, reason := range slices.Sorted(maps.Keys(unrecorded)) {
		var blind []judge.Guard
		blind, guards = partition(guards, func(g judge.Guard) bool {
			return unrecorded[reason].Has(g.Series) ||
				outcome.ReadsObjects(g.ID) && f.UnrecordedResources[recording.ResourceReplicaSets] == reason
		})
		for _, g := range blind {
			skipped = append(skipped, judge.SkippedGuard{ID: g.ID, Title: g.Title, Reason: reason})
		}
	}
	return guards, skipped
}

// liveCoverage returns how much of the recording the inferred script covers, or nil if it covers all. It is
// also nil for a truncated recording: the guards miss the rest too, so they cannot pass the run without claims.
func (p *Params) liveCoverage() *judge.Coverage {
	if p.LiveRollout.StopReason == "" || p.LiveRollout.Truncated {
		return nil
	}
	moves := len(p.Script.Phases(p.Steps)) // the event that ended the script counts as one more
	return &judge.Coverage{PredictedMoves: moves, TotalMoves: moves + 1, Reason: p.LiveRollout.StopReason}
}

// limitationNotes explains what the result, which includes guards, can miss.
func (f *LiveRollout) limitationNotes(guards []judge.Guard) []string {
	var out []string
	if f.NoPodsReason != "" && slices.ContainsFunc(guards, func(g judge.Guard) bool { return g.ID == routing.GuardNoReadyPodTraffic }) {
		out = append(out, fmt.Sprintf("the check for traffic with no ready pod is based on the status of ReplicaSets, because %s. "+
			"The status lags behind deleted pods, so the check can miss a short time without any pod",
			f.NoPodsReason))
	}
	if f.StopReason != "" && f.Truncated {
		out = append(out, "the result covers only the first part of the recording, because "+f.StopReason)
	}
	return out
}

// partition returns the items that match, and the rest. rest is nil only if items is, because JSON tells
// an empty list from none.
func partition[T any](items []T, matches func(T) bool) (matching, rest []T) {
	rest = items[:0:0]
	for _, item := range items {
		if matches(item) {
			matching = append(matching, item)
		} else {
			rest = append(rest, item)
		}
	}
	return matching, rest
}

// skippedClaims lists the titles of skipped claims by reason.
type skippedClaims map[string][]string

// filter returns the claims to which no exclusion applies. It lists each other claim under the first that does.
func (n skippedClaims) filter(claims []judge.Claim, exclusions []exclusion) []judge.Claim {
	for _, e := range exclusions {
		var excluded []judge.Claim
		excluded, claims = partition(claims, e.appliesTo)
		for _, claim := range excluded {
			n[e.reason] = append(n[e.reason], claim.Title)
		}
	}
	return claims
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
