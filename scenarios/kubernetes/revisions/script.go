package revisions

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the actions undo and undo-to.
const (
	StepUpdateToV3 = "update to v3"
	StepUndo       = "undo"
)

// kubectl is the component name under which the output of the undo is recorded.
const kubectl = "kubectl"

// scriptRun holds the state of one run of the script.
type scriptRun struct {
	workload.DeploymentScript
	p     *Params
	limit time.Duration
}

// runScript deploys v1 and runs the selected action.
func (p *Params) runScript(ctx context.Context, st *driver.Driver) error {
	run := &scriptRun{workload.DeploymentScript{Deployment: p.DeploymentParams, Driver: st}, p,
		2*p.expectedDuration() + workload.ControllerTimeout}
	actions := []workload.Action{func(ctx context.Context) error { return run.Deploy(ctx, workload.V1) }}
	switch p.Action {
	case ActionAdopt:
		actions = append(actions, run.adopt()...)
	case ActionDelete:
		actions = append(actions, run.delete()...)
	default:
		actions = append(actions, run.undo()...)
	}
	return workload.RunInOrder(ctx, actions...)
}

func (run *scriptRun) undo() []workload.Action {
	h := run.p.history()
	return []workload.Action{
		run.Step(workload.StepUpdate, func(ctx context.Context) error { return run.update(ctx, workload.V2, h.removed(1)) }),
		run.Step(StepUpdateToV3, func(ctx context.Context) error { return run.update(ctx, workload.V3, h.removed(2)) }),
		run.Step(StepUndo, run.runUndo),
		run.Step(workload.StepSettle, func(ctx context.Context) error { return run.settle(ctx, h.current().Template, h.removed(3)) }),
		func(ctx context.Context) error { return run.Finish(ctx, run.p.Quiet.Std()) },
	}
}

// update applies a template version and waits for its rollout to finish. Rollouts must not overlap:
// the controller orders old ReplicaSets by creation time in whole seconds and then by name, which
// is unpredictable (pkg/controller/controller_utils.go:1232, v1.37.2).
func (run *scriptRun) update(ctx context.Context, version string, removed []string) error {
	run.Driver.Readiness.ReadyImmediately(version)
	if err := run.Apply(ctx, version); err != nil {
		return err
	}
	return run.settle(ctx, version, removed)
}

// settle waits until the rollout is complete, the pods of other versions are gone, and the
// ReplicaSets beyond revisionHistoryLimit are deleted.
func (run *scriptRun) settle(ctx context.Context, version string, removed []string) error {
	if err := run.WaitComplete(ctx, version, run.limit); err != nil {
		return err
	}
	others := func(v *series.View) bool { return v.Metadata.Labels[driver.VersionLabel] != version }
	if err := run.waitGone(ctx, workload.Pods, others); err != nil {
		return err
	}
	for _, r := range removed {
		if err := run.waitGone(ctx, workload.ReplicaSets, ofVersion(r)); err != nil {
			return err
		}
	}
	return run.WaitIdle(ctx, run.limit)
}

// runUndo undoes the rollout and records the message that kubectl would print, even if that is an
// error.
func (run *scriptRun) runUndo(ctx context.Context) error {
	to := 0
	if run.p.Action == ActionUndoTo {
		to = run.p.ToRevision
	}
	output, err := run.Undo(ctx, to)
	switch {
	case errors.Is(err, deployment.ErrNoHistory), errors.Is(err, deployment.ErrRevisionNotFound):
		output = err.Error()
	case err != nil:
		return err
	}
	run.Driver.Recorder.LogLine(kubectl)(output)
	return nil
}

func ofVersion(version string) func(*series.View) bool {
	return func(v *series.View) bool { return v.Spec.Template.Metadata.Labels[driver.VersionLabel] == version }
}

// objects returns the current objects of a resource that satisfy match.
func (run *scriptRun) objects(resource string, match func(*series.View) bool) ([]series.View, error) {
	var out []series.View
	for _, o := range run.Driver.Recorder.Objects(resource, run.Driver.Namespace) {
		var v series.View
		if err := json.Unmarshal(o.Body, &v); err != nil {
			return nil, fmt.Errorf("%s %s: %w", resource, o.Name, err)
		}
		if match(&v) {
			out = append(out, v)
		}
	}
	return out, nil
}

// waitGone waits until the current objects that satisfy match are deleted.
func (run *scriptRun) waitGone(ctx context.Context, resource string, match func(*series.View) bool) error {
	objects, err := run.objects(resource, match)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, run.limit, driver.ErrNotReached)
	defer cancel()
	for _, o := range objects {
		err := run.Driver.Recorder.WaitGone(ctx, resource, run.Driver.Namespace, o.Metadata.Name)
		if err != nil && errors.Is(context.Cause(ctx), driver.ErrNotReached) {
			return fmt.Errorf("the end of %s %s: %w within %s", resource, o.Metadata.Name, driver.ErrNotReached, run.limit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func everything(*series.View) bool { return true }
