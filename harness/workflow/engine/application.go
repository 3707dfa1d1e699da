package engine

import (
	"context"
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/shared/application"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// restoreWithheld gives the manifests of a cell that runs the user's images their literal values. Only a plan that this
// process has made with the flag has them, so a stored cell cannot make Reckon run an image.
func restoreWithheld(cell plan.Cell, params any) error {
	sets := userobjects.SetsOf(params)
	if lists.Count(sets, (*userobjects.Set).RunsRealImages) != len(cell.Withheld) || cell.RunsRealImages != (len(cell.Withheld) > 0) {
		return fmt.Errorf("%s runs your own images, which needs %s", cell.Name, plan.RealImagesFlag)
	}
	for i, withheld := range cell.Withheld {
		sets[i].Restore(withheld)
	}
	return nil
}

// runScript runs the scenario's script, and around it what the user's own images need.
func (r *run) runScript(ctx context.Context, st *driver.Driver) error {
	script := func(ctx context.Context) error { return r.scenario.Script(r.params, ctx, st) }
	if !r.cell.RunsRealImages {
		return script(ctx)
	}
	pods, sets := r.runtime.(*podRuntime), userobjects.SetsOf(r.params)
	load := func(ctx context.Context) (err error) {
		var refs []string
		for _, set := range sets {
			refs = append(refs, set.Images()...)
		}
		st.Images, err = pods.loadUserImages(ctx, lists.Unique(refs))
		if missing, ok := errors.AsType[*cluster.ImageError](err); ok {
			return &application.NotStartedError{Reason: missing.Error()}
		}
		return err
	}
	if err := application.Run(ctx, st, sets, load, script); err != nil {
		return err
	}
	host, err := applicationHost(r.cluster)
	if err != nil {
		return err
	}
	failures, err := host.HookFailures(ctx, r.namespace)
	if err != nil {
		r.progressf("cannot read why hooks failed, if any did: %v", err)
	}
	for _, f := range failures {
		st.Recorder.RecordExternal(recording.Record{Application: &recording.ApplicationEvent{Hook: &f}})
	}
	return nil
}

// killPods ends the pods of a namespace that is being deleted, without their hooks and grace periods.
func (s *podRuntime) killPods(ctx context.Context, namespace string) error {
	pods := s.client.Kube.CoreV1().Pods(namespace)
	err := poll.Until(ctx, deletionPollInterval, func(ctx context.Context) (bool, error) {
		if err := pods.DeleteCollection(ctx, metav1.DeleteOptions{GracePeriodSeconds: new(int64(1))}, metav1.ListOptions{}); err != nil {
			return false, err
		}
		left, err := pods.List(ctx, metav1.ListOptions{FieldSelector: "status.phase=" + string(corev1.PodRunning), Limit: 1})
		return err == nil && len(left.Items) == 0, err
	})
	if err != nil {
		return fmt.Errorf("ending the pods in namespace %s: %w", namespace, err)
	}
	return nil
}
