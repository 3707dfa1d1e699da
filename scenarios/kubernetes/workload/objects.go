package workload

import (
	"fmt"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/e2e-framework/klient/decoder"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/manifests"
)

// ObjectName is the name of the sample objects that a drill creates, as in manifests/workload.
const ObjectName = "drill"

// Versions of the pod template, in the order in which drills apply them.
const (
	V1 = "v1"
	V2 = "v2"
	V3 = "v3"
)

// BuildDeployment returns a sample Deployment with these parameters, with the given pod template
// version.
func (p DeploymentParams) BuildDeployment(namespace, version string) (*appsv1.Deployment, error) {
	d := &appsv1.Deployment{}
	if err := readManifest("workload/deployment.yaml", namespace, d); err != nil {
		return nil, err
	}
	d.Spec.Replicas = new(int32(p.Replicas))
	d.Spec.MinReadySeconds = int32(p.MinReadySeconds)
	d.Spec.ProgressDeadlineSeconds = new(int32(p.ProgressDeadlineSeconds))
	d.Spec.RevisionHistoryLimit = new(int32(p.RevisionHistoryLimit))
	d.Spec.Strategy = p.strategy()
	configureTemplate(&d.Spec.Template, version, p.TerminationDelay.AsTimeDuration())
	return d, nil
}

func (p DeploymentParams) strategy() appsv1.DeploymentStrategy {
	if p.Strategy == Recreate {
		return appsv1.DeploymentStrategy{Type: appsv1.RecreateDeploymentStrategyType}
	}
	surge, unavailable := IntOrString(p.MaxSurge), IntOrString(p.MaxUnavailable)
	return appsv1.DeploymentStrategy{
		Type:          appsv1.RollingUpdateDeploymentStrategyType,
		RollingUpdate: &appsv1.RollingUpdateDeployment{MaxSurge: &surge, MaxUnavailable: &unavailable},
	}
}

// IntOrString converts the model's value to the Kubernetes API type.
func IntOrString(v deployment.IntOrPercent) intstr.IntOrString { return intstr.Parse(v.String()) }

func readManifest(file, namespace string, into client.Object) error {
	f, err := manifests.Files.Open(file)
	if err != nil {
		return err
	}
	defer f.Close()
	if err := decoder.Decode(f, into, decoder.MutateNamespace(namespace)); err != nil {
		return fmt.Errorf("reading %s: %w", file, err)
	}
	return nil
}

// configureTemplate sets the pod template's version label, and makes simulated pods take delay to
// terminate. Without a nonzero grace period, the API server would delete them immediately.
func configureTemplate(t *corev1.PodTemplateSpec, version string, delay time.Duration) {
	t.Labels[recording.VersionLabel] = version
	if delay > 0 {
		t.Annotations = map[string]string{cluster.TerminationDelayAnnotation: delay.String()}
		t.Spec.TerminationGracePeriodSeconds = new(int64(delay/time.Second) + 1)
	}
}

// NewPDB returns a PodDisruptionBudget that selects the drill's pods.
func NewPDB(namespace string, minAvailable intstr.IntOrString) *policyv1.PodDisruptionBudget {
	return &policyv1.PodDisruptionBudget{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: ObjectName},
		Spec: policyv1.PodDisruptionBudgetSpec{
			MinAvailable: &minAvailable,
			Selector:     &metav1.LabelSelector{MatchLabels: map[string]string{"app": ObjectName}},
		},
	}
}
