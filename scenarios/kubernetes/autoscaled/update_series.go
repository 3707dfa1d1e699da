package autoscaled

import (
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// Names of the autoscaled-update series, in addition to those of the Deployment and the HPA.
const (
	seriesAverageMemory  = "reading" // average memory per pod, as the HPA last computed it
	seriesRunningPods    = "running" // pods that are running and not terminating
	seriesPendingPods    = "pending" // pods that are not running yet
	seriesExcessReplicas = "excess"  // replicas above the count before the update
)

// Resource names of the HPA's metrics, in the order of its spec.
const (
	memory            = "memory"
	heartbeatResource = "reckon.dev/pulse"
)

func definitions(before int) []series.Definition {
	return append(autoscaling.HPASeriesDefinitions(average(heartbeatResource)),
		autoscaling.DefineHPASeries(seriesAverageMemory, "average memory usage per pod, as reported by the HPA",
			autoscaling.MetricValueReader(average(memory))),
		pods(seriesRunningPods, "running pods, excluding terminating ones", "Running"),
		pods(seriesPendingPods, "pending pods", "Pending"),
		workload.DerivePodCount(seriesExcessReplicas, "replicas added since the update began", []string{workload.SeriesSpecReplicas},
			func(in []float64) float64 { return in[0] - float64(before) }),
	)
}

// average returns a function that extracts a resource's average value from an HPA metric.
func average(resource string) func(series.CurrentMetric) (string, bool) {
	return func(m series.CurrentMetric) (string, bool) {
		return m.Resource.Current.AverageValue, m.Resource.Name == resource
	}
}

func pods(name, doc, phase string) series.Definition {
	return workload.DefinePodCount(name, "", doc, func(v *series.ObjectView) bool {
		return v.Status.Phase == phase && workload.IsNotTerminating(v)
	})
}
