package testplan

import (
	"fmt"
	"math"

	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// allowUnavailable raises a run's limits by the pods that the workload's strategy gives up on purpose.
func (s *subject) allowUnavailable(r *run, replicas int) {
	missing := min(replicas, s.unavailableByDesign(replicas))
	r.limits = s.limitsWithout(missing, replicas)
	// The scenarios derive these from the strategy themselves.
	delete(r.limits, routing.GuardMissingPods)
	delete(r.limits, workload.SeriesAvailabilityShortfall)
	if missing == replicas {
		r.dropRequests("its strategy stops all pods before it starts new ones")
	}
}

// limitsWithout returns the limits that hold while some of the pods are missing.
func (s *subject) limitsWithout(missing, replicas int) map[string]float64 {
	out := map[string]float64{workload.SeriesAvailabilityShortfall: float64(missing)}
	if s.isRollout() {
		out = map[string]float64{routing.GuardMissingPods: float64(missing)}
	}
	if !s.isRollout() && missing == replicas {
		out[workload.OutageGuard] = 1
	}
	if !s.isRollout() && len(s.services()) == 0 { // a limit would turn the guards on traffic on
		return out
	}
	if load := float64(replicas) / float64(max(1, replicas-missing)); judge.Exceeds(load, routing.OverloadLimit) {
		out[routing.GuardOverload] = math.Ceil(load*100) / 100
	}
	if missing == replicas {
		out[routing.GuardNoReadyPodTraffic] = 100
	}
	return out
}

// unavailableByDesign returns how many pods the workload's strategy may take away during an update.
func (s *subject) unavailableByDesign(replicas int) int {
	canary := s.spec("strategy", "canary")
	switch {
	case s.spec("strategy")["type"] == "Recreate" || s.spec("updateStrategy")["type"] == "Recreate":
		return replicas
	case s.GetKind() == "StatefulSet":
		return max(1, scaled(s.spec("updateStrategy", "rollingUpdate")["maxUnavailable"], "1", replicas, false))
	case !s.isRollout():
		return rollingUnavailable(s.spec("strategy", "rollingUpdate"), replicas)
	case canary != nil && canary["trafficRouting"] == nil:
		return rollingUnavailable(canary, replicas)
	case canary != nil:
		return 0
	}
	return scaled(s.spec("strategy", "blueGreen")["maxUnavailable"], "0", replicas, false)
}

// rollingUnavailable returns maxUnavailable, which the controllers raise to 1 if no pod may be added either.
func rollingUnavailable(strategy map[string]any, replicas int) int {
	n := scaled(strategy["maxUnavailable"], "25%", replicas, false)
	if scaled(strategy["maxSurge"], "25%", replicas, true) == 0 {
		return max(1, n)
	}
	return n
}

// scaled returns a number, or a percentage of replicas. An invalid value, which check reports, counts as 0.
func scaled(value any, byDefault string, replicas int, roundUp bool) int {
	if value == nil {
		value = byDefault
	}
	n, _ := intstr.GetScaledValueFromIntOrPercent(new(intstr.Parse(fmt.Sprint(value))), replicas, roundUp)
	return n
}
