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
	Variant              string            `json:"course" enum:"update,abort,retry,superseded,superseded-approved,rollback,rollback-early,forward-again,scaled" doc:"what happens: an update; one that is aborted, or aborted and retried; a third version over the second, before or after its approval; a rollback after the old ReplicaSet is gone, or while it is kept; the way forward again after that; spec.replicas raised in the middle"`
	Replicas             int               `json:"replicas" min:"1" max:"50" doc:"replicas of the Rollout"`
	PreviewReplicaCount  int               `json:"previewReplicaCount" min:"0" max:"50" unset:"0" doc:"pods of a preview before it is approved; 0 leaves it unset, so that a preview has all"`
	ApprovalMode         string            `json:"approval" enum:"none,by-hand,seconds" doc:"what an update waits for: nothing; somebody (autoPromotionEnabled: false); or autoPromotionSeconds"`
	AutoPromotionSeconds int               `json:"autoPromotionSeconds" min:"5" max:"600" doc:"how long approval: seconds waits"`
	PromoteEarly         bool              `json:"promoteEarly" doc:"with approval: seconds, somebody promotes before they are over"`
	PromoteFull          bool              `json:"promoteFull" doc:"promote --full at the end of a rollback"`
	MissingPods          int               `json:"missingPods" min:"0" max:"50" doc:"pods that the old version lacks when it is rolled back to early; they come back afterwards"`
	ScaleDownDelay       int               `json:"scaleDownDelaySeconds" min:"1" max:"600" doc:"how long an old ReplicaSet is kept"`
	AbortScaleDownDelay  int               `json:"abortScaleDownDelaySeconds" min:"0" max:"600" doc:"how long the preview of an aborted update is kept; 0 keeps it for good"`
	RollbackWindow       int               `json:"rollbackWindow" min:"0" max:"100" unset:"0" doc:"rollbackWindow.revisions; 0 leaves rollbackWindow unset"`
	QuietPeriod          scenario.Duration `json:"quiet" min:"5s" max:"1h" doc:"how long nothing may change after the end"`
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
	Summary: "update, abort, supersede or roll back a blue-green Rollout: when does the active Service move, and who approved it?",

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
		return scenario.NewFieldError("previewReplicaCount", "%d is more than the %d replicas", p.PreviewReplicaCount, p.Replicas)
	case p.Variant == variantSupersededApproved && (p.PreviewReplicaCount == 0 || p.PreviewReplicaCount == p.Replicas ||
		p.ApprovalMode != approvalManual):
		return scenario.NewFieldError("course", "%s needs a preview that is smaller than replicas, and approval: %s",
			p.Variant, approvalManual)
	case p.PromoteEarly && p.ApprovalMode != approvalTimed:
		return scenario.NewFieldError("promoteEarly", "goes with approval: %s only", approvalTimed)
	case p.PromoteFull && p.Variant != variantRollback:
		return scenario.NewFieldError("promoteFull", "goes with course: %s only", variantRollback)
	case p.MissingPods > 0 && p.Variant != variantRollbackEarly:
		return scenario.NewFieldError("missingPods", "goes with course: %s only", variantRollbackEarly)
	case p.MissingPods > p.Replicas:
		return scenario.NewFieldError("missingPods", "%d is more than the %d replicas", p.MissingPods, p.Replicas)
	case p.Variant == variantRetry && p.AbortScaleDownDelay > 0 && p.AbortScaleDownDelay < minAbortDelay:
		return scenario.NewFieldError("abortScaleDownDelaySeconds", "%d may be over before the retry, expected 0 or at least %d",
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
