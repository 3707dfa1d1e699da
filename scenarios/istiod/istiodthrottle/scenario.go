// Package istiodthrottle implements the scenario istiod-throttle, in which an istiod with a CPU
// limit pushes configuration changes to many proxies. It shows that average CPU use is a poor
// indicator of CFS throttling.
package istiodthrottle

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/model/istiod/cpumodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/istiod/connections"
)

// Values of Params.GOMAXPROCSSource: GOMAXPROCS is set by the Helm chart or by the Go runtime.
const (
	GOMAXPROCSFromChart   = "chart"
	GOMAXPROCSFromRuntime = "runtime"
)

// Params are the scenario's parameters.
type Params struct {
	CPULimit         cpumodel.Limit    `json:"cpu" doc:"istiod's CPU limit (limits.cpu)"`
	GOMAXPROCSSource string            `json:"procs" enum:"chart,runtime" doc:"source of GOMAXPROCS: Istio's chart, or the Go runtime (at least 2; embedded only)"`
	Connections      int               `json:"connections" min:"1" max:"5000" doc:"number of proxies, each with one connection"`
	Services         int               `json:"services" min:"1" max:"2000" doc:"number of ServiceEntries; more of them make each push more expensive"`
	QuietPeriod      scenario.Duration `json:"quiet" doc:"idle time before the pushes start"`
	PushInterval     scenario.Duration `json:"every" doc:"interval between configuration changes, each of which is pushed to all proxies"`
	PushDuration     scenario.Duration `json:"push" doc:"how long the configuration keeps changing"`
}

// Names of the steps that the scenario's script runs, in order. Recordings store them.
const (
	StepCreateServices  = "write the services"
	StepQuietPeriod     = "quiet"
	StepPush            = "push"
	StepIdleAfterPushes = "rest"
)

// Scenario defines istiod-throttle.
var Scenario = scenario.Definition[*Params]{
	Name:    "istiod-throttle",
	Summary: "push configuration from an istiod with a CPU limit: how often is it throttled, even at low average use?",

	Guards:               guardDescriptions,
	Defaults:             defaultParams,
	RequiredCapabilities: (*Params).needs,
	Components:           scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.Istiod}),
	Check:                (*Params).validate,
	Predict:              (*Params).predict,
	Script:               (*Params).runScript,
	ExpectedDuration:     (*Params).expectedDuration,
}

// guardDescriptions holds the description of each guard by ID.
var guardDescriptions = map[string]string{ThrottledGuard: guardSentence}

// needs returns the required cluster capabilities. The Go runtime can choose GOMAXPROCS only for a
// local process, because the Helm chart always sets it.
func (p *Params) needs() cluster.Capabilities {
	needs := cluster.Capabilities{cluster.CapabilityScriptedMesh}
	if p.GOMAXPROCSSource == GOMAXPROCSFromRuntime {
		needs = append(needs, cluster.CapabilityIstiodProcesses)
	}
	return needs
}

func defaultParams() *Params {
	return &Params{
		CPULimit: 600, GOMAXPROCSSource: GOMAXPROCSFromChart, Connections: 150, Services: 50,
		QuietPeriod: scenario.Duration(10 * time.Second), PushInterval: scenario.Duration(time.Second),
		PushDuration: scenario.Duration(30 * time.Second),
	}
}

// Parameter bounds that struct tags cannot express.
const (
	minCPU = 300 * cpumodel.OneCore / 1000
	maxCPU = 16 * cpumodel.OneCore
	// minEvery is twice istiod's debounce time (PILOT_DEBOUNCE_AFTER), so that each change causes
	// its own push.
	minEvery = 200 * time.Millisecond
	minPush  = 5 * time.Second
)

func (p *Params) validate(map[string]string) error {
	if p.CPULimit < minCPU || p.CPULimit > maxCPU {
		return scenario.NewFieldError("cpu",
			"the CPU limit %s is outside the range of %s to %s; with less CPU, istiod cannot accept proxies at its configured rate",
			p.CPULimit, minCPU, maxCPU)
	}
	if minimum := int(minSpan.Seconds() * p.admissionRate() / countedFraction); p.Connections < minimum {
		return scenario.NewFieldError("connections", "%d proxies are too few to measure istiod's admission rate; use at least %d",
			p.Connections, minimum)
	}
	if p.PushInterval.AsTimeDuration() < minEvery {
		return scenario.NewFieldError("every",
			"the interval between configuration changes (%s) must be at least %s; istiod would merge faster changes into one push",
			p.PushInterval, minEvery)
	}
	if p.PushDuration.AsTimeDuration() < max(minPush, p.PushInterval.AsTimeDuration()) {
		return scenario.NewFieldError("push",
			"the duration of the configuration pushes (%s) must be at least %s; a shorter time has too few pushes to measure",
			p.PushDuration,
			max(minPush, p.PushInterval.AsTimeDuration()))
	}
	return nil
}

// admissionRate returns the number of new streams per second that istiod admits.
func (p *Params) admissionRate() float64 { return connmodel.DefaultRequestLimit(p.procs(maxCPUs)) }

// procs returns GOMAXPROCS on a machine with the given number of CPUs.
func (p *Params) procs(cpus int) int {
	if p.GOMAXPROCSSource == GOMAXPROCSFromRuntime {
		return p.CPULimit.RuntimeGOMAXPROCS(cpus)
	}
	return p.CPULimit.ChartGOMAXPROCS()
}

// maxCPUs is a CPU count high enough that only the CPU limit determines GOMAXPROCS.
const maxCPUs = int(maxCPU / cpumodel.OneCore)

func (p *Params) istiod() component.IstiodSpec {
	return component.IstiodSpec{Replicas: 1, CPULimitMillicores: int(p.CPULimit),
		DefaultGOMAXPROCS: p.GOMAXPROCSSource == GOMAXPROCSFromRuntime}
}

// expectedDuration returns the estimated duration of the script.
func (p *Params) expectedDuration() time.Duration {
	ramp := time.Duration(float64(p.Connections) / p.admissionRate() * float64(time.Second))
	return 2*connections.AssumedReplicaStartupTime + ramp + time.Duration(p.Services)*writeTime + p.QuietPeriod.AsTimeDuration() +
		p.PushDuration.AsTimeDuration() + finalWait
}

// writeTime is the approximate time to create a ServiceEntry.
const writeTime = 10 * time.Millisecond
