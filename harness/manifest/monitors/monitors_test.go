package monitors

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/scrape"
)

const workloadManifests = `
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: web, namespace: shop}
spec:
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}, annotations: {team: Sales, token: hidden}}
    spec: {containers: [{name: app, image: web, ports: [{name: metrics, containerPort: 9090}]}]}
  strategy: {canary: {stableService: stable, canaryService: canary, canaryMetadata: {labels: {role: canary}}}}
---
apiVersion: v1
kind: Service
metadata: {name: stable, namespace: shop, labels: {app: web}}
spec: {selector: {app: web}, ports: [{name: http, port: 80, targetPort: 9090}]}
---
apiVersion: v1
kind: Service
metadata: {name: canary, namespace: shop, labels: {app: web, app.kubernetes.io/part-of: store}}
spec: {selector: {app: web}, ports: [{name: http, port: 80, targetPort: 9090}]}
`

func object(kind, namespace, spec string) string {
	return fmt.Sprintf("---\napiVersion: monitoring.coreos.com/v1\nkind: %s\nmetadata: {name: m, namespace: %s}\nspec: {%s}\n",
		kind, namespace, spec)
}

func TestRead(t *testing.T) {
	t.Parallel()
	const (
		web       = "selector: {matchLabels: {app: web}}, "
		ofService = "container=app endpoint=http job=canary service=canary"
		podJob    = "15s: app=web job=kubernetes-pods kubernetes_namespace=shop kubernetes_pod_name=web-b-1 role=canary " +
			"rollouts_pod_template_hash=b"
	)
	service := func(spec string) string { return object("ServiceMonitor", "shop", web+spec) }
	relabeled := func(field, rules string) string {
		return service("endpoints: [{port: http, " + field + ": [" + rules + "]}]")
	}
	for _, c := range []struct {
		name, monitors string
		// want describes each series of a canary pod, without the labels that all have.
		metric, want, note string
	}{
		{name: "no monitor", want: podJob},
		{name: "interval", monitors: service("endpoints: [{port: http, interval: 1m}]"), want: "1m0s: " + ofService},
		{name: "the Operator's default", monitors: service("endpoints: [{port: http}]"), want: "30s: " + ofService},
		{name: "interval of the Prometheus", want: "20s: " + ofService,
			monitors: service("endpoints: [{port: http}]") + object("Prometheus", "monitoring", "scrapeInterval: 20s")},
		{name: "copied labels", monitors: service("endpoints: [{targetPort: 9090}], jobLabel: app, " +
			"targetLabels: [app.kubernetes.io/part-of], podTargetLabels: [rollouts-pod-template-hash, absent]"),
			want: "30s: app_kubernetes_io_part_of=store container=app endpoint=9090 job=web rollouts_pod_template_hash=b service=canary"},
		{name: "PodMonitor", monitors: object("PodMonitor", "shop", "selector: {matchLabels: {role: canary}}, "+
			"podMetricsEndpoints: [{port: metrics}]"), want: "30s: container=app endpoint=metrics job=shop/m"},
		{name: "two monitors", want: "30s: " + ofService + "; 10s: container=app job=web",
			monitors: service("endpoints: [{port: http}]") + object("PodMonitor", "shop", web+"jobLabel: app, podMetricsEndpoints: [{interval: 10s}]")},
		{name: "only the stable Service", monitors: relabeled("relabelings",
			"{action: keep, sourceLabels: [__meta_kubernetes_service_name], regex: stable}")},
		{name: "relabelings", monitors: relabeled("relabelings", `{action: labelmap, regex: "__meta_kubernetes_pod_label_(r.le)"},
			{action: Lowercase, sourceLabels: [__meta_kubernetes_pod_annotation_team], targetLabel: team},
			{sourceLabels: [team, pod], separator: /, regex: "(.+)/web-(.)-.*", replacement: "$1-$2", targetLabel: job},
			{sourceLabels: [pod], regex: web, targetLabel: unanchored}, {targetLabel: service, replacement: ""},
			{action: labeldrop, regex: endpoint|container}`), want: "30s: job=sales-b role=canary team=sales"},
		{name: "dropped metric", monitors: relabeled("metricRelabelings", "{action: drop, sourceLabels: [__name__], regex: http_.*}")},
		{name: "other namespace", monitors: object("ServiceMonitor", "other", web+"endpoints: [{port: http}]"), want: podJob},
		{name: "namespaceSelector", want: "30s: " + ofService,
			monitors: object("ServiceMonitor", "other", web+"namespaceSelector: {matchNames: [shop]}, endpoints: [{port: http}]")},
		{name: "other Services", monitors: object("ServiceMonitor", "shop", "selector: {matchLabels: {app: db}}, endpoints: [{interval: x}]"),
			want: podJob},
		{name: "sidecar", metric: "istio_requests_total", want: "10s: container=istio-proxy job=shop/m",
			monitors: object("PodMonitor", "shop", `selector: {}, podMetricsEndpoints: [{path: /stats/prometheus, interval: 10s, relabelings: [
			{action: keep, sourceLabels: [__meta_kubernetes_pod_annotationpresent_prometheus_io_scrape], regex: "true"}]}]`)},
		{name: "the sidecar is not the application", metric: "istio_requests_total", monitors: service("endpoints: [{port: http}]"), want: podJob},
		{name: "wrong port", monitors: service("endpoints: [{port: metrics}]"), want: podJob, note: `has no port named "metrics"`},
		{name: "wrong interval", monitors: service("endpoints: [{port: http, interval: often}]"), want: podJob, note: `interval is "often"`},
		{name: "wrong type", monitors: service("endpoints: [{port: 80}]"), want: podJob, note: "port"},
		{name: "wrong regex", monitors: relabeled("relabelings", `{regex: "(", targetLabel: a}`), want: podJob, note: "missing closing )"},
		{name: "zero interval", monitors: service("endpoints: [{port: http, interval: 0s}]"), want: "30s: " + ofService},
		{name: "fields that are not read", want: "30s: " + ofService,
			monitors: service("targetLimit: 5, labelLimit: 9, endpoints: [{port: http, scheme: http, honorLabels: true}]")},
		{name: "misspelled interval", monitors: service("endpoints: [{port: http, intervall: 2m}]"), want: "30s: " + ofService,
			note: `did you mean "interval"?`},
		{name: "Prometheus' spelling", monitors: relabeled("relabelings", "{target_label: team, replacement: a}"),
			want: podJob, note: `did you mean "targetLabel"?`},
		{name: "name of the ReplicaSet", want: "30s: container=app endpoint=http job=canary rs=web-b service=canary",
			monitors: relabeled("relabelings", "{sourceLabels: [__meta_kubernetes_pod_controller_name], targetLabel: rs}")},
		{name: "undeclared port", monitors: service("endpoints: [{targetPort: 9102}]"), want: podJob, note: "does not declare port 9102"},
		{name: "one endpoint is rejected", want: podJob, note: "(1m0s > 30s)",
			monitors: service("endpoints: [{port: http}, {port: admin, interval: 30s, scrapeTimeout: 1m}]")},
		{name: "misspelled selector", monitors: object("ServiceMonitor", "shop", "selecter: {}"), want: podJob, note: `"selecter"`},
		{name: "wrong selector", want: podJob, note: `"Foo" is not a valid`,
			monitors: object("ServiceMonitor", "shop", "selector: {matchExpressions: [{key: app, operator: Foo}]}")},
		{name: "endpoints of the other kind", monitors: object("PodMonitor", "shop", web+"endpoints: [{port: metrics}]"),
			want: podJob, note: "spec.podMetricsEndpoints is missing"},
		{name: "one wrong endpoint", monitors: service("endpoints: [{port: http, interval: 2min}, {port: http}]"),
			want: "30s: " + ofService, note: `is used in part: interval is "2min"`},
		{name: "one port of another workload", monitors: service("endpoints: [{port: admin}, {port: http}]"), want: "30s: " + ofService},
		{name: "wrong interval of the Prometheus", monitors: object("Prometheus", "monitoring", "scrapeInterval: 120"),
			want: podJob, note: `interval is "120"`},
	} {
		t.Run(c.name, func(t *testing.T) {
			set, err := manifest.Parse("app.yaml", []byte(workloadManifests+strings.ReplaceAll(c.monitors, "\t", " "))).GroupIntoSet("")
			if err != nil {
				t.Fatal(err)
			}
			config := Read(set, set.Rollouts[0])
			if got := describeSeries(config, cmp.Or(c.metric, "http_requests_total")); got != c.want {
				t.Errorf("got      %s\nexpected %s", got, c.want)
			}
			if notes := strings.Join(config.Notes, "\n"); !strings.Contains(notes, c.note) || c.note == "" && notes != "" {
				t.Errorf("got the notes %q, expected %q", notes, c.note)
			}
			if strings.Contains(fmt.Sprint(config), "hidden") {
				t.Error("an annotation that no rule reads would be recorded")
			}
		})
	}
}

func describeSeries(config scrape.Config, metric string) string {
	pod := scrape.Pod{Namespace: "shop", Name: "web-b-1", OtherServices: []string{"stable"},
		Labels: scrape.Labels{"app": "web", "role": "canary", "rollouts-pod-template-hash": "b"}}
	common := scrape.Labels{"__name__": metric, "namespace": "shop", "pod": pod.Name, "instance": pod.Name}
	var out []string
	for _, target := range config.TargetsOf(metric, pod) {
		series, text := target.Series(scrape.Labels{"__name__": metric}), target.Interval.String()+":"
		for _, name := range slices.Sorted(maps.Keys(series)) {
			if series[name] != common[name] {
				text += " " + name + "=" + series[name]
			}
		}
		if series != nil {
			out = append(out, text)
		}
	}
	return strings.Join(out, "; ")
}
