package promql

import (
	"slices"
	"strings"
	"time"

	"github.com/VictoriaMetrics/metricsql"
)

// Staleness is how far back an instant selector looks for a sample.
const Staleness = 5 * time.Minute

// twoSampleFunctions return nothing, or a constant, for a range with fewer than two samples.
var twoSampleFunctions = []string{"rate", "irate", "increase", "delta", "idelta", "deriv", "predict_linear", "changes", "resets",
	"holt_winters"}

// SampleNeed is how often a metric must be scraped for a query to work.
type SampleNeed struct {
	// Metric is empty if the selector has no fixed name.
	Metric string
	// Window is the range that must contain samples.
	Window time.Duration
	// LongestInterval is the longest scrape interval at which it always contains enough.
	LongestInterval time.Duration
}

// sampleNeeds returns the need of each selector. A subquery evaluates its own selectors at each step, so
// its range does not count.
func sampleNeeds(root metricsql.Expr) (out []SampleNeed) {
	samples, windows := map[metricsql.Expr]time.Duration{}, map[metricsql.Expr]time.Duration{}
	var selectors []*metricsql.MetricExpr
	metricsql.VisitAll(root, func(expr metricsql.Expr) {
		switch e := expr.(type) {
		case *metricsql.MetricExpr:
			selectors = append(selectors, e)
		case *metricsql.RollupExpr:
			if !e.ForSubquery() {
				windows[e.Expr] = duration(e.Window)
			}
		case *metricsql.FuncExpr:
			for _, arg := range e.Args {
				r, isRange := arg.(*metricsql.RollupExpr)
				if isRange && slices.Contains(twoSampleFunctions, strings.ToLower(e.Name)) {
					samples[r.Expr] = 2
				}
			}
		}
	})
	for _, e := range selectors {
		need := SampleNeed{Window: Staleness, LongestInterval: Staleness}
		if window := windows[e]; window > 0 {
			need.Window, need.LongestInterval = window, window/max(samples[e], 1)
		}
		if len(e.LabelFilterss) > 0 && len(e.LabelFilterss[0]) > 0 {
			if first := e.LabelFilterss[0][0]; first.Label == NameLabel && !first.IsRegexp && !first.IsNegative {
				need.Metric = first.Value
			}
		}
		if !slices.Contains(out, need) {
			out = append(out, need)
		}
	}
	return out
}
