package rollout

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
)

// WithScript returns a copy of p with a different script.
func (p *Params) WithScript(script Script) *Params {
	out := *p
	out.Script = script
	return &out
}

// WithReplicas returns a copy of p with a different replica count. It assumes that a live Rollout
// is fully promoted and idle.
func (p *Params) WithReplicas(replicas int) *Params {
	out := *p
	if out.Replicas = replicas; p.Live == nil {
		return &out
	}
	found := *p.Live
	found.World.Sets = slices.Clone(found.World.Sets)
	for i := range found.World.Sets {
		if rs := &found.World.Sets[i]; rs.Size == p.Replicas && p.Replicas > 0 {
			rs.Size, rs.Created, rs.Available, rs.Desired = replicas, replicas, replicas, &replicas
			found.World.Status.Counts = rollouts.Counts{Replicas: replicas, Updated: replicas, Available: replicas}
		}
	}
	out.Live = &found
	return &out
}

// PredictGuards returns the guards with the worst values that the model predicts for the script.
func (p *Params) PredictGuards(version string, limits map[string]float64) ([]judge.Guard, error) {
	scriptOnly := *p
	if p.Live != nil { // events recorded after the last move do not matter here
		scriptOnly.Live = new(*p.Live)
		scriptOnly.Live.StopReason = ""
	}
	out, err := scriptOnly.predict(scenario.Input{Versions: map[string]string{scenario.ArgoRollouts: version},
		Guards: limits})
	return out.Guards, err
}

// CurrentGuards returns the guards with their values in the initial state.
func (p *Params) CurrentGuards(rules rollouts.Rules, limits map[string]float64) []judge.Guard {
	return p.planOf(p.WithScript(nil).simulate(rules, podTiming{})).PredictGuards(limits)
}

// PhaseTiming is the predicted timing of one script phase.
type PhaseTiming struct {
	// Seconds is the time spent in pauses and scale-down delays. It excludes pod start-up.
	Seconds int
	// Idle reports that no update is in progress when the phase starts.
	Idle bool
}

// Timings returns the predicted timing of each script phase.
func (p *Params) Timings(version string) []PhaseTiming {
	rules, _ := rollouts.RulesFor(version)
	c := p.WithScript(nil).simulate(rules, podTiming{})
	var out []PhaseTiming
	for _, phase := range p.Script.Phases() {
		start, status := c.Machine().World().Now, c.Machine().Status()
		if c.ApplyMove(phase.Move); !phase.SkipWait {
			c.Advance(phase.Until)
		}
		out = append(out, PhaseTiming{Seconds: c.Machine().World().Now - start, Idle: status.Stable == status.Current})
	}
	return out
}

// InterruptedState is the state in which the Rollout settles if the script stops after a given
// move.
type InterruptedState struct {
	// Move is the last move that was applied before the interruption.
	Move            ScriptMove
	Stable, Desired string
	Weight          int
	Aborted         bool
	// Guards holds the guard values in the settled state.
	Guards []judge.Guard
}

// InterruptedStates returns the settled state after each move of the script, skipping "until"
// entries.
func (p *Params) InterruptedStates(version string, limits map[string]float64) []InterruptedState {
	rules, _ := rollouts.RulesFor(version)
	var out []InterruptedState
	for i, move := range p.Script {
		if move.Until != nil {
			continue
		}
		c := p.WithScript(p.Script[:i+1]).simulate(rules, podTiming{})
		after := p.WithScript(nil)
		after.Replicas, after.Steps = c.Machine().Spec().Replicas, c.steps
		after.Live = &LiveRollout{World: c.Machine().World(), Hashes: map[string]string{}, Route: p.Live.Route}
		for _, rs := range after.Live.World.Sets {
			after.Live.Hashes[rs.Version] = p.Live.Hashes[rs.Version]
		}
		status := c.Machine().Status()
		out = append(out, InterruptedState{
			Move: move, Stable: status.Stable, Desired: status.Current, Weight: reachedWeight(c.Machine()),
			Aborted: status.Abort, Guards: after.CurrentGuards(rules, limits),
		})
	}
	return out
}
