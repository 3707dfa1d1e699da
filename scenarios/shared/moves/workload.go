package moves

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/tree"
)

// update deploys the next version. With workloadRef, new replicas need a second write.
func (t *Target) update(ctx context.Context, m Move) error {
	w, holder, err := t.observeVersions(ctx)
	if err != nil {
		return err
	}
	version := t.versions.Update()
	if m.Keyword == BadUpdate {
		t.Driver.Readiness.SetVersionUnready(version)
	}
	patch := nest(version, versionPath...)
	if m.UpdateAndScaleTo != nil && holder == w {
		patch["spec"].(fields)["replicas"] = *m.UpdateAndScaleTo
	}
	if err := t.write(ctx, holder, types.MergePatchType, patch); err != nil || m.UpdateAndScaleTo == nil || holder == w {
		return err
	}
	return t.setSpec(ctx, "replicas", *m.UpdateAndScaleTo)
}

func (t *Target) scale(ctx context.Context, m Move) error {
	w, err := t.workload(ctx)
	if err != nil {
		return err
	}
	replicas := m.Replicas(replicasOf(w))
	if err := checkReplicas(m.String(), replicas); err != nil {
		return err
	}
	return t.setSpec(ctx, "replicas", replicas)
}

// resync triggers a reconcile. It uses a label, because controllers copy annotations to ReplicaSets.
func (t *Target) resync(ctx context.Context, _ Move) error {
	w, err := t.workload(ctx)
	if err != nil {
		return err
	}
	return t.write(ctx, w, mergePatch, nest(w.GetResourceVersion(), "metadata", "labels", "reckon.dev/resync"))
}

func (t *Target) setPaused(ctx context.Context, m Move) error {
	return t.setSpec(ctx, "paused", m.Keyword == Pause)
}

func (t *Target) partition(ctx context.Context, m Move) error {
	return t.setSpec(ctx, "updateStrategy.rollingUpdate.partition", m.Number())
}

func (t *Target) deletePod(ctx context.Context, m Move) error {
	pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: t.Driver.Namespace, Name: fmt.Sprintf("%s-%d", t.Workload.Name, m.Number())}}
	return client.IgnoreNotFound(t.Driver.Client.Delete(ctx, pod))
}

// restartPods does what `kubectl argo rollouts restart` or `kubectl rollout restart` does. The latter
// changes the pod template, so it deploys the next version.
func (t *Target) restartPods(ctx context.Context, _ Move) error {
	// Timestamps have a resolution of one second, and only pods that are older than restartAt restart.
	at := t.Driver.Clock.Now().Truncate(time.Second).Add(time.Second)
	stamp := at.UTC().Format(time.RFC3339)
	if t.Workload.Kind != recording.KindRollout {
		patch := nest(stamp, "spec", "template", "metadata", "annotations", "kubectl.kubernetes.io/restartedAt")
		return t.patch(ctx, Move{Arguments: Arguments{Patch: patch}})
	}
	if err := t.Driver.Sleep(ctx, at.Sub(t.Driver.Clock.Now())); err != nil {
		return err
	}
	return t.setSpec(ctx, "restartAt", stamp)
}

// rollBack does what the undo commands of kubectl and its Argo Rollouts plugin do.
func (t *Target) rollBack(ctx context.Context, m Move) error {
	w, holder, err := t.observeVersions(ctx)
	if err != nil {
		return err
	}
	history, err := t.revisions(ctx, w)
	if err != nil {
		return err
	}
	i := len(history) - 2
	if m.RollbackRevision > 0 {
		i = slices.IndexFunc(history, func(r revision) bool { return r.number == m.RollbackRevision })
	}
	if i < 0 {
		return nil
	}
	return t.write(ctx, holder, types.JSONPatchType, []fields{{"op": "replace", "path": "/spec/template", "value": history[i].template}})
}

// revision is a pod template from the workload's history.
type revision struct {
	number   int
	template fields
}

// revisions returns the history of w from its ReplicaSets or ControllerRevisions, oldest first.
func (t *Target) revisions(ctx context.Context, w *object) (out []revision, err error) {
	kind := "ReplicaSetList"
	if t.Workload.Kind == recording.KindStatefulSet {
		kind = "ControllerRevisionList"
	}
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(appsv1.SchemeGroupVersion.WithKind(kind))
	if err := t.Driver.Client.List(ctx, list, client.InNamespace(t.Driver.Namespace)); err != nil {
		return nil, fmt.Errorf("listing the revisions of %s: %w", keyOf(w), err)
	}
	for _, o := range list.Items {
		if metav1.IsControlledBy(&o, w) {
			out = append(out, revisionOf(&o))
		}
	}
	slices.SortFunc(out, func(a, b revision) int { return cmp.Compare(a.number, b.number) })
	return out, nil
}

// revisionOf reads a ReplicaSet or ControllerRevision, without what the controller added to the template.
func revisionOf(o *object) revision {
	if n, ok, _ := unstructured.NestedInt64(o.Object, "revision"); ok {
		template := tree.MapAt(o.Object, "data", "spec", "template")
		delete(template, "$patch")
		return revision{int(n), template}
	}
	notes, template := o.GetAnnotations(), tree.MapAt(o.Object, "spec", "template")
	n, _ := strconv.Atoi(cmp.Or(notes["rollout.argoproj.io/revision"], notes["deployment.kubernetes.io/revision"]))
	labels := tree.MapAt(template, "metadata", "labels")
	delete(labels, recording.RolloutHashLabel)
	delete(labels, appsv1.DefaultDeploymentUniqueLabelKey)
	// Argo Rollouts lists the canary or stable metadata that it added in this annotation.
	var ephemeral map[string]map[string]string
	if json.Unmarshal([]byte(notes["rollout.argoproj.io/ephemeral-metadata"]), &ephemeral) == nil {
		for section, added := range ephemeral {
			for key := range added {
				delete(tree.MapAt(template, "metadata", section), key)
			}
		}
	}
	return revision{n, template}
}
