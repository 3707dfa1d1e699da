package argorollouts

import (
	"fmt"
	"path/filepath"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"reckon.dev/reckon/harness/infra/component/incluster"
)

// RunAsUser is the UID for the controller's image, the same as upstream's (Dockerfile, v1.8.2). The
// Deployment requires a non-root user.
const RunAsUser = "999"

// ContainerName is the name of the controller's container.
const ContainerName = "argo-rollouts"

// MetricsPort and HealthPort are the container's ports (controller/controller.go,
// DefaultMetricsPort and DefaultHealthzPort, v1.8.2).
const (
	MetricsPort = 8090
	HealthPort  = 8080
)

// deployment is the name of the Deployment in every version's manifests.
const deployment = "argo-rollouts"

// manifests returns the objects of manifests/namespace-install.yaml, patched for this
// configuration. If the controller watches another namespace, its Role and RoleBinding are copied
// there.
func (c DeployConfig) manifests() ([]*unstructured.Unstructured, error) {
	file := filepath.Join(c.ManifestsDir, "manifests", "namespace-install.yaml")
	objects, err := incluster.ReadManifests(file)
	if err != nil {
		return nil, fmt.Errorf("the manifests of Argo Rollouts %s are missing; rebuild the component: %w", c.Version, err)
	}
	var out []*unstructured.Unstructured
	found := false
	for _, o := range objects {
		switch o.GetKind() {
		case "ClusterRole":
			// These roles are for the cluster's users. The controller does not need them.
			continue
		case "Deployment":
			found = true
			err = patch(o, c.patchDeployment)
		case "RoleBinding":
			err = patch(o, c.patchBinding)
		}
		if err != nil {
			return nil, fmt.Errorf("%s: %s %s: %w", file, o.GetKind(), o.GetName(), err)
		}
		o.SetNamespace(c.Namespace)
		out = append(out, o)
		if kind := o.GetKind(); c.watchedNamespace() != c.Namespace && (kind == "Role" || kind == "RoleBinding") {
			there := o.DeepCopy()
			there.SetNamespace(c.watchedNamespace())
			out = append(out, there)
		}
	}
	if !found {
		return nil, fmt.Errorf("%s has no Deployment", file)
	}
	return out, nil
}

// patch converts o to type T, calls change, and stores the result in o.
func patch[T any](o *unstructured.Unstructured, change func(*T) error) error {
	var typed T
	if err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(o.Object, &typed, true); err != nil {
		return err
	}
	if err := change(&typed); err != nil {
		return err
	}
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(&typed)
	if err != nil {
		return err
	}
	delete(content, "status") // status must not be applied
	o.Object = content
	return nil
}

// patchDeployment sets the preloaded image and adds the configured arguments.
func (c DeployConfig) patchDeployment(d *appsv1.Deployment) error {
	containers := d.Spec.Template.Spec.Containers
	i := slices.IndexFunc(containers, func(x corev1.Container) bool { return x.Name == ContainerName })
	if i < 0 {
		return fmt.Errorf("container %s not found", ContainerName)
	}
	container := &containers[i]
	container.Image, container.ImagePullPolicy = c.Image, corev1.PullNever
	container.Args = append(container.Args, c.podArgs()...)
	// Upstream requests no CPU, so on a busy machine the controller would fail its liveness probe.
	if container.Resources.Requests.Cpu().IsZero() {
		container.Resources.Requests = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("50m")}
	}
	// Upstream delays the first probe by ten seconds, which only slows down Deploy. v1.9 and later
	// have no such probe.
	if p := container.ReadinessProbe; p != nil {
		p.InitialDelaySeconds, p.PeriodSeconds = 0, 1
	}
	return nil
}

// podArgs returns the arguments to append to the manifest's, which already restrict the controller
// to one namespace.
func (c DeployConfig) podArgs() []string {
	args := slices.Clone(commonArgs)
	if c.watchedNamespace() != c.Namespace {
		args = append(args, "--namespace", c.watchedNamespace())
	}
	return append(args, c.Args...)
}

// patchBinding sets the namespace of ServiceAccount subjects, which the upstream manifest omits.
func (c DeployConfig) patchBinding(b *rbacv1.RoleBinding) error {
	for i := range b.Subjects {
		if b.Subjects[i].Kind == rbacv1.ServiceAccountKind {
			b.Subjects[i].Namespace = c.Namespace
		}
	}
	return nil
}
