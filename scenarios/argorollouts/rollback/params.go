// Package rollback implements the scenarios rollback-window and rollback-window-abort. A canary
// Rollout behind Istio is updated from v1 to v2 and then rolled back to v1. On clusters with real
// pods, a client sends requests during the rollback.
package rollback

import (
	"cmp"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Params holds the parameters that the rollback scenarios share.
type Params struct {
	rolloutspec.Manifest
	Replicas             int               `json:"replicas" min:"0" max:"500" doc:"spec.replicas of the Rollout"`
	MinPodsPerReplicaSet int               `json:"minPodsPerReplicaSet" min:"0" max:"500" unset:"0" doc:"minimum pods of a ReplicaSet that is not scaled to zero; 0 leaves it unset"`
	Steps                rolloutspec.Steps `json:"steps" doc:"canary steps, in Rollout syntax or short form: [5, pause, 100]; a plain pause lasts 1 s"`
	Routing              string            `json:"routing" enum:"services,subsets" doc:"Istio traffic splitting: two Services, or DestinationRule subsets"`
	RollbackWindow       int               `json:"rollbackWindow" min:"0" max:"100" unset:"0" doc:"rollbackWindow.revisions; 0 leaves it unset, so a rollback runs every step"`
	ScaleDownDelay       int               `json:"scaleDownDelaySeconds" min:"1" max:"600" doc:"seconds that the old ReplicaSet keeps its pods after a promotion"`
	DynamicStableScale   bool              `json:"dynamicStableScale" doc:"scale the stable ReplicaSet with its share of the traffic"`
	OldReplicaSetState   string            `json:"oldReplicaSet" enum:"gone,running" doc:"whether the old ReplicaSet is scaled to zero or still running when the rollback starts"`
	// PodReadyInterval is the time between two pods becoming ready. The minimum is 200 ms, which the
	// controller can still follow on a busy machine.
	PodReadyInterval scenario.Duration `json:"ramp" min:"200ms" max:"1h" doc:"interval at which pods of the old version become ready"`
	QuietPeriod      scenario.Duration `json:"quiet" min:"1s" max:"24h" doc:"how long the Rollout must stay unchanged after the last move"`
	scenario.RequestParams
	scenario.ProxyParams
	scenario.ShutdownParams
}

// RequestSettings implements scenario.RequestSender.
func (p *Params) RequestSettings() scenario.RequestSettings {
	return scenario.NewRequestSettings(p.ProxyParams, p.RequestParams, p.ShutdownParams)
}

// Values of the oldReplicaSet parameter, which selects whether the previous version still has pods
// when the rollback starts.
const (
	oldReplicaSetGone    = "gone"
	oldReplicaSetRunning = "running"
)

// DefaultParams returns the Rollout settings with which a rollback overloads its first pods, as in the
// production incident behind this scenario: 20 replicas, minPodsPerReplicaSet 2, and the steps 5 %,
// pause, 100 %.
func DefaultParams() Params {
	return Params{
		Replicas: 20, MinPodsPerReplicaSet: 2, Routing: string(rollouts.RoutingServices), RollbackWindow: 3,
		Steps:          rolloutspec.Steps{rolloutspec.SetWeight(5), rolloutspec.PauseFor(time.Second), rolloutspec.SetWeight(100)},
		ScaleDownDelay: 1, OldReplicaSetState: oldReplicaSetGone,
		PodReadyInterval: scenario.Duration(time.Second), QuietPeriod: scenario.Duration(10 * time.Second),
		// Each pod can serve 60 requests per second. That is three times its normal load with 10
		// pods, and six times with the incident's 20. A concurrency of 12 keeps a pod from
		// rejecting requests when its node stalls it briefly.
		RequestParams: scenario.RequestParams{RequestsPerSecond: 200, Concurrency: 12,
			WorkPerRequest: scenario.Duration(200 * time.Millisecond)},
	}
}

// SendsRequests reports whether the run sends requests on a cluster with the given capabilities. It
// never does with zero replicas, because the client starts only once a pod can respond.
func (p Params) SendsRequests(on cluster.Capabilities) bool {
	return p.Replicas > 0 && p.RequestParams.SendsRequests(on)
}

// Remarks returns notes for the report: which canary steps are skipped, and which values come from the
// user's manifest.
func (p *Params) Remarks() []string {
	return append(p.Steps.SkippedStepNotes(), p.Manifest.Remarks()...)
}

// Check rejects parameters that the controller would reject or with which the scenario would never
// finish.
func (p *Params) Check(on runner.Environment) error {
	if p.OldReplicaSetState == oldReplicaSetRunning && p.ScaleDownDelay < 30 {
		return scenario.NewFieldError("scaleDownDelaySeconds",
			"with a scale-down delay of %d s, the old ReplicaSet may be gone before the rollback (oldReplicaSet=running); "+
				"use at least 30",
			p.ScaleDownDelay)
	}
	if p.OldReplicaSetState == oldReplicaSetRunning && p.DynamicStableScale {
		return scenario.NewFieldError("oldReplicaSet",
			"dynamicStableScale leaves no old pods running; set oldReplicaSet=gone or dynamicStableScale=false")
	}
	return cmp.Or(p.Steps.Check(), p.RequestSettings().Check(), on.CheckMinPods(p.MinPodsPerReplicaSet, p.Replicas))
}

// spec returns the Rollout spec for the model.
func (p *Params) spec() rollouts.Spec {
	return rollouts.Spec{
		Replicas: p.Replicas, MinPodsPerReplicaSet: p.MinPodsPerReplicaSet, Routing: rollouts.Routing(p.Routing),
		RollbackWindowRevisions: p.RollbackWindow, ScaleDownDelaySeconds: p.ScaleDownDelay, DynamicStableScale: p.DynamicStableScale,
		Steps: p.Steps.ModelSteps(), PingPong: p.UserRollout.SimulatesPingPong(),
	}
}
