package kind

import (
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/infra/poll"
)

// ProvideVolumes implements cluster.ApplicationHost. Reckon's node image has no provisioner, and that of
// kind's serves neither other storage classes nor ReadWriteMany.
func (c *Cluster) ProvideVolumes(ctx context.Context, namespace string) error {
	provided := map[types.UID]bool{}
	err := poll.Until(ctx, pollInterval, func(ctx context.Context) (bool, error) {
		claims, err := c.client.CoreV1().PersistentVolumeClaims(namespace).List(ctx, metav1.ListOptions{})
		if err != nil {
			return false, nil // the API server may be busy; retry until ctx ends
		}
		for _, claim := range claims.Items {
			if provided[claim.UID] || claim.Spec.VolumeName != "" {
				continue
			}
			if err := c.createVolume(ctx, claim); err != nil {
				return false, fmt.Errorf("creating a volume for claim %s: %w", claim.Name, err)
			}
			provided[claim.UID] = true
		}
		return false, nil
	})
	if ctx.Err() != nil {
		return nil
	}
	return err
}

// createVolume creates a PersistentVolume that kube-controller-manager binds to the claim. Every node
// gets a directory for it, because a volume that is tied to one node would block a drain.
func (c *Cluster) createVolume(ctx context.Context, claim corev1.PersistentVolumeClaim) error {
	owner, err := c.client.CoreV1().Namespaces().Get(ctx, claim.Namespace, metav1.GetOptions{})
	if err != nil {
		return err
	}
	name := "reckon-" + string(claim.UID)
	dir := "/var/reckon-volumes/" + name // removed with the node
	for _, node := range c.members {
		if _, err := c.engine.run(ctx, "exec", node.String(), "mkdir", "-p", "-m", "0777", dir); err != nil {
			return err
		}
	}
	_, err = c.client.CoreV1().PersistentVolumes().Create(ctx, &corev1.PersistentVolume{
		ObjectMeta: metav1.ObjectMeta{Name: name,
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "v1", Kind: "Namespace", Name: owner.Name, UID: owner.UID}}},
		Spec: corev1.PersistentVolumeSpec{
			Capacity:    corev1.ResourceList{corev1.ResourceStorage: *claim.Spec.Resources.Requests.Storage()},
			AccessModes: claim.Spec.AccessModes, VolumeMode: claim.Spec.VolumeMode, StorageClassName: ptr.Deref(claim.Spec.StorageClassName, ""),
			ClaimRef:               &corev1.ObjectReference{Namespace: claim.Namespace, Name: claim.Name, UID: claim.UID},
			PersistentVolumeSource: corev1.PersistentVolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: dir}},
		},
	}, metav1.CreateOptions{})
	return err
}
