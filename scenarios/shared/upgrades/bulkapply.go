// Package upgrades creates a user's objects in a cluster with simulated nodes, and checks that
// they were accepted.
package upgrades

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/redact"
)

const pods = "pods"

// ErrNoInventory reports that a run's parameters lack the list of objects in the user's manifests,
// which is filled in when the run is planned.
var ErrNoInventory = errors.New("the run's parameters are missing the list of objects in the manifests; start a new run")

// ManifestsChangedError reports that the manifests at path changed after the run was planned.
func ManifestsChangedError(path string) error {
	return fmt.Errorf("the manifests in %s changed after the run was planned; start a new run", path)
}

// RejectionLogName is the component name under which objects that the API server rejects are
// recorded.
const RejectionLogName = "reckon/rejected"

// RecordRejection records that the API server rejected an object.
func RecordRejection(st *driver.Driver, o manifest.Object, err error) {
	st.Recorder.LogLineRecorder(RejectionLogName)(fmt.Sprintf("%s (%s): %s", o, o.Location(),
		strings.Join(strings.Fields(err.Error()), " ")))
}

// NewEmptyObject returns an object that has only a type, a namespace and a name.
func NewEmptyObject(version, kind, namespace, name string) *unstructured.Unstructured {
	out := &unstructured.Unstructured{}
	out.SetAPIVersion(version)
	out.SetKind(kind)
	out.SetNamespace(namespace)
	out.SetName(name)
	return out
}

// Redacted returns copies of the user's objects without their values. A run creates those, because the plan and the
// recording hold what it creates.
func Redacted(objects []manifest.Object) []manifest.Object {
	return lists.Map(objects, func(o manifest.Object) manifest.Object {
		o.Unstructured = o.DeepCopy()
		redact.Object(o.Object)
		return o
	})
}

// CreateObjects creates the objects, along with any missing namespaces and anything else that their pods
// need for admission. It records the objects that the API server rejects and continues.
func CreateObjects(ctx context.Context, st *driver.Driver, objects []manifest.Object) error {
	there := map[string]bool{}
	for _, o := range objects {
		there[o.String()] = true
	}
	for _, o := range objects {
		if there["Namespace "+o.GetNamespace()] || o.GetNamespace() == "" {
			continue
		}
		if err := ensure(ctx, st, NewEmptyObject("v1", "Namespace", "", o.GetNamespace())); err != nil {
			return err
		}
	}
	for _, o := range objects {
		for _, ref := range manifest.AdmissionReferences(o) {
			if there[ref.String()] {
				continue
			}
			if err := ensure(ctx, st, placeholderFor(ref)); err != nil {
				return err
			}
		}
	}
	for _, o := range objects {
		err := st.Client.Create(ctx, o.DeepCopy())
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case client.IgnoreAlreadyExists(err) != nil:
			RecordRejection(st, o, err)
		}
	}
	return nil
}

func placeholderFor(ref manifest.Reference) *unstructured.Unstructured {
	version := map[string]string{"ServiceAccount": "v1", "PriorityClass": "scheduling.k8s.io/v1",
		"RuntimeClass": "node.k8s.io/v1"}[ref.Kind]
	o := NewEmptyObject(version, ref.Kind, ref.Namespace, ref.Name)
	switch ref.Kind {
	case "PriorityClass": // the placeholder must not cause preemption
		o.Object["value"], o.Object["preemptionPolicy"] = int64(0), string(corev1.PreemptNever)
	case "RuntimeClass":
		o.Object["handler"] = "simulated"
	}
	return o
}

func ensure(ctx context.Context, st *driver.Driver, o client.Object) error {
	if err := st.Client.Create(ctx, o); client.IgnoreAlreadyExists(err) != nil {
		return fmt.Errorf("creating %s %s: %w", o.GetObjectKind().GroupVersionKind().Kind, o.GetName(), err)
	}
	return nil
}

// WithPodBinding runs script, and binds unschedulable pods to nodes until it returns. Simulated
// nodes do not have the labels, zones and volumes that real manifests require.
func WithPodBinding(ctx context.Context, st *driver.Driver, script func(context.Context) error) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	bound := make(chan error, 1)
	go func() { bound <- bind(ctx, st) }()
	err := script(ctx)
	cancel()
	return errors.Join(err, <-bound)
}

func bind(ctx context.Context, st *driver.Driver) error {
	nodes, err := st.TypedClient.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil || len(nodes.Items) == 0 {
		return ignoreIfStopped(ctx, fmt.Errorf("listing nodes to bind pods to: %w", err))
	}
	for n := 0; ; n++ {
		pod, err := st.Recorder.WaitForObject(ctx, pods, "", func(o recorder.ObjectState) bool {
			var v series.ObjectView
			return json.Unmarshal(o.Body, &v) == nil && v.Spec.NodeName == "" &&
				v.HasCondition(string(corev1.PodScheduled), string(corev1.ConditionFalse))
		})
		if err != nil {
			return ignoreIfStopped(ctx, err)
		}
		target := nodes.Items[n%len(nodes.Items)].Name
		err = st.TypedClient.CoreV1().Pods(pod.Namespace).Bind(ctx, &corev1.Binding{
			ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name},
			Target:     corev1.ObjectReference{Kind: "Node", Name: target},
		}, metav1.CreateOptions{})
		if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
			return ignoreIfStopped(ctx, fmt.Errorf("binding pod %s/%s: %w", pod.Namespace, pod.Name, err))
		}
		if err := st.Recorder.Sync(ctx, pods); err != nil {
			return ignoreIfStopped(ctx, err)
		}
	}
}

// ignoreIfStopped returns err, or nil if err was caused by the cancellation of ctx or the end of
// the recording.
func ignoreIfStopped(ctx context.Context, err error) error {
	if ctx.Err() != nil || errors.Is(err, recorder.ErrStopped) {
		return nil
	}
	return err
}
