package analysis

import (
	"fmt"

	"reckon.dev/reckon/harness/manifest/metriceval"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/util/promql"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// checkLimits returns an error for the first query or condition that exceeds a limit. The run's controller
// and Prometheus would evaluate it without any.
func (t timeline) checkLimits() error {
	for _, m := range metricsOf(t.OfKind(kindTemplate)...) {
		for _, part := range []struct {
			field string
			check func(text string) error
		}{{"provider.prometheus.query", promql.CheckLimits}, {"successCondition", tryCondition}, {"failureCondition", tryCondition}} {
			text, _ := m.get(part.field).(string)
			err := t.checkExpandedSize(text)
			if err == nil && text != "" {
				err = part.check(t.withArgs(text))
			}
			if err != nil {
				return fmt.Errorf("%s of metric %v in %s %s: %w; simplify the metric",
					part.field, m.get("name"), kindTemplate, m.template.GetName(), err)
			}
		}
	}
	return nil
}

func (t timeline) checkExpandedSize(text string) error {
	size := len(text)
	for _, ref := range rolloutspec.ArgReference.FindAllString(text, -1) {
		size += len(t.withArgs(ref))
		if size > rolloutproblem.MaxExpandedSize {
			return rolloutproblem.ErrOversized
		}
	}
	return nil
}

// tryCondition evaluates a condition for typical results, and returns the limit that it exceeds, if any.
func tryCondition(text string) error {
	var e metriceval.Evaluator
	for _, result := range []any{0.0, 1.0, []float64{}, []float64{0}, []float64{1}} {
		if _, err := e.Condition(result, text); err != nil {
			e.RunsInNewExpr(result, text) // a later release may get further
		}
	}
	return e.Exceeded
}
