package runner

import (
	"fmt"

	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/routing"
)

// workloadName returns the namespace and name of the user's Rollout, or describes the built-in one.
func (p *RolloutPlan) workloadName() string {
	for _, ro := range []*rolloutspec.UserRollout{p.UserRollout, p.paramSource} {
		if ro != nil {
			return ro.Name
		}
	}
	return fmt.Sprintf("sample Rollout (%s)", plural.Count(p.Spec.Replicas, "replica"))
}

// summary returns the numbers from which the impact of a predicted violation is described.
func (l *trafficLoad) summary() routing.Load {
	out := routing.Load{
		Replicas: l.replicas, Withdrawn: l.withdrawn, ReadyPods: l.totalAvailable(), ServingPods: l.replicas - l.withdrawn - l.missingPods(),
		Busiest: routing.Share{Percent: 100, Pods: l.totalAvailable()}, Canary: routing.Share{Percent: l.weight, Pods: l.available[0]},
		NoEndpointPercent: l.noReadyPodTraffic(), Outage: l.outage,
	}
	if !l.spreadsEvenly {
		busiest := 0
		for i := range l.share {
			if l.loadPerPod(i) > l.loadPerPod(busiest) {
				busiest = i
			}
		}
		out.Busiest = routing.Share{Percent: l.share[busiest], Pods: l.available[busiest]}
	}
	return out
}
