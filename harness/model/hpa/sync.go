package hpa

import "time"

// StabilizationWindow is how long the HPA's higher replica recommendation overrides lower ones
// (config/v1alpha1/defaults.go:44, v1.37.2).
const StabilizationWindow = 5 * time.Minute

// ReplicaBounds holds an HPA's minReplicas and maxReplicas.
type ReplicaBounds struct{ Min, Max int }

// Autoscaler is the HPA controller's state for one scale target. Recommendations never expire in
// the model, so it is valid only for periods shorter than StabilizationWindow.
type Autoscaler struct {
	rules           ReleaseRules
	Bounds          ReplicaBounds
	Usage           PodMetricUsage
	CurrentReplicas int
	// highest is the highest recommendation so far, including the size at the first sync
	// (recordInitialRecommendation, horizontal.go:802, v1.37.2).
	highest int
}

// NewAutoscaler returns the controller's state at its first sync.
func (r ReleaseRules) NewAutoscaler(bounds ReplicaBounds, usage PodMetricUsage, current int) Autoscaler {
	return Autoscaler{rules: r, Bounds: bounds, Usage: usage, CurrentReplicas: current, highest: current}
}

// Sync returns the state after one sync with these pods. A sync without metrics changes nothing.
func (a Autoscaler) Sync(pods PodCounts) Autoscaler {
	proposed, err := a.rules.RecommendReplicas(a.CurrentReplicas, a.Usage, pods)
	return a.adopt(proposed, err)
}

// SyncWithExternalMetric returns the state after one sync with an external metric. replicas is
// status.replicas of the target's scale subresource.
func (a Autoscaler) SyncWithExternalMetric(load ExternalMetric, replicas int) Autoscaler {
	return a.adopt(a.rules.RecommendForExternalMetric(load, replicas), nil)
}

// adopt returns the HPA's state after it applies minReplicas, maxReplicas and the stabilization
// window to a recommended replica count.
func (a Autoscaler) adopt(proposed int, err error) Autoscaler {
	if a.CurrentReplicas > a.Bounds.Max || a.CurrentReplicas < a.Bounds.Min { // upstream queries no metrics in this case
		a.CurrentReplicas = max(a.Bounds.Min, min(a.CurrentReplicas, a.Bounds.Max))
		return a
	}
	if err != nil {
		return a
	}
	a.highest = max(a.highest, proposed)
	a.CurrentReplicas = a.clamp(a.highest)
	return a
}

// clamp keeps a replica count between minReplicas and maxReplicas, and limits a scale-up to twice
// the current count or 4, whichever is larger (convertDesiredReplicasWithRules, horizontal.go:1371,
// v1.37.2).
func (a Autoscaler) clamp(size int) int {
	return max(a.Bounds.Min, min(size, a.Bounds.Max, max(2*a.CurrentReplicas, 4)))
}

// SyncUntilStable syncs until the size is stable, with no update in progress and all pods measured. It
// returns every size, starting with the current one.
func (a Autoscaler) SyncUntilStable() (sizes []int, settled Autoscaler) {
	sizes = []int{a.CurrentReplicas}
	for {
		next := a.Sync(PodCounts{WithMetrics: a.CurrentReplicas})
		if next.CurrentReplicas == a.CurrentReplicas {
			return sizes, next
		}
		sizes, a = append(sizes, next.CurrentReplicas), next
	}
}
