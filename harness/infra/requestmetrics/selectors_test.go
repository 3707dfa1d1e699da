package requestmetrics

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/recording"
)

func TestUnknownSelectors(t *testing.T) {
	t.Parallel()
	var c catalog
	c.add("web", append(canaryFlows(0), recording.RequestFlow{PodLabels: labels{recording.RolloutHashLabel: "c"}}))
	candidates := c.candidates("shop", Config{Namespace: "shop", Workload: "web", Metrics: testMetrics}.families())
	for query, want := range map[string]string{
		// These series can exist, although they have had no request.
		`istio_requests_total{destination_service=~"canary.shop.svc.*",response_code=~"5.*"}`: "",
		`istio_requests_total{response_code="404",response_flags="NR"}`:                       "",
		`istio_requests_total{rollouts_pod_template_hash="c",pod=~"web-c-.+"}`:                "",
		`istio_requests_total{tenant!="x",region=~".*"}`:                                      "",
		`istio_request_duration_milliseconds_bucket{le="500"}`:                                "",
		`nginx_ingress_controller_requests{canary!=""}`:                                       "",
		`{__name__=~"http_.*",code="503"}`:                                                    "",
		`vector(1)`:                                                                           "",

		`istio_request_total`:                                     `unknown metric istio_request_total, did you mean "istio_requests_total"?`,
		`sum(http_requests_total) / sum(kube_pod_info)`:           "unknown metric kube_pod_info",
		`istio_requests_total{status=~"5.."}`:                     "unknown label status",
		`http_duration_ms_count{le="5"}`:                          "unknown label le",
		`istio_requests_total{destination_service_name="orders"}`: `no series has destination_service_name="orders"; its values are canary`,
		`istio_requests_total{response_code="5xx"}`:               `no series has response_code="5xx"`,
		`istio_request_duration_milliseconds_bucket{le="300"}`:    `no series has le="300"`,
		`nginx_ingress_controller_requests{service="canary"}`:     `no series has service="canary"; its values are stable`,
		`istio_requests_total{reporter="source",pod=~"web-b-.*"}`: `no series has pod=~"web-b-.*" together with the labels before it`,
		`sum(`: "its selectors cannot be checked",
	} {
		got := findUnknownSelectors([]string{query}, nil, candidates)
		if want == "" && len(got) > 0 || want != "" && (len(got) != 1 || !strings.HasPrefix(got[0].Reason, want)) {
			t.Errorf("%s: got %+v, expected %q", query, got, want)
		}
	}
}

func TestMixesVersions(t *testing.T) {
	t.Parallel()
	const canary, stable = `istio_requests_total{destination_service_name="canary"}`, `istio_requests_total{destination_service_name="stable"}`
	for _, c := range []struct {
		query  string
		weight float64
		want   bool
	}{
		{`sum(istio_requests_total{response_code=~"5.."})`, 10, true},
		{`sum(istio_requests_total)`, 100, false},
		{`nginx_ingress_controller_requests{ingress="web"}`, 10, true},
		{`nginx_ingress_controller_requests{canary!=""}`, 10, false},
		{canary, 10, false},
		{canary + " / " + stable, 10, false},
	} {
		s := newSimulation(Config{Namespace: "shop", Workload: "web"}, Load{})
		s.setFlows(canaryFlows(c.weight))
		if got := s.mixesVersions(c.query, nil); got != c.want {
			t.Errorf("%s at weight %g: got %t", c.query, c.weight, got)
		}
	}
}
