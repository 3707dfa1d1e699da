// Package bluegreen implements the scenario blue-green: a blue-green update that may be aborted,
// superseded, scaled or rolled back.
package bluegreen

import (
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// Params holds the parameters of blue-green.
type Params struct {
	rolloutspec.Manifest
	Variant              string            `json:"course" enum:"update,abort,retry,superseded,superseded-approved,rollback,rollback-early,forward-again,scaled" doc:"what happens during the update; the scenario's page describes each variant"`
	Replicas             int               `json:"replicas" min:"1" max:"50" doc:"spec.replicas of the Rollout"`
	PreviewReplicaCount  int               `json:"previewReplicaCount" min:"0" max:"50" unset:"0" doc:"pods of the preview before approval; 0 leaves it unset (all replicas)"`
	ApprovalMode         string            `json:"approval" enum:"none,by-hand,seconds" doc:"what a promotion waits for: nothing, a manual promote (autoPromotionEnabled: false), or autoPromotionSeconds"`
	AutoPromotionSeconds int               `json:"autoPromotionSeconds" min:"5" max:"600" doc:"seconds until the automatic promotion with approval=seconds"`
	PromoteEarly         bool              `json:"promoteEarly" doc:"with approval=seconds, send promote before the time is up"`
	PromoteFull          bool              `json:"promoteFull" doc:"send promote --full at the end of course=rollback"`
	MissingPods          int               `json:"missingPods" min:"0" max:"50" doc:"number of v1 pods that are temporarily unready during course=rollback-early"`
	ScaleDownDelay       int               `json:"scaleDownDelaySeconds" min:"1" max:"600" doc:"seconds that the old ReplicaSet keeps its pods after a promotion"`
	AbortScaleDownDelay  int               `json:"abortScaleDownDelaySeconds" min:"0" max:"600" doc:"seconds that an aborted preview keeps its pods; 0 means indefinitely"`
	RollbackWindow       int               `json:"rollbackWindow" min:"0" max:"100" unset:"0" doc:"rollbackWindow.revisions; 0 leaves rollbackWindow unset"`
	QuietPeriod          scenario.Duration `json:"quiet" min:"5s" max:"1h" doc:"how long the Rollout must stay unchanged after the last move"`
}

// Values of the course parameter, which selects what happens during the blue-green update.
const (
	variantUpdate             = "update"
	variantAbort              = "abort"
	variantRetry              = "retry"
	variantSuperseded         = "superseded"
	variantSupersededApproved = "superseded-approved"
	variantRollback           = "rollback"
	variantRollbackEarly      = "rollback-early"
	variantRollForwardAgain   = "forward-again"
	variantScaled             = "scaled"
)

// Values of the approval parameter that make an update wait before its promotion.
const (
	approvalManual = "by-hand"
	approvalTimed  = "seconds"
)

// Scenario defines blue-green, which checks when the controller switches the active Service during an
// update.
var Scenario = runner.DefineScenario(scenario.Definition[*Params]{
	Name:    "blue-green",
	Summary: "when does a blue-green Rollout switch its active Service, and can it skip the approval?",

	Defaults: defaultParams,
	// The script must control pod readiness. No service mesh is needed.
	RequiredCapabilities: scenario.ConstantFunc[*Params](cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
})

func defaultParams() *Params {
	return &Params{
		Variant: variantUpdate, Replicas: 4, PreviewReplicaCount: 1, ApprovalMode: approvalManual, AutoPromotionSeconds: 8,
		ScaleDownDelay: 20, AbortScaleDownDelay: 10, QuietPeriod: scenario.Duration(10 * time.Second),
	}
}

// Check rejects parameters that make no sense for the selected variant.
func (p *Params) Check(runner.Environment) error {
	switch {
	case p.PreviewReplicaCount > p.Replicas:
		return scenario.NewFieldError("previewReplicaCount",
			"a preview of %d pods exceeds the Rollout's replicas (%d); lower previewReplicaCount", p.PreviewReplicaCount, p.Replicas)
	case p.Variant == variantSupersededApproved && (p.PreviewReplicaCount == 0 || p.PreviewReplicaCount == p.Replicas ||
		p.ApprovalMode != approvalManual):
		return scenario.NewFieldError("course",
			"the variant %q needs a preview smaller than the Rollout; set previewReplicaCount between 1 and replicas - 1, "+
				"and approval=%s",
			p.Variant, approvalManual)
	case p.PromoteEarly && p.ApprovalMode != approvalTimed:
		return scenario.NewFieldError("promoteEarly", "requires approval=%s", approvalTimed)
	case p.PromoteFull && p.Variant != variantRollback:
		return scenario.NewFieldError("promoteFull", "only the rollback variant of this scenario sends promote --full; set course=%s",
			variantRollback)
	case p.MissingPods > 0 && p.Variant != variantRollbackEarly:
		return scenario.NewFieldError("missingPods",
			"only one variant of this scenario makes pods unready; set course=%s or missingPods=0", variantRollbackEarly)
	case p.MissingPods > p.Replicas:
		return scenario.NewFieldError("missingPods",
			"%d unready pods exceed the Rollout's replicas (%d); lower missingPods", p.MissingPods, p.Replicas)
	case p.Variant == variantRetry && p.AbortScaleDownDelay > 0 && p.AbortScaleDownDelay < minAbortDelay:
		return scenario.NewFieldError("abortScaleDownDelaySeconds",
			"a scale-down delay of %d s could expire before the aborted update is retried; use 0 (no scale-down) or at least %d",
			p.AbortScaleDownDelay, minAbortDelay)
	}
	return nil
}

// minAbortDelay is the shortest abort delay, in seconds, within which a retry reliably arrives.
const minAbortDelay = 6

// spec returns the Rollout spec for the model.
func (p *Params) spec() rollouts.Spec {
	b := &rollouts.BlueGreen{RequiresManualPromotion: p.ApprovalMode == approvalManual}
	if p.ApprovalMode == approvalTimed {
		b.AutoPromotionSeconds = p.AutoPromotionSeconds
	}
	if p.PreviewReplicaCount > 0 {
		b.PreviewReplicas = &p.PreviewReplicaCount
	}
	return rollouts.Spec{Replicas: p.Replicas, BlueGreen: b, RollbackWindowRevisions: p.RollbackWindow,
		ScaleDownDelaySeconds:      p.ScaleDownDelay,
		AbortScaleDownDelaySeconds: &p.AbortScaleDownDelay}
}
