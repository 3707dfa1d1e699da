package userobjects

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/tree"
)

// LabelNamespace gives the run's namespace the Pod Security labels of the user's, and removes others. Real
// pods include Reckon's own, to which no level applies.
func (s *Set) LabelNamespace(ctx context.Context, st *driver.Driver) error {
	if st.Capabilities.Has(cluster.CapabilityKubelet) {
		return nil
	}
	labels := fields{manifest.PodSecurityLabel: nil, manifest.PodSecurityLabel + "-version": nil}
	for name, value := range s.NamespaceLabels {
		labels[name] = value
	}
	patch := client.RawPatch(types.MergePatchType, []byte(encode(fields{"metadata": fields{"labels": labels}})))
	if err := st.Client.Patch(ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: st.Namespace}}, patch); err != nil {
		return fmt.Errorf("setting the Pod Security level of the namespace: %w", err)
	}
	return nil
}

// await polls until done returns true, for an object that kube-controller-manager writes within moments.
func await(ctx context.Context, st *driver.Driver, what string, done func(context.Context) (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, st.AdjustTimeout(2*time.Minute))
	defer cancel()
	if err := poll.Until(ctx, 25*time.Millisecond, done); err != nil {
		return fmt.Errorf("waiting for %s: %w", what, err)
	}
	return nil
}

// AwaitQuota waits until the quota controller has updated the status of o, which is what admission reads. It
// does nothing for other kinds.
func AwaitQuota(ctx context.Context, st *driver.Driver, o *unstructured.Unstructured) error {
	if o.GetKind() != kindQuota {
		return nil
	}
	return await(ctx, st, "the quota controller", func(ctx context.Context) (bool, error) {
		var quota corev1.ResourceQuota
		err := st.Client.Get(ctx, client.ObjectKey{Namespace: st.Namespace, Name: o.GetName()}, &quota)
		return maps.EqualFunc(quota.Status.Hard, quota.Spec.Hard, resource.Quantity.Equal), err
	})
}

// AdmitPods returns the error with which the namespace's policies refuse the workload's first pods, or nil.
// It creates a pod as a dry run, so call it before the workload uses up a quota.
func (s *Set) AdmitPods(ctx context.Context, st *driver.Driver) error {
	if s.initialPods() == 0 || s.NamespaceLabels == nil && len(s.OfKind(kindQuota, kindLimitRange)) == 0 {
		return nil
	}
	pod := &corev1.Pod{}
	if manifest.ConvertUnstructured(tree.MapAt(s.TemplateSource().Object, "spec", "template"), pod) != nil {
		return nil // the API server reports that for the workload
	}
	pod.Name, pod.Namespace, pod.Spec.NodeName = s.Workload().GetName(), st.Namespace, ""
	err := await(ctx, st, "the default ServiceAccount", func(ctx context.Context) (bool, error) {
		err := st.Client.Get(ctx, client.ObjectKey{Namespace: st.Namespace, Name: "default"}, &corev1.ServiceAccount{})
		return err == nil, client.IgnoreNotFound(err)
	})
	if err != nil {
		return err
	}
	for _, claim := range tree.MapsAt(tree.MapAt(s.Workload().Object, "spec"), "volumeClaimTemplates") { // as the StatefulSet controller does
		name := tree.StringAt(claim, "metadata", "name")
		pod.Spec.Volumes = append(slices.DeleteFunc(pod.Spec.Volumes, func(v corev1.Volume) bool { return v.Name == name }), corev1.Volume{Name: name})
	}
	if err := st.Client.Create(ctx, pod, client.DryRunAll); err != nil {
		return err
	}
	for _, o := range s.OfKind(kindQuota) {
		if room := s.QuotaRoom[o.GetName()].Pods; room < s.initialPods() {
			return apierrors.NewForbidden(corev1.Resource("pods"), pod.Name, fmt.Errorf("%s has room for %d of the %d pods", Title(o), room, s.initialPods()))
		}
	}
	return nil
}

// IsUsersFault reports whether the API server would also refuse an object as the user deploys it. That is
// unknown if the object was generated, or if the error is about a placeholder or a replaced field.
func (s *Set) IsUsersFault(o *unstructured.Unstructured, err error) bool {
	refusal, ok := errors.AsType[*apierrors.StatusError](err)
	if !ok || s.Find(o.GetKind(), o.GetName()) == nil || s.isGenerated(o) || manifest.HasPlaceholder(err.Error()) {
		return false
	}
	if !apierrors.IsInvalid(err) || refusal.ErrStatus.Details == nil {
		return apierrors.IsForbidden(err)
	}
	return slices.ContainsFunc(refusal.ErrStatus.Details.Causes, func(cause metav1.StatusCause) bool {
		return !slices.ContainsFunc(s.Substitutions, func(sub judge.Substitution) bool {
			return sub.Object == Title(o) && (strings.HasPrefix(cause.Field, sub.Field) || strings.HasPrefix(sub.Field, cause.Field))
		})
	})
}
