package simpods

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/traffic/delay"
	"reckon.dev/reckon/harness/model/podstop"
)

// watch starts following the pods and nodes, and returns once it has seen the existing ones.
func (s *Server) watch() error {
	nodes := follow(s, s.cfg.Client.Nodes(), &corev1.Node{}, s.observeNode)
	pods := follow(s, s.cfg.Client.Pods(s.cfg.Namespace), &corev1.Pod{}, s.observePod)
	if !cache.WaitForCacheSync(s.ctx.Done(), nodes.HasSynced, pods.HasSynced) {
		return fmt.Errorf("listing the simulated pods and nodes: %w", context.Cause(s.ctx))
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lastChange = time.Time{}
	for _, p := range s.pods {
		p.listensAt = time.Time{}
	}
	return nil
}

// A source is a typed client whose lists have the type L.
type source[L runtime.Object] interface {
	List(context.Context, metav1.ListOptions) (L, error)
	Watch(context.Context, metav1.ListOptions) (watch.Interface, error)
}

// follow calls observe with every state of the objects in from, until the server is closed.
func follow[T interface {
	runtime.Object
	metav1.Object
}, L runtime.Object](s *Server, from source[L], kind T, observe func(o T, isGone bool)) cache.Controller {
	listWatch := &cache.ListWatch{WatchFuncWithContext: from.Watch,
		ListWithContextFunc: func(ctx context.Context, o metav1.ListOptions) (runtime.Object, error) { return from.List(ctx, o) }}
	_, informer := cache.NewInformerWithOptions(cache.InformerOptions{
		ListerWatcher: listOnly{listWatch}, ObjectType: kind,
		Handler: cache.ResourceEventHandlerFuncs{
			AddFunc: func(o any) { observe(o.(T), false) },
			UpdateFunc: func(old, o any) {
				if old.(T).GetUID() != o.(T).GetUID() { // replaced while the watch was interrupted
					observe(old.(T), true)
				}
				observe(o.(T), false)
			},
			DeleteFunc: func(o any) {
				if missed, ok := o.(cache.DeletedFinalStateUnknown); ok {
					o = missed.Obj
				}
				observe(o.(T), true)
			},
		},
	})
	go informer.RunWithContext(s.ctx)
	return informer
}

// listOnly makes an informer start with a list, which every version of the API server supports.
type listOnly struct{ *cache.ListWatch }

func (listOnly) IsWatchListSemanticsUnSupported() bool { return true }

// observeNode notes whether a node is switched off. One that is deleted while it is off stays off.
func (s *Server) observeNode(n *corev1.Node, _ bool) {
	_, isLost := n.Labels[cluster.NodeLostLabel]
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lostNodes[n.Name] = isLost
}

// observePod updates the state of a pod. Its serving time starts with the first sign of its deletion.
func (s *Server) observePod(o *corev1.Pod, isGone bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	p := s.podOf(o.Name, o.UID)
	version, _ := strconv.ParseUint(o.ResourceVersion, 10, 64)
	if p.isDeleted || version < p.resourceVersion && !isGone {
		return
	}
	// A pod of a lost node loses Ready, although its containers have not changed.
	isReady := slices.ContainsFunc(o.Status.Conditions, func(c corev1.PodCondition) bool {
		return c.Type == corev1.ContainersReady && c.Status == corev1.ConditionTrue
	})
	isDeleted := isGone || o.DeletionTimestamp != nil
	if isReady != p.isReady || isDeleted {
		s.lastChange = time.Now()
	}
	if isReady && !p.hasStarted {
		p.listensAt = time.Now().Add(s.cfg.RefusalTime)
	}
	p.resourceVersion, p.node, p.app = version, o.Spec.NodeName, s.cfg.App(o)
	p.hasStarted, p.isReady, p.isDeleted = p.hasStarted || isReady, isReady, isDeleted
	if isDeleted {
		serving, _ := podstop.ServingTime(o.Annotations, s.cfg.Stop)
		go func() {
			if delay.Sleep(s.ctx, serving) == nil {
				s.stop(p)
			}
		}()
	}
}

// refreshIfUnstarted reads a pod that is not known to have started. The proxy has a watch of its own, which
// may be ahead of the server's.
func (s *Server) refreshIfUnstarted(p *pod) {
	s.mu.Lock()
	isCurrent := p.hasStarted || p.isDeleted
	s.mu.Unlock()
	if isCurrent {
		return
	}
	if o, err := s.cfg.Client.Pods(s.cfg.Namespace).Get(s.ctx, p.name, metav1.GetOptions{}); err == nil && o.UID == p.uid {
		s.observePod(o, false)
	}
}
