// Package rollback holds what the rollback scenarios share: a canary Rollout
// behind Istio that goes from version v1 to v2 and back to v1, on real pods under requests.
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

// Params are the parameters that the rollback scenarios share.
type Params struct {
	rolloutspec.Manifest
	Replicas             int               `json:"replicas" min:"0" max:"500" doc:"replicas of the Rollout"`
	MinPodsPerReplicaSet int               `json:"minPodsPerReplicaSet" min:"0" max:"500" unset:"0" doc:"least pods of a ReplicaSet that has any; 0 leaves it unset"`
	Steps                rolloutspec.Steps `json:"steps" doc:"canary steps as in a Rollout (setWeight, pause, setCanaryScale), or short: [5, pause, 100], where pause is one second; a pause without end is promoted by the script"`
	Routing              string            `json:"routing" enum:"services,subsets" doc:"what Istio tells the versions apart by: two Services, or two subsets of a DestinationRule"`
	RollbackWindow       int               `json:"rollbackWindow" min:"0" max:"100" unset:"0" doc:"rollbackWindow.revisions; 0 leaves rollbackWindow unset, so a rollback walks the steps"`
	ScaleDownDelay       int               `json:"scaleDownDelaySeconds" min:"1" max:"600" doc:"how long the old ReplicaSet is kept after a promotion"`
	DynamicStableScale   bool              `json:"dynamicStableScale" doc:"scale the stable ReplicaSet with its share of the traffic"`
	OldReplicaSet        string            `json:"oldReplicaSet" enum:"gone,running" doc:"roll back after the old ReplicaSet went to 0, or while it still runs inside scaleDownDelaySeconds"`
	Ramp                 scenario.Duration `json:"ramp" min:"200ms" max:"1h" doc:"one more pod of the old version becomes ready each"` // a controller on a busy machine still follows 200 ms
	Quiet                scenario.Duration `json:"quiet" min:"1s" max:"24h" doc:"how long nothing may change after the end"`
	scenario.Requests
}

// Values of Params.OldReplicaSet.
const (
	OldGone    = "gone"
	OldRunning = "running"
)

// DefaultParams is the incident that the scenario is named for: twenty pods,
// two at the least, five percent, a pause, everything.
func DefaultParams() Params {
	return Params{
		Replicas: 20, MinPodsPerReplicaSet: 2, Routing: string(rollouts.RoutingServices), RollbackWindow: 3,
		Steps:          rolloutspec.Steps{rolloutspec.SetWeight(5), rolloutspec.PauseFor(time.Second), rolloutspec.SetWeight(100)},
		ScaleDownDelay: 1, OldReplicaSet: OldGone,
		Ramp: scenario.Duration(time.Second), Quiet: scenario.Duration(10 * time.Second),
		// Each pod takes 60 requests a second: with ten pods three times its share,
		// with the twenty of the incident six times. Twelve at a time, so that a node
		// that holds a pod up for a moment makes it refuse none.
		Requests: scenario.Requests{Rate: 200, Concurrency: 12, Work: scenario.Duration(200 * time.Millisecond)},
	}
}

// Sends says whether requests are sent on such a cluster: without pods nobody
// would answer any, and a client does not begin before somebody can.
func (p Params) Sends(on cluster.Capabilities) bool { return p.Replicas > 0 && p.Requests.Sends(on) }

// Remarks are those on the steps and on the manifest.
func (p *Params) Remarks() []string { return append(p.Steps.Notes(), p.Manifest.Remarks()...) }

// Check refuses what the controller would refuse, and what leaves the scenario
// without an end, before anything starts.
func (p *Params) Check(on runner.Setting) error {
	if p.OldReplicaSet == OldRunning && p.ScaleDownDelay < 30 {
		return scenario.Refuse("scaleDownDelaySeconds", "%d is too short for oldReplicaSet: running, expected at least 30", p.ScaleDownDelay)
	}
	if p.OldReplicaSet == OldRunning && p.DynamicStableScale {
		return scenario.Refuse("oldReplicaSet", "running does not go with dynamicStableScale, which keeps no old ReplicaSet")
	}
	return cmp.Or(p.Steps.Check(), p.Requests.Check(), on.CheckMinPods(p.MinPodsPerReplicaSet, p.Replicas))
}

// spec is the part of the Rollout that the model reads.
func (p *Params) spec() rollouts.Spec {
	return rollouts.Spec{
		Replicas: p.Replicas, MinPods: p.MinPodsPerReplicaSet, Routing: rollouts.Routing(p.Routing),
		WindowRevisions: p.RollbackWindow, ScaleDownDelaySeconds: p.ScaleDownDelay, DynamicStableScale: p.DynamicStableScale,
		Steps: p.Steps.Model(),
	}
}
