package livewatch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/mod/semver"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/live/trust"
)

// Controller holds the namespace, name and version of the Argo Rollouts controller's Deployment.
type Controller struct{ Namespace, Name, Version string }

// ErrNoVersion is returned if the version of Argo Rollouts cannot be determined.
var ErrNoVersion = errors.New("cannot determine the version of Argo Rollouts")

// FindController looks for Argo Rollouts among the Deployments of the trusted namespaces.
func (s Site) FindController(ctx context.Context) (*Controller, error) {
	kube, err := clientset.NewForConfig(s.Access.RESTConfig())
	if err != nil {
		return nil, err
	}
	var problems []string
	for _, namespace := range s.Access.Namespaces {
		all, err := kube.AppsV1().Deployments(namespace).List(ctx, metav1.ListOptions{})
		if apierrors.IsForbidden(err) {
			problems = append(problems,
				fmt.Sprintf("the context may not list Deployments in %s (see -o role --controller-namespace)", namespace))
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("looking for Argo Rollouts on %s: %w", s.Access.Context, err)
		}
		for _, d := range all.Items {
			if version := releaseOf(&d); version != "" {
				return &Controller{namespace, d.Name, version}, nil
			}
			if image := controllerImage(&d); image != "" {
				problems = append(problems,
					fmt.Sprintf("neither the image %s of Deployment %s/%s nor its label %s names a release",
						image, namespace, d.Name, versionLabel))
			}
		}
	}
	if len(problems) == 0 {
		problems = []string{s.explainNoDeployment()}
	}
	return nil, fmt.Errorf("%w on %s: %s", ErrNoVersion, s.Access.Context, strings.Join(problems, "; "))
}

// explainNoDeployment returns the reason to report when the trusted namespaces have no Deployment
// of Argo Rollouts.
func (s Site) explainNoDeployment() string {
	if s.Access.KubeSystemAnnotations[providerAnnotation] == cluster.ProviderEmbedded {
		return "it has no Deployment, because an embedded cluster from `reckon cluster up` runs controllers as local processes"
	}
	return fmt.Sprintf("its Deployment was not found in the trusted namespaces (%s). "+
		"If it runs in another namespace, run `reckon trust` for that one",
		strings.Join(s.Access.Namespaces, ", "))
}

// ControllerPermissions returns the permissions that FindController needs if Argo Rollouts runs
// outside the site's namespace. The namespace may be empty.
func (s Site) ControllerPermissions(namespace string) []trust.Permission {
	if namespace == "" || namespace == s.Namespace {
		return nil
	}
	return []trust.Permission{watchedResource{deployments, namespace, true}.permission()}
}

const (
	versionLabel = "app.kubernetes.io/version"
	// redHatImage is the prefix of the controller's image name in OpenShift GitOps, as in
	// argo-rollouts-rhel9. The tags of that image are versions of OpenShift GitOps, not of Argo
	// Rollouts.
	redHatImage = scenario.ArgoRollouts + "-rhel"
)

// controllerImage returns the image of the Argo Rollouts controller in d, or "" if d is another
// workload. An image that a mirror has renamed is recognized by upstream's component label.
func controllerImage(d *appsv1.Deployment) string {
	containers := d.Spec.Template.Spec.Containers
	for _, c := range containers {
		if name, _ := splitImage(c.Image); name == scenario.ArgoRollouts || strings.HasPrefix(name, redHatImage) {
			return c.Image
		}
	}
	if len(containers) > 0 && d.Labels["app.kubernetes.io/component"] == "rollouts-controller" {
		return containers[0].Image
	}
	return ""
}

// splitImage returns the last path element and the tag of an image reference.
func splitImage(image string) (name, tag string) {
	image, _, _ = strings.Cut(image, "@")
	name, tag, _ = strings.Cut(image[strings.LastIndex(image, "/")+1:], ":")
	return name, tag
}

// releaseOf returns the release of Argo Rollouts that d runs, or "" if it is unknown or d is
// another workload. The image tag takes precedence over the version label, which can be stale.
func releaseOf(d *appsv1.Deployment) string {
	image := controllerImage(d)
	if image == "" {
		return ""
	}
	name, tag := splitImage(image)
	if strings.HasPrefix(name, redHatImage) {
		tag = ""
	}
	if version := exactVersion(tag); version != "" {
		return version
	}
	label := exactVersion(cmp.Or(d.Spec.Template.Labels[versionLabel], d.Labels[versionLabel]))
	if floating := withV(tag); semver.IsValid(floating) && !strings.HasPrefix(label, floating+".") {
		return ""
	}
	return label
}

// exactVersion returns text as vMAJOR.MINOR.PATCH with any suffix, or "" if it is something else,
// such as the floating tag v1.9. Patch releases differ in behavior, so a guess could be wrong.
func exactVersion(text string) string {
	if version := withV(text); semver.Canonical(version) == version {
		return version
	}
	return ""
}

func withV(version string) string { return "v" + strings.TrimPrefix(version, "v") }

// ready reports whether all of the Deployment's pods are up to date and ready.
func ready(d *appsv1.Deployment) bool {
	want := ptr.Deref(d.Spec.Replicas, 1)
	s := d.Status
	return s.ObservedGeneration == d.Generation && s.UpdatedReplicas == want && s.Replicas == want && s.ReadyReplicas == want
}
