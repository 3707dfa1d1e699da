package livewatch

import (
	"context"
	"encoding/json"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/cluster"
)

// `reckon cluster up` stores the cluster's provider and Argo Rollouts version in these annotations.
// They are on the kube-system namespace, because Reckon already needs permission to read it.
const (
	providerAnnotation = "reckon.dev/provider"
	versionAnnotation  = "reckon.dev/argo-rollouts-version"
)

// StoreProviderAndRolloutsVersion stores the cluster's provider and its Argo Rollouts version, if any, as
// annotations on the kube-system namespace. Later commands need them, because an embedded cluster runs
// the controller as a local process and has no Deployment to inspect.
func StoreProviderAndRolloutsVersion(ctx context.Context, c cluster.Cluster, rolloutsVersion string) error {
	kube, err := clientset.NewForConfig(c.RESTConfig())
	if err != nil {
		return err
	}
	annotations := map[string]string{providerAnnotation: c.Provider()}
	if version := exactVersion(rolloutsVersion); version != "" {
		annotations[versionAnnotation] = version
	}
	patch, err := json.Marshal(corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Annotations: annotations}})
	if err != nil {
		return err
	}
	if _, err := kube.CoreV1().Namespaces().Patch(ctx, metav1.NamespaceSystem, types.MergePatchType, patch,
		metav1.PatchOptions{}); err != nil {
		return fmt.Errorf("annotating the namespace kube-system: %w", err)
	}
	return nil
}

// RolloutsVersionFromClusterUp returns the version of Argo Rollouts that `reckon cluster up` started on the
// cluster, or "" on any other cluster.
func (s Site) RolloutsVersionFromClusterUp() string {
	return exactVersion(s.Access.KubeSystemAnnotations[versionAnnotation])
}

// fidelity returns the line of a report that states what was real and what was simulated.
func (s Site) fidelity() string {
	if s.Access.KubeSystemAnnotations[providerAnnotation] == cluster.ProviderEmbedded {
		return "a cluster from `reckon cluster up`: real controllers; nodes and pods simulated by kwok"
	}
	return "your cluster, with its own controllers and pods; Reckon does not control pod readiness"
}
