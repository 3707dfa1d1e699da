package routing_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/shared/routing"
)

const (
	virtualServices = "virtualservices.networking.istio.io"
	ingresses       = "ingresses.networking.k8s.io"
	hashLabel       = "rollouts-pod-template-hash"
	istio           = "istio: {virtualService: {name: web}}, managedRoutes: [{name: mirror}]"
)

// tape builds the recording of Rollout shop/web, which needs 4 pods. Records are 1 ms apart.
type tape struct {
	t       *testing.T
	records []recording.Record
	at      time.Duration
	router  routers.Router
}

func (r *tape) add(f recording.Record) {
	r.at += time.Millisecond
	f.ReceivedNS = int64(r.at)
	r.records = append(r.records, f)
}

// put records an object. The format is the content of a YAML flow mapping.
func (r *tape) put(resource, name, format string, args ...any) {
	body, err := yaml.YAMLToJSON([]byte("{" + fmt.Sprintf(format, args...) + "}"))
	if err != nil {
		r.t.Fatal(err)
	}
	r.add(recording.Record{Object: &recording.Object{Change: recording.Modified, Resource: resource, Namespace: "shop", Name: name,
		ResourceVersion: uint64(len(r.records) + 1), Body: json.RawMessage(body)}})
}

func (r *tape) rollout(strategy, status string) {
	r.put("rollouts.argoproj.io", "web", "spec: {replicas: 4, selector: {matchLabels: {app: web}}, strategy: {%s}}, status: {%s}",
		strategy, status)
}

func (r *tape) canary(router string) {
	r.rollout("canary: {stableService: stable, canaryService: canary, trafficRouting: {"+router+"}}", "")
}

// pods records pods whose hash is the first letter of their name.
func (r *tape) pods(ready string, names ...string) {
	for _, name := range names {
		r.put("pods", name, "metadata: {labels: {app: web, %s: %s}}, status: {conditions: [{type: Ready, status: '%s'}]}",
			hashLabel, name[:1], ready)
	}
}

func (r *tape) terminateCanary() {
	r.put("pods", "b1", "metadata: {deletionTimestamp: now, labels: {app: web, %s: b}}, status: {conditions: [{type: Ready, status: 'True'}]}",
		hashLabel)
}

func (r *tape) service(name, hash string) {
	r.put("services", name, "spec: {selector: {app: web, %s: %s}}", hashLabel, hash)
}

func (r *tape) slice(service string, pods ...string) {
	for i, name := range pods {
		pods[i] = "{targetRef: {name: " + name + "}}"
	}
	r.put(series.EndpointSlices, service, "metadata: {labels: {kubernetes.io/service-name: %s}}, endpoints: [%s]",
		service, strings.Join(pods, ","))
}

// split returns an Istio route for pairs of a host and a weight.
func split(pairs ...any) string {
	out := "route: ["
	for i := 0; i < len(pairs); i += 2 {
		out += fmt.Sprintf("{destination: {host: '%s'}, weight: %d},", pairs[i], pairs[i+1])
	}
	return out + "]"
}

func (r *tape) route(pairs ...any) {
	r.put(virtualServices, "web", "spec: {http: [{%s}]}", split(pairs...))
}

func (r *tape) ingress(name, service, annotations string) {
	r.put(ingresses, name, "metadata: {annotations: {%s}}, spec: {defaultBackend: {service: {name: %s}}}", annotations, service)
}

// begin starts the measured window.
func (r *tape) begin() {
	r.add(recording.Record{Step: &recording.StepEvent{Name: "test", Phase: "begin"}})
}

// newTape starts with 4 stable pods (hash a) and 1 canary pod (hash b), each with a Service.
func newTape(t *testing.T) *tape {
	r := &tape{t: t}
	r.pods("True", "a1", "a2", "a3", "a4", "b1")
	r.service("stable", "a")
	r.service("canary", "b")
	return r
}

func (r *tape) judge(limits map[string]float64) judge.Verdict {
	var p judge.Prediction
	routing.AddGuards(&p, routing.Options{
		Workload: recording.Workload{Kind: recording.KindRollout, Name: "web"}, Window: series.Window{FirstStep: "test"}, Limits: limits,
		Router: r.router,
		Guards: []routing.GuardAlias{{Name: "overload", Metric: routing.GuardOverload}, {Name: "lost", Metric: routing.GuardNoReadyPodTraffic}},
	})
	set, err := series.Read(recordingtest.NewReader(r.t, r.at+3*time.Second, r.records...), p.SeriesDefinitions)
	if err != nil {
		r.t.Fatal(err)
	}
	v, err := judge.Judge(recording.Header{}, p, set, judge.Gate{})
	if err != nil {
		r.t.Fatal(err)
	}
	return v
}

func wantPeaks(t *testing.T, v judge.Verdict, overload, lost float64, text string) {
	t.Helper()
	if len(v.Guards) != 2 || v.Routing == nil {
		t.Fatalf("nothing was measured: %+v", v)
	}
	if got, want := fmt.Sprintf("%.4g %.4g", *v.Guards[0].Worst, *v.Guards[1].Worst), fmt.Sprint(overload, lost); got != want {
		t.Errorf("overload and lost traffic: got %s, want %s", got, want)
	}
	if got := fmt.Sprint(v.Routing.Entry, v.Routing.Notes, v.Guards[0].Impact); !strings.Contains(got, text) {
		t.Errorf("got %q, want it to contain %q", got, text)
	}
}

func TestTrafficFollowsTheRoutes(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name           string
		setUp          func(*tape)
		overload, lost float64
		text           string
	}{
		{"qualified hosts", func(r *tape) {
			r.canary(istio)
			r.route("stable.shop", 50, "canary.shop.svc.cluster.local", 50)
		}, 2, 0, "sent 50 % of traffic to as few as 1 of 4 pods"},
		{"tcp route", func(r *tape) {
			r.canary(istio)
			r.put(virtualServices, "web", "spec: {tcp: [{%s}]}", split("stable", 0, "canary", 100))
		}, 4, 0, "VirtualService web"},
		{"header and mirror routes", func(r *tape) {
			r.canary(istio)
			r.put(virtualServices, "web", "spec: {http: [{match: [{headers: {x: {}}}], %[1]s}, {name: mirror, %[1]s}, {%s}]}",
				split("stable", 0, "canary", 100), split("stable", 0))
		}, 1, 0, "VirtualService web"},
		{"empty and unknown hosts", func(r *tape) {
			r.canary(istio)
			r.route("stable", 80, "", 15, "typo", 5)
		}, 0.8, 20, ""},
		{"host in another namespace", func(r *tape) {
			r.canary(istio)
			r.route("stable", 50, "stable.other", 50)
		}, 0.5, 0, "stable.other is not measured"},
		{"weights out of range", func(r *tape) {
			r.canary(istio)
			r.route("stable", -100, "canary", 200)
		}, 4, 0, "negative weight"},
		{"experiment", func(r *tape) {
			r.canary(istio)
			r.pods("True", "c1", "d1")
			r.service("old", "c")
			r.service("new", "d")
			r.route("stable", 20, "canary", 0, "old", 40, "new", 40)
		}, 1.6, 0, "80 % of traffic to as few as 2 of 4 pods"},
		{"two Services for the same pods", func(r *tape) {
			r.canary(istio)
			r.service("stable", "b")
			r.route("stable", 50, "canary", 50)
		}, 4, 0, "100 % of traffic to as few as 1 of 4 pods"},
		{"NGINX", func(r *tape) {
			r.canary("nginx: {}")
			r.ingress("web", "stable", "")
			r.ingress("web-canary", "canary", "x/canary: 'true', x/canary-weight: '750', x/canary-weight-total: '1000'")
		}, 3, 0, "Ingress web"},
		{"ALB", func(r *tape) {
			r.canary("alb: {}")
			r.ingress("web", "root", `x/actions.root: '{"ForwardConfig": {"TargetGroups": `+
				`[{"ServiceName": "stable", "Weight": 50}, {"ServiceName": "canary", "Weight": 50}]}}'`)
		}, 2, 0, "Ingress web"},
		{"SMI", func(r *tape) {
			r.canary("smi: {}")
			r.put("trafficsplits.split.smi-spec.io", "web", "spec: {backends: [{service: stable, weight: 250m}, {service: canary, weight: 750m}]}")
		}, 3, 0, "TrafficSplit web"},
		{"HTTPRoute", func(r *tape) {
			r.rollout("", "")
			r.put("httproutes.gateway.networking.k8s.io", "web", "spec: {rules: [{backendRefs: [{name: stable}, {name: canary}]}]}")
		}, 2, 0, "route web"},
		{"router that was not recorded", func(r *tape) {
			r.ingress("web", "stable", "")
			r.rollout("canary: {stableService: stable, canaryService: canary, trafficRouting: {traefik: {}}}",
				"canary: {weights: {canary: {weight: 50}, stable: {weight: 50}}}")
		}, 2, 0, "assumed to follow the weights in the Rollout's status"},
		{"Ingress without a router", func(r *tape) {
			r.rollout("canary: {stableService: stable}", "")
			r.ingress("web", "stable", "")
			r.pods("False", "a1", "a2")
		}, 2, 0, "Ingress web"},
		{"Ingress of the preview Service", func(r *tape) {
			r.rollout("blueGreen: {activeService: stable, previewService: canary}", "")
			r.ingress("preview", "canary", "")
		}, 1, 0, "assumed to enter through the active Service stable"},
		{"no route", func(r *tape) { r.rollout("", "") }, 0.8, 0, "assumed to spread evenly"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newTape(t)
			c.setUp(r)
			r.begin()
			wantPeaks(t, r.judge(nil), c.overload, c.lost, c.text)
		})
	}
}

func TestEndpointSlicesTrailPods(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name           string
		change         func(*tape)
		overload, lost float64
		text           string
	}{
		{"a slow slice after a selector change", func(r *tape) {
			r.pods("True", "c1")
			r.slice("canary")
			r.service("canary", "c")
			r.at += 5 * time.Second
			r.slice("canary", "c1")
		}, 1, 0, ""},
		{"the route changes before a termination is published", func(r *tape) {
			r.terminateCanary()
			r.route("stable", 100, "canary", 0)
			r.slice("canary")
		}, 1, 0, ""},
		{"the route changes after a termination is published", func(r *tape) {
			r.terminateCanary()
			r.slice("canary")
			r.route("stable", 100, "canary", 0)
		}, 1, 25, ""},
		{"a loss is never published", func(r *tape) { r.pods("False", "b1") }, 1, 25, "disagreed"},
		{"a slice omits ready pods for a long time", func(r *tape) {
			r.slice("stable", "a1")
			r.at += time.Minute
			r.slice("stable", "a1", "a2", "a3", "a4")
		}, 3, 0, "EndpointSlices of Service stable disagreed"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newTape(t)
			r.slice("stable", "a1", "a2", "a3", "a4")
			r.slice("canary", "b1")
			r.canary(istio)
			r.route("stable", 75, "canary", 25)
			r.begin()
			c.change(r)
			wantPeaks(t, r.judge(nil), c.overload, c.lost, c.text)
		})
	}
}

func TestNewWorkloadNeedsOnlyThePodsItHasHad(t *testing.T) {
	t.Parallel()
	r := &tape{t: t}
	r.begin()
	r.rollout("", "")
	r.records[1].Object.Change = recording.Added
	r.pods("True", "a1", "a2")
	wantPeaks(t, r.judge(nil), 1, 0, "")
	r.pods("False", "a1", "a2")
	wantPeaks(t, r.judge(nil), 2, 100, "")
}

func TestZeroReplicasLoseTrafficOnlyUnderLoad(t *testing.T) {
	t.Parallel()
	r := &tape{t: t}
	load := func(percent int) {
		r.put(recording.ResourceScaledObjects, "web", "metadata: {annotations: {%s: '%d'}}", recording.LoadAnnotation, percent)
	}
	r.pods("True", "a1", "a2", "a3", "a4")
	r.rollout("", "")
	load(100)
	r.begin()
	load(0)
	r.pods("False", "a1", "a2", "a3", "a4")
	r.put(recording.ResourceRollouts, "web", "spec: {replicas: 0, selector: {matchLabels: {app: web}}}")
	wantPeaks(t, r.judge(nil), 1, 0, "")
	load(5) // too little to activate KEDA
	wantPeaks(t, r.judge(nil), 1, 100, "")
}

func TestGuardsAreSkippedWithoutPods(t *testing.T) {
	t.Parallel()
	r := &tape{t: t}
	r.rollout("", "")
	r.begin()
	if v := r.judge(nil); len(v.Guards) != 0 || len(v.SkippedGuards) != 2 || v.Routing != nil {
		t.Errorf("got %+v, want two skipped guards", v)
	}
}

func TestUnroutedServiceHasNoDefaultLimit(t *testing.T) {
	t.Parallel()
	r := newTape(t)
	r.rollout("blueGreen: {activeService: stable, previewService: canary}", "")
	r.begin()
	r.pods("False", "b1")
	v := r.judge(nil)
	wantPeaks(t, v, 1, 0, "")
	want := judge.DestinationResult{Service: "canary", MaxEndpoints: 1, PeakLoad: 4, PeakNoEndpointPercent: 100, NoEndpointSeconds: 3}
	if got := v.Routing.Destinations[0]; got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
	var got []judge.Status
	for _, g := range r.judge(map[string]float64{"overload/stable": 1, "overload/stable/typo": 1, "to-nobody/canary": 0}).Guards[2:] {
		got = append(got, g.Status)
	}
	if want := []judge.Status{judge.StatusHeld, judge.Inconclusive, judge.StatusBroken}; fmt.Sprint(got) != fmt.Sprint(want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestCheckServiceGuards(t *testing.T) {
	t.Parallel()
	services := []string{"active", "preview"}
	if err := routing.CheckServiceGuards(map[string]float64{"overload": 1, "overload/active/v1": 1}, services); err != nil {
		t.Error(err)
	}
	err := routing.CheckServiceGuards(map[string]float64{"to-nobody/previw": 0}, services)
	if err == nil || !strings.Contains(err.Error(), `unknown Service "previw"`) {
		t.Errorf("got %v, want an unknown Service", err)
	}
}
