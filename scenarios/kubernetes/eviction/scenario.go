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
	Replicas                   int                     `json:"replicas" min:"1" max:"100" doc:"replicas of the Deployment"`
	PDBLimitField              string                  `json:"budget" enum:"minAvailable,maxUnavailable,none" doc:"which limit the PodDisruptionBudget has; none: there is no budget"`
	PDBLimit                   deployment.IntOrPercent `json:"limit" doc:"the limit, a number of pods or a percentage, which is rounded up for both"`
	PDBCount                   int                     `json:"budgets" min:"1" max:"2" doc:"how many such budgets select the pods"`
	UnhealthyPodEvictionPolicy string                  `json:"unhealthyPodEvictionPolicy" enum:"unset,IfHealthyBudget,AlwaysAllow" doc:"the budget's rule for pods that run and are not ready"`
	UnreadyPods                int                     `json:"unready" min:"0" max:"100" doc:"how many of the pods, the first by name, run and are not ready when evictions begin"`
	Method                     string                  `json:"how" enum:"evictions,drain,kubectl" doc:"evictions of one pod after the other, by name, a refused one again; a drain of the node that holds all pods, in rounds; or that drain as kubectl does it, which asks for all at once"`
	Evictions                  int                     `json:"evictions" min:"1" max:"1000" doc:"how many evictions are asked for, if how is evictions"`
	Interval                   scenario.Duration       `json:"interval" doc:"from the end of an eviction to the next one; in a drain, from a refusal to the next round, which is 5s in kubectl"`
	MaxFailedDrainRounds       int                     `json:"patience" min:"1" max:"100" doc:"after how many rounds without success a drain gives up; kubectl goes on until its --timeout, which is set to match"`
	ReplacementReadiness       string                  `json:"replacement" enum:"after,never" doc:"whether new pods become ready"`
	PodStartupTime             scenario.Duration       `json:"startup" doc:"how long a new pod runs before it is ready"`
	QuietPeriod                scenario.Duration       `json:"quiet" min:"1s" doc:"how long nothing may change after the end"`
}

// Scenario evicts the pods of a Deployment, one by one or by draining their node, and checks which
// evictions a PDB allows.
var Scenario = scenario.Definition[*Params]{
	Name:    "eviction",
	Summary: "evict pods or drain their node: what does a PodDisruptionBudget answer, and is there an instant without a ready pod?",

	Guards:               guardDescriptions,
	Defaults:             defaultParams,
	RequiredCapabilities: scenario.ConstantFunc[*Params](cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
	Check:                (*Params).validate,
	Predict:              (*Params).predict,
	Script:               (*Params).runScript,
	ExpectedDuration:     (*Params).expectedDuration,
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
		return scenario.NewFieldError("limit", "%s is more than all, expected 0%% to 100%%, or a number of pods", p.PDBLimit)
	}
	if p.UnreadyPods > p.Replicas {
		return scenario.NewFieldError("unready", "%d of %d replicas cannot be unready", p.UnreadyPods, p.Replicas)
	}
	if p.PDBLimitField == NoPDB && p.PDBCount > 1 {
		return scenario.NewFieldError("budgets", "with no budget there are not %d of them", p.PDBCount)
	}
	if p.PDBLimitField == NoPDB && p.UnhealthyPodEvictionPolicy != PolicyUnset {
		return scenario.NewFieldError("unhealthyPodEvictionPolicy", "it is a field of a budget, and there is none")
	}
	return p.workload().Check()
}

func (p *Params) expectedDuration() time.Duration {
	trace := p.simulate(newestRules)
	total := 8*time.Second + p.QuietPeriod.AsTimeDuration() + time.Duration(len(trace.Rows))*500*time.Millisecond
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

// drains reports whether the scenario drains a node.
func (p *Params) drains() bool { return p.Method == MethodDrain || p.Method == MethodKubectl }

// workload returns the parameters of the Deployment whose pods are evicted. It is never updated.
func (p *Params) workload() workload.DeploymentParams {
	d := workload.DefaultDeployment(p.Replicas)
	d.DeploymentSource = p.DeploymentSource
	return d
}
