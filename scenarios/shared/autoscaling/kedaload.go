package autoscaling

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/http"
	"sync"
	"time"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/text"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// KEDALoad keeps a simulated load on a workload that KEDA scales. The run's Prometheus scrapes the values
// of the triggers from it, and it serves the pods' cpu and memory usage if a trigger needs them.
type KEDALoad struct {
	driver   *driver.Driver
	object   *ScaledObject
	workload recording.Workload
	triggers map[int]trigger
	// baseReplicas is the replica count that the last load was relative to.
	baseReplicas int
	// steadyReplicas is the replica count when KEDA last had nothing to do. It is -1 while a reaction is due.
	steadyReplicas int

	mu sync.Mutex
	// demand is the number of pods that would serve the load exactly at the triggers' thresholds.
	demand float64
	// generation counts the loads, so that a query can tell which one Prometheus has scraped.
	generation int
}

const generationMetric = "reckon_load_generation"

// WithKEDALoad calls do while the workload's initial replicas are under a load of 100 %. sets holds the
// user's objects that the run starts with, followed by those that it applies later. The first set that has a
// trigger decides its values, so that a later change of its threshold has an effect.
func WithKEDALoad(ctx context.Context, d *driver.Driver, w recording.Workload, sets []*userobjects.Set, do func(*KEDALoad) error) error {
	replicas, _ := userobjects.Get(sets[0].Workload(), "spec.replicas").(int64)
	l := &KEDALoad{driver: d, object: FindScaledObject(sets[0]), workload: w, triggers: map[int]trigger{},
		baseReplicas: max(int(replicas), 1)}
	l.demand, l.steadyReplicas = float64(l.baseReplicas), l.baseReplicas
	readsResources := false
	for _, set := range sets {
		if o := FindScaledObject(set); o != nil {
			triggers, reads := o.triggers()
			maps.Copy(triggers, l.triggers)
			l.triggers, readsResources = triggers, readsResources || reads
		}
	}

	listener, err := net.Listen("tcp", loopback+":0")
	if err != nil {
		return fmt.Errorf("serving the simulated load: %w", err)
	}
	server := &http.Server{Handler: http.HandlerFunc(l.serveTriggers), ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }() // awaitScrape reports a server that does not respond
	defer server.Close()
	if err := d.Prometheus.Scrape(ctx, "http://"+listener.Addr().String()+"/metrics", map[string]string{"job": "load"}); err != nil {
		return err
	}
	// KEDA scales to zero at once if its first query finds no load.
	if err := l.awaitScrape(ctx, 0); err != nil {
		return err
	}
	if !readsResources {
		return do(l)
	}
	return withMetricsAPIs(ctx, d, []schema.GroupVersion{resourceAPI}, http.HandlerFunc(l.serveResources), func() error { return do(l) })
}

// Set changes the load to a percentage of what the current replicas serve at the triggers' thresholds. At
// zero replicas, the percentage refers to the same count as the previous one.
func (l *KEDALoad) Set(ctx context.Context, percent int) error {
	if err := l.record(ctx, percent); err != nil {
		return err
	}
	l.baseReplicas, l.steadyReplicas = cmp.Or(l.replicas(), l.baseReplicas), -1
	l.mu.Lock()
	l.demand, l.generation = float64(percent*l.baseReplicas)/100, l.generation+1
	generation := l.generation
	l.mu.Unlock()
	return l.awaitScrape(ctx, generation)
}

// record annotates the ScaledObject, so that the guards know in which order the load and the pods changed.
func (l *KEDALoad) record(ctx context.Context, percent int) error {
	o := l.object.DeepCopy()
	o.SetNamespace(l.driver.Namespace)
	patch := fmt.Appendf(nil, `{"metadata":{"annotations":{%q:"%d"}}}`, recording.LoadAnnotation, percent)
	if err := l.driver.Client.Patch(ctx, o, client.RawPatch(types.MergePatchType, patch)); err != nil {
		return fmt.Errorf("recording the load in %s: %w", userobjects.Title(o), err)
	}
	return l.driver.Recorder.Sync(ctx, l.workload.Resource())
}

// awaitScrape waits until KEDA's queries see the values of a load. They are evaluated up to a second
// in the past, because KEDA sends the time in whole seconds (pkg/scalers/prometheus_scaler.go:224, v2.21.0).
func (l *KEDALoad) awaitScrape(ctx context.Context, generation int) error {
	return retry(ctx, l.driver, func() error {
		samples, err := l.driver.Prometheus.Query(ctx, fmt.Sprint(generationMetric, " offset 1s == ", generation))
		if err != nil || len(samples) > 0 {
			return err
		}
		return fmt.Errorf("the simulated load did not reach Prometheus within %s", DiscoveryTimeout)
	})
}

func (l *KEDALoad) current() (demand float64, generation int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.demand, l.generation
}

// serveTriggers writes the triggers' values in Prometheus' text format. It sends no request, because
// Prometheus drops the values of a slow scrape, and KEDA would take that for no load.
func (l *KEDALoad) serveTriggers(w http.ResponseWriter, _ *http.Request) {
	demand, generation := l.current()
	pods := driver.LatestObjects[*corev1.Pod](l.driver, recording.ResourcePods)
	ready := lists.Count(l.countedPods(pods), func(p PodLoad) bool { return p.IsReady })
	w.Header().Set("Content-Type", "text/plain; version=0.0.4")
	fmt.Fprintln(w, generationMetric, generation)
	for i, t := range l.triggers {
		fmt.Fprintf(w, "%s{trigger=\"%d\"} %s\n", userobjects.TriggerMetric, i, text.Decimal(t.value(demand, ready)))
	}
}

// serveResources serves the resource metrics API, with the load spread evenly over the ready pods.
func (l *KEDALoad) serveResources(w http.ResponseWriter, r *http.Request) {
	demand, _ := l.current()
	var pods corev1.PodList // recorded pods have no resource requests
	if err := l.driver.Client.List(r.Context(), &pods, client.InNamespace(l.driver.Namespace)); err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	load := Load{Pods: l.countedPods(lists.Map(pods.Items, func(p corev1.Pod) *corev1.Pod { return &p }))}
	var readings map[metricSource]reading
	ready := lists.Count(load.Pods, func(p PodLoad) bool { return p.IsReady })
	for i, p := range load.Pods {
		if p.IsReady {
			load.Pods[i].Percent = int(100 * demand / float64(ready))
		}
	}
	for _, h := range driver.LatestObjects[*autoscalingv2.HorizontalPodAutoscaler](l.driver, ResourceHPAs) {
		readings = (&HPA{HorizontalPodAutoscaler: h}).readings(load)
	}
	metricsHandler{readings, load.Pods, l.driver.Clock}.ServeHTTP(w, r)
}

// countedPods returns the pods that the HPA counts. Of a blue-green Rollout, these are only the active ones.
func (l *KEDALoad) countedPods(pods []*corev1.Pod) (out []PodLoad) {
	selector, err := labels.Parse(l.observeWorkload().Status.Selector)
	for _, pod := range pods {
		if err == nil && pod.DeletionTimestamp == nil && selector.Matches(labels.Set(pod.Labels)) {
			out = append(out, PodLoad{Pod: pod, IsReady: cluster.IsPodReady(*pod)})
		}
	}
	return out
}
