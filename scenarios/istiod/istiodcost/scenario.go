// Package istiodcost implements the scenario istiod-cost. It measures an istiod replica's memory
// and CPU use by number of connections and endpoints, during a slow ramp of proxies, a full push,
// and a reconnect of all proxies at once.
package istiodcost

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/model/istiod/memmodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/istiod/syntheticmesh"
)

// Values of Params.ServiceVisibility, which selects the Services that proxies receive.
const (
	// ScopeAll sends every Service in the mesh, as without a Sidecar resource.
	ScopeAll = "all"
	// ScopeNamespace uses a Sidecar resource to send only the Services of the proxies' namespace.
	ScopeNamespace = "namespace"
)

// Params are the scenario's parameters.
type Params struct {
	Connections              int     `json:"connections" min:"1" max:"2000" doc:"number of proxies, each with one connection"`
	Endpoints                int     `json:"endpoints" min:"0" max:"50000" doc:"number of endpoints in the mesh"`
	EndpointsPerService      int     `json:"perService" min:"1" max:"1000" doc:"number of endpoints per Service"`
	Namespaces               int     `json:"namespaces" min:"1" max:"100" doc:"number of namespaces that share the Services; the proxies run in the first"`
	ServiceVisibility        string  `json:"scope" enum:"all,namespace" doc:"Services that each proxy receives: all, or only its namespace's (through a Sidecar resource)"`
	RampConnectionsPerSecond int     `json:"ramp" min:"1" max:"1000" doc:"new connections per second while the proxies first connect"`
	RequestLimit             float64 `json:"requestLimit" min:"0" max:"10000" doc:"PILOT_MAX_REQUESTS_PER_SECOND, new streams per second per replica; 0 uses istiod's default (20 on one core)"`
	MemoryLimitMiB           int     `json:"limit" min:"0" max:"65536" unset:"0" doc:"istiod's memory limit in MiB, which sets GOMEMLIMIT to 90 % of it; 0 means none"`
}

// unlimitedRequestRate is a request limit high enough to admit all proxies at once.
const unlimitedRequestRate = 1000

// Scenario defines istiod-cost.
var Scenario = scenario.Definition[*Params]{
	Name:    "istiod-cost",
	Summary: "how much memory and CPU does istiod need when proxies connect gradually, get a full push, or all reconnect?",

	Guards:   guardDescriptions,
	Defaults: defaultParams,
	// Needs requires istiod as a local process, because the live heap of a pod cannot be queried.
	RequiredCapabilities: scenario.ConstantFunc[*Params](cluster.Capabilities{cluster.CapabilityScriptedMesh, cluster.CapabilityIstiodProcesses}),
	Components:           scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.Istiod}),
	Check:                (*Params).validate,
	Predict:              (*Params).buildPrediction,
	Script:               (*Params).runScript,
	ExpectedDuration:     (*Params).expectedDuration,
}

func defaultParams() *Params {
	return &Params{Connections: 200, Endpoints: 2000, EndpointsPerService: 10, Namespaces: 10,
		ServiceVisibility: ScopeAll, RampConnectionsPerSecond: 10,
		RequestLimit: unlimitedRequestRate}
}

func (p *Params) validate(map[string]string) error {
	if p.ServiceVisibility == ScopeNamespace && p.Namespaces == 1 {
		return scenario.NewFieldError("scope", "scope=namespace has no effect with a single namespace; set namespaces to 2 or more")
	}
	return nil
}

// mesh returns the Services that the script creates.
func (p *Params) mesh() syntheticmesh.Mesh {
	return syntheticmesh.Mesh{Endpoints: p.Endpoints, EndpointsPerService: p.EndpointsPerService, Namespaces: p.Namespaces,
		HasSidecar: p.ServiceVisibility == ScopeNamespace}
}

func (p *Params) services() int { return p.mesh().Services() }

// load returns the memory model's input when all proxies are connected.
func (p *Params) load() memmodel.Load { return p.mesh().Load(p.Connections) }

// isUnconstrained reports whether istiod runs as it did in the measurements behind the memory
// model: admitting all proxies at once, with no memory limit.
func (p *Params) isUnconstrained() bool {
	return p.MemoryLimitMiB == 0 && p.RequestLimit >= unlimitedRequestRate
}

// istiod returns the replicas' settings. Connections stay open until the script ends them.
func (p *Params) istiod() component.IstiodSpec {
	return component.IstiodSpec{Replicas: 1, MaxStreamsPerSecond: p.RequestLimit, MemoryLimitBytes: int64(p.MemoryLimitMiB) << 20}
}

// rampTime returns the duration of the slow ramp.
func (p *Params) rampTime() time.Duration {
	return time.Duration(p.Connections) * time.Second / time.Duration(p.RampConnectionsPerSecond)
}

// Typical costs, used only to estimate the script's duration.
const (
	writeTime = 3 * time.Millisecond  // per Service with its endpoints
	pushTime  = 10 * time.Microsecond // CPU time per connection and endpoint
)

func (p *Params) expectedDuration() time.Duration {
	l := p.load()
	sent := time.Duration(l.Connections*l.EndpointsPerProxy) * pushTime
	mesh := connections.MeshParams{Connections: p.Connections, Replicas: 1, RequestLimit: p.RequestLimit}
	return time.Duration(p.services())*writeTime + 2*connections.AssumedReplicaStartupTime + p.rampTime() + 2*sent +
		mesh.AdmissionTime() + 4*quietPeriod + 3*sampleDelay
}
