package connections

import (
	"fmt"
	"math"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/istiod/syntheticmesh"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// Values of KEDAParams.Setup: the set-up of the incident, and one for each remedy.
const (
	SetupIncident        = "incident"
	SetupPrescaled       = "prescaled"
	SetupShorterAge      = "shorter-age"
	SetupWeightedTrigger = "weighted-trigger"
	SetupSidecar         = "sidecar"
)

// KEDAParams are the parameters of istiod-keda. They describe the incident, and Setup applies a
// remedy to it.
type KEDAParams struct {
	MeshParams
	Setup          string            `json:"setup" enum:"incident,prescaled,shorter-age,weighted-trigger,sidecar" doc:"incident, or a remedy: start with maxReplicas, halve connectionAge, scale on connections x endpoints, or scope with a Sidecar"`
	Threshold      int               `json:"threshold" min:"1" max:"5000" doc:"the trigger's threshold, in connections per replica"`
	MaxReplicas    int               `json:"maxReplicas" min:"2" max:"40" doc:"maxReplicaCount of the ScaledObject; its minReplicaCount is the replicas parameter"`
	Endpoints      int               `json:"endpoints" min:"100" max:"20000" doc:"initial number of endpoints in the mesh, 10 for each Service"`
	AddedProxies   int               `json:"grow" min:"1" max:"5000" doc:"number of proxies to add"`
	AddedEndpoints int               `json:"growEndpoints" min:"0" max:"30000" doc:"number of endpoints to add, in new Services"`
	GrowthDuration scenario.Duration `json:"growOver" min:"1s" max:"6h" doc:"period over which the proxies and endpoints are added"`
}

// KEDAScenario defines istiod-keda: KEDA scales istiod on its connections while the mesh grows. The
// replica count follows, but the connections stay on the old replicas and each needs more memory.
var KEDAScenario = scenario.Definition[*KEDAParams]{
	Name:    "istiod-keda",
	Summary: "KEDA scales istiod on its connections while the mesh grows: does each replica stay within its memory limit?",

	Guards:   map[string]string{MemoryGuard: memoryGuardDescription},
	Defaults: defaultKEDAParams,
	// The script starts istiod processes to follow the HPA, and the recorder reads their memory.
	RequiredCapabilities: scenario.ConstantFunc[*KEDAParams](
		cluster.Capabilities{cluster.CapabilityScriptedMesh, cluster.CapabilityIstiodProcesses}),
	Components:       scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.Istiod, scenario.Prometheus, scenario.KEDA}),
	Check:            (*KEDAParams).validate,
	Predict:          (*KEDAParams).predict,
	Script:           (*KEDAParams).runScript,
	ExpectedDuration: (*KEDAParams).expectedDuration,

	NeedsDedicatedCluster: scenario.ConstantFunc[*KEDAParams](true),
}

// defaultKEDAParams returns one replica's share of the incident, with one second for each minute.
func defaultKEDAParams() *KEDAParams {
	p := &KEDAParams{MeshParams: defaultMeshParams(1, 80), Setup: SetupIncident, Threshold: 85, MaxReplicas: 8,
		Endpoints: 500, AddedProxies: 320, AddedEndpoints: 1000, GrowthDuration: scenario.Duration(20 * time.Second)}
	p.BaselineDuration = scenario.Duration(autoscaling.MaxSyncInterval)
	return p
}

// The shape of the mesh, as in the measurements behind the memory model.
const (
	endpointsPerService = 10
	meshNamespaces      = 10
)

// minConnectionAge is the lower bound of MeshParams.ConnectionAge.
const minConnectionAge = 10 * time.Second

func (p *KEDAParams) validate(map[string]string) error {
	for _, field := range []struct {
		name      string
		endpoints int
	}{{"endpoints", p.Endpoints}, {"growEndpoints", p.AddedEndpoints}} {
		if field.endpoints%endpointsPerService != 0 {
			return scenario.NewFieldError(field.name, "%d endpoints do not fill whole Services; use a multiple of %d",
				field.endpoints, endpointsPerService)
		}
	}
	switch {
	case p.MaxReplicas <= p.Replicas:
		return scenario.NewFieldError("maxReplicas",
			"KEDA cannot scale out: its maximum (%d) must be higher than the replicas parameter (%d)", p.MaxReplicas, p.Replicas)
	case p.Connections > p.Replicas*p.Threshold:
		return scenario.NewFieldError("threshold", "%d connections on %s exceed the threshold before the mesh grows; use at least %d",
			p.Connections, plural.Count(p.Replicas, "replica"), (p.Connections+p.Replicas-1)/p.Replicas)
	case p.fleet().ConnectionAge.AsTimeDuration() < minConnectionAge:
		return scenario.NewFieldError("connectionAge", "setup=%s halves the connection age of %s; use at least %s",
			p.Setup, p.ConnectionAge, 2*minConnectionAge)
	}
	return p.fleet().validateMesh()
}

// fleet returns the istiod and proxy parameters with the set-up applied.
func (p *KEDAParams) fleet() MeshParams {
	f := p.MeshParams
	switch p.Setup {
	case SetupPrescaled:
		f.Replicas = p.MaxReplicas
	case SetupShorterAge:
		f.ConnectionAge /= 2
	}
	return f
}

func (p *KEDAParams) finalProxies() int { return p.Connections + p.AddedProxies }

// growthSteps is the number of batches in which the Services are added. Each causes a push.
const growthSteps = 5

// meshAfter returns the mesh after the given number of batches.
func (p *KEDAParams) meshAfter(batches int) syntheticmesh.Mesh {
	added := p.AddedEndpoints / endpointsPerService * batches / growthSteps
	return syntheticmesh.Mesh{Endpoints: p.Endpoints + added*endpointsPerService, EndpointsPerService: endpointsPerService,
		Namespaces: meshNamespaces, HasSidecar: p.Setup == SetupSidecar}
}

// query returns the trigger's PromQL query. The weighted one multiplies the connections by the mesh's
// size relative to its initial size, so that both have the same threshold. It counts Services,
// because istiod exports no count of endpoints and every Service has the same number.
func (p *KEDAParams) query() string {
	if p.Setup == SetupWeightedTrigger {
		return fmt.Sprintf("sum(pilot_xds) * max(pilot_services) / %d", p.meshAfter(0).Services()+1) // plus default/kubernetes
	}
	return "sum(pilot_xds)"
}

// triggerValue returns the result of the query at a time since the start of the growth.
func (p *KEDAParams) triggerValue(at time.Duration) float64 {
	progress := max(0, min(1, at.Seconds()/p.GrowthDuration.AsTimeDuration().Seconds()))
	value := float64(p.Connections) + progress*float64(p.AddedProxies)
	if p.Setup == SetupWeightedTrigger {
		batches := min(growthSteps, int(math.Ceil(progress*growthSteps)))
		value *= float64(p.meshAfter(batches).Services()+1) / float64(p.meshAfter(0).Services()+1)
	}
	return value
}

// externalMetric converts a trigger value to the HPA's milli-units.
func (p *KEDAParams) externalMetric(value float64) hpa.ExternalMetric {
	return hpa.ExternalMetric{Total: int64(value * 1000), Target: int64(p.Threshold) * 1000}
}

// triggerTolerance is the relative error of the query's result. A proxy that reconnects is counted
// twice or not at all, because Prometheus scrapes the replicas at different times.
const triggerTolerance = 0.05

// finalReplicas returns the range of replica counts at which the HPA can stop. It is a range because
// the HPA ignores an excess of up to 10 %, so the result depends on when it syncs.
func (p *KEDAParams) finalReplicas() (low, high int) {
	rules, _ := hpa.RulesFor("newest")
	value := p.triggerValue(p.GrowthDuration.AsTimeDuration())
	low = p.fleet().Replicas
	for low < p.MaxReplicas && rules.RecommendForExternalMetric(p.externalMetric(value*(1-triggerTolerance)), low) > low {
		low++
	}
	return low, max(low, min(p.MaxReplicas, int(math.Ceil(value*(1+triggerTolerance)/float64(p.Threshold)))))
}

// assumedScrapeDelay is the assumed age of the samples from which KEDA computes the trigger's value.
const assumedScrapeDelay = time.Second

// events returns the model's events, timed from the start of the growth. The HPA's first sync is
// assumed to come after half a period.
func (p *KEDAParams) events() []connmodel.Event {
	rules, _ := hpa.RulesFor("newest")
	growth, initial := p.GrowthDuration.AsTimeDuration(), p.fleet().Replicas
	out := connmodel.ConnectionArrivalEvents(p.AddedProxies, 0, growth)
	a := rules.NewAutoscaler(hpa.ReplicaBounds{Min: initial, Max: p.MaxReplicas}, hpa.PodMetricUsage{}, initial)
	for at := autoscaling.SyncPeriod / 2; ; at += autoscaling.SyncPeriod {
		before := a.CurrentReplicas
		a = a.SyncWithExternalMetric(p.externalMetric(p.triggerValue(at-assumedScrapeDelay)), before)
		for range a.CurrentReplicas - before {
			out = append(out, connmodel.ReplicaReadyEvents(at+AssumedReplicaStartupTime)...)
		}
		if a.CurrentReplicas == before && at-assumedScrapeDelay >= growth {
			return out
		}
	}
}

func (p *KEDAParams) expectedDuration() time.Duration {
	const setUp = 20 * time.Second
	return setUp + p.GrowthDuration.AsTimeDuration() + p.fleet().estimateDuration(p.settleTime())
}

// settleTime returns how long the connections need to rebalance once the last replica is Ready. By
// then, about 90 % of the proxies have reconnected.
func (p *KEDAParams) settleTime() time.Duration { return p.fleet().ConnectionLifetime().Shortest() }
