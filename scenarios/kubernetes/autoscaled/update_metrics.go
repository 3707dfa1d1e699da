package autoscaled

import (
	"context"
	"fmt"
	"maps"
	"sync/atomic"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// heartbeatInterval is how often a counter in each pod's metrics increases. It is shorter than the
// HPA sync period, so that every sync changes the HPA's status and can be observed.
const heartbeatInterval = 2 * time.Second

// podMetricsWriter writes a PodMetrics object for every running pod, ready or not, as
// metrics-server does.
type podMetricsWriter struct {
	st        *driver.Driver
	usage     int // memory per pod, in Mi
	heartbeat int
	// measured holds the names of the pods that have a PodMetrics object. Only the goroutine of run
	// uses it, and other goroutines read its size from measuredCount.
	measured      map[string]bool
	measuredCount atomic.Int64
}

// run keeps the PodMetrics objects in sync with the pods until ctx ends.
func (m *podMetricsWriter) run(ctx context.Context) error {
	list, changed, err := driver.PodInformer{Client: m.st.TypedClient, Namespace: m.st.Namespace}.Pods(ctx)
	if err != nil {
		return fmt.Errorf("watching pods to simulate their metrics: %w", err)
	}
	tick := m.st.Clock.After(heartbeatInterval)
	for {
		if err := m.syncObjects(ctx, list()); err != nil && ctx.Err() == nil {
			return fmt.Errorf("writing simulated pod metrics: %w", err)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
		case <-tick:
			tick = m.st.Clock.After(heartbeatInterval)
			if err := m.incrementHeartbeat(ctx, list()); err != nil && ctx.Err() == nil {
				return fmt.Errorf("writing simulated pod metrics: %w", err)
			}
		}
	}
}

// syncObjects creates metrics for new pods and deletes those of pods that are gone.
func (m *podMetricsWriter) syncObjects(ctx context.Context, pods []*corev1.Pod) error {
	gone := maps.Clone(m.measured)
	for _, pod := range pods {
		delete(gone, pod.Name)
		if pod.Status.Phase != corev1.PodRunning || m.measured[pod.Name] {
			continue
		}
		if err := m.st.Client.Create(ctx, m.object(pod)); err != nil {
			return err
		}
		m.measured[pod.Name] = true
	}
	for name := range gone {
		if err := m.st.Client.Delete(ctx, autoscaling.PodMetricsStub.NewObject(m.st.Namespace, name)); client.IgnoreNotFound(err) != nil {
			return err
		}
		delete(m.measured, name)
	}
	m.measuredCount.Store(int64(len(m.measured)))
	return nil
}

// incrementHeartbeat increments the heartbeat counter of every pod.
func (m *podMetricsWriter) incrementHeartbeat(ctx context.Context, pods []*corev1.Pod) error {
	m.heartbeat++
	for _, pod := range pods {
		if !m.measured[pod.Name] {
			continue
		}
		if err := m.st.Client.Patch(ctx, m.object(pod), client.Merge); err != nil {
			return err
		}
	}
	return nil
}

// object returns the PodMetrics object for a pod.
func (m *podMetricsWriter) object(pod *corev1.Pod) *unstructured.Unstructured {
	return autoscaling.NewPodMetrics(pod, m.st.Clock.Now(),
		map[string]any{memory: fmt.Sprintf("%dMi", m.usage), heartbeatResource: fmt.Sprint(m.heartbeat)})
}

// waitFor waits until the given number of pods have metrics.
func (m *podMetricsWriter) waitFor(ctx context.Context, pods int) error {
	for m.measuredCount.Load() < int64(pods) {
		if err := m.st.Sleep(ctx, 50*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}
