package analysis

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/prometheus/common/model"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/promql"
	"reckon.dev/reckon/harness/util/suggest"
	"reckon.dev/reckon/harness/util/tree"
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

// recordingRulesOf returns the recording rules of a PrometheusRule. It returns only an error if the
// object is invalid, because the operator then skips all of it.
func recordingRulesOf(o manifest.Object) (out requestmetrics.Rules, _ error) {
	var decoded prometheusRule
	if err := manifest.ConvertUnstructured(o.Object, &decoded); err != nil {
		return nil, err
	}
	for _, group := range decoded.Spec.Groups {
		interval, err := model.ParseDuration(cmp.Or(group.Interval, "0"))
		if err != nil {
			return nil, fmt.Errorf("the interval of a group is %q, expected a duration such as 30s", group.Interval)
		}
		seconds := max(1, int(cmp.Or(time.Duration(interval), assumedRuleInterval).Seconds()))
		for _, r := range group.Rules {
			if r.Record != "" {
				out = append(out, requestmetrics.Rule{Record: r.Record, Expr: r.Expr.String(),
					Labels: labels.Merge(group.Labels, r.Labels), IntervalSeconds: seconds})
			}
		}
	}
	return out, nil
}

// loadRecordingRules stores the rules that the queries need. In the queries, it replaces the selectors of
// recorded series with those that the rules read.
func (p *Params) loadRecordingRules(in planInput) {
	p.Rules = nil
	if in.manifests == nil {
		return
	}
	all := RecordingRules(in.manifests, in.rollout)
	for i, q := range in.queries {
		if expanded, err := all.Expand(q.text); err == nil {
			in.queries[i].Query, p.Rules = expanded.Query, p.Rules.With(expanded.Rules...)
		}
	}
}

// rejectInvalidRules refuses the run if a query reads a series whose recording rule is invalid. Its metric
// would otherwise always pass in the test, although it may never get data in production.
func (p *Params) rejectInvalidRules(in planInput) {
	if p.HasInvalidAnalysis || p.hasUnplannedQuery(in.queries) { // the run shows that, whatever series exist
		return
	}
	objects := in.manifests.MonitoringObjects(in.rollout, "PrometheusRule")
	for _, q := range in.queries {
		for _, name := range lists.Unique(lists.Map(q.Selectors, metricOfSelector)) {
			if name == "" || slices.ContainsFunc(p.Metrics, func(m requestmetrics.Metric) bool { return m.Name == name }) {
				continue
			}
			for _, o := range objects {
				if err := checkRecordingRule(o, name); err != nil {
					p.Inferred.Untestable = fmt.Sprintf("metric %s reads %s, but %s in %s cannot be used: %v; correct the PrometheusRule",
						q.metric.get("name"), name, o, o.Location(), err)
					return
				}
			}
		}
	}
}

// checkRecordingRule returns an error if a PrometheusRule is meant to record a series, but cannot.
func checkRecordingRule(o manifest.Object, record string) error {
	isNamed := slices.ContainsFunc(tree.MapsAt(o.Object, "spec", "groups"), func(group map[string]any) bool {
		return slices.ContainsFunc(tree.MapsAt(group, "rules"), func(rule map[string]any) bool { return rule["record"] == record })
	})
	if !isNamed {
		return nil
	}
	rules, err := recordingRulesOf(o)
	if err != nil {
		return err
	}
	for _, r := range lists.Filter(rules, func(r requestmetrics.Rule) bool { return r.Record == record }) {
		if _, err := promql.Parse(r.Expr); err != nil {
			return fmt.Errorf("expr: %w", err)
		}
	}
	return nil
}

func (p *Params) recordingRuleNotes() []string {
	if len(p.Rules) == 0 {
		return nil
	}
	names := lists.Map(p.Rules, func(r requestmetrics.Rule) string { return fmt.Sprintf("%s (every %d s)", r.Record, r.IntervalSeconds) })
	return []string{"Prometheus is assumed to load these recording rules from the PrometheusRules: " +
		suggest.List(lists.Unique(names), maxNames)}
}
