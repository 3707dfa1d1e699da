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

// externalMetrics is what the stub serves, and autoscalers ask for
// (k8s.io/metrics/pkg/apis/external_metrics/v1beta1/types.go:40, v0.37.2).
var externalMetrics = Stub{
	Manifest: "workload/externalmetrics.yaml", Kind: schema.GroupVersionKind{Group: "external.metrics.k8s.io", Version: "v1beta1", Kind: "ExternalMetricValue"},
}

// Names of readings, which are the labels that metrics select them by.
const (
	ofLoad  = "load"
	ofPulse = "pulse"
)

// refresh is how often the counter moves on: more often than the autoscaler looks.
const refresh = time.Second

// Limit covers the time in which the controller manager learns of a new kind: it asks each
// 30 s (cmd/kube-controller-manager/app/controllermanager.go:579, v1.37.2).
const Limit = 75 * time.Second

// perPod is what a pod is to carry, in thousandths as the controller computes; in the
// autoscalers' manifests it is 1.
const perPod = 1000

// External is a load in percent of what one pod is to carry.
func External(percent int) hpa.External {
	return hpa.External{Total: int64(percent) * perPod / 100, Target: perPod}
}

// Readings are an external metrics API with a load that the script writes, and a counter
// by which each look of the autoscaler leaves a trace.
type Readings struct{ Stage *driver.Stage }

// StepMeter is the step in which the API is made.
const StepMeter = "stub the metrics API"

// During serves readings, from a first load on, while a script plays.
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

// Serve makes the API with the first load, in percent of what one pod is to carry.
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

// Load writes another load.
func (r Readings) Load(ctx context.Context, percent int) error {
	return r.write(ctx, ofLoad, thousandths(percent))
}

// Beat moves the counter on until the context ends.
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

// thousandths is a load in percent as a quantity.
func thousandths(percent int) string { return fmt.Sprintf("%dm", External(percent).Total) }

func (r Readings) write(ctx context.Context, name, value string) error {
	object := externalMetrics.Reading(r.Stage.Namespace, name)
	r.fill(object.Object, value)
	if err := r.Stage.Client.Patch(ctx, object, client.Merge); err != nil {
		return fmt.Errorf("writing the metric %s: %w", name, err)
	}
	return nil
}

// Counted is the counter as an autoscaler of external metrics read it.
func Counted(m series.CurrentMetric) (string, bool) {
	return m.External.Current.Value, m.External.Metric.Selector.MatchLabels["of"] == ofPulse
}

// Carried is the load of a pod as it computed it.
func Carried(m series.CurrentMetric) (string, bool) {
	return m.External.Current.AverageValue, m.External.Metric.Selector.MatchLabels["of"] == ofLoad
}
