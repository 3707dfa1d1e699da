package rollout

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
)

// WithScript returns a copy of p with a different script.
func (p *Params) On(script Script) *Params {
	out := *p
	out.Script = script
	return &out
}

// WithReplicas returns a copy of p with a different replica count. It assumes that a live Rollout
// is fully promoted and idle.
func (p *Params) Scaled(replicas int) *Params {
	out := *p
	if out.Replicas = replicas; p.Found == nil {
		return &out
	}
	found := *p.Found
	found.World.Sets = slices.Clone(found.World.Sets)
	for i := range found.World.Sets {
		if rs := &found.World.Sets[i]; rs.Size == p.Replicas && p.Replicas > 0 {
			rs.Size, rs.Created, rs.Available, rs.Desired = replicas, replicas, replicas, &replicas
			found.World.Status.Counts = rollouts.Counts{Replicas: replicas, Updated: replicas, Available: replicas}
		}
	}
	out.Found = &found
	return &out
}

// PredictGuards returns the guards with the worst values that the model predicts for the script.
func (p *Params) Worst(version string, limits map[string]float64) ([]judge.Guard, error) {
	scriptOnly := *p
	if p.Found != nil { // what a recording holds after the script does not matter here
		scriptOnly.Found = new(*p.Found)
		scriptOnly.Found.Cut = ""
	}
	out, err := Scenario{}.Predict(scenario.Input{Params: &scriptOnly, Versions: map[string]string{scenario.ArgoRollouts: version}, Guards: limits})
	return out.Guards, err
}

// CurrentGuards returns the guards with their values in the initial state.
func (p *Params) Now(rules rollouts.Rules, limits map[string]float64) []judge.Guard {
	return p.planOf(p.On(nil).course(rules, pace{})).Guarded(limits)
}

// PhaseTiming is the predicted timing of one script phase.
type Timing struct {
	// Seconds is the time spent in pauses and scale-down delays. It excludes pod start-up.
	Seconds int
	// Idle reports that no update is in progress when the phase starts.
	Idle bool
}

// Timings returns the predicted timing of each script phase.
func (p *Params) Timings(version string) []Timing {
	rules, _ := rollouts.RulesFor(version)
	c := p.On(nil).course(rules, pace{})
	var out []Timing
	for _, leg := range p.Script.Legs() {
		start, status := c.Machine().World().Now, c.Machine().Status()
		if c.Take(leg.Move); !leg.Hurried {
			c.Follow(leg.Until)
		}
		out = append(out, Timing{Seconds: c.Machine().World().Now - start, Idle: status.Stable == status.Current})
	}
	return out
}

// InterruptedState is the state in which the Rollout settles if the script stops after a given
// move.
type Left struct {
	// Move is the last move that was applied.
	Move           Move
	Stable, Wanted string
	Weight         int
	Aborted        bool
	// Guards holds the guard values in the settled state.
	Guards []judge.Guard
}

// InterruptedStates returns the settled state after each move of the script, skipping "until"
// entries.
func (p *Params) Lefts(version string, limits map[string]float64) []Left {
	rules, _ := rollouts.RulesFor(version)
	var out []Left
	for i, move := range p.Script {
		if move.Until != nil {
			continue
		}
		c := p.On(p.Script[:i+1]).course(rules, pace{})
		after := p.On(nil)
		after.Replicas, after.Steps = c.Machine().Spec().Replicas, c.steps
		after.Found = &Found{World: c.Machine().World(), Hashes: map[string]string{}, Route: p.Found.Route}
		for _, rs := range after.Found.World.Sets {
			after.Found.Hashes[rs.Version] = p.Found.Hashes[rs.Version]
		}
		status := c.Machine().Status()
		out = append(out, Left{
			Move: move, Stable: status.Stable, Wanted: status.Current, Weight: reached(c.Machine()), Aborted: status.Abort, Guards: after.Now(rules, limits),
		})
	}
	return out
}
