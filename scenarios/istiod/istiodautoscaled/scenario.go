// Package istiodautoscaled is the scenario istiod-autoscaled: a push storm makes the
// autoscaler add replicas of istiod, and take them away again.
package istiodautoscaled

import (
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// AutoscaledParams are the scenario's parameters.
type AutoscaledParams struct {
	connections.Fleet
	MaxReplicas int               `json:"maxReplicas" min:"2" max:"40" doc:"most replicas of the autoscaler; the least are those at the begin"`
	Storm       int               `json:"storm" min:"100" max:"1000" doc:"what each replica would use during the storm, in percent of the autoscaler's target; the drill writes it, as pushes of a small fleet use next to nothing"`
	StormFor    scenario.Duration `json:"stormFor" doc:"how long the storm lasts"`
	Stabilize   int               `json:"stabilizationWindowSeconds" min:"-1" max:"3600" unset:"-1" doc:"behavior.scaleDown.stabilizationWindowSeconds; -1 leaves behavior unset, which is 300"`
}

// Steps of the script before and at the stimulus.
const (
	StepMeter     = "stub the metrics API"
	StepAutoscale = "autoscale"
	StepStorm     = "push storm"
)

// AutoscaledScenario is istiod-autoscaled.
type AutoscaledScenario struct{ connections.Base }

var _ scenario.Scenario = AutoscaledScenario{}

func (AutoscaledScenario) Name() string { return "istiod-autoscaled" }

func (AutoscaledScenario) Summary() string {
	return "a push storm scales istiod out and in again: which of the new replicas ever carry a connection?"
}

// Needs: the replicas are processes that follow the size which the autoscaler gives.
func (AutoscaledScenario) Needs(params any) cluster.Capabilities {
	return append(params.(*AutoscaledParams).Fleet.Needs(), cluster.Processes)
}

// Defaults scale three replicas to six, and have connections that are older than the storm.
func (AutoscaledScenario) Defaults() any {
	p := &AutoscaledParams{Fleet: connections.DefaultFleet(3, 300), MaxReplicas: 10, Storm: 200, StormFor: scenario.Duration(20 * time.Second), Stabilize: 5}
	p.ConnectionAge = scenario.Duration(10 * time.Minute)
	p.Watch = scenario.Duration(20 * time.Second)
	return p
}

func (AutoscaledScenario) Check(params any, _ map[string]string) error {
	p := params.(*AutoscaledParams)
	if p.MaxReplicas <= p.Replicas {
		return scenario.Refuse("maxReplicas", "%d are no more than the %d there are at the begin", p.MaxReplicas, p.Replicas)
	}
	if up := p.up(); len(up) < 2 {
		return scenario.Refuse("storm", "%d %% make the autoscaler add nothing", p.Storm)
	} else if least := time.Duration(len(up)+1) * autoscaling.AtMost; p.StormFor.Std() < least {
		return scenario.Refuse("stormFor", "%s may be over before the autoscaler has answered, expected %s or more", p.StormFor, least)
	}
	return p.Fleet.Check()
}

// up are the sizes that the storm leads to, with that at the begin.
func (p *AutoscaledParams) up() []int {
	rules, _ := hpa.RulesFor("newest")
	a := rules.New(hpa.Bounds{Min: p.Replicas, Max: p.MaxReplicas}, hpa.Usage{}, p.Replicas)
	out := []int{p.Replicas}
	for {
		a = a.SyncExternal(p.load(p.Storm), a.Current)
		if a.Current == out[len(out)-1] {
			return out
		}
		out = append(out, a.Current)
	}
}

// most is the greatest size.
func (p *AutoscaledParams) most() int { return slices.Max(p.up()) }

// load is what all replicas use together, each so many percent of its target: the storm is
// the same however many share it.
func (p *AutoscaledParams) load(percent int) hpa.External {
	return autoscaling.External(percent * p.Replicas)
}

// stabilize is how long the autoscaler remembers the storm.
func (p *AutoscaledParams) stabilize() time.Duration {
	if p.Stabilize < 0 {
		return hpa.Stabilization
	}
	return time.Duration(p.Stabilize) * time.Second
}

// lasts is how long it takes until the autoscaler has taken the replicas away again.
func (p *AutoscaledParams) lasts() time.Duration {
	return p.StormFor.Std() + p.stabilize() + autoscaling.SyncPeriod
}

func (AutoscaledScenario) Expected(params any) time.Duration {
	p := params.(*AutoscaledParams)
	const setUp = 20 * time.Second
	return setUp + p.lasts() + p.Fleet.Expected(p.Settled(p.events()))
}

// events are those of the model, after the stimulus.
func (p *AutoscaledParams) events() []connmodel.Event {
	joined := p.most() - p.Replicas
	ready := slices.Repeat([]time.Duration{autoscaling.SyncPeriod/2 + connections.Start}, joined)
	var leaving []int
	for n := range joined {
		leaving = append(leaving, p.Replicas+n)
	}
	return append(connmodel.Ready(ready...), connmodel.Leave(p.lasts(), connections.Departure(connections.SIGTERM), leaving...)...)
}
