package check

import (
	"fmt"
	"regexp"
	"slices"
	"time"

	"github.com/prometheus/common/model"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/monitors"
	"reckon.dev/reckon/harness/util/promql"
	"reckon.dev/reckon/harness/util/scrape"
	"reckon.dev/reckon/scenarios/argorollouts/analysis"
)

const shortWindowRuleID findings.RuleID = "analysis-window"

// rangeWindow matches the range of a selector.
var rangeWindow = regexp.MustCompile(`\[\s*(\d+[a-z]+)+\s*\]`)

// checkWindow returns the finding about a range that does not always hold enough samples.
func (w *reportBuilder) checkWindow(f *manifest.Set, m metricUse) []ruleFinding {
	p := m.Provider.Prometheus
	if p == nil || victoriaMetrics.MatchString(p.Address) { // that server also reads the sample before the range
		return nil
	}
	query, err := promql.Parse(p.Query)
	if err != nil || query.Window == 0 {
		return nil
	}
	config := monitors.Read(f, m.rollout)
	for _, need := range query.Needs {
		if len(config.Problems) > 0 && scrape.IsFromPod(need.Metric) {
			w.markPartial(m.rollout, "the scrape interval is uncertain, because "+config.Problems[0])
		}
		interval := config.IntervalOf(need.Metric)
		if interval.Duration <= need.LongestInterval || need.Window == promql.Staleness && need.LongestInterval == need.Window {
			continue
		}
		source := "assumed, because no monitor sets it"
		if interval.Source != "" {
			source = "from " + interval.Source
		}
		out := w.metricFinding(m, shortWindowRuleID, analysis.CaseHealthy, queryField, fmt.Sprintf(
			"The query of %s has a range of %g s, which needs a scrape at least every %g s, but the interval is %g s (%s). "+
				"The range then has too few samples at times, and the query returns no data.",
			metricSubject(m.Metric), need.Window.Seconds(), need.LongestInterval.Seconds(), interval.Duration.Seconds(), source))
		out.Severity = findings.SeverityWarning
		out.related = slices.Concat(out.related, f.MonitoringObjects(m.rollout, "ServiceMonitor"),
			f.MonitoringObjects(m.rollout, "PodMonitor"), f.MonitoringObjects(m.rollout, "Prometheus"))
		out.proposed = widerWindowFix(m, 4*interval.Duration) // also survives a failed scrape
		return []ruleFinding{out}
	}
	return nil
}

// widerWindowFix returns the fix that widens all shorter ranges, so that the parts of a ratio stay comparable.
func widerWindowFix(m metricUse, window time.Duration) []proposedFix {
	written, wider := m.Written.Provider.Prometheus.Query, "["+model.Duration(window).String()+"]"
	query := rangeWindow.ReplaceAllStringFunc(written, func(found string) string {
		if d, err := model.ParseDuration(found[1 : len(found)-1]); err == nil && time.Duration(d) < window {
			return wider
		}
		return found
	})
	if query == written {
		return nil
	}
	return m.setting(queryField, query, "widen the range to "+wider, "the query reacts later, and increase() counts more events")
}
