package moves

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

type (
	fields = map[string]any
	object = unstructured.Unstructured
)

// Target performs moves on one workload. It needs no simulation: it reads revisions, pods and replica
// counts from the cluster. Create the workload through Install. Package steady makes pods
// ready, except while a move on nodes waits.
type Target struct {
	Driver   *driver.Driver
	Workload recording.Workload
	// Manifests holds what the script's apply moves refer to.
	Manifests Manifests
	// Initial holds the user's manifests that the run starts from. It is nil for a sample workload.
	Initial *userobjects.Set

	// applied holds each object as its manifest last declared it, like kubectl's
	// last-applied-configuration annotation.
	applied map[objectKey]*object
	// installed holds each object as Install created it.
	installed map[objectKey]*object
	versions  Versions
	// synced holds the manifests of the last sync, if any, and prunedLast the objects that it has yet to prune.
	synced     *userobjects.Set
	prunedLast []*object
	// namespaceLabels are the Pod Security labels that the namespace has.
	namespaceLabels map[string]string
	// patchedVersions lists the versions that stand for a patch of the pod template.
	patchedVersions []string
	// cordoned and lostNodes hold the nodes that moves have drained or switched off.
	cordoned, lostNodes nodeFaults

	// hasInjected reports whether the script has injected an API fault.
	hasInjected bool
	// movesUntilRelease is positive while a hold is in force.
	movesUntilRelease int
	// selfHeal is nil unless self-heal is on.
	selfHeal *recorder.InjectedFault
	// syncs is set if the script has the move sync or revert.
	syncs bool
	// committedReplicas is the count of the last "update and scale" move since the last apply, if any.
	committedReplicas *int
	// hasMesh reports whether istiod and its proxies are running.
	hasMesh bool
	mesh    meshFaults
	hpa     autoscaling.Syncer
	// keda is nil unless the run has a ScaledObject.
	keda *autoscaling.KEDALoad
}

type objectKey struct{ kind, name string }

func keyOf(o *object) objectKey { return objectKey{o.GetKind(), o.GetName()} }

func (k objectKey) String() string { return k.kind + " " + k.name }

func (t *Target) workloadKey() objectKey { return objectKey{string(t.Workload.Kind), t.Workload.Name} }

// Perform makes one move and does not wait for the controller. If the API server refuses a write,
// the error is a RefusedError. A move that has nothing to act on does nothing.
func (t *Target) Perform(ctx context.Context, m Move) error {
	d := m.Definition()
	if d == nil || !d.Supports(t.Workload.Kind) {
		return fmt.Errorf("a %s does not support the move %q", t.Workload.Kind, m)
	}
	if d.Needs != "" && !t.Driver.Capabilities.Has(d.Needs) {
		return fmt.Errorf("the move %q needs a cluster with the capability %s", m, d.Needs)
	}
	t.noteCommit(m)
	return d.Perform(t, ctx, m)
}

// RefusedError reports a write that the API server rejected. That is an observation about the
// cluster and not a failure of the script, so the error matches driver.ErrNotReached.
type RefusedError struct {
	Object string
	Err    error
}

func (e *RefusedError) Error() string {
	return fmt.Sprintf("%s to %s: %v", outcome.RefusedChange, e.Object, e.Err)
}

// Is reports whether target is driver.ErrNotReached.
func (e *RefusedError) Is(target error) bool { return target == driver.ErrNotReached }

// writeError describes the failure of a write to o. It returns nil if err is nil.
func writeError(o *object, err error) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsInvalid(err) || apierrors.IsForbidden(err) || apierrors.IsBadRequest(err) || meta.IsNoMatchError(err):
		return &RefusedError{keyOf(o).String(), err}
	}
	return fmt.Errorf("writing %s: %w", keyOf(o), err)
}

// isRefused reports whether err is a RefusedError.
func isRefused(err error) bool {
	_, ok := errors.AsType[*RefusedError](err)
	return ok
}

func workloadGVK(kind recording.WorkloadKind) schema.GroupVersionKind {
	if kind == recording.KindRollout {
		return schema.GroupVersionKind{Group: "argoproj.io", Version: "v1alpha1", Kind: string(kind)}
	}
	return appsv1.SchemeGroupVersion.WithKind(string(kind))
}

func (t *Target) get(ctx context.Context, gvk schema.GroupVersionKind, name string) (*object, error) {
	o := &object{}
	o.SetGroupVersionKind(gvk)
	if err := t.Driver.Client.Get(ctx, client.ObjectKey{Namespace: t.Driver.Namespace, Name: name}, o); err != nil {
		return nil, fmt.Errorf("getting %s %s: %w", gvk.Kind, name, err)
	}
	return o, nil
}

func (t *Target) workload(ctx context.Context) (*object, error) {
	return t.get(ctx, workloadGVK(t.Workload.Kind), t.Workload.Name)
}

// workloadAndTemplate returns the workload and the object that holds its pod template. They are
// the same, except for a Rollout with workloadRef.
func (t *Target) workloadAndTemplate(ctx context.Context) (w, holder *object, err error) {
	if w, err = t.workload(ctx); err != nil || templateHolder(w) == keyOf(w) {
		return w, w, err
	}
	holder, err = t.get(ctx, workloadGVK(recording.KindDeployment), templateHolder(w).name)
	return w, holder, err
}

func templateHolder(w *object) objectKey {
	if name := tree.StringAt(w.Object, "spec", "workloadRef", "name"); name != "" {
		return objectKey{string(recording.KindDeployment), name}
	}
	return keyOf(w)
}

// write sends one patch, which is encoded as JSON.
func (t *Target) write(ctx context.Context, o *object, kind types.PatchType, patch any) error {
	body, err := json.Marshal(patch)
	if err != nil {
		return err
	}
	return writeError(o, t.Driver.Client.Patch(ctx, o, client.RawPatch(kind, body)))
}

// setSpec sets one field below the workload's spec.
func (t *Target) setSpec(ctx context.Context, path string, value any) error {
	w, err := t.workload(ctx)
	if err != nil {
		return err
	}
	return t.write(ctx, w, types.MergePatchType, nest(value, strings.Split("spec."+path, ".")...))
}

// nest returns an object that has value at path.
func nest(value any, path ...string) fields {
	if len(path) > 1 {
		value = nest(value, path[1:]...)
	}
	return fields{path[0]: value}
}

// replicasOf returns spec.replicas, which defaults to 1.
func replicasOf(w *object) int {
	if n, ok, _ := unstructured.NestedInt64(w.Object, "spec", "replicas"); ok {
		return int(n)
	}
	return 1
}
