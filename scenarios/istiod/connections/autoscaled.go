package connections

import (
	"slices"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// AutoscaledParams are the parameters of istiod-autoscaled.
type AutoscaledParams struct {
	MeshParams
	MaxReplicas                int               `json:"maxReplicas" min:"2" max:"40" doc:"maxReplicas of the HPA; its minReplicas is the replicas parameter"`
	StormLoadPercent           int               `json:"storm" min:"100" max:"1000" doc:"simulated load per replica during the push storm, in percent of the HPA's target"`
	StormDuration              scenario.Duration `json:"stormFor" doc:"duration of the push storm"`
	StabilizationWindowSeconds int               `json:"stabilizationWindowSeconds" min:"-1" max:"3600" unset:"-1" doc:"the HPA's scale-down stabilization window; -1 leaves it unset (300 s)"`
}

// AutoscaledScenario defines istiod-autoscaled: a push storm makes the HPA add istiod replicas
// and then remove them again.
var AutoscaledScenario = scenario.Definition[*AutoscaledParams]{
	Name:    "istiod-autoscaled",
	Summary: "an HPA scales istiod out and in during a push storm: do the added replicas get any connections?",

	Guards:               GuardDescriptions(),
	Defaults:             defaultAutoscaledParams,
	RequiredCapabilities: (*AutoscaledParams).needs,
	Components:           scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.Istiod}),
	Check:                (*AutoscaledParams).validate,
	Predict:              (*AutoscaledParams).predict,
	Script:               (*AutoscaledParams).runScript,
	ExpectedDuration:     (*AutoscaledParams).expectedDuration,
}

// needs returns the required cluster capabilities. istiod must run as local processes, because the
// script starts and stops them to follow the HPA.
func (p *AutoscaledParams) needs() cluster.Capabilities {
	return append(p.MeshParams.needs(), cluster.CapabilityIstiodProcesses)
}

// defaultAutoscaledParams returns parameters that scale from three replicas to six, with
// connections that outlast the storm.
func defaultAutoscaledParams() *AutoscaledParams {
	p := &AutoscaledParams{MeshParams: defaultMeshParams(3, 300), MaxReplicas: 10, StormLoadPercent: 200,
		StormDuration: scenario.Duration(20 * time.Second), StabilizationWindowSeconds: 5}
	p.ConnectionAge = scenario.Duration(10 * time.Minute)
	p.WatchDuration = scenario.Duration(20 * time.Second)
	return p
}

func (p *AutoscaledParams) validate(map[string]string) error {
	if p.MaxReplicas <= p.Replicas {
		return scenario.NewFieldError("maxReplicas",
			"the HPA cannot scale out: its maximum (%d) must be higher than the replicas parameter (%d)", p.MaxReplicas, p.Replicas)
	}
	if up := p.scaleUpSizes(); len(up) < 2 {
		return scenario.NewFieldError("storm", "a load of %d %% is too low for the HPA to add replicas; raise it", p.StormLoadPercent)
	} else if lower := time.Duration(len(up)+1) * autoscaling.MaxSyncInterval; p.StormDuration.AsTimeDuration() < lower {
		return scenario.NewFieldError("stormFor", "a load spike of %s may end before the HPA reacts; use at least %s",
			p.StormDuration, lower)
	}
	return p.MeshParams.validateMesh()
}

// scaleUpSizes returns the replica counts that the HPA sets during the storm, starting with the
// initial one.
func (p *AutoscaledParams) scaleUpSizes() []int {
	rules, _ := hpa.RulesFor("newest")
	a := rules.NewAutoscaler(hpa.ReplicaBounds{Min: p.Replicas, Max: p.MaxReplicas}, hpa.PodMetricUsage{}, p.Replicas)
	out := []int{p.Replicas}
	for {
		a = a.SyncWithExternalMetric(p.load(p.StormLoadPercent), a.CurrentReplicas)
		if a.CurrentReplicas == out[len(out)-1] {
			return out
		}
		out = append(out, a.CurrentReplicas)
	}
}

// peakReplicas returns the highest replica count.
func (p *AutoscaledParams) peakReplicas() int { return slices.Max(p.scaleUpSizes()) }

// load returns the total load when each initial replica is at percent of its target. The total does
// not change as replicas are added.
func (p *AutoscaledParams) load(percent int) hpa.ExternalMetric {
	return autoscaling.LoadToExternalMetric(percent * p.Replicas)
}

// stabilizationWindow returns the HPA's scale-down stabilization window.
func (p *AutoscaledParams) stabilizationWindow() time.Duration {
	if p.StabilizationWindowSeconds < 0 {
		return hpa.StabilizationWindow
	}
	return time.Duration(p.StabilizationWindowSeconds) * time.Second
}

// scaleInTime returns the time from the start of the storm until the HPA has removed the extra
// replicas.
func (p *AutoscaledParams) scaleInTime() time.Duration {
	return p.StormDuration.AsTimeDuration() + p.stabilizationWindow() + autoscaling.SyncPeriod
}

func (p *AutoscaledParams) expectedDuration() time.Duration {
	const setUp = 20 * time.Second
	return setUp + p.scaleInTime() + p.MeshParams.estimateDuration(p.rebalanceTime(p.events()))
}

// events returns the model's events, timed from the start of the storm.
func (p *AutoscaledParams) events() []connmodel.Event {
	joined := p.peakReplicas() - p.Replicas
	ready := slices.Repeat([]time.Duration{autoscaling.SyncPeriod/2 + AssumedReplicaStartupTime}, joined)
	var leaving []int
	for n := range joined {
		leaving = append(leaving, p.Replicas+n)
	}
	return append(connmodel.ReplicaReadyEvents(ready...),
		connmodel.ReplicaLeaveEvents(p.scaleInTime(), departureFor(SIGTERM), leaving...)...)
}
