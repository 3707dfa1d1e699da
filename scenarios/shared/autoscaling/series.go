package autoscaling

import (
	"time"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// SyncPeriod is the HPA sync period that harness/infra/cluster/embedded configures.
const SyncPeriod = 5 * time.Second

// MaxSyncInterval is the longest expected time between two syncs, including the sync itself. A busy
// machine took 5.4 s.
const MaxSyncInterval = SyncPeriod + time.Second

// MinSyncsWithin returns the minimum number of HPA syncs within d.
func MinSyncsWithin(d time.Duration) int { return int((d - 100*time.Millisecond) / MaxSyncInterval) }

// ResourceHPAs is the recorded resource name of HorizontalPodAutoscalers.
const ResourceHPAs = "horizontalpodautoscalers.autoscaling"

// Names of the HPA's time series.
const (
	SeriesDesiredReplicas = "desired" // status.desiredReplicas
	seriesScalingActive   = "active"  // condition ScalingActive as status/reason
	seriesHeartbeat       = "pulse"   // the heartbeat counter that the HPA last read
)

var readScalingActive = workload.ConditionReader("ScalingActive")

// validMetricFound is the value of the seriesScalingActive series for a working HPA.
const validMetricFound = "True/ValidMetricFound"

// HPASeriesDefinitions defines the HPA's series; pulse extracts the heartbeat counter from a metric. The
// controller writes the status only when it changes, so without a heartbeat most syncs would be
// invisible.
func HPASeriesDefinitions(pulse func(series.CurrentMetric) (text string, ok bool)) []series.Definition {
	heartbeat := DefineHPASeries(seriesHeartbeat, "heartbeat counter that the HPA last read", MetricValueReader(pulse))
	heartbeat.VariesByRun = true
	return []series.Definition{
		DefineHPASeries(SeriesDesiredReplicas, "status.desiredReplicas of the HPA", func(v *series.ObjectView) (series.Value, bool) {
			return series.Number(float64(v.Status.DesiredReplicas)), len(v.Status.Conditions) > 0
		}),
		DefineHPASeries(seriesScalingActive, "status and reason of the HPA's ScalingActive condition", readScalingActive),
		heartbeat,
	}
}

// DefineHPASeries defines a series that is read from the HPA object.
func DefineHPASeries(name, doc string, value func(*series.ObjectView) (series.Value, bool)) series.Definition {
	return series.Definition{Name: name, Description: doc, Object: &series.FromObject{Resource: ResourceHPAs, Value: value}}
}

// MetricValueReader returns a function that reads a value from an HPA's status.currentMetrics. It
// uses the first metric for which the callback returns true.
func MetricValueReader(of func(series.CurrentMetric) (text string, ok bool)) func(*series.ObjectView) (series.Value, bool) {
	return func(v *series.ObjectView) (series.Value, bool) {
		for _, m := range v.Status.CurrentMetrics {
			if text, ok := of(m); ok {
				return series.Text(text), true
			}
		}
		return series.Value{}, false
	}
}

// IsStableAt returns a predicate that matches a working HPA with the given desiredReplicas.
func IsStableAt(replicas int) func(*series.ObjectView) bool {
	return func(v *series.ObjectView) bool {
		condition, _ := readScalingActive(v)
		return v.Status.DesiredReplicas == replicas && condition.Text == validMetricFound
	}
}
