// Package autoscaling provides what scenarios with a HorizontalPodAutoscaler (HPA) share: stub
// metrics APIs, the HPA object, and the series and claims that describe its behaviour.
package autoscaling

import (
	"context"
	"fmt"
	"time"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/manifests"
)

// MetricsAPIStub imitates a metrics API with a CustomResourceDefinition whose objects are the
// metric values.
type MetricsAPIStub struct {
	// CRDManifestPath is the path of the CRD, relative to the manifests directory.
	CRDManifestPath string
	// Kind is the kind of the metric objects.
	Kind schema.GroupVersionKind
}

// PodMetricsStub is the stub of the resource metrics API
// (k8s.io/metrics/pkg/apis/metrics/v1beta1/types.go:75, v0.37.2).
var PodMetricsStub = MetricsAPIStub{
	CRDManifestPath: "workload/podmetrics.yaml",
	Kind:            schema.GroupVersionKind{Group: "metrics.k8s.io", Version: "v1beta1", Kind: "PodMetrics"},
}

// NewPodMetrics returns a PodMetricsStub object for pod. The usage map holds a quantity for each
// resource.
func NewPodMetrics(pod *corev1.Pod, at time.Time, usage map[string]any) *unstructured.Unstructured {
	object := PodMetricsStub.NewObject(pod.Namespace, pod.Name)
	object.Object["timestamp"], object.Object["window"] = at.UTC().Format(time.RFC3339), "10s"
	object.Object["containers"] = []any{map[string]any{"name": pod.Spec.Containers[0].Name, "usage": usage}}
	object.SetLabels(pod.Labels)
	return object
}

// Install creates the CRD and waits until the API server serves it.
func (s MetricsAPIStub) Install(ctx context.Context, st *driver.Driver) error {
	definition := &unstructured.Unstructured{}
	if err := ReadManifest(s.CRDManifestPath, &definition.Object); err != nil {
		return err
	}
	if err := st.Client.Create(ctx, definition); err != nil {
		return fmt.Errorf("creating the CRD of the simulated metrics API: %w", err)
	}
	for {
		list := &unstructured.UnstructuredList{}
		list.SetGroupVersionKind(s.Kind)
		err := st.Client.List(ctx, list, client.InNamespace(st.Namespace))
		if err == nil {
			return nil
		}
		if ctx.Err() != nil {
			return fmt.Errorf("the simulated metrics API is not responding: %w", err)
		}
		if err := st.Sleep(ctx, 100*time.Millisecond); err != nil {
			return err
		}
	}
}

// NewObject returns an empty metric object with the given name.
func (s MetricsAPIStub) NewObject(namespace, name string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{Object: map[string]any{}}
	object.SetGroupVersionKind(s.Kind)
	object.SetNamespace(namespace)
	object.SetName(name)
	return object
}

// NewHPA reads an HPA from a path relative to the manifests directory and sets its namespace and
// replica bounds.
func NewHPA(manifest, namespace string, minimum, maximum int) (*autoscalingv2.HorizontalPodAutoscaler, error) {
	out := &autoscalingv2.HorizontalPodAutoscaler{}
	if err := ReadManifest(manifest, out); err != nil {
		return nil, err
	}
	out.Namespace = namespace
	out.Spec.MinReplicas, out.Spec.MaxReplicas = new(int32(minimum)), int32(maximum)
	return out, nil
}

// ReadManifest decodes an embedded manifest, given its path relative to the manifests directory.
func ReadManifest(file string, into any) error {
	text, err := manifests.Files.ReadFile(file)
	if err == nil {
		err = utilyaml.UnmarshalStrict(text, into)
	}
	if err != nil {
		return fmt.Errorf("reading %s: %w", file, err)
	}
	return nil
}
