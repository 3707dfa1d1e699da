package traefik

import (
	"context"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/tools/cache"

	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/recording"
)

// clusterObjects holds the current objects of a namespace that can be part of a route.
type clusterObjects struct {
	informers []cache.Controller
	stores    []cache.Store
	// changed holds a value if an object has changed since the last receive.
	changed chan struct{}
}

// watchedResources returns the resources that FindRoute and the vetter read.
func watchedResources(c Config) []schema.GroupVersionResource {
	out := append(slices.Clone(c.CustomResources),
		schema.GroupVersionResource{Version: "v1", Resource: "services"},
		schema.GroupVersionResource{Group: "discovery.k8s.io", Version: "v1", Resource: "endpointslices"},
		schema.GroupVersionResource{Group: "networking.k8s.io", Version: "v1", Resource: "ingresses"},
		schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "deployments"}, // also for a workloadRef
	)
	switch c.Workload.Kind {
	case recording.KindRollout:
		out = append(out, schema.GroupVersionResource{Group: "argoproj.io", Version: "v1alpha1", Resource: "rollouts"})
	case recording.KindStatefulSet:
		out = append(out, schema.GroupVersionResource{Group: "apps", Version: "v1", Resource: "statefulsets"})
	}
	return out
}

// watchCluster follows the objects until ctx ends.
func watchCluster(ctx context.Context, c Config) *clusterObjects {
	out := &clusterObjects{changed: make(chan struct{}, 1)}
	notify := func(any) {
		select {
		case out.changed <- struct{}{}:
		default:
		}
	}
	for _, resource := range watchedResources(c) {
		store, informer := cache.NewInformerWithOptions(cache.InformerOptions{
			ListerWatcher: cache.ToListWatcherWithWatchListSemantics(listWatch(c.Client.Resource(resource).Namespace(c.Namespace)), c.Client),
			ObjectType:    &unstructured.Unstructured{},
			Handler:       cache.ResourceEventHandlerFuncs{AddFunc: notify, UpdateFunc: func(_, o any) { notify(o) }, DeleteFunc: notify},
		})
		out.stores, out.informers = append(out.stores, store), append(out.informers, informer)
		go informer.RunWithContext(ctx)
	}
	return out
}

func listWatch(client dynamic.ResourceInterface) *cache.ListWatch {
	return &cache.ListWatch{
		ListWithContextFunc:  func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) { return client.List(ctx, o) },
		WatchFuncWithContext: func(ctx context.Context, o metav1.ListOptions) (watch.Interface, error) { return client.Watch(ctx, o) },
	}
}

func (c *clusterObjects) awaitSync(ctx context.Context) error {
	return poll.Until(ctx, 10*time.Millisecond, func(context.Context) (bool, error) {
		return !slices.ContainsFunc(c.informers, func(i cache.Controller) bool { return !i.HasSynced() }), nil
	})
}

// list returns the objects, sorted by name. The caller must not modify them.
func (c *clusterObjects) list() (out []*unstructured.Unstructured) {
	for _, store := range c.stores {
		for _, o := range store.List() {
			out = append(out, o.(*unstructured.Unstructured))
		}
	}
	slices.SortFunc(out, func(a, b *unstructured.Unstructured) int { return strings.Compare(a.GetName(), b.GetName()) })
	return out
}
