package autoscaling

import (
	"cmp"
	"fmt"
	"strings"

	autoscalingv2 "k8s.io/api/autoscaling/v2"
	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// A SyncPrediction is the predicted result of a load move.
type SyncPrediction struct {
	hpa.Decision
	HPA    *HPA
	rules  hpa.ReleaseRules
	target hpa.ScaleTarget
}

// AddPods adds pods to a predicted load. Each ready one is at the given percentage of the target.
func (l *Load) AddPods(all, ready, percent int) {
	for i := range all {
		l.Pods = append(l.Pods, PodLoad{})
		if i < ready {
			l.Pods[len(l.Pods)-1] = PodLoad{IsReady: true, Percent: percent}
		}
	}
}

// Predict simulates the HPA's first sync under a load. An error names what the model does not cover.
func (h *HPA) Predict(rules hpa.ReleaseRules, l Load) (*SyncPrediction, error) {
	if h.notModeled != nil {
		return nil, h.notModeled
	}
	pod := &corev1.Pod{Spec: h.podSpec}
	l.Pods = lists.Map(l.Pods, func(p PodLoad) PodLoad { return PodLoad{pod, p.IsReady, p.Percent} })
	spec, readings := h.modelSpec(), h.readings(l)
	for _, m := range h.metrics() {
		values, isServed := readings[m.metricSource]
		next := hpa.Metric{Type: m.formula, Target: m.target, Request: m.request(&h.podSpec), PodValues: values,
			IsObject: m.kind == autoscalingv2.ObjectMetricSourceType,
			IsCPU:    m.isResource() && m.name == string(corev1.ResourceCPU), IsUnavailable: !isServed || !m.isReportedFor(&h.podSpec)}
		if isServed && !m.formula.IsPerPod() {
			next.Total = values[0]
		}
		spec.Metrics = append(spec.Metrics, next)
	}
	target := hpa.ScaleTarget{Replicas: l.Replicas, Ready: lists.Map(l.Pods, func(p PodLoad) bool { return p.IsReady })}
	return &SyncPrediction{rules.FirstSync(spec, target), h, rules, target}, nil
}

// Explain returns one sentence that says what the HPA does and why.
func (p *SyncPrediction) Explain() string {
	effect := fmt.Sprintf("HPA %s keeps %s", p.HPA.Name, workload.FormatCount(float64(p.Replicas), "replicas"))
	if p.Replicas != p.target.Replicas {
		effect = fmt.Sprintf("HPA %s scales from %d to %d replicas", p.HPA.Name, p.target.Replicas, p.Replicas)
	}
	if p.Proposals == nil {
		return fmt.Sprintf("%s, because %s (%s)", effect, p.describeLimit(), p.rules.Basis(p.Limit))
	}
	cause := fmt.Sprintf("%s (%s)", p.describeProposal(), p.rules.Basis(p.Proposals[p.Deciding].Rule))
	if limit := p.describeLimit(); limit != "" {
		cause += ", and " + limit
	}
	return effect + ", because " + cause
}

func (p *SyncPrediction) describeProposal() string {
	m, proposal := p.HPA.metrics()[p.Deciding], p.Proposals[p.Deciding]
	switch {
	case !proposal.Failed:
	case proposal.Rule == hpa.RuleUtilizationNeedsRequests:
		return fmt.Sprintf("its %s has a Utilization target but a container has no %s request", m, m.name)
	case len(p.target.Ready) == 0:
		return fmt.Sprintf("its %s needs at least one pod", m)
	case proposal.Rule == hpa.RuleCPUOfUnreadyPods:
		return fmt.Sprintf("its %s ignores unready pods and no pod is ready", m)
	default:
		return fmt.Sprintf("its %s is unavailable", m)
	}
	level := fmt.Sprintf("its %s is at %.0f %% of the target", m, 100*proposal.Ratio)
	switch proposal.Rule {
	case hpa.RuleTolerance, hpa.RuleStartFromStatusReplicas:
		return level + ", which is within the tolerance"
	case hpa.RuleValueTimesReadyPods:
		return fmt.Sprintf("%s, a Value target multiplies that ratio by the number of ready pods, %d, which gives %d",
			level, p.target.ReadyPods(), proposal.Replicas)
	}
	return fmt.Sprintf("%s, which gives %d", level, proposal.Replicas)
}

func (p *SyncPrediction) describeLimit() string {
	switch p.Limit {
	case hpa.RuleDisabledAtZero:
		return "an HPA does not scale a workload that has 0 replicas"
	case hpa.RuleOutsideBounds:
		return "the replica count is outside minReplicas and maxReplicas"
	case hpa.RuleStabilizationWindow, hpa.RuleBehaviorWindow:
		if p.Proposals[p.Deciding].Replicas > p.Replicas {
			return "the stabilization window delays the scale-up"
		}
		return "the stabilization window delays a scale-down"
	case hpa.RuleBehaviorPolicies:
		return "the policies in spec.behavior limit one sync"
	case hpa.RuleReplicaLimits:
		if bounds := p.HPA.modelSpec().Bounds; p.Replicas == bounds.Max || p.Replicas == bounds.Min {
			return fmt.Sprintf("its range is %d to %d", bounds.Min, bounds.Max)
		}
		return "one sync scales to at most twice the count, or 4"
	}
	return ""
}

// Names of the series about the HPAs that load moves create.
const (
	seriesLoadDesired = "hpa-desired"
	seriesLoadMetrics = "hpa-metrics"
	seriesLoadReason  = "hpa-reason"
)

// LoadSeriesDefinitions defines the series that SyncPrediction.Claims needs.
func LoadSeriesDefinitions() []series.Definition {
	define := func(name, doc string, read func(*series.ObjectView) series.Value) series.Definition {
		return DefineHPASeries(name, doc, func(v *series.ObjectView) (series.Value, bool) { return read(v), hasSynced(v) })
	}
	return []series.Definition{
		define(seriesLoadDesired, "status.desiredReplicas of the HPA under load", func(v *series.ObjectView) series.Value {
			return series.Number(float64(v.Status.DesiredReplicas))
		}),
		define(seriesLoadMetrics, "types of the metrics that the HPA read under load", func(v *series.ObjectView) series.Value {
			return series.Text(formatTypes(lists.Map(v.Status.CurrentMetrics, func(m series.CurrentMetric) string { return m.Type })))
		}),
		define(seriesLoadReason, "status and reason of the HPA's AbleToScale condition under load", func(v *series.ObjectView) series.Value {
			condition, _ := workload.ConditionReader("AbleToScale")(v)
			return condition
		}),
	}
}

// formatTypes joins metric types, of which "" stands for a metric that the controller could not use.
func formatTypes(types []string) string {
	return cmp.Or(strings.Join(lists.Filter(types, func(t string) bool { return t != "" }), ", "), "none")
}

// Basis returns the source locations of the rules behind the decision.
func (p *SyncPrediction) Basis() []string {
	rules := lists.Map(p.Proposals, func(p hpa.Proposal) hpa.Rule { return p.Rule })
	if p.Limit != "" {
		rules = append(rules, p.Limit)
	}
	return ClaimBuilder{p.rules}.SourceRefs(lists.Unique(rules)...)
}

// Claims returns the claims about the HPA's status at the end of the move's step. Their IDs start with
// prefix, and their titles end with the name of the move.
func (p *SyncPrediction) Claims(prefix, move string, step series.Window) []judge.Claim {
	var types []string
	for i, proposal := range p.Proposals {
		if !proposal.Failed {
			types = append(types, string(p.HPA.Spec.Metrics[i].Type))
		}
	}
	basis := p.Basis()
	out := []judge.Claim{
		{ID: prefix + seriesLoadMetrics, Title: "HPA metrics in " + move, Sentence: "the HPA computes a replica count from these of its metrics",
			Basis: basis, Check: workload.ExpectFinalText(seriesLoadMetrics, step, formatTypes(types))},
		{ID: prefix + seriesLoadReason, Title: "HPA AbleToScale in " + move, Sentence: "the HPA gives this reason for its decision",
			Basis: basis, Check: workload.ExpectFinalText(seriesLoadReason, step, "True/"+p.reason())},
	}
	if p.Failed { // status.desiredReplicas stays unset
		return out
	}
	return append(out, judge.Claim{ID: prefix + seriesLoadDesired, Title: "HPA desired replicas in " + move, Sentence: p.Explain(),
		Basis: basis, Check: workload.ExpectFinalValue(seriesLoadDesired, step, p.Replicas)})
}

// reason returns the reason of the AbleToScale condition (horizontal.go:881 and 1158, v1.37.2).
func (p *SyncPrediction) reason() string {
	switch {
	case p.Replicas != p.target.Replicas:
		return "SucceededRescale"
	case p.Failed || p.Proposals == nil:
		return "SucceededGetScale"
	case !p.IsStabilized:
		return "ReadyForNewScale"
	case p.Proposals[p.Deciding].Replicas > p.Replicas:
		return "ScaleUpStabilized"
	}
	return "ScaleDownStabilized"
}
