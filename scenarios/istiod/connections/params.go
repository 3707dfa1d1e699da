package connections

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
)

// How proxies begin.
const (
	Equilibrium = "equilibrium"
	Together    = "together"
)

// Fleet are the parameters of istiod and of the proxies that connect to it.
type Fleet struct {
	Replicas      int               `json:"replicas" min:"1" max:"40" doc:"replicas of istiod at the begin"`
	Connections   int               `json:"connections" min:"1" max:"5000" doc:"proxies, with one connection each"`
	ConnectionAge scenario.Duration `json:"connectionAge" min:"10s" max:"30m" doc:"keepaliveMaxServerConnectionAge: after about how long istiod asks a proxy to leave"` // 30 min are the chart's; of less than 10 s the grace is most of a life
	CloseOnGoAway bool              `json:"closeOnGoAway" doc:"proxies leave when they are asked to; pilot-agent waits until istiod cuts it off, 11 s later"`
	Start         string            `json:"start" enum:"equilibrium,together" doc:"together: all connections begin at once, and so end in waves; equilibrium: as if they had been there for long"`
	RequestLimit  float64           `json:"requestLimit" min:"0" max:"10000" doc:"PILOT_MAX_REQUESTS_PER_SECOND, new streams a second and replica; 0: istiod's own, which is 20 on one core"`
	Steady        scenario.Duration `json:"steady" max:"6h" doc:"how long the fleet is watched before anything is done to it"` // the judge keeps the readings of 7 h
	Watch         scenario.Duration `json:"watch" max:"6h" doc:"how long it is watched after; 0: until the model's fleet is even again, and a margin"`
}

// DefaultFleet is small and fast: half a minute of age is as short as makes the
// 11 s that a proxy waits the smaller part of a life.
func DefaultFleet(replicas, connections int) Fleet {
	return Fleet{
		Replicas: replicas, Connections: connections, ConnectionAge: scenario.Duration(30 * time.Second),
		Start: Equilibrium, Steady: scenario.Duration(10 * time.Second),
	}
}

// cpus of each istiod: what the chart sets for a limit of up to one core.
const cpus = 1

// Lifetime is that of the fleet's connections.
func (f Fleet) Lifetime() connmodel.Lifetime {
	l := connmodel.Lifetime{Age: f.ConnectionAge.Std(), Grace: connmodel.WaitsForCut}
	if f.CloseOnGoAway {
		l.Grace = connmodel.ClosesOnGoAway
	}
	return l
}

// Limit is new streams a second and replica.
func (f Fleet) Limit() float64 {
	if f.RequestLimit > 0 {
		return f.RequestLimit
	}
	return connmodel.RequestLimit(cpus)
}

// Istiod is how the replicas are run.
func (f Fleet) Istiod() component.Istiod {
	return component.Istiod{Replicas: f.Replicas, ConnectionAge: f.ConnectionAge.Std(), RequestLimit: f.RequestLimit, CPUs: cpus}
}

// Proxies are the fleet.
func (f Fleet) Proxies() driver.Fleet {
	l := f.Lifetime()
	return driver.Fleet{
		Proxies: f.Connections, Together: f.Start == Together, Over: f.ramp(),
		ConnectionAge: l.Age, Grace: l.Grace, CloseOnGoAway: f.CloseOnGoAway,
	}
}

// admission is how long the replicas take to admit all proxies, at their request limit.
func (f Fleet) admission() time.Duration {
	return time.Duration(float64(f.Connections) / (float64(f.Replicas) * f.Limit()) * float64(time.Second))
}

// ramp is how long the proxies take to begin. For an equilibrium they come half as fast as they can
// be admitted: a replica that refuses one sends it to another, and a fleet that began at once was
// half as uneven as chance makes one.
func (f Fleet) ramp() time.Duration {
	if f.Start == Together {
		return 0
	}
	return 2 * f.admission()
}

// Check refuses what leaves the scenario without meaning.
func (f Fleet) Check() error {
	if f.Start == Together && f.Steady.Std() >= f.Lifetime().Shortest() {
		return scenario.Refuse("steady", "%s is no shorter than the %s after which the first connections end, which all began together", f.Steady, f.Lifetime().Shortest())
	}
	if least := float64(f.Connections) / float64(f.Replicas) / time.Hour.Seconds(); f.Limit() < least {
		return scenario.Refuse("requestLimit", "at %g a second %d replicas take more than an hour to admit %d proxies, expected more than %.2g", f.Limit(), f.Replicas, f.Connections, least)
	}
	if f.Connections < 2*f.Replicas {
		return scenario.Refuse("connections", "%d on %d replicas are less than two each: how even they are says nothing", f.Connections, f.Replicas)
	}
	return nil
}

// Needs is istiod, on any cluster that it runs against.
func (f Fleet) Needs() cluster.Capabilities { return cluster.Capabilities{cluster.ScriptedMesh} }

// Base is what is the same of every scenario.
type Base struct{}

// Components are istiod.
func (Base) Components(cluster.Capabilities) []string { return []string{scenario.Istiod} }

// Guards lists the guards with a sentence each.
func (Base) Guards() map[string]string { return sentences() }
