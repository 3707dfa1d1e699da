package rollout

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
)

// On are the parameters with another script for the same Rollout, which was found.
func (p *Params) On(script Script) *Params {
	out := *p
	out.Script = script
	return &out
}

// Scaled are the parameters as if the Rollout had so many replicas. One that was found is at rest.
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

// Worst are the guards with the worst that the model predicts of the script.
func (p *Params) Worst(version string, limits map[string]float64) ([]judge.Guard, error) {
	scriptOnly := *p
	if p.Found != nil { // what a recording holds after the script does not matter here
		scriptOnly.Found = new(*p.Found)
		scriptOnly.Found.Cut = ""
	}
	out, err := Scenario{}.Predict(scenario.Input{Params: &scriptOnly, Versions: map[string]string{scenario.ArgoRollouts: version}, Guards: limits})
	return out.Guards, err
}

// Now are the guards with their values as the Rollout was found.
func (p *Params) Now(rules rollouts.Rules, limits map[string]float64) []judge.Guard {
	return p.planOf(p.On(nil).course(rules, pace{})).Guarded(limits)
}

// A Timing is the prediction for one of the script's Legs.
type Timing struct {
	// Seconds is the time spent in pauses and scale-down delays. It excludes pod start-up.
	Seconds int
	// Idle reports that no update is in progress when the leg starts.
	Idle bool
}

// Timings returns a prediction for each of the script's Legs.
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

// A Left is where the Rollout comes to rest if nobody makes the moves that follow on one.
type Left struct {
	// Move is the last one that is made.
	Move           Move
	Stable, Wanted string
	Weight         int
	Aborted        bool
	// Guards have their values at rest.
	Guards []judge.Guard
}

// Lefts are one for each move of the script; what is waited for is none.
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
