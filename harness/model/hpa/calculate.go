package hpa

import (
	"errors"
	"math"
)

// tolerance is the default of --horizontal-pod-autoscaler-tolerance
// (pkg/controller/podautoscaler/config/v1alpha1/defaults.go:53, v1.37.2).
const tolerance = 0.1

// PodCounts counts the pods that the target's selector matches. All have the same usage. Terminating and
// failed pods are excluded (replica_calculator.go:427, v1.37.2).
type PodCounts struct {
	// WithMetrics counts running pods with metrics, ready or not. Readiness matters only for CPU.
	WithMetrics int
	// WithoutMetrics counts running pods that have no metrics yet.
	WithoutMetrics int
	// Pending counts pods that are not running yet.
	Pending int
}

// ErrNoMetrics is returned when no pod has metrics. The sync then fails and changes nothing.
var ErrNoMetrics = errors.New("no pod has metrics")

// PodMetricUsage holds the metric value of each pod that has metrics, and the HPA's target value per pod.
type PodMetricUsage struct{ PerPod, Target int64 }

// RecommendReplicas returns the recommended replica count (calcPlainMetricReplicas,
// replica_calculator.go:193, v1.37.2).
func (r ReleaseRules) RecommendReplicas(current int, usage PodMetricUsage, pods PodCounts) (int, error) {
	if pods.WithMetrics == 0 {
		return 0, ErrNoMetrics
	}
	ratio := usage.ratio(pods.WithMetrics, pods.WithMetrics, 0)
	upWithPending := pods.Pending > 0 && ratio > 1
	if !upWithPending && pods.WithoutMetrics == 0 {
		if r.withinTolerance(ratio) {
			return current, nil
		}
		return ceil(ratio, pods.WithMetrics), nil // includes surge pods, and does not check the direction
	}
	counted, atTarget := pods.WithMetrics, 0
	if ratio != 1 { // nothing is assumed about missing pods when all others are at the target
		counted += pods.WithoutMetrics
	}
	if ratio < 1 {
		atTarget = pods.WithoutMetrics
	}
	if upWithPending {
		counted += pods.Pending
	}
	return r.adjustForMissingMetrics(current, ratio, usage.ratio(pods.WithMetrics, counted, atTarget), counted), nil
}

// adjustForMissingMetrics returns the recommendation after values were assumed for pods without
// metrics. It keeps the current size if the direction would reverse.
func (r ReleaseRules) adjustForMissingMetrics(current int, before, now float64, counted int) int {
	if r.withinTolerance(now) || before < 1 && now > 1 || before > 1 && now < 1 {
		return current
	}
	proposed := ceil(now, counted)
	if now < 1 && proposed > current || now > 1 && proposed < current {
		return current
	}
	return proposed
}

// ratio returns the average usage of the counted pods divided by the target. Pods that are neither
// measured nor assumed at the target count as idle (GetMetricUsageRatio, metrics/utilization.go:57,
// v1.37.2).
func (u PodMetricUsage) ratio(measured, counted, atTarget int) float64 {
	total := u.PerPod*int64(measured) + u.Target*int64(atTarget)
	return float64(total/int64(counted)) / float64(u.Target)
}

// withinTolerance reports whether a ratio is close enough to 1 to keep the size. It uses variables
// to get upstream's run-time rounding; the constant 1.0 + 0.1 is a different number. Releases
// before 1.33 compare the distance from 1, which for 1.1 rounds to more than 0.1
// (replica_calculator.go:203, v1.32.3).
func (r ReleaseRules) withinTolerance(ratio float64) bool {
	one, t := 1.0, tolerance
	if r.at == 0 {
		return math.Abs(one-ratio) <= t
	}
	return one-t <= ratio && ratio <= one+t
}

func ceil(ratio float64, pods int) int { return int(math.Ceil(ratio * float64(pods))) }

// ExternalMetric is an external metric with an AverageValue target, such as requests per second.
// Total is the load on all pods, and Target the desired load per pod.
type ExternalMetric struct{ Total, Target int64 }

// RecommendForExternalMetric returns the recommended replica count for an external metric
// (GetExternalPerPodMetricReplicas, replica_calculator.go:382, v1.37.2). Within the tolerance it
// returns the target's status.replicas, not spec.replicas.
func (r ReleaseRules) RecommendForExternalMetric(load ExternalMetric, replicas int) int {
	if r.withinTolerance(float64(load.Total) / (float64(load.Target) * float64(replicas))) {
		return replicas
	}
	return int(math.Ceil(float64(load.Total) / float64(load.Target)))
}
