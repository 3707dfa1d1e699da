package routing_test

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/scenarios/shared/routing"
)

func TestFlows(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name  string
		setUp func(r *tape)
		// want lists the flows through a Service, without pods a2 to a4.
		want string
	}{
		{"Istio hosts", func(r *tape) { r.canary(istio); r.route("stable", 80, "canary", 20) }, "stable/a1=20 canary/b1=20"},
		{"weight 0", func(r *tape) { r.canary(istio); r.route("stable", 100, "canary", 0) }, "stable/a1=25 canary/b1=0"},
		{"no endpoint", func(r *tape) {
			r.canary(istio)
			r.route("stable", 80, "absent", 20)
		}, "stable/a1=20 absent/=20"},
		{"Istio subsets", func(r *tape) {
			r.rollout("canary: {trafficRouting: {"+istio+"}}", "")
			r.put("services", "web", "spec: {selector: {app: web}}")
			r.put(recording.ResourceDestinationRules, "web",
				"spec: {host: web, subsets: [{name: a, labels: {%[1]s: a}}, {name: b, labels: {%[1]s: b}}]}", hashLabel)
			r.put(virtualServices, "web",
				"spec: {http: [{route: [{destination: {host: web, subset: a}, weight: 60}, "+
					"{destination: {host: web, subset: b}, weight: 40}]}]}")
		}, "web/a1=15 web/b1=40"},
		{"NGINX", func(r *tape) {
			r.canary("nginx: {}")
			r.ingress("web", "stable", "")
			r.ingress("web-canary", "canary, port: {number: 80}", "x/canary: 'true', x/canary-weight: '20'")
		}, "stable/a1=20 web,stable, canary/b1=20 web,stable,canary-80"},
		{"NGINX without a canary pod", func(r *tape) {
			r.canary("nginx: {}")
			r.pods("False", "b1")
			r.ingress("web", "stable", "")
			r.ingress("web-canary", "canary, port: {number: 80}", "x/canary: 'true', x/canary-weight: '20'")
		}, "stable/a1=25 web,stable, canary/=0 web,stable,canary-80"},
		{"no router", func(r *tape) {
			r.rollout("canary: {stableService: stable, canaryService: canary}", "")
			r.put("services", "web", "spec: {selector: {app: web}}")
		}, "web/a1=20 web/b1=20"},
		{"blue-green", func(r *tape) { r.rollout("blueGreen: {activeService: stable, previewService: canary}", "") },
			"stable/a1=25 canary/b1=100 preview"},
		{"no workload", func(*tape) {}, ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			r := newTape(t)
			c.setUp(r)
			var objects []recording.Object
			for _, record := range r.records {
				objects = append(objects, *record.Object)
			}
			flows, err := routing.Flows(routing.Options{Workload: recording.Workload{Kind: recording.KindRollout, Name: "web"}}, objects)
			var got []string
			for _, f := range flows {
				if f.Service == "" || f.Pod > "a1" && f.Pod < "b" {
					continue
				}
				got = append(got, fmt.Sprintf("%s/%s=%g", f.Service, f.Pod, f.Percent))
				if in := f.Ingress; in.Name != "" {
					got = append(got, in.Name+","+in.Service+","+in.CanaryBackend)
				}
				if f.IsPreview {
					got = append(got, "preview")
				}
			}
			if err != nil || strings.Join(got, " ") != c.want {
				t.Errorf("got %q, %v; expected %q", got, err, c.want)
			}
		})
	}
}
