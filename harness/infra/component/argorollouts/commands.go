package argorollouts

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"golang.org/x/mod/semver"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// Commands sends the same patches to a Rollout as the kubectl plugin
// (pkg/kubectl-argo-rollouts/cmd, v1.8.2 to v1.10.1).
type Commands struct {
	Client client.Client
	// UnpauseOnFullPromotion makes a full promotion also clear spec.paused, as the plugin does since v1.9.
	UnpauseOnFullPromotion bool
}

// NewCommands returns Commands that behave like the kubectl plugin of the given version.
func NewCommands(c client.Client, version string) Commands {
	return Commands{Client: c, UnpauseOnFullPromotion: semver.Compare(version, "v1.9.0") >= 0}
}

// Abort aborts a Rollout's update, like `kubectl argo rollouts abort` (abort/abort.go:20, v1.8.2).
func (c Commands) Abort(ctx context.Context, ro *v1alpha1.Rollout) error {
	return c.patchStatus(ctx, ro, map[string]any{"abort": true})
}

// Retry resumes an aborted update, like `kubectl argo rollouts retry rollout` (retry/retry.go,
// v1.8.2).
func (c Commands) Retry(ctx context.Context, ro *v1alpha1.Rollout) error {
	return c.patchStatus(ctx, ro, map[string]any{"abort": false})
}

// Promote sends `kubectl argo rollouts promote`: promote/promote.go:163 (v1.8.2). It clears the
// pause conditions of a paused Rollout, and advances an unpaused canary by one step even if the
// step is incomplete. After an inconclusive analysis it does both, or the Rollout would stay
// paused.
func (c Commands) Promote(ctx context.Context, ro *v1alpha1.Rollout) error {
	var status map[string]any
	next, steps := nextStep(ro)
	switch paused := len(ro.Status.PauseConditions) > 0; {
	case paused && ro.Status.ControllerPause && analysisInconclusive(ro):
		if steps {
			status = map[string]any{"pauseConditions": nil, "controllerPause": false, "currentStepIndex": next}
		}
	case paused:
		status = map[string]any{"pauseConditions": nil}
	case steps:
		status = map[string]any{"pauseConditions": nil, "currentStepIndex": next}
	}
	return c.promote(ctx, ro, status, ro.Spec.Paused)
}

// analysisInconclusive reports whether the current step's analysis was inconclusive:
// promote/promote.go:137 (v1.8.2).
func analysisInconclusive(ro *v1alpha1.Rollout) bool {
	run := ro.Status.Canary.CurrentStepAnalysisRunStatus
	return ro.Spec.Strategy.Canary != nil && run != nil && run.Status == v1alpha1.AnalysisPhaseInconclusive
}

// nextStep returns the next step index, treating an unset index as 0. ok is false if the Rollout
// has no steps: utils/replicaset/canary.go:452 (v1.8.2).
func nextStep(ro *v1alpha1.Rollout) (index int32, ok bool) {
	if ro.Spec.Strategy.Canary == nil || len(ro.Spec.Strategy.Canary.Steps) == 0 {
		return 0, false
	}
	index = ptr.Deref(ro.Status.CurrentStepIndex, 0)
	if int(index) < len(ro.Spec.Strategy.Canary.Steps) {
		index++
	}
	return index, true
}

// SkipStep advances a canary by one step, like `kubectl argo rollouts promote --skip-current-step`
// (promote/promote.go:144, v1.8.2).
func (c Commands) SkipStep(ctx context.Context, ro *v1alpha1.Rollout) error {
	next, ok := nextStep(ro)
	if !ok {
		return fmt.Errorf("rollout %s has no steps to skip", ro.Name)
	}
	return c.patchStatus(ctx, ro, map[string]any{"currentStepIndex": next})
}

// SkipAllSteps advances a canary past its last step, like `kubectl argo rollouts promote
// --skip-all-steps` (promote/promote.go:156, v1.8.2).
func (c Commands) SkipAllSteps(ctx context.Context, ro *v1alpha1.Rollout) error {
	if _, ok := nextStep(ro); !ok {
		return fmt.Errorf("rollout %s has no steps to skip", ro.Name)
	}
	return c.patchStatus(ctx, ro, map[string]any{"currentStepIndex": len(ro.Spec.Strategy.Canary.Steps)})
}

// PromoteFull sends `kubectl argo rollouts promote --full`. If the Rollout is already fully
// promoted, it may only unpause it: promote/promote.go:160 (v1.9.1).
func (c Commands) PromoteFull(ctx context.Context, ro *v1alpha1.Rollout) error {
	var status map[string]any
	if ro.Status.CurrentPodHash != ro.Status.StableRS {
		status = map[string]any{"promoteFull": true}
	}
	return c.promote(ctx, ro, status, ro.Spec.Paused && c.UnpauseOnFullPromotion)
}

// promote patches the status before the spec, as the plugin does, so that the controller never sees
// the Rollout unpaused but not promoted.
func (c Commands) promote(ctx context.Context, ro *v1alpha1.Rollout, status map[string]any, unpause bool) error {
	if status != nil {
		if err := c.patchStatus(ctx, ro, status); err != nil {
			return err
		}
	}
	if !unpause {
		return nil
	}
	patch := client.RawPatch(types.MergePatchType, []byte(`{"spec":{"paused":false}}`))
	if err := c.Client.Patch(ctx, ro.DeepCopy(), patch); err != nil {
		return fmt.Errorf("unpausing rollout %s: %w", ro.Name, err)
	}
	return nil
}

func (c Commands) patchStatus(ctx context.Context, ro *v1alpha1.Rollout, status map[string]any) error {
	body, err := json.Marshal(map[string]any{"status": status})
	if err != nil {
		return err
	}
	if err := c.Client.Status().Patch(ctx, ro.DeepCopy(), client.RawPatch(types.MergePatchType, body)); err != nil {
		return fmt.Errorf("patching the status of rollout %s with %s: %w", ro.Name, body, err)
	}
	return nil
}
