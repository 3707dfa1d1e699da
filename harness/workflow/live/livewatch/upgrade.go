package livewatch

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/upgradeidle"
)

// PostUpgradeWindow is how long Rollouts are watched after the new controller becomes ready.
const PostUpgradeWindow = time.Minute

// WatchUpgrade records all Rollouts of the site while the user upgrades Argo Rollouts, and judges
// the effect on them. If ctx ends before the new controller is ready, nothing is judged.
func (r Run) WatchUpgrade(ctx context.Context) (engine.RunDir, report.RunData, error) {
	return r.withRecorder(ctx, r.watchUpgrade)
}

func (r Run) watchUpgrade(ctx context.Context, dir engine.RunDir, t *NamespaceRecorder) (report.RunData, error) {
	before, err := listRollouts(t, r.Namespace)
	if err != nil {
		return report.RunData{}, errors.Join(err, t.Close(ctx))
	}
	r.Logf("watching %d Rollouts in %s on %s, which runs Argo Rollouts %s",
		len(before), r.Namespace, r.Access.Context, r.ArgoRolloutsVersion)
	turn, err := r.awaitUpgrade(ctx, t)
	if err = errors.Join(err, t.Close(ctx)); err != nil {
		return report.RunData{}, err
	}
	params, err := upgradeidle.ParamsForLiveRollouts(before, r.ArgoRolloutsVersion, turn.version)
	if err != nil {
		return report.RunData{}, err
	}
	return r.recordAndJudge(dir, t, upgradeidle.Scenario.Name, params, func(w *recording.Writer) error {
		steps := params.StepRecords(int64(turn.begun), int64(turn.ready), int64(turn.end))
		return infer.RecordingSource(t.open).CopyFiltered(w, steps, func(*recording.Record) (bool, error) { return true, nil })
	})
}

// listRollouts returns the recorded Rollouts of a namespace. It fails if there are none.
func listRollouts(t *NamespaceRecorder, namespace string) ([]*unstructured.Unstructured, error) {
	var all []*unstructured.Unstructured
	for _, s := range t.Objects(recording.ResourceRollouts, namespace) {
		o := &unstructured.Unstructured{}
		if err := json.Unmarshal(s.Body, &o.Object); err != nil {
			return nil, err
		}
		all = append(all, o)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("no Rollouts found in namespace %s", namespace)
	}
	return all, nil
}

// upgradeTimes holds the new controller's version and the timeline of the upgrade.
type upgradeTimes struct {
	version           string
	begun, ready, end time.Duration
}

// awaitUpgrade waits until another release is ready, and then for PostUpgradeWindow.
func (r Run) awaitUpgrade(ctx context.Context, t *NamespaceRecorder) (upgradeTimes, error) {
	out := upgradeTimes{}
	await := func(ok func(*appsv1.Deployment) bool) (time.Duration, error) {
		s, err := t.WaitForObject(ctx, deployments.GroupResource().String(), r.Controller.Namespace, func(s recorder.ObjectState) bool {
			d := &appsv1.Deployment{}
			return s.Name == r.Controller.Name && json.Unmarshal(s.Body, d) == nil && ok(d)
		})
		if err != nil && ctx.Err() != nil {
			err = infer.ErrNoMoves
		}
		return s.ReceivedAt, err
	}
	var err error
	out.begun, err = await(func(d *appsv1.Deployment) bool {
		out.version = releaseOf(d)
		return out.version != "" && out.version != r.ArgoRolloutsVersion
	})
	if err != nil {
		return out, err
	}
	r.Logf("Argo Rollouts %s is replacing %s", out.version, r.ArgoRolloutsVersion)
	if out.ready, err = await(func(d *appsv1.Deployment) bool { return releaseOf(d) == out.version && ready(d) }); err != nil {
		return out, err
	}
	r.Logf("the new controller is ready; watching it for %s", PostUpgradeWindow)
	select {
	case <-ctx.Done():
	case <-r.Clock.After(PostUpgradeWindow):
	}
	out.end = t.Elapsed()
	return out, nil
}
