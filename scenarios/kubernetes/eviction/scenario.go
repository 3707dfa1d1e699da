// Package eviction implements the scenarios eviction and shared-budget, which test how
// PodDisruptionBudgets (PDBs) limit pod evictions.
package eviction

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Values of the eviction scenario's enum parameters.
const (
	PDBMinAvailable   = "minAvailable"
	PDBMaxUnavailable = "maxUnavailable"
	NoPDB             = "none"

	PolicyUnset = "unset"

	MethodEvictions = "evictions"
	MethodDrain     = "drain"
	MethodKubectl   = "kubectl"

	ReplacementAfterStartup = "after"
	ReplacementNeverReady   = "never"
)

// Params holds the parameters of the eviction scenario.
type Params struct {
	workload.DeploymentSource
	Replicas                   int                     `json:"replicas" min:"1" max:"100" doc:"spec.replicas of the Deployment"`
	PDBLimitField              string                  `json:"budget" enum:"minAvailable,maxUnavailable,none" doc:"field that the PodDisruptionBudget (PDB) sets; none creates no PDB"`
	PDBLimit                   deployment.IntOrPercent `json:"limit" doc:"value of the PDB's minAvailable or maxUnavailable: a number, or a percentage (rounded up)"`
	PDBCount                   int                     `json:"budgets" min:"1" max:"2" doc:"number of identical PDBs that select the pods"`
	UnhealthyPodEvictionPolicy string                  `json:"unhealthyPodEvictionPolicy" enum:"unset,IfHealthyBudget,AlwaysAllow" doc:"the PDB's policy for evicting pods that are running but not ready"`
	UnreadyPods                int                     `json:"unready" min:"0" max:"100" doc:"number of pods that are running but not ready when evictions begin"`
	Method                     string                  `json:"how" enum:"evictions,drain,kubectl" doc:"evictions: evict pods one by one; drain: drain their node sequentially; kubectl: drain it in parallel"`
	Evictions                  int                     `json:"evictions" min:"1" max:"1000" doc:"number of eviction requests, including retries, if how is evictions"`
	Interval                   scenario.Duration       `json:"interval" doc:"delay between eviction requests, or between retries in a drain (kubectl uses 5s)"`
	MaxFailedDrainRounds       int                     `json:"patience" min:"1" max:"100" doc:"number of retry rounds without progress after which a drain gives up"`
	ReplacementReadiness       string                  `json:"replacement" enum:"after,never" doc:"whether replacement pods become ready after the startup time, or never"`
	PodStartupTime             scenario.Duration       `json:"startup" doc:"how long a new pod runs before it becomes ready"`
	QuietPeriod                scenario.Duration       `json:"quiet" min:"1s" doc:"how long to watch for unexpected changes at the end of the run"`
}

// Scenario evicts the pods of a Deployment, one by one or by draining their node, and checks which
// evictions a PDB allows.
var Scenario = scenario.Definition[*Params]{
	Name:    "eviction",
	Summary: "evict pods or drain their node: does the PodDisruptionBudget allow it, and is there an outage?",

	Guards:               guardDescriptions,
	Defaults:             defaultParams,
	RequiredCapabilities: scenario.ConstantFunc[*Params](cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
	Check:                (*Params).validate,
	Predict:              (*Params).predict,
	Script:               (*Params).runScript,
	ExpectedDuration:     (*Params).expectedDuration,
	ShortenTimes:         workload.Shortener(defaultParams),
}

func defaultParams() *Params {
	return &Params{
		Replicas: 3, PDBLimitField: PDBMinAvailable, PDBLimit: deployment.Int(2), PDBCount: 1, UnhealthyPodEvictionPolicy: PolicyUnset,
		Method: MethodEvictions, Evictions: 3, Interval: scenario.Duration(500 * time.Millisecond), MaxFailedDrainRounds: 3,
		ReplacementReadiness: ReplacementAfterStartup, PodStartupTime: scenario.Duration(time.Second),
		QuietPeriod: workload.DefaultQuietPeriod,
	}
}

func (p *Params) validate(map[string]string) error {
	if err := scenario.CheckBounds(p); err != nil {
		return err
	}
	if p.PDBLimit.IsPercent() && p.PDBLimit.Value() > 100 { // pkg/apis/policy/validation/validation.go:59 (v1.37.2)
		return scenario.NewFieldError("limit", "%s is not a valid PDB limit; expected 0%% to 100%%, or a number of pods", p.PDBLimit)
	}
	if p.UnreadyPods > p.Replicas {
		return scenario.NewFieldError("unready", "%d unready pods exceed the %d replicas; lower unready or raise replicas",
			p.UnreadyPods, p.Replicas)
	}
	if p.PDBLimitField == NoPDB && p.PDBCount > 1 {
		return scenario.NewFieldError("budgets",
			"cannot create %d PodDisruptionBudgets with budget=none; set budget to minAvailable or maxUnavailable",
			p.PDBCount)
	}
	if p.PDBLimitField == NoPDB && p.UnhealthyPodEvictionPolicy != PolicyUnset {
		return scenario.NewFieldError("unhealthyPodEvictionPolicy",
			"an eviction policy for unhealthy pods needs a PodDisruptionBudget; set budget to minAvailable or maxUnavailable")
	}
	return p.workload().Check()
}

func (p *Params) expectedDuration() time.Duration {
	trace := p.simulate(newestRules)
	total := 8*time.Second + 2*p.Origin.MinReady() + p.QuietPeriod.AsTimeDuration() + time.Duration(len(trace.Rows))*500*time.Millisecond
	pauses := len(trace.Rows)
	if p.drains() && pauses > 0 {
		pauses = trace.Rows[pauses-1].DrainRound
	}
	total += time.Duration(pauses) * p.Interval.AsTimeDuration()
	if p.Method == MethodKubectl && trace.BlockedForever {
		total += p.timeout()
	}
	if p.ReplacementReadiness == ReplacementAfterStartup {
		total += time.Duration(granted(trace)) * p.PodStartupTime.AsTimeDuration()
	}
	return total
}

// TestsMinReplicas implements workload.MinReplicasScenario: the number of evictions that a
// PDB allows is lowest at the minimum replica count.
func (*Params) TestsMinReplicas() {}

// drains reports whether the scenario drains a node.
func (p *Params) drains() bool { return p.Method == MethodDrain || p.Method == MethodKubectl }

// workload returns the parameters of the Deployment whose pods are evicted. It is never updated.
func (p *Params) workload() workload.DeploymentParams {
	d := workload.DefaultDeployment(p.Replicas)
	d.DeploymentSource = p.DeploymentSource
	return d
}
