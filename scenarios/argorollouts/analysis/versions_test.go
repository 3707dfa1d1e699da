package analysis

import (
	"cmp"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/component/prometheus/prometheustest"
	"reckon.dev/reckon/harness/infra/requestmetrics"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/scenarios/argorollouts/analysis/inference"
)

const oldPrometheus = "v2.34.0"

// queriesByVersion holds queries whose result depends on the major version of Prometheus. A result is that for
// the failing canary of canaryPhases, to one significant digit. "refused" means that no run is planned.
var queriesByVersion = []struct{ name, query, on3, on2 string }{
	{"a range in seconds", `sum(rate(http_requests_total{NEW,code=~"5.."}[10]))`, "4", "rejected"},
	{"first_over_time", `sum(http_requests_total{NEW,code=~"5.."} - first_over_time(http_requests_total{NEW,code=~"5.."}[2s]))`, "4", "rejected"},
	{"holt_winters", `holt_winters(sum(rate(http_requests_total{NEW,code=~"5.."}[5s]))[5s:1s], 0.5, 0.5)`, "rejected", "4"},
	{"a whole number as bound", `sum(rate(http_request_duration_seconds_bucket{NEW,le="5"}[10s]))`, "empty", "2e+01"},
	{"both spellings of a bound", `sum(rate(http_request_duration_seconds_bucket{NEW,le=~"5([.]0)?"}[10s]))`, "2e+01", "2e+01"},
	{"a quoted label name", `sum(rate(http_requests_total{NEW,"http.response.status_code"=~"5.."}[10s]))`, "4", "refused"},
	{"a quoted metric name", `sum(rate({"http.server.requests",NEW,code=~"5.."}[10s]))`, "4", "refused"},
	{"a pod label that the scrape renames", `sum(rate(http_requests_total{"rollouts-pod-template-hash"="{{args.hash}}"}[10s]))`, "refused", "refused"},
	{"a native quantile", `histogram_quantile(0.5, sum(rate(http_request_duration_seconds{NEW}[10s])))`, "2", "refused"},
	{"a native count", `histogram_count(sum(rate({"http.server.request.duration",NEW,code=~"5.."}[10s])))`, "4", "rejected"},
	{"a native fraction", `histogram_fraction(0, 2, sum(rate(http_request_duration_seconds{NEW}[10s])))`, "0.5", "rejected"},
	{"a classic histogram without _bucket", `histogram_quantile(0.5, sum by (le) (rate(http_request_duration_seconds{NEW}[10s])))`, "refused", "refused"},
}

// planOnVersion plans a query for a release of Prometheus, and returns it with its arguments. p is nil if it is refused.
func planOnVersion(t *testing.T, query string, versions map[string]string) (p *Params, resolved string) {
	t.Helper()
	query = strings.ReplaceAll(query, "NEW", `rollouts_pod_template_hash="{{args.hash}}"`)
	p, err := loadFile(t, "own-metrics", "QUERY", query, "CONDITION", "result[0] < 1")
	must(t, err)
	p.SetVersions(versions)
	must(t, p.load(nil))
	err = p.check(versions)
	if _, isRefused := errors.AsType[*UntestableError](err); isRefused {
		return nil, ""
	}
	must(t, err)
	return p, substituteArgs(query, map[string]string{"hash": inference.LatestHash})
}

func TestPlanningFollowsTheVersionOfPrometheus(t *testing.T) {
	t.Parallel()
	for _, c := range queriesByVersion {
		for release, want := range map[string]string{"": c.on3, oldPrometheus: c.on2} {
			p, _ := planOnVersion(t, c.query, map[string]string{scenario.Prometheus: release})
			if (p == nil) != (want == "refused") || p != nil && (len(p.Inferred.Mistakes) > 0) != (want == "empty") {
				t.Errorf("%s on %q: want %s, got the plan %+v", c.name, release, want, p)
			}
		}
	}
	for _, m := range []requestmetrics.Metric{{Name: "a.b"}, {Name: "a", StatusLabel: "b.c"}, {Name: "a", Type: requestmetrics.NativeHistogram}} {
		p := defaultParams()
		p.Metrics = []requestmetrics.Metric{m}
		must(t, p.check(nil))
		p.SetVersions(map[string]string{scenario.Prometheus: oldPrometheus})
		if p.check(nil) == nil {
			t.Errorf("%s accepts %s", oldPrometheus, m)
		}
	}
}

func TestQueriesOnARealPrometheus(t *testing.T) {
	t.Parallel()
	for release, in := range map[string]tier.Tier{"": tier.Long, oldPrometheus: tier.Wide} {
		for _, c := range queriesByVersion {
			want := map[string]string{"": c.on3, oldPrometheus: c.on2}[release]
			if want == "refused" {
				continue
			}
			t.Run(cmp.Or(release, "default")+"/"+c.name, func(t *testing.T) {
				in.SkipUnlessEnabled(t)
				versions := map[string]string{scenario.Prometheus: release}
				p, query := planOnVersion(t, c.query, versions)
				answers, unknown := querySimulated(t, prometheustest.StartRelease(t, release), p, versions, query)
				if got := describeAnswer(answers[1]); got != want || (len(unknown) > 0) != (want == "empty") {
					t.Errorf("got %s, want %s: %+v; unknown selectors: %v", got, want, answers[1], unknown)
				}
			})
		}
	}
}

func describeAnswer(q recording.Query) string {
	switch {
	case q.Error != "":
		return "rejected"
	case len(q.Values) == 0:
		return "empty"
	}
	value, _ := strconv.ParseFloat(strings.Join(q.Values, " "), 64) // several values give 0
	return fmt.Sprintf("%.1g", value)
}
