package connections

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// Values of the start parameter, which sets the initial distribution of connection ages.
const (
	StartEquilibrium = "equilibrium"
	StartTogether    = "together"
)

// MeshParams holds the istiod and proxy parameters that all connection scenarios share.
type MeshParams struct {
	Replicas    int `json:"replicas" min:"1" max:"40" doc:"initial number of istiod replicas"`
	Connections int `json:"connections" min:"1" max:"5000" doc:"number of proxies, each with one connection"`
	// ConnectionAge is istiod's maximum connection age. The Helm chart's default is 30m. Below 10s,
	// the grace period dominates a connection's lifetime.
	ConnectionAge       scenario.Duration `json:"connectionAge" min:"10s" max:"30m" doc:"istiod's keepaliveMaxServerConnectionAge, after which it asks a proxy to reconnect"`
	CloseOnGoAway       bool              `json:"closeOnGoAway" doc:"proxies reconnect on GOAWAY; by default they wait 11 s for istiod to close, like pilot-agent"`
	InitialDistribution string            `json:"start" enum:"equilibrium,together" doc:"initial connection ages: equilibrium (spread, as in a long-running mesh) or together (all new)"`
	RequestLimit        float64           `json:"requestLimit" min:"0" max:"10000" doc:"PILOT_MAX_REQUESTS_PER_SECOND, new streams per second per replica; 0 uses istiod's default (20 on one core)"`
	// BaselineDuration and WatchDuration are how long the proxies are observed before and after the
	// change to istiod. Their upper bounds keep a run within the 7h of samples that the judge retains.
	BaselineDuration scenario.Duration `json:"steady" max:"6h" doc:"how long to observe before istiod changes"`
	WatchDuration    scenario.Duration `json:"watch" max:"6h" doc:"how long to observe after istiod changes; 0 waits for the predicted rebalancing"`
}

// defaultMeshParams returns parameters for a short run. A connection age of 30 s is about the
// shortest at which the 11 s grace period is still the smaller part of a lifetime.
func defaultMeshParams(replicas, connections int) MeshParams {
	return MeshParams{
		Replicas: replicas, Connections: connections, ConnectionAge: scenario.Duration(30 * time.Second),
		InitialDistribution: StartEquilibrium, BaselineDuration: scenario.Duration(10 * time.Second),
	}
}

// cpus is each istiod's GOMAXPROCS, as the chart sets it for a CPU limit of up to one core.
const cpus = 1

// ConnectionLifetime returns the model of the connections' lifetime.
func (f MeshParams) ConnectionLifetime() connmodel.ConnectionLifetime {
	l := connmodel.ConnectionLifetime{MaxConnectionAge: f.ConnectionAge.AsTimeDuration(), Grace: connmodel.GraceUntilServerCloses}
	if f.CloseOnGoAway {
		l.Grace = connmodel.GraceIfClosingOnGoAway
	}
	return l
}

// EffectiveRequestLimit returns the number of new streams per second that each replica admits.
func (f MeshParams) EffectiveRequestLimit() float64 {
	if f.RequestLimit > 0 {
		return f.RequestLimit
	}
	return connmodel.DefaultRequestLimit(cpus)
}

// IstiodSpec returns the settings of the istiod replicas.
func (f MeshParams) IstiodSpec() component.IstiodSpec {
	return component.IstiodSpec{Replicas: f.Replicas, MaxConnectionAge: f.ConnectionAge.AsTimeDuration(),
		MaxStreamsPerSecond: f.RequestLimit, CPUs: cpus}
}

// ProxyConfig returns the settings of the simulated proxies.
func (f MeshParams) ProxyConfig() driver.ProxyConfig {
	l := f.ConnectionLifetime()
	return driver.ProxyConfig{
		Proxies: f.Connections, StartTogether: f.InitialDistribution == StartTogether, RampUp: f.rampTime(),
		ConnectionAge: l.MaxConnectionAge, GracePeriod: l.Grace, CloseOnGoAway: f.CloseOnGoAway,
	}
}

// AdmissionTime returns how long the replicas need to admit all proxies at their request limit.
func (f MeshParams) AdmissionTime() time.Duration {
	return time.Duration(float64(f.Connections) / (float64(f.Replicas) * f.EffectiveRequestLimit()) * float64(time.Second))
}

// rampTime returns the time over which the proxies start. For an equilibrium start they arrive at
// half the admission rate. Rejections push proxies to other replicas, so starting all at once
// produced only half the imbalance of random placement.
func (f MeshParams) rampTime() time.Duration {
	if f.InitialDistribution == StartTogether {
		return 0
	}
	return 2 * f.AdmissionTime()
}

// validateMesh rejects parameters for which the scenario's results would be meaningless.
func (f MeshParams) validateMesh() error {
	if f.InitialDistribution == StartTogether && f.BaselineDuration.AsTimeDuration() >= f.ConnectionLifetime().Shortest() {
		return scenario.NewFieldError("steady",
			"the initial observation time (%s) must be under %s, when the first connections expire with start=together",
			f.BaselineDuration, f.ConnectionLifetime().Shortest())
	}
	if lower := float64(f.Connections) / float64(f.Replicas) / time.Hour.Seconds(); f.EffectiveRequestLimit() < lower {
		return scenario.NewFieldError("requestLimit",
			"at %g streams/s, %d replicas need over an hour to admit %d proxies; set requestLimit above %.2g",
			f.EffectiveRequestLimit(), f.Replicas, f.Connections, lower)
	}
	if f.Connections < 2*f.Replicas {
		return scenario.NewFieldError("connections",
			"%d connections are too few to measure the balance of %d replicas; use at least 2 per replica",
			f.Connections, f.Replicas)
	}
	return nil
}

// needs returns the cluster capabilities required to run istiod.
func (f MeshParams) needs() cluster.Capabilities {
	return cluster.Capabilities{cluster.CapabilityScriptedMesh}
}
