// Package revisions implements the revisions scenario, which tests a Deployment's revision history
// and owner references: `kubectl rollout undo`, the adoption and release of pods by a ReplicaSet,
// and cascading deletion.
package revisions

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Values of the "act" parameter, which selects the operation to test.
const (
	ActionUndo   = "undo"
	ActionUndoTo = "undo-to"
	ActionAdopt  = "adopt"
	ActionDelete = "delete"
)

// Values of the "propagation" parameter, which selects the deletion propagation policy.
const (
	PropagationBackground = "background"
	PropagationForeground = "foreground"
	PropagationOrphan     = "orphan"
)

// Params holds the parameters of the revisions scenario.
type Params struct {
	workload.DeploymentParams
	Action              string            `json:"act" enum:"undo,undo-to,adopt,delete" doc:"operation to test: undo, undo-to (a given revision), adopt (pod ownership), or delete (the Deployment)"`
	ToRevision          int               `json:"toRevision" min:"1" max:"1000" doc:"revision to roll back to, if act is undo-to"`
	DeletionPropagation string            `json:"propagation" enum:"background,foreground,orphan" doc:"deletion propagation policy, if act is delete"`
	QuietPeriod         scenario.Duration `json:"quiet" min:"1s" doc:"how long to watch for unexpected changes at the end of the run"`
}

// Scenario tests an undo, the adoption of pods, or the deletion of a Deployment.
var Scenario = scenario.Definition[*Params]{
	Name:    "revisions",
	Summary: "roll back or delete a Deployment, or relabel its pods: which revisions, ReplicaSets and pods remain?",

	Defaults:             defaultParams,
	RequiredCapabilities: scenario.ConstantFunc[*Params](cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
	Check:                (*Params).validate,
	Predict:              (*Params).predict,
	Script:               (*Params).runScript,
	ExpectedDuration:     (*Params).expectedDuration,
	ShortenTimes:         workload.Shortener(defaultParams),
	IsHeavy:              func(p *Params) bool { return scenario.IsLargeWorkload(p.Replicas) },
}

func defaultParams() *Params {
	return &Params{
		DeploymentParams: workload.DefaultDeployment(2),
		Action:           ActionUndo, ToRevision: 1, DeletionPropagation: PropagationBackground, QuietPeriod: workload.DefaultQuietPeriod,
	}
}

func (p *Params) validate(map[string]string) error {
	if err := p.DeploymentParams.Check(); err != nil {
		return err
	}
	if p.Action == ActionDelete && p.RevisionHistoryLimit == 0 {
		return scenario.NewFieldError("revisionHistoryLimit",
			"testing a deletion (act=delete) needs an old ReplicaSet to observe; set revisionHistoryLimit to 1 or more")
	}
	if p.Replicas == 0 && !p.undoes() {
		return scenario.NewFieldError("replicas", "the operation %q needs pods; set replicas to 1 or more", p.Action)
	}
	return nil
}

func (p *Params) expectedDuration() time.Duration {
	rollouts := map[string]int{ActionUndo: 4, ActionUndoTo: 4, ActionAdopt: 2, ActionDelete: 3}[p.Action]
	each := 2*time.Second + p.TerminationDelay.AsTimeDuration() + time.Duration(p.MinReadySeconds*max(1, p.Replicas))*time.Second +
		time.Duration(p.Replicas)*200*time.Millisecond
	return 4*time.Second + time.Duration(rollouts)*each + p.QuietPeriod.AsTimeDuration()
}

func (p *Params) undoes() bool { return p.Action == ActionUndo || p.Action == ActionUndoTo }

// versions returns the pod template versions that the script applies, in order.
func (p *Params) versions() []string {
	return map[string][]string{
		ActionUndo:   {workload.V1, workload.V2, workload.V3},
		ActionUndoTo: {workload.V1, workload.V2, workload.V3},
		ActionAdopt:  {workload.V1},
		ActionDelete: {workload.V1, workload.V2},
	}[p.Action]
}
