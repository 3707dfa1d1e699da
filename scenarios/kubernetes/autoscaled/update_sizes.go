package autoscaled

import (
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// targetMi is the HPA's memory target per pod in Mi, as in manifests/workload/autoscaler.yaml.
// milli is the number of millibytes in one Mi; the HPA controller computes in milli-units.
const (
	targetMi = 100
	milli    = 1000 << 20
)

// predictedSizes holds the model's predictions for spec.replicas.
type predictedSizes struct {
	before  []int              // values from the HPA's creation until it stabilizes
	settled hpa.Autoscaler     // the stabilized HPA, before the update
	during  hpa.ReachableSizes // values that are possible during the update
	minPeak int                // the value that the update reaches at least
}

func (p *UpdateParams) sizes(rules hpa.ReleaseRules) predictedSizes {
	usage := hpa.PodMetricUsage{PerPod: int64(usageMi(p.UsagePercentOfTarget)) * milli, Target: targetMi * milli}
	a := rules.NewAutoscaler(hpa.ReplicaBounds{Min: p.MinReplicas, Max: p.MaxReplicas}, usage, p.Replicas)
	var s predictedSizes
	s.before, s.settled = a.SyncUntilStable()
	s.during = s.settled.ExploreReachableSizes(p.maxPods)
	s.minPeak = s.settled.ReplicasAfterSurgeSyncs(p.maxPods, autoscaling.MinSyncsWithin(p.PodStartupTime.AsTimeDuration()))
	return s
}

// maxPods returns replicas + maxSurge for the given replica count.
func (p *UpdateParams) maxPods(replicas int) int {
	_, upper := p.withReplicas(replicas).PodBounds()
	return upper
}

// isDeterministic reports whether the HPA model allows only one sequence of replica counts during
// the update.
func (s predictedSizes) isDeterministic() bool {
	return s.during.IsConstant() || s.during.HasUniqueOrder && s.minPeak == s.during.MaxSize()
}
