package workload

import (
	"context"
	"fmt"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// DeploymentScript is a Script for one Deployment.
type DeploymentScript struct {
	Script
	Deployment DeploymentParams
	// App configures the test application on clusters with real pods.
	App driver.TestAppConfig
}

// NewScript returns an empty script for the Deployment.
func (p DeploymentParams) NewScript(st *driver.Driver, timeout time.Duration) *DeploymentScript {
	return &DeploymentScript{Deployment: p, Script: Script{
		Driver: st, Workload: p.Workload(), Timeout: st.AdjustTimeout(timeout + p.Origin.MinReady()),
		resources: []string{recording.ResourceDeployments, recording.ResourceReplicaSets, recording.ResourcePods},
		newObject: func() client.Object { return &appsv1.Deployment{} }, origin: p.Origin,
	}}
}

// Workload identifies the Deployment in a run.
func (p DeploymentParams) Workload() recording.Workload {
	return recording.Workload{Kind: recording.KindDeployment, Name: p.Origin.ObjectName()}
}

// Build returns the user's Deployment, or else a sample one, at a version of the pod template. It also
// returns the objects that are deployed with it.
func (s *DeploymentScript) Build(ctx context.Context, version string) (*appsv1.Deployment, []*unstructured.Unstructured, error) {
	if s.origin.UserObjects() == nil {
		d, err := s.Deployment.BuildDeployment(s.Namespace, version)
		if err == nil {
			s.ConfigureRealPods(&d.Spec.Template, s.App)
		}
		return d, nil, err
	}
	d := &appsv1.Deployment{}
	others, err := s.resolveObjects(ctx, s.App, d)
	metav1.SetMetaDataLabel(&d.Spec.Template.ObjectMeta, recording.VersionLabel, version)
	return d, others, err
}

// AddDeployStep appends the step that creates the Deployment at V1.
func (s *DeploymentScript) AddDeployStep() { s.AddStep(StepDeploy, s.Create(func(*corev1.PodSpec) {})) }

// Create creates the Deployment at V1, with the pod spec changed by edit, and waits until its
// rollout is complete.
func (s *DeploymentScript) Create(edit func(*corev1.PodSpec)) Action {
	return ChainActions(s.CreateObjects(edit), s.WaitDeployed())
}

// CreateObjects is like Create, but does not wait.
func (s *DeploymentScript) CreateObjects(edit func(*corev1.PodSpec)) Action {
	return func(ctx context.Context) error {
		d, others, err := s.Build(ctx, V1)
		if err != nil {
			return err
		}
		edit(&d.Spec.Template.Spec)
		return s.create(ctx, others, d)
	}
}

// WaitDeployed makes the pods of V1 ready and waits until their rollout is complete.
func (s *DeploymentScript) WaitDeployed() Action {
	timeout := s.AdjustTimeout(SetupTimeout + max(s.origin.MinReady(), time.Duration(s.Deployment.MinReadySeconds)*time.Second))
	return ChainActions(s.ReadyAfter(V1, 0), InvalidateRunOnError(s.WithTimeout(timeout, s.WaitForRollout(V1))))
}

// WaitForRollout waits until the controller has observed the script's last write and reports that all
// desired pods are at the version and available.
func (s *DeploymentScript) WaitForRollout(version string) Action {
	return s.WaitUntil(version+" complete", recording.ResourceDeployments, func(v *series.ObjectView) bool {
		return s.observedLastWrite(v) && IsRolloutComplete(v, version)
	})
}

// IsRolloutComplete reports whether the rollout of a template version is complete, by the criteria
// of `kubectl rollout status` (DeploymentStatusViewer.Status,
// k8s.io/kubectl/pkg/polymorphichelpers/rollout_status.go, v0.37.2).
func IsRolloutComplete(v *series.ObjectView, version string) bool {
	desired := int(number(v.Spec.Replicas))
	return IsGenerationObserved(v) && TemplateVersion(v) == version &&
		v.Status.UpdatedReplicas == desired && v.Status.Replicas == desired && v.Status.AvailableReplicas == desired
}

// Restart does what `kubectl rollout restart` does, and also sets the version label to distinguish
// old pods from new ones (k8s.io/kubectl/pkg/polymorphichelpers/objectrestarter.go:41, v0.37.2).
func (s *DeploymentScript) Restart(version string) Action {
	return func(ctx context.Context) error {
		return s.Patch(`{"spec":{"template":{"metadata":{"annotations":{"kubectl.kubernetes.io/restartedAt":%q},"labels":{%q:%q}}}}}`,
			s.Clock.Now().UTC().Format(time.RFC3339), recording.VersionLabel, version)(ctx)
	}
}

// WaitIdle waits until the controllers are idle: the script's last write is observed, every
// ReplicaSet has its desired pods, all ready pods are available, no pod is terminating, every status
// is up to date, and nothing has changed for IdleTime.
func (s *DeploymentScript) WaitIdle(ctx context.Context) error {
	begin := s.Clock.Now()
	if err := s.waitObserved(ctx); err != nil {
		return err
	}
	for {
		if err := s.WaitUntilUnchanged(IdleTime)(ctx); err != nil || s.hasConverged() && s.hasCurrentStatuses() {
			return err
		}
		if s.Clock.Since(begin) > s.Timeout {
			return fmt.Errorf(
				"waiting for every ReplicaSet to have its desired pod count: %w within %s", driver.ErrNotReached, s.Timeout)
		}
	}
}

func (s *DeploymentScript) hasConverged() bool {
	latest := driver.LatestObjects[series.ObjectView]
	return !slices.ContainsFunc(latest(s.Driver, recording.ResourceReplicaSets), func(v series.ObjectView) bool {
		return !IsGenerationObserved(&v) || v.Status.Replicas != int(number(v.Spec.Replicas)) ||
			v.Status.ReadyReplicas != v.Status.AvailableReplicas
	}) && !slices.ContainsFunc(latest(s.Driver, recording.ResourcePods), func(v series.ObjectView) bool {
		return v.IsTerminating()
	})
}

// WaitUntilSettled waits until the version's rollout is complete, all other pods are gone and the
// controllers are idle.
func (s *DeploymentScript) WaitUntilSettled(version string) Action {
	return ChainActions(s.WaitForRollout(version), s.WaitIdle)
}
