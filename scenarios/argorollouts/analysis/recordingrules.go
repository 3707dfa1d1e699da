package analysis

import (
	"cmp"
	"fmt"
	"time"

	"github.com/prometheus/common/model"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/suggest"
)

// assumedRuleInterval is the Prometheus Operator's default evaluationInterval.
const assumedRuleInterval = 30 * time.Second

// prometheusRule holds the fields of a PrometheusRule that define recording rules.
type prometheusRule struct {
	Spec struct {
		Groups []struct {
			Interval string            `json:"interval"`
			Labels   map[string]string `json:"labels"`
			Rules    []struct {
				Record string             `json:"record"`
				Expr   intstr.IntOrString `json:"expr"`
				Labels map[string]string  `json:"labels"`
			} `json:"rules"`
		} `json:"groups"`
	} `json:"spec"`
}

// recordingRulesOf returns the recording rules of a PrometheusRule. It returns none if the object is
// invalid, because the operator then skips all of it.
func recordingRulesOf(o manifest.Object) (out requestmetrics.Rules) {
	var decoded prometheusRule
	if manifest.ConvertUnstructured(o.Object, &decoded) != nil {
		return nil
	}
	for _, group := range decoded.Spec.Groups {
		interval, err := model.ParseDuration(cmp.Or(group.Interval, "0"))
		if err != nil {
			return nil
		}
		seconds := int(cmp.Or(time.Duration(interval), assumedRuleInterval).Seconds())
		for _, r := range group.Rules {
			if r.Record != "" {
				out = append(out, requestmetrics.Rule{Record: r.Record, Expr: r.Expr.String(),
					Labels: labels.Merge(group.Labels, r.Labels), IntervalSeconds: seconds})
			}
		}
	}
	return out
}

// loadRecordingRules stores the rules that the queries need. In the queries, it replaces the selectors of
// recorded series with those that the rules read.
func (p *Params) loadRecordingRules(in planInput) {
	p.Rules = nil
	if in.manifests == nil {
		return
	}
	var all requestmetrics.Rules
	for _, o := range in.manifests.MonitoringObjects(in.rollout, "PrometheusRule") {
		all = append(all, recordingRulesOf(o)...)
	}
	for i, q := range in.queries {
		if expanded, err := all.Expand(q.text); err == nil {
			in.queries[i].Query, p.Rules = expanded.Query, p.Rules.With(expanded.Rules...)
		}
	}
}

func (p *Params) recordingRuleNotes() []string {
	if len(p.Rules) == 0 {
		return nil
	}
	names := lists.Map(p.Rules, func(r requestmetrics.Rule) string { return fmt.Sprintf("%s (every %d s)", r.Record, r.IntervalSeconds) })
	return []string{"Prometheus is assumed to load these recording rules from the PrometheusRules: " +
		suggest.List(lists.Unique(names), maxNames)}
}
