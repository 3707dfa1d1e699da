package hpa

import (
	"cmp"
	"math"
	"slices"
)

// MetricType selects the formula that turns a metric into a replica count.
type MetricType int

// The combinations of metric source and target type that the controller treats alike.
const (
	// PerPodValue is a Resource, ContainerResource or Pods metric with an AverageValue target.
	PerPodValue MetricType = iota
	// PerPodUtilization is a Resource or ContainerResource metric with a Utilization target.
	PerPodUtilization
	// TotalValue is an Object or External metric with a Value target.
	TotalValue
	// TotalAverageValue is an Object or External metric with an AverageValue target.
	TotalAverageValue
)

// IsPerPod reports whether each pod has its own value.
func (t MetricType) IsPerPod() bool { return t == PerPodValue || t == PerPodUtilization }

// A Metric is one entry of an HPA's spec.metrics with its current values, in milli-units.
type Metric struct {
	Type MetricType
	// Target is a percentage of Request for PerPodUtilization.
	Target, Request int64
	// Total is the value of a metric that is not per pod. PodValues is parallel to ScaleTarget.Ready.
	Total     int64
	PodValues []int64
	// IsCPU makes the controller discard the values of unready pods. The model assumes that they started
	// less than five minutes ago (--horizontal-pod-autoscaler-cpu-initialization-period).
	IsCPU bool
	// IsObject tells an Object metric from an External one. Only the source location differs.
	IsObject bool
	// IsUnavailable means that the metrics API returns an error.
	IsUnavailable bool
}

// ScaleTarget is the state of the workload that an HPA scales.
type ScaleTarget struct {
	// Replicas is spec.replicas.
	Replicas int
	// Ready holds the readiness of each pod. All pods are running, and status.replicas counts them.
	Ready []bool
}

// ReadyPods returns the number of ready pods.
func (t ScaleTarget) ReadyPods() (n int) {
	for _, ready := range t.Ready {
		if ready {
			n++
		}
	}
	return n
}

// A Policy is one of the policies in spec.behavior. Its period has no effect on the first sync.
type Policy struct {
	Value     int
	IsPercent bool
}

// ScalingRules is spec.behavior.scaleUp or scaleDown, with the API's defaults applied.
type ScalingRules struct {
	WindowSeconds int
	Policies      []Policy
	// SelectsMin and IsDisabled stand for the selectPolicy values Min and Disabled.
	SelectsMin, IsDisabled bool
}

// Behavior is an HPA's spec.behavior.
type Behavior struct{ Up, Down ScalingRules }

// DefaultBehavior returns what an empty spec.behavior means (pkg/apis/autoscaling/v2/defaults.go:33, v1.37.2).
func DefaultBehavior() *Behavior {
	return &Behavior{
		Up:   ScalingRules{Policies: []Policy{{Value: 4}, {Value: 100, IsPercent: true}}},
		Down: ScalingRules{WindowSeconds: int(StabilizationWindow.Seconds()), Policies: []Policy{{Value: 100, IsPercent: true}}},
	}
}

// Spec is an HPA's spec together with the current values of its metrics.
type Spec struct {
	Bounds  ReplicaBounds
	Metrics []Metric
	// Behavior is nil if spec.behavior is unset.
	Behavior *Behavior
}

// A Proposal is the replica count that one metric asks for.
type Proposal struct {
	Replicas int
	// Ratio is the metric's value divided by its target.
	Ratio float64
	// Rule is the rule that produced the count or the failure.
	Rule   Rule
	Failed bool
}

// A Decision is the result of one sync.
type Decision struct {
	// Replicas is spec.replicas after the sync.
	Replicas int
	// Proposals is parallel to Spec.Metrics, or nil if the controller reads no metric. Deciding is the
	// index of the highest proposal, or of the first failed one if the sync fails.
	Proposals []Proposal
	Deciding  int
	// Failed means that the controller could not compute a replica count.
	Failed bool
	// IsStabilized means that a stabilization window replaced the highest proposal.
	IsStabilized bool
	// Limit is the rule that kept Replicas from being the highest proposal, or "".
	Limit Rule
}

// FirstSync returns what a new HPA decides in its first sync (reconcileAutoscaler, horizontal.go:824,
// v1.37.2). Its stabilization windows then hold only the current replica count.
func (r ReleaseRules) FirstSync(spec Spec, target ScaleTarget) Decision {
	current := target.Replicas
	if current == 0 {
		return Decision{Limit: RuleDisabledAtZero}
	}
	if bounded := max(spec.Bounds.Min, min(current, spec.Bounds.Max)); bounded != current {
		return Decision{Replicas: bounded, Limit: RuleOutsideBounds}
	}
	d, highest := Decision{Replicas: current}, -1
	for i, m := range spec.Metrics {
		p := r.propose(m, target)
		d.Proposals = append(d.Proposals, p)
		if !p.Failed && p.Replicas > highest {
			d.Deciding, highest = i, p.Replicas
		}
	}
	if failed := slices.IndexFunc(d.Proposals, func(p Proposal) bool { return p.Failed }); failed >= 0 && highest < current {
		d.Deciding, d.Failed, d.Limit = failed, true, RuleFailedMetricBlocksScaleDown
		return d
	}
	d.Replicas, d.Limit = spec.limit(current, highest)
	d.IsStabilized = d.Limit == RuleStabilizationWindow || d.Limit == RuleBehaviorWindow
	return d
}

// limit applies the stabilization windows, the rate limits and the bounds to a proposal.
func (s Spec) limit(current, proposed int) (int, Rule) {
	size, rule := min(proposed, max(2*current, 4)), RuleReplicaLimits
	if b := s.Behavior; b != nil && proposed != current {
		rules := b.Up
		if proposed < current {
			rules = b.Down
		}
		if rules.WindowSeconds > 0 {
			return current, RuleBehaviorWindow
		}
		size, rule = rules.limit(current, proposed), RuleBehaviorPolicies
	} else if proposed < current {
		return current, RuleStabilizationWindow
	}
	if bounded := max(s.Bounds.Min, min(size, s.Bounds.Max)); bounded != size {
		return bounded, RuleReplicaLimits
	}
	if size == proposed {
		return size, ""
	}
	return size, rule
}

// limit returns how far towards proposed the policies let one sync go (calculateScaleUpLimitWithScalingRules
// and calculateScaleDownLimitWithBehaviors, horizontal.go:1434 and 1463, v1.37.2).
func (s ScalingRules) limit(current, proposed int) int {
	if s.IsDisabled || len(s.Policies) == 0 {
		return current
	}
	sign := cmp.Compare(proposed, current)
	var steps []int
	for _, p := range s.Policies {
		switch share := float64(p.Value) / 100; {
		case !p.IsPercent:
			steps = append(steps, p.Value)
		case sign > 0:
			steps = append(steps, ceil(1+share, current)-current)
		default:
			steps = append(steps, current-int(float64(current)*(1-share)))
		}
	}
	step := slices.Max(steps)
	if s.SelectsMin {
		step = slices.Min(steps)
	}
	return current + sign*min(step, sign*(proposed-current))
}

func (r ReleaseRules) propose(m Metric, target ScaleTarget) Proposal {
	pods := len(target.Ready)
	switch {
	case m.IsUnavailable:
		return Proposal{Failed: true, Rule: RuleFailedMetricBlocksScaleDown}
	case m.Type.IsPerPod():
		return r.proposePerPod(m, target)
	case m.Type == TotalAverageValue:
		p := Proposal{Replicas: r.RecommendForExternalMetric(ExternalMetric{m.Total, m.Target}, pods), Rule: RuleExternalMetricReplicas,
			Ratio: float64(m.Total) / (float64(m.Target) * float64(pods))}
		if r.withinTolerance(p.Ratio) {
			p.Rule = RuleStartFromStatusReplicas
		} else if m.IsObject {
			p.Rule = RuleObjectMetricReplicas
		}
		return p
	}
	ratio := float64(m.Total) / float64(m.Target)
	if r.withinTolerance(ratio) {
		return Proposal{Replicas: target.Replicas, Ratio: ratio, Rule: RuleTolerance}
	}
	return Proposal{Replicas: ceil(ratio, target.ReadyPods()), Ratio: ratio, Rule: RuleValueTimesReadyPods, Failed: pods == 0}
}

// proposePerPod follows GetResourceReplicas and calcPlainMetricReplicas (replica_calculator.go:80 and 193, v1.37.2).
func (r ReleaseRules) proposePerPod(m Metric, target ScaleTarget) Proposal {
	total, counted := int64(0), 0
	for i, ready := range target.Ready {
		if ready || !m.IsCPU {
			total, counted = total+m.PodValues[i], counted+1
		}
	}
	if counted == 0 {
		return Proposal{Failed: true, Rule: RuleCPUOfUnreadyPods}
	}
	if m.Type == PerPodUtilization && m.Request == 0 {
		return Proposal{Failed: true, Rule: RuleUtilizationNeedsRequests}
	}
	ratioOver := func(pods int) float64 {
		if m.Type == PerPodUtilization { // whole percentages, as in GetResourceUtilizationRatio
			return math.Floor(float64(total)*100/float64(m.Request*int64(pods))) / float64(m.Target)
		}
		return float64(total/int64(pods)) / float64(m.Target)
	}
	ratio, all := ratioOver(counted), len(target.Ready)
	switch {
	case counted < all && ratio > 1:
		return Proposal{Replicas: r.adjustForMissingMetrics(target.Replicas, ratio, ratioOver(all), all), Ratio: ratioOver(all),
			Rule: RuleCPUOfUnreadyPods}
	case r.withinTolerance(ratio):
		return Proposal{Replicas: target.Replicas, Ratio: ratio, Rule: RuleTolerance}
	}
	return Proposal{Replicas: ceil(ratio, counted), Ratio: ratio, Rule: RuleUsageRatioTimesPodCount}
}
