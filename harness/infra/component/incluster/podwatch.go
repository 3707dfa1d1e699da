package incluster

import (
	"context"
	"errors"
	"fmt"
	"sync"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/watch"

	"reckon.dev/reckon/harness/infra/poll"
)

// PodWatch monitors a pod that must keep running. It is done when a container exits or restarts,
// the pod is deleted, or Stop is called.
type PodWatch struct {
	client *Client
	first  *corev1.Pod
	stop   context.CancelFunc
	done   chan struct{}

	mu  sync.Mutex
	err error
}

// WatchPod starts monitoring a pod for changes from the given state. The watch ignores the
// cancellation of ctx; call Stop to end it.
func (c *Client) WatchPod(ctx context.Context, pod *corev1.Pod) *PodWatch {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	w := &PodWatch{client: c, first: pod, stop: cancel, done: make(chan struct{})}
	go w.run(ctx)
	return w
}

// Done returns a channel that is closed when the watch ends.
func (w *PodWatch) Done() <-chan struct{} { return w.done }

// Err returns why the pod failed, or nil if Stop ended the watch.
func (w *PodWatch) Err() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.err
}

// Stop ends the watch. Later changes to the pod are not errors.
func (w *PodWatch) Stop() {
	w.stop()
	<-w.done
}

func (w *PodWatch) run(ctx context.Context) {
	defer close(w.done)
	defer w.stop()
	for ctx.Err() == nil {
		err := w.watchOnce(ctx)
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			w.mu.Lock()
			w.err = err
			w.mu.Unlock()
			return
		}
		_ = poll.Sleep(ctx, pollInterval) // the API server may be unavailable
	}
}

// watchOnce gets the pod and watches it until the watch closes. It returns an error only if the pod
// failed, not for API errors.
func (w *PodWatch) watchOnce(ctx context.Context) error {
	pods := w.client.Kube.CoreV1().Pods(w.first.Namespace)
	pod, err := pods.Get(ctx, w.first.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		return fmt.Errorf("pod %s no longer exists", w.first.Name)
	}
	if err != nil {
		return nil
	}
	if err := w.check(ctx, pod); err != nil {
		return err
	}
	events, err := pods.Watch(ctx, metav1.ListOptions{
		FieldSelector: fields.OneTermEqualSelector("metadata.name", w.first.Name).String(), ResourceVersion: pod.ResourceVersion,
	})
	if err != nil {
		return nil
	}
	defer events.Stop()
	for e := range events.ResultChan() {
		pod, ok := e.Object.(*corev1.Pod)
		if !ok { // watch error; get the pod again
			return nil
		}
		if e.Type == watch.Deleted {
			return fmt.Errorf("pod %s was deleted", w.first.Name)
		}
		if err := w.check(ctx, pod); err != nil {
			return err
		}
	}
	return nil
}

// check returns an error if the pod has failed since the watch started.
func (w *PodWatch) check(ctx context.Context, pod *corev1.Pod) error {
	why := failureReason(w.first, pod)
	if why == "" {
		return nil
	}
	// The end of the log usually explains the failure best.
	for _, s := range pod.Status.ContainerStatuses {
		before := statusOf(w.first, s.Name)
		if before == nil || s.State.Terminated == nil && s.RestartCount == before.RestartCount {
			continue
		}
		ctx, cancel := context.WithTimeout(ctx, explainTimeout)
		defer cancel()
		if tail := w.client.lastLines(ctx, Container{pod.Namespace, pod.Name, s.Name}, s.State.Terminated == nil); tail != "" {
			why += "; last log lines: " + tail
		}
	}
	return errors.New(why)
}

// failureReason compares a pod with its earlier state, first. It describes any restart, exit,
// replacement or deletion since then, or returns "" if there was none.
func failureReason(first, pod *corev1.Pod) string {
	name := "pod " + pod.Name
	if !sameObject(pod, first.UID) {
		return name + " was replaced by a new pod with the same name"
	}
	for i := range pod.Status.ContainerStatuses {
		s := &pod.Status.ContainerStatuses[i]
		before := statusOf(first, s.Name)
		switch {
		case s.State.Terminated != nil:
			return fmt.Sprintf("container %s of %s %s", s.Name, name, describeTermination(s.State.Terminated))
		case before != nil && s.RestartCount > before.RestartCount:
			why := fmt.Sprintf("container %s of %s restarted", s.Name, name)
			if last := s.LastTerminationState.Terminated; last != nil {
				why += ": it " + describeTermination(last)
			}
			return why
		}
	}
	if pod.DeletionTimestamp != nil {
		return name + " is being deleted"
	}
	if pod.Status.Phase == corev1.PodFailed || pod.Status.Phase == corev1.PodSucceeded {
		return fmt.Sprintf("%s is %s %s", name, pod.Status.Phase, oneLine(pod.Status.Message))
	}
	return ""
}
