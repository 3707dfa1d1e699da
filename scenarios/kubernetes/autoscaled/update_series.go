package autoscaled

import (
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// Names of the autoscaled-update series, in addition to those of the Deployment and the HPA.
const (
	AverageMemory  = "reading" // average memory per pod, as the HPA last computed it
	RunningPods    = "running" // pods that are running and not terminating
	PendingPods    = "pending" // pods that are not running yet
	ExcessReplicas = "excess"  // replicas above the count before the update
)

// Resource names of the HPA's metrics, in the order of its spec.
const (
	memory            = "memory"
	heartbeatResource = "reckon.dev/pulse"
)

func definitions(before int) []series.Definition {
	return append(autoscaling.Definitions(average(heartbeatResource)),
		autoscaling.DefineSeries(AverageMemory, "average memory of a pod as the autoscaler computed it",
			autoscaling.MetricValue(average(memory))),
		pods(RunningPods, "pods that run and are not being deleted", "Running"),
		pods(PendingPods, "pods that do not run yet", "Pending"),
		series.Definition{Name: ExcessReplicas, Unit: "pods", Doc: "replicas above those before the update", Derive: &series.Derived{
			Inputs: []string{workload.Replicas}, Value: func(in []float64) float64 { return max(0, in[0]-float64(before)) },
		}},
	)
}

// average returns a function that extracts a resource's average value from an HPA metric.
func average(resource string) func(series.CurrentMetric) (string, bool) {
	return func(m series.CurrentMetric) (string, bool) {
		return m.Resource.Current.AverageValue, m.Resource.Name == resource
	}
}

func pods(name, doc, phase string) series.Definition {
	return series.Definition{Name: name, Unit: "pods", Doc: doc, Sum: &series.SumOfObjects{
		Resource: workload.Pods, Value: func(v *series.View) (float64, bool) {
			return 1, v.Status.Phase == phase && v.Metadata.DeletionTimestamp == ""
		},
	}}
}
