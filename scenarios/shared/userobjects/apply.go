package userobjects

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/routelayout"
)

// createdLast orders the policies after the objects that may be older than them, and before all pods.
var createdLast = []string{kindLimitRange, kindQuota, kindPeer, "Deployment"}

// Resolve returns copies of the objects as they are sent to the run's cluster, in creation order. If the pods
// run real images, the copies hold the real values, and must not be stored.
func (s *Set) Resolve(ctx context.Context, st *driver.Driver) ([]*unstructured.Unstructured, error) {
	out, err := s.resolve(ctx, st, s.Objects)
	if err != nil {
		return nil, err
	}
	slices.SortStableFunc(out[:len(out)-1], func(a, b *unstructured.Unstructured) int {
		return slices.Index(createdLast, a.GetKind()) - slices.Index(createdLast, b.GetKind())
	})
	return out, nil
}

// ResolveDependencies is like Resolve for Application.Dependencies. s may be nil.
func (s *Set) ResolveDependencies(ctx context.Context, st *driver.Driver) ([]*unstructured.Unstructured, error) {
	if !s.RunsRealImages() {
		return nil, nil
	}
	return s.resolve(ctx, st, s.Application.Dependencies)
}

func (s *Set) resolve(ctx context.Context, st *driver.Driver, objects []*unstructured.Unstructured) ([]*unstructured.Unstructured, error) {
	node := ""
	if Get(s.TemplateSource(), podSpec+".nodeName") == nodePlaceholder {
		var nodes corev1.NodeList
		if err := st.Client.List(ctx, &nodes); err != nil {
			return nil, fmt.Errorf("listing the nodes: %w", err)
		}
		for _, n := range nodes.Items {
			node = max(node, n.Name) // a worker, if the cluster has one
		}
	}
	prometheus := ""
	if st.Prometheus != nil {
		prometheus = st.Prometheus.URL()
	}
	values := strings.NewReplacer(NamespacePlaceholder, st.Namespace, nodePlaceholder, node,
		imagePlaceholder, st.TestAppImage, prometheusPlaceholder, prometheus)
	out := make([]*unstructured.Unstructured, len(objects))
	for i, o := range objects {
		out[i] = &unstructured.Unstructured{}
		err := out[i].UnmarshalJSON([]byte(values.Replace(encode(o))))
		if err == nil && s.RunsRealImages() {
			err = s.restore(out[i], st.Namespace, st.Images)
		}
		if err != nil {
			return nil, fmt.Errorf("preparing %s: %w", Title(o), err)
		}
		out[i].SetNamespace(st.Namespace)
	}
	return out, nil
}

// Create creates the objects in the run's namespace, the workload last.
func (s *Set) Create(ctx context.Context, st *driver.Driver) error {
	objects, err := s.Resolve(ctx, st)
	if err != nil {
		return err
	}
	return CreateAll(ctx, st, objects)
}

// CreateAll creates objects that Resolve returned, in order.
func CreateAll(ctx context.Context, st *driver.Driver, objects []*unstructured.Unstructured) error {
	for _, o := range objects {
		err := st.Client.Create(ctx, o)
		// A dependency may need the same object, and controllers publish their root certificates in every namespace.
		if slices.Contains(sharedKinds, o.GetKind()) {
			err = client.IgnoreAlreadyExists(err)
		}
		if err == nil {
			err = AwaitQuota(ctx, st, o)
		}
		if err != nil {
			return fmt.Errorf("creating %s: %w", Title(o), err)
		}
	}
	return nil
}

const gatewayAPIVersion = "gateway.networking.k8s.io/v1"

// A CustomResource is a kind of route that Kubernetes itself does not serve.
type CustomResource struct {
	schema.GroupVersionResource
	Kind string
}

// Routes returns the routes that a run can create, and the DestinationRules.
func (s *Set) Routes() []*unstructured.Unstructured {
	return lists.Filter(s.Objects, func(o *unstructured.Unstructured) bool {
		return routelayout.OfKind(o.GetKind()).IsRunnable || o.GetKind() == "DestinationRule"
	})
}

// CustomResources returns the custom resources for routes that the objects need. It returns none for a
// nil Set.
func (s *Set) CustomResources() (out []CustomResource) {
	if s == nil {
		return nil
	}
	add := func(version schema.GroupVersion, kind string) {
		if r := (CustomResource{version.WithResource(strings.ToLower(kind) + "s"), kind}); !slices.Contains(out, r) {
			out = append(out, r)
		}
	}
	for _, o := range s.Routes() {
		if o.GetKind() != routelayout.KindIngress {
			add(o.GroupVersionKind().GroupVersion(), o.GetKind())
		}
	}
	if Get(s.Workload(), "spec.strategy.canary.trafficRouting.smi") != nil { // the controller creates the TrafficSplit
		add(schema.GroupVersion{Group: "split.smi-spec.io", Version: "v1alpha1"}, "TrafficSplit")
	}
	return out
}

// Holder is implemented by scenario parameters that can hold a user's objects. Before a run starts, the
// engine installs their custom resources and records them.
type Holder interface {
	// UserObjects returns nil if the run uses no manifest.
	UserObjects() *Set
}

// Applier is implemented by scenario parameters whose script applies further manifests. The engine also
// prepares the cluster for those.
type Applier interface {
	// AppliedObjects returns the objects of each manifest, by its path.
	AppliedObjects() map[string]*Set
}

// SetsOf returns the objects that a run with these parameters starts with, and then those that its script applies.
func SetsOf(params any) (out []*Set) {
	if holder, ok := params.(Holder); ok && holder.UserObjects() != nil {
		out = append(out, holder.UserObjects())
	}
	if applier, ok := params.(Applier); ok {
		applied := applier.AppliedObjects()
		for _, path := range slices.Sorted(maps.Keys(applied)) {
			out = append(out, applied[path])
		}
	}
	return out
}
