// Package bulkapply puts somebody's objects into a cluster whose nodes are simulated.
package bulkapply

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
)

const pods = "pods"

// Rejected is the component in whose name a run notes what the API server does not take.
const Rejected = "reckon/rejected"

// Reject notes an object that the API server does not take.
func Reject(st *driver.Stage, o manifest.Object, err error) {
	st.Recorder.LogLine(Rejected)(fmt.Sprintf("%s (%s): %s", o, o.Place(), strings.Join(strings.Fields(err.Error()), " ")))
}

// Bare is an object with nothing but its name, which a client overwrites.
func Bare(version, kind, namespace, name string) *unstructured.Unstructured {
	out := &unstructured.Unstructured{}
	out.SetAPIVersion(version)
	out.SetKind(kind)
	out.SetNamespace(namespace)
	out.SetName(name)
	return out
}

// Create makes the namespaces and the objects, with what their pods need to be admitted and
// the fleet does not have. What the API server rejects is noted.
func Create(ctx context.Context, st *driver.Stage, objects []manifest.Object) error {
	there := map[string]bool{}
	for _, o := range objects {
		there[o.String()] = true
	}
	for _, o := range objects {
		if there["Namespace "+o.GetNamespace()] || o.GetNamespace() == "" {
			continue
		}
		if err := ensure(ctx, st, Bare("v1", "Namespace", "", o.GetNamespace())); err != nil {
			return err
		}
	}
	for _, o := range objects {
		for _, ref := range manifest.Admission(o) {
			if there[ref.String()] {
				continue
			}
			if err := ensure(ctx, st, madeUp(ref)); err != nil {
				return err
			}
		}
	}
	for _, o := range objects {
		err := st.Client.Create(ctx, o.DeepCopy())
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil && !apierrors.IsAlreadyExists(err):
			Reject(st, o, err)
		}
	}
	return nil
}

func madeUp(ref manifest.Reference) *unstructured.Unstructured {
	version := map[string]string{"ServiceAccount": "v1", "PriorityClass": "scheduling.k8s.io/v1", "RuntimeClass": "node.k8s.io/v1"}[ref.Kind]
	o := Bare(version, ref.Kind, ref.Namespace, ref.Name)
	switch ref.Kind {
	case "PriorityClass": // which must not have pods of the fleet ended for others
		o.Object["value"], o.Object["preemptionPolicy"] = int64(0), string(corev1.PreemptNever)
	case "RuntimeClass":
		o.Object["handler"] = "simulated"
	}
	return o
}

func ensure(ctx context.Context, st *driver.Stage, o client.Object) error {
	if err := st.Client.Create(ctx, o); err != nil && !apierrors.IsAlreadyExists(err) {
		return fmt.Errorf("making %s %s: %w", o.GetObjectKind().GroupVersionKind().Kind, o.GetName(), err)
	}
	return nil
}

// BindPods binds pods that the scheduler has no node for until the context ends: nodes
// are simulated and have none of the labels, zones and volumes that a fleet asks for.
func BindPods(ctx context.Context, st *driver.Stage) <-chan error {
	done := make(chan error, 1)
	go func() { done <- bind(ctx, st) }()
	return done
}

func bind(ctx context.Context, st *driver.Stage) error {
	nodes, err := st.Kube.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil || len(nodes.Items) == 0 {
		return ended(ctx, fmt.Errorf("listing nodes to bind pods to: %w", err))
	}
	for n := 0; ; n++ {
		var pod recorder.State
		pod, err = st.Recorder.Wait(ctx, pods, "", func(o recorder.State) bool {
			var v series.View
			return json.Unmarshal(o.Body, &v) == nil && v.Spec.NodeName == "" && v.Is(string(corev1.PodScheduled), string(corev1.ConditionFalse))
		})
		if err != nil {
			return ended(ctx, err)
		}
		target := nodes.Items[n%len(nodes.Items)].Name
		err := st.Kube.CoreV1().Pods(pod.Namespace).Bind(ctx, &corev1.Binding{
			ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: pod.Name}, Target: corev1.ObjectReference{Kind: "Node", Name: target},
		}, metav1.CreateOptions{})
		if err != nil && !apierrors.IsNotFound(err) && !apierrors.IsConflict(err) {
			return ended(ctx, fmt.Errorf("binding pod %s/%s: %w", pod.Namespace, pod.Name, err))
		}
		if err := st.Recorder.Sync(ctx, pods); err != nil {
			return ended(ctx, err)
		}
	}
}

// ended: an error that the end of the script caused is none.
func ended(ctx context.Context, err error) error {
	if ctx.Err() != nil || errors.Is(err, recorder.ErrStopped) {
		return nil
	}
	return err
}
