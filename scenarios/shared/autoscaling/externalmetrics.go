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
var externalMetrics = Stub{
	Manifest: "workload/externalmetrics.yaml", Kind: schema.GroupVersionKind{Group: "external.metrics.k8s.io", Version: "v1beta1", Kind: "ExternalMetricValue"},
}

// Names of the metric objects. HPAs select them by a label with the same value.
const (
	ofLoad  = "load"
	ofPulse = "pulse"
)

// heartbeatInterval is how often the heartbeat counter increases. It is shorter than the HPA sync
// period.
const refresh = time.Second

// DiscoveryTimeout allows the controller manager to discover a new API, which it tries every 30 s
// (cmd/kube-controller-manager/app/controllermanager.go:579, v1.37.2).
const Limit = 75 * time.Second

// targetPerPod is the target load per pod in milli-units, which the controller computes in. The HPA
// manifests specify it as 1.
const perPod = 1000

// ExternalLoad converts a total load, in percent of one pod's target, to the HPA model's external
// metric.
func External(percent int) hpa.External {
	return hpa.External{Total: int64(percent) * perPod / 100, Target: perPod}
}

// ExternalMetricsStub provides two external metrics: a load that the script sets, and a heartbeat
// counter that makes every HPA sync visible in the HPA's status.
type Readings struct{ Stage *driver.Stage }

// StepStubMetrics is the name of the step that installs the stub API.
const StepMeter = "stub the metrics API"

// RunWith installs the stub with an initial load and runs script while the heartbeat is running.
func (r Readings) During(ctx context.Context, load int, script func(context.Context) error) error {
	if err := r.Stage.Step(ctx, StepMeter, func(ctx context.Context) error { return r.Serve(ctx, load) }); err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	var beating sync.WaitGroup
	defer beating.Wait()
	defer stop(nil)
	beating.Go(func() { stop(r.Beat(ctx)) })
	return script(ctx)
}

// Install creates the API and its metrics. The initial load is in percent of one pod's target.
func (r Readings) Serve(ctx context.Context, load int) error {
	if err := externalMetrics.Serve(ctx, r.Stage); err != nil {
		return err
	}
	for name, value := range map[string]string{ofLoad: thousandths(load), ofPulse: "0"} {
		object := externalMetrics.Reading(r.Stage.Namespace, name)
		object.SetLabels(map[string]string{"of": name})
		r.fill(object.Object, value)
		if err := r.Stage.Client.Create(ctx, object); err != nil {
			return fmt.Errorf("writing the first metric %s: %w", name, err)
		}
	}
	return nil
}

// SetLoad sets the total load, in percent of one pod's target.
func (r Readings) Load(ctx context.Context, percent int) error {
	return r.write(ctx, ofLoad, thousandths(percent))
}

// RunHeartbeat increments the heartbeat counter until ctx ends.
func (r Readings) Beat(ctx context.Context) error {
	for n := 1; ; n++ {
		select {
		case <-ctx.Done():
			return nil
		case <-r.Stage.Clock.After(refresh):
		}
		if err := r.write(ctx, ofPulse, fmt.Sprint(n)); err != nil && ctx.Err() == nil {
			return err
		}
	}
}

func (r Readings) fill(object map[string]any, value string) {
	object["metricName"], object["metricLabels"] = "readings", map[string]any{}
	object["timestamp"], object["value"] = r.Stage.Clock.Now().UTC().Format(time.RFC3339), value
}

// milliQuantity formats a load in percent as a Kubernetes quantity, such as "1500m".
func thousandths(percent int) string { return fmt.Sprintf("%dm", External(percent).Total) }

func (r Readings) write(ctx context.Context, name, value string) error {
	object := externalMetrics.Reading(r.Stage.Namespace, name)
	r.fill(object.Object, value)
	if err := r.Stage.Client.Patch(ctx, object, client.Merge); err != nil {
		return fmt.Errorf("writing the metric %s: %w", name, err)
	}
	return nil
}

// HeartbeatValue returns the value of an HPA's current metric, and whether that metric is the
// heartbeat.
func Counted(m series.CurrentMetric) (string, bool) {
	return m.External.Current.Value, m.External.Metric.Selector.MatchLabels["of"] == ofPulse
}

// AverageLoadValue returns the per-pod average of an HPA's current metric, and whether that metric
// is the load.
func Carried(m series.CurrentMetric) (string, bool) {
	return m.External.Current.AverageValue, m.External.Metric.Selector.MatchLabels["of"] == ofLoad
}
