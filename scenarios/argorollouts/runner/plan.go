// Package runner predicts and executes all Rollout scenarios.
//
// A scenario is a list of moves, which are first simulated on the controller model. The claims,
// guards, chart and table are derived from the resulting trace. On a cluster, the Executor applies
// each move once the real controller has reached the state that the model predicts for the previous
// one.
package runner

import (
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// RolloutPlan is a scenario simulated with specific parameters on one Argo Rollouts release. It is
// the source of both the prediction and the moves to apply to a cluster.
type Plan struct {
	rollouts.Play
	// Versions lists the workload versions in the order of their first deployment.
	Versions []string
	// Quiet is how long nothing may change after the last move.
	Quiet time.Duration
	// Ramp is the interval between pods becoming ready in a simulation made with rollouts.Ramped.
	// It is 0 otherwise.
	Ramp time.Duration
	// AddClaims adds claims and the series they need to the prediction. If it is nil, the
	// prediction uses TraceClaims.
	Ask func(*judge.Prediction)
	// Guards lists the guards that are evaluated by default.
	Guards Guards
	Notes  []string
	// NoOpMoves counts the script's moves that have nothing to act on.
	InVain int
	// ValidationErr is set if the simulation shows that the parameters cannot be run.
	Refused error

	// App configures the application on clusters with real pods.
	App driver.App
	// UserRollout, if set, replaces the built-in Rollout.
	Own *rolloutspec.Subject
	// Hashes maps each version to its pod template hash. It is set for a Rollout that already
	// existed on a cluster, whose pods have no Reckon version label.
	Hashes map[string]string
	// OnlyRoute is the name of the VirtualService's route if the Rollout lists no routes.
	OnlyRoute string

	named *names
}

// V1, V2 and V3 are versions of the workload.
const (
	V1 = rollouts.V1
	V2 = rollouts.V2
	V3 = rollouts.V3
)

// Names of the script steps that run in addition to the simulated phases.
const (
	StepSetUp = "set-up"
	StepRest  = "come to rest"
	StepQuiet = "quiet"
)

// NewPlan returns the plan of a simulated script.
func NewPlan(play rollouts.Play, quiet scenario.Duration) *Plan {
	p := &Plan{Play: play, Quiet: quiet.Std(), Guards: usual}
	for stop := range p.all {
		if stop.Move.Act == rollouts.ActDeploy && !slices.Contains(p.Versions, stop.Move.Version) {
			p.Versions = append(p.Versions, stop.Move.Version)
		}
	}
	return p
}

// allStops yields the simulated state after each move of the set-up and of the drill.
func (p *Plan) all(yield func(*rollouts.Stop) bool) {
	for _, stops := range [][]rollouts.Stop{p.SetUp, p.Stops} {
		for i := range stops {
			if !yield(&stops[i]) {
				return
			}
		}
	}
}

// DrillWindow returns the part of the run that claims cover: everything after the set-up.
func (p *Plan) Drilled() series.Window {
	if len(p.Stops) == 0 {
		return During(StepQuiet)
	}
	return series.Window{From: p.Stops[0].Title, To: StepQuiet}
}

// StepWindow returns the time window of a single script step.
func During(step string) series.Window { return series.Window{From: step, To: step} }

// versionNumber returns the number that represents version in a series: 1 for v1, and 0 for an
// empty or unknown version.
func (p *Plan) number(version string) int { return slices.Index(p.Versions, version) + 1 }

func (p *Plan) blueGreen() bool { return p.Spec.BlueGreen != nil }

// IsBasicCanary reports whether the Rollout is a canary without traffic routing, where pod counts
// decide the traffic split.
func (p *Plan) Basic() bool { return !p.blueGreen() && p.Spec.Routing == rollouts.RoutingNone }

// RoutesBySubsets reports whether traffic is routed by the subsets of a DestinationRule.
func (p *Plan) BySubsets() bool { return p.Spec.Routing == rollouts.RoutingSubsets }

// targets returns the versions that the canary and stable Services, or subsets, select in row r.
func (p *Plan) targets(r *rollouts.Row) rollouts.Subsets {
	if p.BySubsets() {
		return r.Subsets
	}
	return rollouts.Subsets{Canary: r.CanaryService, Stable: r.StableService}
}

// usesHeaderRoute reports whether any step creates or removes a managed header route.
func (p *Plan) header() bool {
	return slices.ContainsFunc(p.Spec.Steps, func(s rollouts.Step) bool { return s.Header != "" })
}

// EstimateDuration returns how long the script should take: the waits that it contains, plus time
// for the controller to reconcile and settle after each move.
func (p *Plan) Expected() time.Duration {
	const beginAndEnd, pod, move = 6 * time.Second, 400 * time.Millisecond, 900 * time.Millisecond
	d, title := beginAndEnd+p.Quiet-p.Ramp, "" // the pods of v1 become ready together
	for stop := range p.all {
		d += p.lasts(stop.Move)
		if stop.Title != title {
			d, title = d+move, stop.Title
		} else if p.Ramp == 0 {
			d += pod
		}
	}
	return d
}

// moveDuration returns how long mv takes, excluding the controller's reaction.
func (p *Plan) lasts(mv rollouts.Move) time.Duration {
	switch mv.Act {
	case rollouts.ActElapse:
		return time.Duration(mv.Count) * time.Second
	case rollouts.ActReady:
		return p.Ramp
	}
	return 0
}

// CheckSettles returns an error if the simulated controller never reaches a steady state after some
// move, or if the set-up does not end fully promoted.
func (p *Plan) Rests(version string) error {
	for stop := range p.all {
		if stop.Row.Pass < 0 {
			return scenario.Refuse("course", "by the model, Argo Rollouts %s does not come to rest after: %s", version, stop.Move)
		}
	}
	if p.Start.Stable != p.Start.Current {
		return scenario.Refuse("course", "the set-up does not end on Argo Rollouts %s: %s is not promoted", version, p.Start.Current)
	}
	return nil
}

// CheckMinPods rejects a minPodsPerReplicaSet with which the release never marks the Rollout
// healthy.
func (on Setting) CheckMinPods(minPods, replicas int) error {
	if minPods > replicas && replicas > 0 && !on.Rules.MinPodsCappedToReplicas {
		return scenario.Refuse("minPodsPerReplicaSet", "%d is more than the %d replicas: Argo Rollouts %s never calls such a Rollout healthy (v1.10 and later do)", minPods, replicas, on.Version)
	}
	return nil
}

// NilIfNegative converts a parameter to an optional spec field, where -1 means unset.
func Set(n int) *int {
	if n < 0 {
		return nil
	}
	return &n
}
