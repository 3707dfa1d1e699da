package autoscaled

import (
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// targetMi is the HPA's target, as in manifests/workload/autoscaler.yaml. milli converts Mi to
// millibytes, which the controller computes in.
const (
	targetMi = 100
	milli    = 1000 << 20
)

// predictedSizes holds the model's predictions for spec.replicas.
type sizes struct {
	before  []int          // values from the HPA's creation until it stabilizes
	rest    hpa.Autoscaler // the stabilized HPA, before the update
	during  hpa.Envelope   // values that are possible during the update
	certain int            // the value that the update reaches at least
}

func (p *UpdateParams) sizes(rules hpa.Rules) sizes {
	usage := hpa.Usage{Each: int64(usageMi(p.Usage)) * milli, Target: targetMi * milli}
	a := rules.New(hpa.Bounds{Min: p.MinReplicas, Max: p.MaxReplicas}, usage, p.Replicas)
	var s sizes
	s.before, s.rest = a.Settle()
	s.during = s.rest.Explore(p.most)
	s.certain = s.rest.Climb(p.most, autoscaling.Syncs(p.Startup.Std()))
	return s
}

// maxPods returns replicas + maxSurge for the given replica count.
func (p *UpdateParams) most(replicas int) int {
	_, most := p.at(replicas).Fences()
	return most
}

// isDeterministic reports whether the whole sequence of replica counts is certain.
func (s sizes) known() bool {
	return s.during.Constant() || s.during.Unique && s.certain == s.during.Greatest()
}
