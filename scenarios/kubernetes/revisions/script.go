package revisions

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Names of the steps that test kubectl rollout undo (ActionUndo and ActionUndoTo).
const (
	StepUpdateToV3 = "update to v3"
	StepUndo       = "undo"
)

// kubectl is the component name under which the output of the undo is recorded.
const kubectl = "kubectl"

// scriptRun holds the state of one run of the script.
type scriptRun struct {
	*workload.DeploymentScript
	p *Params
}

// runScript deploys v1 and runs the selected action.
func (p *Params) runScript(ctx context.Context, st *driver.Driver) error {
	run := &scriptRun{p.NewScript(st, workload.ScriptTimeout(p.expectedDuration())), p}
	run.AddDeployStep()
	switch p.Action {
	case ActionAdopt:
		run.addAdoptionSteps()
	case ActionDelete:
		run.addDeletionSteps()
	default:
		run.addUndoSteps()
	}
	return run.Run(ctx)
}

func (run *scriptRun) addUndoSteps() {
	h := run.p.history()
	run.AddStep(workload.StepUpdate, run.update(workload.V2, h.removed(1)))
	run.AddStep(StepUpdateToV3, run.update(workload.V3, h.removed(2)))
	run.AddStep(StepUndo, run.runUndo)
	run.AddStep(workload.StepSettle, run.settle(h.current().Template, h.removed(3)))
	run.AddFinalSteps(run.p.QuietPeriod.AsTimeDuration())
}

// update applies a template version and waits for its rollout to finish. Rollouts must not overlap:
// the controller orders old ReplicaSets by creation time in whole seconds and then by name, which
// is unpredictable (pkg/controller/controller_utils.go:1232, v1.37.2).
func (run *scriptRun) update(version string, removed []string) workload.Action {
	return workload.ChainActions(run.ReadyAfter(version, 0), run.UpdateToVersion(version), run.settle(version, removed))
}

// settle waits until the rollout is complete, the pods of other versions are gone, and the
// ReplicaSets beyond revisionHistoryLimit are deleted.
func (run *scriptRun) settle(version string, removed []string) workload.Action {
	others := func(v series.ObjectView) bool { return v.Metadata.Labels[recording.VersionLabel] != version }
	actions := []workload.Action{run.WaitForRollout(version), run.gone(recording.ResourcePods, others)}
	for _, r := range removed {
		actions = append(actions, run.gone(recording.ResourceReplicaSets, ofVersion(r)))
	}
	return workload.ChainActions(append(actions, run.WaitIdle)...)
}

// runUndo undoes the rollout and records the message that kubectl would print, even if that is an
// error.
func (run *scriptRun) runUndo(ctx context.Context) error {
	output, err := run.Undo(ctx, run.p.undoTarget())
	switch {
	case errors.Is(err, deployment.ErrNoHistory), errors.Is(err, deployment.ErrRevisionNotFound):
		output = err.Error()
	case err != nil:
		return err
	}
	run.Recorder.LogLineRecorder(kubectl)(output)
	return nil
}

func ofVersion(version string) func(series.ObjectView) bool {
	return func(v series.ObjectView) bool {
		return v.Spec.Template.Metadata.Labels[recording.VersionLabel] == version
	}
}

// objects returns the current objects of a resource that satisfy match.
func (run *scriptRun) objects(resource string, match func(series.ObjectView) bool) []series.ObjectView {
	all := driver.LatestObjects[series.ObjectView](run.Driver, resource)
	return slices.DeleteFunc(all, func(v series.ObjectView) bool { return !match(v) })
}

// gone waits until the current objects that satisfy match are deleted.
func (run *scriptRun) gone(resource string, match func(series.ObjectView) bool) workload.Action {
	return func(ctx context.Context) error {
		ctx, cancel := context.WithTimeoutCause(ctx, run.Timeout, driver.ErrNotReached)
		defer cancel()
		for _, o := range run.objects(resource, match) {
			err := run.Recorder.WaitGone(ctx, resource, run.Namespace, o.Metadata.Name)
			if err != nil && errors.Is(context.Cause(ctx), driver.ErrNotReached) {
				return fmt.Errorf(
					"waiting for %s %s to be deleted: %w within %s", resource, o.Metadata.Name, driver.ErrNotReached, run.Timeout)
			}
			if err != nil {
				return err
			}
		}
		return nil
	}
}

func everything(series.ObjectView) bool { return true }
