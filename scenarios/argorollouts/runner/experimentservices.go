package runner

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// releaseExperimentServices makes the controller delete the named Services of finished Experiments, by ending
// their scale-down delay. The next Experiment fails while such a Service exists, and a script gets there
// sooner than a real release does. experiments/experiment.go:249 and :308 (v1.8.2)
func (s *Executor) releaseExperimentServices(ctx context.Context) error {
	if c := s.Driver.Controller; !s.hasExperiments() || s.Driver.APIFaults != nil || c != nil && c.CheckRunning() != nil {
		return nil
	}
	if err := s.Driver.Recorder.Sync(ctx, recording.ResourceExperiments, recording.ResourceServices); err != nil {
		return err
	}
	expire := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, `{"metadata":{"annotations":{%q:%q}}}`,
		recording.ScaleDownDeadlineAnnotation, s.Driver.Clock.Now().Add(-time.Second).UTC().Format(time.RFC3339)))
	polling := driver.Polling{Interval: idleBetweenPods, Deadline: s.Driver.Clock.Now().Add(setUpLimit), Timeout: func() error {
		return fmt.Errorf("the Service of a finished Experiment was not deleted within %s", setUpLimit)
	}}
	return s.Driver.Poll(ctx, polling, func() (bool, error) {
		names := s.replicaSetsWithLeftoverService()
		for _, name := range names {
			rs := &appsv1.ReplicaSet{ObjectMeta: metav1.ObjectMeta{Namespace: s.Driver.Namespace, Name: name}}
			if err := client.IgnoreNotFound(s.Driver.Client.Patch(ctx, rs, expire)); err != nil {
				return false, fmt.Errorf("ending the scale-down delay of ReplicaSet %s: %w", name, err)
			}
		}
		return len(names) == 0, nil
	})
}

// replicaSetsWithLeftoverService returns the ReplicaSets with pods of each finished Experiment that still owns a
// Service with a fixed name.
func (s *Executor) replicaSetsWithLeftoverService() (names []string) {
	for _, o := range s.Driver.Recorder.Objects(recording.ResourceExperiments, s.Driver.Namespace) {
		var e v1alpha1.Experiment
		if json.Unmarshal(o.Body, &e) != nil || !e.Status.Phase.Completed() {
			continue
		}
		hasService := slices.ContainsFunc(e.Spec.Templates, func(t v1alpha1.TemplateSpec) bool {
			if t.Service == nil {
				return false
			}
			body, exists := s.Driver.Recorder.LatestObject(recording.ResourceServices, s.Driver.Namespace, t.Service.Name)
			return exists && series.DecodeView(body).IsControlledBy("Experiment", e.Name)
		})
		s.ForEachObject(recording.ResourceReplicaSets, func(rs *series.ObjectView) {
			if hasService && rs.IsControlledBy("Experiment", e.Name) && rs.Status.Replicas > 0 {
				names = append(names, rs.Metadata.Name)
			}
		})
	}
	return names
}
