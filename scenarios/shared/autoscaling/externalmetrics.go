package autoscaling

import (
	"context"
	"fmt"
	"sync"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// externalMetrics is the stub of the external metrics API
// (k8s.io/metrics/pkg/apis/external_metrics/v1beta1/types.go:40, v0.37.2).
var externalMetrics = MetricsAPIStub{
	CRDManifestPath: "workload/externalmetrics.yaml",
	Kind:            schema.GroupVersionKind{Group: "external.metrics.k8s.io", Version: "v1beta1", Kind: "ExternalMetricValue"},
}

// Names of the metric objects. HPAs select them by a label with the same value.
const (
	loadMetric      = "load"
	heartbeatMetric = "pulse"
)

// heartbeatInterval is how often the heartbeat metric, a counter, increases. It is shorter than the
// HPA sync period, so that every sync changes the HPA's status and can be observed.
const heartbeatInterval = time.Second

// DiscoveryTimeout is how long to wait for kube-controller-manager to discover a new metrics API.
// It refreshes API discovery every 30 s (cmd/kube-controller-manager/app/controllermanager.go:579,
// v1.37.2).
const DiscoveryTimeout = 75 * time.Second

// targetPerPod is the HPA's target load per pod, which the HPA manifests specify as 1. It is in
// milli-units, as in the HPA controller.
const targetPerPod = 1000

// LoadToExternalMetric converts a total load, in percent of one pod's target, to the HPA model's external
// metric.
func LoadToExternalMetric(percent int) hpa.ExternalMetric {
	return hpa.ExternalMetric{Total: int64(percent) * targetPerPod / 100, Target: targetPerPod}
}

// ExternalMetricsStub provides two external metrics: a load that the script sets, and a heartbeat
// counter that makes every HPA sync visible in the HPA's status.
type ExternalMetricsStub struct{ Driver *driver.Driver }

// StepStubMetrics is the name of the step that installs the stub API.
const StepStubMetrics = "stub the metrics API"

// InstallAndRun installs the stub with an initial load and runs script while the heartbeat is running.
func (r ExternalMetricsStub) InstallAndRun(ctx context.Context, load int, script func(context.Context) error) error {
	if err := r.Driver.RunStep(ctx, StepStubMetrics, func(ctx context.Context) error { return r.Install(ctx, load) }); err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	var beating sync.WaitGroup
	defer beating.Wait()
	defer stop(nil)
	beating.Go(func() { stop(r.RunHeartbeat(ctx)) })
	return script(ctx)
}

// Install creates the API and its metrics. The initial load is in percent of one pod's target.
func (r ExternalMetricsStub) Install(ctx context.Context, load int) error {
	if err := externalMetrics.Install(ctx, r.Driver); err != nil {
		return err
	}
	for name, value := range map[string]string{loadMetric: milliQuantity(load), heartbeatMetric: "0"} {
		object := externalMetrics.NewObject(r.Driver.Namespace, name)
		object.SetLabels(map[string]string{"of": name})
		r.fill(object.Object, value)
		if err := r.Driver.Client.Create(ctx, object); err != nil {
			return fmt.Errorf("creating the simulated metric %s: %w", name, err)
		}
	}
	return nil
}

// SetLoad sets the total load, in percent of one pod's target.
func (r ExternalMetricsStub) SetLoad(ctx context.Context, percent int) error {
	return r.write(ctx, loadMetric, milliQuantity(percent))
}

// RunHeartbeat increments the heartbeat counter until ctx ends.
func (r ExternalMetricsStub) RunHeartbeat(ctx context.Context) error {
	for n := 1; ; n++ {
		select {
		case <-ctx.Done():
			return nil
		case <-r.Driver.Clock.After(heartbeatInterval):
		}
		if err := r.write(ctx, heartbeatMetric, fmt.Sprint(n)); err != nil && ctx.Err() == nil {
			return err
		}
	}
}

func (r ExternalMetricsStub) fill(object map[string]any, value string) {
	object["metricName"], object["metricLabels"] = "readings", map[string]any{}
	object["timestamp"], object["value"] = r.Driver.Clock.Now().UTC().Format(time.RFC3339), value
}

// milliQuantity formats a load in percent as a Kubernetes quantity, such as "1500m".
func milliQuantity(percent int) string {
	return fmt.Sprintf("%dm", LoadToExternalMetric(percent).Total)
}

func (r ExternalMetricsStub) write(ctx context.Context, name, value string) error {
	object := externalMetrics.NewObject(r.Driver.Namespace, name)
	r.fill(object.Object, value)
	if err := r.Driver.Client.Patch(ctx, object, client.Merge); err != nil {
		return fmt.Errorf("updating the simulated metric %s: %w", name, err)
	}
	return nil
}

// HeartbeatValue returns the value of an HPA's current metric, and whether that metric is the
// heartbeat.
func HeartbeatValue(m series.CurrentMetric) (string, bool) {
	return m.External.Current.Value, m.External.Metric.Selector.MatchLabels["of"] == heartbeatMetric
}

// AverageLoadValue returns the per-pod average of an HPA's current metric, and whether that metric
// is the load.
func AverageLoadValue(m series.CurrentMetric) (string, bool) {
	return m.External.Current.AverageValue, m.External.Metric.Selector.MatchLabels["of"] == loadMetric
}
