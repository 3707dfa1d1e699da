package argorollouts

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// patchRecorder is a fake client that records patches in order.
type patchRecorder struct {
	client.Client
	sent []string
}

func (p *patchRecorder) note(part string, obj client.Object, patch client.Patch) error {
	body, err := patch.Data(obj)
	p.sent = append(p.sent, part+" "+string(body))
	return err
}

func (p *patchRecorder) Patch(_ context.Context, obj client.Object, patch client.Patch, _ ...client.PatchOption) error {
	return p.note("rollout", obj, patch)
}

func (p *patchRecorder) Status() client.SubResourceWriter { return statusOf{p: p} }

type statusOf struct {
	client.SubResourceWriter
	p *patchRecorder
}

func (s statusOf) Patch(_ context.Context, obj client.Object, patch client.Patch, _ ...client.SubResourcePatchOption) error {
	return s.p.note("status", obj, patch)
}

// The expected patches are those of the plugin's getPatches, in the order that PromoteRollout sends
// them (promote/promote.go, v1.8.2 and v1.9.1).
func TestCommandsMatchKubectlPlugin(t *testing.T) {
	t.Parallel()
	const (
		unpaused = `rollout {"spec":{"paused":false}}`
		cleared  = `status {"status":{"pauseConditions":null}}`
		full     = `status {"status":{"promoteFull":true}}`
	)
	canary := func(steps int, change func(*v1alpha1.Rollout)) *v1alpha1.Rollout {
		ro := &v1alpha1.Rollout{}
		ro.Spec.Strategy.Canary = &v1alpha1.CanaryStrategy{Steps: make([]v1alpha1.CanaryStep, steps)}
		ro.Status.CurrentPodHash, ro.Status.StableRS = "new", "old"
		if change != nil {
			change(ro)
		}
		return ro
	}
	at := func(index int32) func(*v1alpha1.Rollout) {
		return func(ro *v1alpha1.Rollout) { ro.Status.CurrentStepIndex = new(index) }
	}
	pausedAt := func(index int32) func(*v1alpha1.Rollout) {
		return func(ro *v1alpha1.Rollout) {
			at(index)(ro)
			ro.Status.ControllerPause = true
			ro.Status.PauseConditions = []v1alpha1.PauseCondition{{Reason: v1alpha1.PauseReasonCanaryPauseStep}}
		}
	}
	inconclusiveAt := func(index int32) func(*v1alpha1.Rollout) {
		return func(ro *v1alpha1.Rollout) {
			pausedAt(index)(ro)
			ro.Status.PauseConditions[0].Reason = v1alpha1.PauseReasonInconclusiveAnalysis
			ro.Status.Canary.CurrentStepAnalysisRunStatus = &v1alpha1.RolloutAnalysisRunStatus{Status: v1alpha1.AnalysisPhaseInconclusive}
		}
	}
	promoted := func(ro *v1alpha1.Rollout) { ro.Status.StableRS = "new"; ro.Spec.Paused = true }
	promote, skip, skipAll, promoteFull := Commands.Promote, Commands.SkipStep, Commands.SkipAllSteps, Commands.PromoteFull
	for name, tt := range map[string]struct {
		command func(Commands, context.Context, *v1alpha1.Rollout) error
		version string
		rollout *v1alpha1.Rollout
		want    []string // nil means that an error is expected
	}{
		"promote, in a step": {promote, "v1.8.2", canary(3, at(1)),
			[]string{`status {"status":{"currentStepIndex":2,"pauseConditions":null}}`}},
		"promote, after the last step": {promote, "v1.8.2", canary(3, at(3)),
			[]string{`status {"status":{"currentStepIndex":3,"pauseConditions":null}}`}},
		"promote, no index yet": {promote, "v1.8.2", canary(3, nil),
			[]string{`status {"status":{"currentStepIndex":1,"pauseConditions":null}}`}},
		"promote, at a pause": {promote, "v1.8.2", canary(3, pausedAt(1)), []string{cleared}},
		"promote, an inconclusive analysis": {promote, "v1.8.2", canary(3, inconclusiveAt(1)),
			[]string{`status {"status":{"controllerPause":false,"currentStepIndex":2,"pauseConditions":null}}`}},
		"promote, inconclusive without a step": {promote, "v1.8.2", canary(0, inconclusiveAt(0)), []string{}},
		"promote, without steps":               {promote, "v1.8.2", canary(0, nil), []string{}},
		"promote, spec.paused at a pause": {promote, "v1.8.2",
			canary(3, func(ro *v1alpha1.Rollout) { pausedAt(1)(ro); ro.Spec.Paused = true }), []string{cleared, unpaused}},
		"promote --full": {promoteFull, "v1.8.2", canary(3, at(1)), []string{full}},
		"promote --full, spec.paused, 1.8": {promoteFull, "v1.8.2", canary(3, func(ro *v1alpha1.Rollout) { ro.Spec.Paused = true }),
			[]string{full}},
		"promote --full, spec.paused, 1.9": {promoteFull, "v1.9.1", canary(3, func(ro *v1alpha1.Rollout) { ro.Spec.Paused = true }),
			[]string{full, unpaused}},
		"promote --full, promoted and paused":     {promoteFull, "v1.8.2", canary(3, promoted), []string{}},
		"promote --full, promoted and paused 1.9": {promoteFull, "v1.9.1", canary(3, promoted), []string{unpaused}},
		"--skip-current-step, no index yet":       {skip, "v1.8.2", canary(3, nil), []string{`status {"status":{"currentStepIndex":1}}`}},
		"--skip-all-steps":                        {skipAll, "v1.8.2", canary(3, at(1)), []string{`status {"status":{"currentStepIndex":3}}`}},
		"--skip-current-step without steps":       {skip, "v1.8.2", canary(0, nil), nil},
		"--skip-all-steps of a blue-green one":    {skipAll, "v1.8.2", &v1alpha1.Rollout{}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := &patchRecorder{}
			err := tt.command(NewCommands(p, tt.version), t.Context(), tt.rollout)
			if (err != nil) != (tt.want == nil) || !slices.Equal(p.sent, tt.want) {
				t.Errorf("error %v, sent\n%s\nwant\n%s", err, fmt.Sprint(p.sent), fmt.Sprint(tt.want))
			}
		})
	}
}
