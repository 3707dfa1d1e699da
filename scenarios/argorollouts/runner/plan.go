// Package runner is the stage of all scenarios about a Rollout. A scenario is a list of moves,
// which the model plays first. The script makes each of them when the controller is where the
// model says that it comes to rest after the one before; claims, guards, chart and table are
// read off the model's trace.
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

// A Plan is what a scenario makes of its parameters on a release.
type Plan struct {
	rollouts.Play
	// Versions are those that the moves deploy, in the order of their first deployment.
	Versions []string
	// Quiet is how long nothing may change at the end.
	Quiet time.Duration
	// Ramp is the time from one pod that becomes ready to the next, in a play that is
	// rollouts.Ramped; 0 in others.
	Ramp time.Duration
	// Ask adds claims, and whatever else they need, to the answer key; nil: those of Traced.
	Ask func(*judge.Prediction)
	// Guards are those that nobody has to ask for.
	Guards Guards
	Notes  []string
	// InVain is how many moves of a script find nothing to act on.
	InVain int
	// Refused is why the course that the parameters take is none to run.
	Refused error

	// App is the program in the pods, where those are real.
	App driver.App
	// Own is somebody's own Rollout in the place of the drill's.
	Own *rolloutspec.Subject
	// Hashes are those of the versions' templates where the Rollout was found on a cluster, so
	// that no label of ours tells them apart.
	Hashes map[string]string
	// OnlyRoute is the name of the VirtualService's route where the Rollout names none.
	OnlyRoute string

	named *names
}

// V1, V2 and V3 are versions of the workload.
const (
	V1 = rollouts.V1
	V2 = rollouts.V2
	V3 = rollouts.V3
)

// Steps of the script beside the legs.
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

// all are the stops of set-up and drill.
func (p *Plan) all(yield func(*rollouts.Stop) bool) {
	for _, stops := range [][]rollouts.Stop{p.SetUp, p.Stops} {
		for i := range stops {
			if !yield(&stops[i]) {
				return
			}
		}
	}
}

// Drilled is the part of the run that claims speak of.
func (p *Plan) Drilled() series.Window {
	if len(p.Stops) == 0 {
		return During(StepQuiet)
	}
	return series.Window{From: p.Stops[0].Title, To: StepQuiet}
}

// During is the time of one step.
func During(step string) series.Window { return series.Window{From: step, To: step} }

// number of a version, as series have it: 1 for v1; 0 for none and for one that the plan
// does not know.
func (p *Plan) number(version string) int { return slices.Index(p.Versions, version) + 1 }

func (p *Plan) blueGreen() bool { return p.Spec.BlueGreen != nil }

// Basic says that it is a canary without traffic routing: its pods are the weights.
func (p *Plan) Basic() bool { return !p.blueGreen() && p.Spec.Routing == rollouts.RoutingNone }

// BySubsets says whether traffic is routed by the subsets of a DestinationRule.
func (p *Plan) BySubsets() bool { return p.Spec.Routing == rollouts.RoutingSubsets }

// targets are the versions that the canary's and the stable Service or subset lead to.
func (p *Plan) targets(r *rollouts.Row) rollouts.Subsets {
	if p.BySubsets() {
		return r.Subsets
	}
	return rollouts.Subsets{Canary: r.CanaryService, Stable: r.StableService}
}

// header says whether a step makes or removes a managed route.
func (p *Plan) header() bool {
	return slices.ContainsFunc(p.Spec.Steps, func(s rollouts.Step) bool { return s.Header != "" })
}

// Expected is how long the script takes: each move some passes and a while in which the
// Rollout is at rest, and the times that have to pass.
func (p *Plan) Expected() time.Duration {
	const beginAndEnd, pod, move = 6 * time.Second, 400 * time.Millisecond, 900 * time.Millisecond
	d, title := beginAndEnd+p.Quiet-p.Ramp, "" // the pods of v1 come together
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

// lasts is how long a move takes by itself.
func (p *Plan) lasts(mv rollouts.Move) time.Duration {
	switch mv.Act {
	case rollouts.ActElapse:
		return time.Duration(mv.Count) * time.Second
	case rollouts.ActReady:
		return p.Ramp
	}
	return 0
}

// Rests refuses a plan whose set-up does not end with a promotion, or that leaves the
// controller no rest.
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

// CheckMinPods refuses a floor with which a release never brings the Rollout up.
func (on Setting) CheckMinPods(minPods, replicas int) error {
	if minPods > replicas && replicas > 0 && !on.Rules.MinPodsCappedToReplicas {
		return scenario.Refuse("minPodsPerReplicaSet", "%d is more than the %d replicas: Argo Rollouts %s never calls such a Rollout healthy (v1.10 and later do)", minPods, replicas, on.Version)
	}
	return nil
}

// Set is a parameter as a spec has it, nil where it is -1.
func Set(n int) *int {
	if n < 0 {
		return nil
	}
	return &n
}
