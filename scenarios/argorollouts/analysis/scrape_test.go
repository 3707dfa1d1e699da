package analysis

import (
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/scenario"
)

// planQuery plans a run of an application with a ServiceMonitor and one metric.
func planQuery(t *testing.T, query, condition string, oldNew ...string) *Params {
	t.Helper()
	p, err := planFile(t, "own-metrics", append(oldNew, "QUERY", query, "CONDITION", condition)...)
	must(t, err)
	must(t, p.load(nil))
	return p
}

func TestScrapeNotes(t *testing.T) {
	const (
		own       = `sum(rate(http_requests_total{code=~"5.."}[1m]))`
		nginx     = `sum(rate(nginx_ingress_controller_requests[2m]))`
		byHash    = `sum(rate(istio_requests_total{rollouts_pod_template_hash="{{args.hash}}"}[2m]))`
		hostNote  = "match no fixed host"
		labelNote = "selects by the pod's labels (rollouts_pod_template_hash)"
	)
	bucket := func(le string) string { return `rate(istio_request_duration_milliseconds_bucket{le="` + le + `"}[2m])` }
	for _, c := range []struct {
		query, want, unwanted string
		edits                 []string
		change                func(*Params)
		prometheus            string
	}{
		{query: own, want: "metric requests needs a scrape interval of at most 30s; the test uses 1s (from ServiceMonitor shop/web)"},
		{query: own, edits: []string{"interval: 1s", "interval: 1m"}, want: "at most 30s, but the interval is 1m (from ServiceMonitor shop/web)"},
		{query: own, change: func(p *Params) { p.ScrapeInterval = scenario.Duration(45 * time.Second) },
			want: "but the interval is 45s (from the parameter scrapeInterval)"},
		{query: nginx, want: "at most 1m; the test uses 15s (assumed", unwanted: hostNote},
		{query: nginx, edits: []string{"shop.example", `"*.example"`}, want: hostNote},
		{query: nginx, edits: []string{"shop.example", `""`}, change: func(p *Params) { p.CountsUndefinedHosts = true }, unwanted: hostNote},
		{query: byHash, want: labelNote},
		{query: strings.Replace(byHash, "istio_", "http_", 1), want: "labels that ServiceMonitor shop/web", unwanted: labelNote},
		{query: bucket("500"), prometheus: "v2.34.0", want: `le=~"500(\\.0)?" works on every version`},
		{query: bucket("500"), prometheus: "v3.5.0", want: "matches nothing on Prometheus 3"},
		{query: bucket("500.0"), prometheus: "v2.34.0", want: "assumes Prometheus 3"},
		{query: bucket("0.5"), unwanted: "Prometheus 3"},
		{query: "holt_winters(istio_requests_total[5m], 0.5, 0.5)", want: "which Prometheus 3 rejects"},
	} {
		p := planQuery(t, c.query, "result[0] < 1", c.edits...)
		if c.change != nil {
			c.change(p)
			must(t, p.load(nil))
		}
		versions := map[string]string{scenario.Prometheus: c.prometheus}
		notes := strings.Join(p.scrapeNotes(versions), "\n")
		if !strings.Contains(notes, c.want) || c.unwanted != "" && strings.Contains(notes, c.unwanted) {
			t.Errorf("%s: expected %q and not %q in:\n%s", c.query, c.want, c.unwanted, notes)
		}
		if got := p.scrapeFor(versions).HasFloatBounds; got != (c.prometheus != "v2.34.0" || c.query == bucket("500.0")) {
			t.Errorf("%s on Prometheus %q: HasFloatBounds is %t", c.query, c.prometheus, got)
		}
	}
}

func TestASidecarCannotTellItsServicesApart(t *testing.T) {
	const root = "---\napiVersion: v1\nkind: Service\nmetadata: {name: web, namespace: shop}\nspec: {selector: {app: web}, ports: [{port: 80}]}"
	for _, c := range []struct {
		matchers, more string
		want           bool
	}{
		{`reporter="destination",destination_service_name="web-canary"`, root, true},
		{`reporter!="source",destination_service=~"web-canary.shop.*"`, root, true},
		{`reporter="destination",destination_service_name="web-canary"`, "", false},
		{`reporter="destination",destination_service_name=~"web.*"`, root, false},
		{`reporter="source",destination_service_name="web-canary"`, root, false},
		{`destination_service_name="web-canary"`, root, false},
	} {
		p := planQuery(t, "rate(istio_requests_total{"+c.matchers+"}[1m])\n"+c.more, "result[0] < 1")
		u := &recordedUpdate{metrics: make([]recordedMetric, 1)}
		u.metrics[0].Name = "requests"
		if got := p.ambiguityOf(u); (got != "") != c.want {
			t.Errorf("%s, with a third Service: %t: got %q", c.matchers, c.more != "", got)
		}
	}
}
