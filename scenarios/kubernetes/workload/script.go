package workload

import (
	"context"
	"encoding/json"
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// Names of script steps. Claims use them to define time windows.
const (
	StepDeploy          = "deploy v1"
	StepStartRequests   = "requests begin"
	StepBaselineTraffic = "before"
	StepUpdate          = "update to v2"
	StepSettle          = "settle"
	StepQuiet           = "quiet"
	StepLivenessCheck   = "ask for a sign of life"
	StepStopRequests    = "requests end"
)

// Timeouts that end a run that has gone wrong. No claim depends on them.
const (
	SetupTimeout      = 60 * time.Second
	ControllerTimeout = 30 * time.Second
)

// DeploymentScript provides the script actions for one Deployment.
type DeploymentScript struct {
	Deployment DeploymentParams
	Driver     *driver.Driver
	// App configures the test application on clusters with real pods.
	App driver.AppConfig

	// lastGeneration is the generation that the script's last write produced. The recorder may
	// still hold an older, complete status, which must not be mistaken for the result of that write
	// (Shopify/krane#325, argo-rollouts#1526).
	lastGeneration int64
}

// Deploy creates the Deployment at a version and waits until its rollout is complete. A timeout
// here makes the run invalid, because there is nothing to judge.
func (s *DeploymentScript) Deploy(ctx context.Context, version string) error {
	return s.Driver.RunStep(ctx, StepDeploy, func(ctx context.Context) error {
		s.Driver.SetStartupTime(version, 0)
		d, err := s.Deployment.BuildDeployment(s.Driver.Namespace, version)
		if err != nil {
			return err
		}
		s.Driver.ConfigureRealPods(&d.Spec.Template, s.App)
		if err := s.Driver.Client.Create(ctx, d); err != nil {
			return fmt.Errorf("creating the Deployment: %w", err)
		}
		s.lastGeneration = d.Generation
		limit := s.Driver.AdjustTimeout(SetupTimeout + time.Duration(s.Deployment.MinReadySeconds)*time.Second)
		if err := s.WaitComplete(ctx, version, limit); err != nil {
			return fmt.Errorf("the set-up failed: %v", err)
		}
		return nil
	})
}

// WaitComplete waits until the controller has observed the script's last write and reports that all
// desired pods are at the version and available.
func (s *DeploymentScript) WaitComplete(ctx context.Context, version string, limit time.Duration) error {
	return s.Driver.WaitFor(ctx, version+" complete", Deployments, limit, func(v *series.View) bool {
		return s.observedLastWrite(v) && IsRolloutComplete(v, version)
	})
}

// observedLastWrite reports whether v includes the script's last write and the controller has
// observed it.
func (s *DeploymentScript) observedLastWrite(v *series.View) bool {
	return v.Metadata.Name == ObjectName && int64(v.Metadata.Generation) >= s.lastGeneration && IsGenerationObserved(v)
}

// IsRolloutComplete reports whether the rollout of a template version is complete, by the criteria
// of `kubectl rollout status` (DeploymentStatusViewer.Status,
// k8s.io/kubectl/pkg/polymorphichelpers/rollout_status.go, v0.37.2).
func IsRolloutComplete(v *series.View, version string) bool {
	desired := int(number(v.Spec.Replicas))
	return v.Metadata.Name == ObjectName && IsGenerationObserved(v) && v.Spec.Template.Metadata.Labels[driver.VersionLabel] == version &&
		v.Status.UpdatedReplicas == desired && v.Status.Replicas == desired && v.Status.AvailableReplicas == desired
}

// Apply changes the template to another version.
func (s *DeploymentScript) Apply(ctx context.Context, version string) error {
	return s.Patch(ctx, fmt.Sprintf(`{"spec":{"template":{"metadata":{"labels":{%q:%q}}}}}`, driver.VersionLabel, version))
}

// Restart does what `kubectl rollout restart` does, and also sets the version label to distinguish
// old pods from new ones (k8s.io/kubectl/pkg/polymorphichelpers/objectrestarter.go:41, v0.37.2).
func (s *DeploymentScript) Restart(ctx context.Context, version string) error {
	at := s.Driver.Clock.Now().UTC().Format(time.RFC3339)
	return s.Patch(ctx, fmt.Sprintf(`{"spec":{"template":{"metadata":{"annotations":{"kubectl.kubernetes.io/restartedAt":%q},"labels":{%q:%q}}}}}`,
		at, driver.VersionLabel, version))
}

// Scale changes the number of replicas.
func (s *DeploymentScript) Scale(ctx context.Context, replicas int) error {
	return s.Patch(ctx, fmt.Sprintf(`{"spec":{"replicas":%d}}`, replicas))
}

// Patch applies a JSON merge patch to the Deployment.
func (s *DeploymentScript) Patch(ctx context.Context, body string) error {
	d := &appsv1.Deployment{}
	if err := patch(ctx, s.Driver.Client, d, s.Driver.Namespace, body); err != nil {
		return err
	}
	s.lastGeneration = d.Generation
	return nil
}

// WaitIdle waits until the controllers are idle: the script's last write is observed, every
// ReplicaSet has its desired pods, all ready pods are available, no pod is terminating, and nothing
// has changed for half a second.
func (s *DeploymentScript) WaitIdle(ctx context.Context, limit time.Duration) error {
	begin := s.Driver.Clock.Now()
	if err := s.Driver.WaitFor(ctx, "our last write observed", Deployments, limit, s.observedLastWrite); err != nil {
		return err
	}
	for {
		for _, resource := range []string{Deployments, ReplicaSets, Pods} {
			if err := s.Driver.WaitUnchanged(ctx, resource, 500*time.Millisecond, limit); err != nil {
				return err
			}
		}
		switch {
		case s.replicaSetsConverged() && s.allMatch(Pods, isLive):
			return nil
		case s.Driver.Clock.Since(begin) > limit:
			return fmt.Errorf("ReplicaSets with the pods that they want, and no other: %w within %s", driver.ErrNotReached, limit)
		}
	}
}

// replicaSetsConverged reports whether every ReplicaSet has its desired number of pods and all its
// ready pods are available.
func (s *DeploymentScript) replicaSetsConverged() bool {
	return s.allMatch(ReplicaSets, func(v *series.View) bool {
		return IsGenerationObserved(v) && v.Status.Replicas == int(number(v.Spec.Replicas)) &&
			v.Status.ReadyReplicas == v.Status.AvailableReplicas
	})
}

// allMatch reports whether all current objects of the resource satisfy match.
func (s *DeploymentScript) allMatch(resource string, match func(v *series.View) bool) bool {
	for _, o := range s.Driver.Recorder.Objects(resource, s.Driver.Namespace) {
		var v series.View
		if json.Unmarshal(o.Body, &v) != nil || !match(&v) {
			return false
		}
	}
	return true
}

// Finish waits for the quiet period and then verifies that the controller is still alive.
func (s *DeploymentScript) Finish(ctx context.Context, quiet time.Duration) error {
	if err := s.Driver.RunStep(ctx, StepQuiet, func(ctx context.Context) error {
		return s.Driver.WaitQuietPeriod(ctx, quiet)
	}); err != nil {
		return err
	}
	return s.Driver.RunStep(ctx, StepLivenessCheck, s.checkLiveness)
}

// checkLiveness makes a spec change that affects no pod and waits until the controller has observed
// it.
func (s *DeploymentScript) checkLiveness(ctx context.Context) error {
	body := fmt.Sprintf(`{"metadata":{"labels":{%q:"yes"}},"spec":{"revisionHistoryLimit":%d}}`, LivenessCheckLabel,
		s.Deployment.RevisionHistoryLimit+1)
	if err := s.Patch(ctx, body); err != nil {
		return err
	}
	return s.Driver.WaitFor(ctx, "an answer", Deployments, ControllerTimeout, func(v *series.View) bool {
		value, _ := livenessConfirmed(v)
		return value.Num == 1
	})
}

// WaitSettled waits until the version's rollout is complete, all other pods are gone and the
// controllers are idle.
func (s *DeploymentScript) WaitSettled(ctx context.Context, version string, limit time.Duration) error {
	if err := s.WaitComplete(ctx, version, limit); err != nil {
		return err
	}
	return s.WaitIdle(ctx, limit)
}
