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
	StepThird = "update to v3"
	StepUndo  = "undo"
)

// kubectl is the component name under which the output of the undo is recorded.
const kubectl = "kubectl"

// scriptRun holds the state of one run of the script.
type play struct {
	workload.Script
	p     *Params
	limit time.Duration
}

// Script deploys v1 and runs the selected action.
func (s Scenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	p := params.(*Params)
	pl := &play{workload.Script{Deployment: p.Deployment, Stage: st}, p, 2*s.Expected(params) + workload.ControlLimit}
	acts := []workload.Act{func(ctx context.Context) error { return pl.Deploy(ctx, workload.V1) }}
	switch p.Act {
	case Adopt:
		acts = append(acts, pl.adopt()...)
	case Delete:
		acts = append(acts, pl.delete()...)
	default:
		acts = append(acts, pl.undo()...)
	}
	return workload.InOrder(ctx, acts...)
}

func (pl *play) undo() []workload.Act {
	h := pl.p.history()
	return []workload.Act{
		pl.Step(workload.StepUpdate, func(ctx context.Context) error { return pl.update(ctx, workload.V2, h.removed(1)) }),
		pl.Step(StepThird, func(ctx context.Context) error { return pl.update(ctx, workload.V3, h.removed(2)) }),
		pl.Step(StepUndo, pl.ask),
		pl.Step(workload.StepSettle, func(ctx context.Context) error { return pl.settle(ctx, h.current().Template, h.removed(3)) }),
		func(ctx context.Context) error { return pl.Finish(ctx, pl.p.Quiet.Std()) },
	}
}

// update applies a template version and waits for its rollout to finish. Rollouts must not overlap:
// the controller orders old ReplicaSets by creation time in whole seconds and then by name, which
// is unpredictable (pkg/controller/controller_utils.go:1232, v1.37.2).
func (pl *play) update(ctx context.Context, version string, removed []string) error {
	pl.Stage.Readiness.Open(version)
	if err := pl.Apply(ctx, version); err != nil {
		return err
	}
	return pl.settle(ctx, version, removed)
}

// settle waits until the rollout is complete, the pods of other versions are gone, and the
// ReplicaSets beyond revisionHistoryLimit are deleted.
func (pl *play) settle(ctx context.Context, version string, removed []string) error {
	if err := pl.Complete(ctx, version, pl.limit); err != nil {
		return err
	}
	others := func(v *series.View) bool { return v.Metadata.Labels[driver.VersionLabel] != version }
	if err := pl.gone(ctx, workload.Pods, others); err != nil {
		return err
	}
	for _, r := range removed {
		if err := pl.gone(ctx, workload.ReplicaSets, ofVersion(r)); err != nil {
			return err
		}
	}
	return pl.Still(ctx, pl.limit)
}

// runUndo undoes the rollout and records the message that kubectl would print, even if that is an
// error.
func (pl *play) ask(ctx context.Context) error {
	to := 0
	if pl.p.Act == UndoTo {
		to = pl.p.ToRevision
	}
	answer, err := pl.Undo(ctx, to)
	switch {
	case errors.Is(err, deployment.ErrNoHistory), errors.Is(err, deployment.ErrRevisionNotFound):
		answer = err.Error()
	case err != nil:
		return err
	}
	pl.Stage.Recorder.LogLine(kubectl)(answer)
	return nil
}

func ofVersion(version string) func(*series.View) bool {
	return func(v *series.View) bool { return v.Spec.Template.Metadata.Labels[driver.VersionLabel] == version }
}

// objects returns the current objects of a resource that satisfy match.
func (pl *play) objects(resource string, match func(*series.View) bool) ([]series.View, error) {
	var out []series.View
	for _, o := range pl.Stage.Recorder.Objects(resource, pl.Stage.Namespace) {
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
func (pl *play) gone(ctx context.Context, resource string, match func(*series.View) bool) error {
	objects, err := pl.objects(resource, match)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, pl.limit, driver.ErrNotReached)
	defer cancel()
	for _, o := range objects {
		err := pl.Stage.Recorder.WaitGone(ctx, resource, pl.Stage.Namespace, o.Metadata.Name)
		if err != nil && errors.Is(context.Cause(ctx), driver.ErrNotReached) {
			return fmt.Errorf("the end of %s %s: %w within %s", resource, o.Metadata.Name, driver.ErrNotReached, pl.limit)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func everything(*series.View) bool { return true }
