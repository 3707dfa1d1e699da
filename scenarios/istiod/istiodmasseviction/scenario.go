// Package istiodmasseviction is the scenario istiod-mass-eviction: most replicas of
// istiod go at once, and others come in their place. Their connections gather on the
// survivors, and stay there.
package istiodmasseviction

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/istiod/connections"
)

// How replicas are taken away.
const (
	HowKill      = "kill"
	HowTerminate = "terminate"
	HowEvict     = "evict"
	HowStop      = "stop"
)

// MassEvictionParams are the scenario's parameters.
type MassEvictionParams struct {
	connections.Fleet
	Evict         int               `json:"evict" min:"1" max:"40" doc:"how many replicas go at once, the oldest first"`
	How           string            `json:"how" enum:"kill,terminate,evict,stop" doc:"kill: SIGKILL, or of a pod a deletion without grace; terminate: SIGTERM, or a deletion; evict: the Eviction API, which a PodDisruptionBudget may refuse (of a process: SIGTERM); stop: SIGSTOP, as if the node were gone, of processes only"`
	ReplacedAfter scenario.Duration `json:"replacedAfter" max:"6h" doc:"how long after that others are started in their place, which a Deployment's pods are at once"`
}

// StepEvict is the stimulus.
const StepEvict = "evict istiod"

// MassEvictionScenario is istiod-mass-eviction.
type MassEvictionScenario struct{ connections.Base }

var _ scenario.Scenario = MassEvictionScenario{}

func (MassEvictionScenario) Name() string { return "istiod-mass-eviction" }

func (MassEvictionScenario) Summary() string {
	return "take most replicas of istiod away at once: how uneven do the connections get, for how long, and who is without a control plane?"
}

// Needs hands on processes for what nobody can ask of a Deployment.
func (MassEvictionScenario) Needs(params any) cluster.Capabilities {
	p := params.(*MassEvictionParams)
	needs := p.Fleet.Needs()
	if p.How == HowStop || p.ReplacedAfter > 0 {
		needs = append(needs, cluster.Processes)
	}
	return needs
}

func (MassEvictionScenario) Defaults() any {
	return &MassEvictionParams{Fleet: connections.DefaultFleet(8, 400), Evict: 6, How: HowKill}
}

func (MassEvictionScenario) Check(params any, _ map[string]string) error {
	p := params.(*MassEvictionParams)
	if p.Evict > p.Replicas {
		return scenario.Refuse("evict", "%d of %d replicas: there are not so many", p.Evict, p.Replicas)
	}
	return p.Fleet.Check()
}

func (MassEvictionScenario) Expected(params any) time.Duration {
	p := params.(*MassEvictionParams)
	return p.ReplacedAfter.Std() + p.Fleet.Expected(p.Settled(p.events()))
}

// events are those of the model, after the stimulus.
func (p *MassEvictionParams) events() []connmodel.Event {
	ready := slices.Repeat([]time.Duration{p.ReplacedAfter.Std() + connections.Start}, p.Evict)
	return append(connmodel.Leave(0, p.departure(), connmodel.First(p.Evict)...), connmodel.Ready(ready...)...)
}

func (p *MassEvictionParams) departure() connmodel.Departure {
	switch p.How {
	case HowKill:
		return connections.Departure(connections.SIGKILL)
	case HowStop:
		return connections.Departure(connections.SIGSTOP)
	}
	return connections.Departure(connections.SIGTERM)
}

// Script evicts the oldest replicas and waits for others.
func (MassEvictionScenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	p := params.(*MassEvictionParams)
	return p.Fleet.Script(ctx, st, connections.Stimulus{
		Step: StepEvict, Replicas: p.Replicas, Settled: p.Settled(p.events()),
		Do: func(ctx context.Context, st *driver.Stage) error { return p.evict(ctx, st) },
	})
}

func (p *MassEvictionParams) evict(ctx context.Context, st *driver.Stage) error {
	victims := st.ControlPlane.Replicas()
	if len(victims) < p.Evict {
		return fmt.Errorf("%d replicas of istiod are there, %d are to be taken away", len(victims), p.Evict)
	}
	_, err := st.ControlPlane.Evict(ctx, victims[:p.Evict], component.Eviction{By: p.by(st.On), ReplacedAfter: p.ReplacedAfter.Std()})
	if errors.Is(err, context.Canceled) {
		return context.Cause(ctx)
	}
	return err
}

// by is the way that fits what istiod runs as.
func (p *MassEvictionParams) by(on cluster.Capabilities) string {
	if on.Has(cluster.Kubelet) {
		return map[string]string{HowKill: connections.Force, HowTerminate: connections.Delete, HowEvict: connections.Eviction}[p.How]
	}
	return map[string]string{HowKill: connections.SIGKILL, HowTerminate: connections.SIGTERM, HowEvict: connections.SIGTERM, HowStop: connections.SIGSTOP}[p.How]
}
