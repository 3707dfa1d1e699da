package autoscaling

import (
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// SyncPeriod is the HPA sync period that harness/infra/cluster/embedded configures.
const SyncPeriod = 5 * time.Second

// MaxSyncInterval is the longest expected time between two syncs, including the sync itself. A busy
// machine took 5.4 s.
const MaxSyncInterval = SyncPeriod + time.Second

// MinSyncs returns the minimum number of HPA syncs within d.
func MinSyncs(d time.Duration) int { return int((d - 100*time.Millisecond) / MaxSyncInterval) }

// HPAs is the recorded resource name of HorizontalPodAutoscalers.
const HPAs = "horizontalpodautoscalers.autoscaling"

// Names of the HPA's time series.
const (
	DesiredReplicas = "desired" // status.desiredReplicas
	ScalingActive   = "active"  // condition SeriesScalingActive as status/reason
	Heartbeat       = "pulse"   // the heartbeat counter that the HPA last read
)

// ValidMetricFound is the value of the SeriesScalingActive series for a working HPA.
const ValidMetricFound = "True/ValidMetricFound"

// Definitions defines the HPA's series; pulse extracts the heartbeat counter from a metric. The
// controller writes the status only when it changes, so without a heartbeat most syncs would be
// invisible.
func Definitions(pulse func(series.CurrentMetric) (text string, ok bool)) []series.Definition {
	return []series.Definition{
		DefineSeries(DesiredReplicas, "status.desiredReplicas of the autoscaler", func(v *series.View) (series.Value, bool) {
			return series.Number(float64(v.Status.DesiredReplicas)), len(v.Status.Conditions) > 0
		}),
		DefineSeries(ScalingActive, "condition ScalingActive of the autoscaler, status and reason", active),
		DefineSeries(Heartbeat, "the counter as the autoscaler computed it", MetricValue(pulse)),
	}
}

// DefineSeries defines a series that is read from the HPA object.
func DefineSeries(name, doc string, value func(*series.View) (series.Value, bool)) series.Definition {
	return series.Definition{Name: name, Doc: doc, Object: &series.FromObject{Resource: HPAs, Value: value}}
}

// MetricValue returns a function that reads a value from an HPA's status.currentMetrics. It uses
// the first entry that the function of accepts.
func MetricValue(of func(series.CurrentMetric) (text string, ok bool)) func(*series.View) (series.Value, bool) {
	return func(v *series.View) (series.Value, bool) {
		for _, m := range v.Status.CurrentMetrics {
			if text, ok := of(m); ok {
				return series.Text(text), true
			}
		}
		return series.Value{}, false
	}
}

// IsStableAt returns a predicate that matches a working HPA with the given desiredReplicas.
func IsStableAt(replicas int) func(*series.View) bool {
	return func(v *series.View) bool {
		condition, _ := active(v)
		return v.Status.DesiredReplicas == replicas && condition.Text == ValidMetricFound
	}
}

func active(v *series.View) (series.Value, bool) {
	for _, c := range v.Status.Conditions {
		if c.Type == "ScalingActive" {
			return series.Text(c.Status + "/" + c.Reason), true
		}
	}
	return series.Value{}, false
}
