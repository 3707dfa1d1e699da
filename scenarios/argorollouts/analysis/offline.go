package analysis

import (
	"fmt"

	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/rolloutproblem"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/argorollouts/analysis/inference"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

// A WrongSelector is a matcher in a metric's query that no series satisfies in production.
type WrongSelector struct {
	// Analysis is the path of the analysis in the Rollout.
	Analysis, Metric string
	*inference.Gap
}

// FindWrongSelectors returns the wrong selectors that planning a run would report. It leaves out those that
// depend on a placeholder or a damaged monitor, and returns none for a Rollout that the scenario cannot read.
func FindWrongSelectors(v rolloutproblem.Validator, f *manifest.Set, ro manifest.Object) (out []WrongSelector) {
	p := defaultParams()
	if rolloutspec.LoadParsed(v, p, f, ro) != nil {
		return nil
	}
	p.adoptTemplateNamespace()
	p.inferNamespace()
	in := planInput{manifests: f, rollout: ro, queries: p.plannedQueries()}
	p.loadRecordingRules(in)
	p.loadScrape(in)
	if len(p.Scrape.Problems) > 0 {
		return nil
	}
	queries := lists.Map(in.queries, func(q plannedQuery) inference.Query {
		template, _ := q.metric.get("provider.prometheus.query").(string)
		return inference.Query{Query: q.Query, Template: template}
	})
	for i, gap := range inference.Infer(p.readWorkload(in), queries, nil).Gaps {
		if q := in.queries[i]; gap != nil && gap.Kind == inference.Empty && !gap.HasPlaceholder {
			out = append(out, WrongSelector{q.analysis, fmt.Sprint(q.metric.get("name")), gap})
		}
	}
	return out
}

// RecordingRules returns the rules of the valid PrometheusRules in a Rollout's environment.
func RecordingRules(f *manifest.Set, ro manifest.Object) (out requestmetrics.Rules) {
	for _, o := range f.MonitoringObjects(ro, "PrometheusRule") {
		rules, _ := recordingRulesOf(o) // rejectInvalidRules reports it if a query needs the object
		out = append(out, rules...)
	}
	return out
}
