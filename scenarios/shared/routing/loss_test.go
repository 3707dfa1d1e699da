package routing_test

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/shared/routing"
	"reckon.dev/reckon/scenarios/shared/timescale"
)

// lossTape is a tape of an NGINX canary whose stable pods have a preStop time. Requests are sent from
// the end of its set-up.
type lossTape struct {
	*tape
	preStop string
	stable  []string
}

func newLossTape(t *testing.T, preStop string, weight int) *lossTape {
	r := &lossTape{newTape(t), preStop, []string{"a1", "a2", "a3", "a4"}}
	r.slice("stable", slices.Clone(r.stable)...)
	r.slice("canary", "b1")
	r.stableReplicaSet()
	r.ingress("main", "stable", "")
	r.weight(weight)
	r.canary("nginx: {}")
	r.at += 10 * time.Second
	r.begin()
	return r
}

func (r *lossTape) weight(percent int) {
	r.ingress("canary", "canary", fmt.Sprintf("nginx.io/canary: 'true', nginx.io/canary-weight: '%d'", percent))
}

func (r *lossTape) stableMetadata() string {
	return fmt.Sprintf("labels: {app: web, %s: a}, annotations: {reckon.dev/pre-stop: '%s'}", hashLabel, r.preStop)
}

func (r *lossTape) stableReplicaSet() {
	r.put(recording.ResourceReplicaSets, "a", "spec: {replicas: %d, template: {metadata: {%s}}}, status: {availableReplicas: 4}",
		len(r.stable), r.stableMetadata())
}

// deleteStable waits, and then deletes stable pods.
func (r *lossTape) deleteStable(after time.Duration, count int) {
	r.at += after
	for _, name := range r.stable[:count] {
		r.put("pods", name, "metadata: {deletionTimestamp: now, %s}", r.stableMetadata())
	}
	r.stable = r.stable[count:]
	r.slice("stable", slices.Clone(r.stable)...)
}

// scaleDown is like deleteStable, but scales down the ReplicaSet first.
func (r *lossTape) scaleDown(after time.Duration, count int) {
	r.at += after
	all := r.stable
	r.stable = all[count:]
	r.stableReplicaSet()
	r.stable = all
	r.deleteStable(0, count)
}

// result judges the tape, which ends 10 s after its last record. kind replaces the router of the route.
func (r *lossTape) result(kind routers.Kind, o routing.Options) *judge.RoutingResult {
	o.Workload, o.Window = recording.Workload{Kind: recording.KindRollout, Name: "web"}, series.Window{FirstStep: "test"}
	o.Router, o.RequestsPerSecond, o.WarnsOfEarlyStops = routers.Of(kind), 100, true
	var p judge.Prediction
	routing.AddGuards(&p, o)
	set, err := series.Read(recordingtest.NewReader(r.t, r.at+10*time.Second, r.records...), p.SeriesDefinitions)
	if err != nil {
		r.t.Fatal(err)
	}
	return p.MeasureRouting(set, p.RoutingWindow)
}

func TestPredictedLossThroughTraefik(t *testing.T) {
	t.Parallel()
	const half = 500 * time.Millisecond
	shiftAndStop := func(pods int) func(*lossTape) {
		return func(r *lossTape) {
			r.weight(100)
			r.at += half
			r.weight(0)
			r.at += 1700 * time.Millisecond // the proxy has weight 0 again, and is throttled for another 1.8 s
			r.deleteStable(0, pods)
		}
	}
	for name, c := range map[string]struct {
		kind                routers.Kind
		weight              int
		preStop             string
		settings            scenario.RequestSettings
		script              func(*lossTape)
		failed, unavoidable float64
		outlook             judge.LossOutlook
	}{
		"nothing changes": {script: func(*lossTape) {}, outlook: judge.LossNone},
		"the first change after a quiet time is not throttled": {script: func(r *lossTape) { r.deleteStable(0, 1) },
			failed: 1, outlook: judge.LossPossible},
		"the second change waits for the throttle": {script: func(r *lossTape) { r.weight(20); r.deleteStable(half, 2) },
			failed: 0.8 * 0.5 * 150, outlook: judge.LossExpected},
		"the throttle goes on while changes arrive": {script: shiftAndStop(1), failed: 0.25 * 180, outlook: judge.LossExpected},
		"a long preStop":  {preStop: "5s", script: shiftAndStop(1), outlook: judge.LossNone},
		"a short preStop": {preStop: "1s", script: shiftAndStop(1), failed: 0.25 * 80, outlook: judge.LossExpected},
		"the parameter preStop": {settings: scenario.RequestSettings{PreStop: new(5 * time.Second)}, script: shiftAndStop(1),
			outlook: judge.LossNone},
		"the parameter proxyDelay": {settings: scenario.RequestSettings{ProxyDelay: new(4 * time.Second)},
			script: func(r *lossTape) { r.deleteStable(0, 1) }, failed: 100, outlook: judge.LossExpected},
		"retries hide one stopped pod":          {kind: routers.NGINX, script: shiftAndStop(1), outlook: judge.LossNone},
		"retries cannot hide three":             {kind: routers.NGINX, script: shiftAndStop(3), failed: 180.0 / 3, outlook: judge.LossExpected},
		"retries reach the canary at half each": {kind: routers.NGINX, script: func(r *lossTape) { r.weight(50); r.deleteStable(half, 4) }, outlook: judge.LossExpected, failed: 0.5 * 850, unavoidable: 0.5 * 850},
		"an empty canary loses its share": {weight: 10, script: func(r *lossTape) { r.slice("canary") },
			failed: 100, unavoidable: 100, outlook: judge.LossExpected},
		"an empty NGINX canary falls back": {kind: routers.NGINX, weight: 10, script: func(r *lossTape) { r.slice("canary") }, outlook: judge.LossNone},
		"an unready pod that is still listed": {preStop: "5s", script: func(r *lossTape) { r.pods("False", "a1") },
			failed: 250, unavoidable: 250, outlook: judge.LossExpected},
		"an overloaded pod": {weight: 100, settings: scenario.RequestSettings{Concurrency: 2, WorkPerRequest: 50 * time.Millisecond},
			script: func(*lossTape) {}, failed: 667, unavoidable: 667, outlook: judge.LossExpected},
		"a lost node is not retried": {kind: routers.NGINX, weight: 10, failed: 100, unavoidable: 100, outlook: judge.LossExpected,
			script: func(r *lossTape) {
				r.put("pods", "b2", "metadata: {labels: {app: web, %s: b}}, spec: {nodeName: n1}, status: {conditions: [{type: Ready, status: 'True'}]}", hashLabel)
				r.slice("canary", "b2")
				r.add(recording.Record{Injection: &recording.Injection{ID: 1, Event: recording.InjectionArmed, Text: "lose node"}})
				r.add(recording.Record{Injection: &recording.Injection{ID: 1, Event: recording.InjectionNodeOff, Node: "n1"}})
			}},
	} {
		r := newLossTape(t, c.preStop, c.weight)
		c.script(r)
		c.settings.UsesTraefik = true
		got := r.result(cmp.Or(c.kind, routers.Traefik), routing.Options{RequestSettings: c.settings}).PredictedLoss
		near := func(got, want float64) bool { return math.Abs(got-want) <= 0.4+0.06*want }
		if !near(got.Failed, c.failed) || !near(got.Unavoidable, c.unavoidable) || got.Outlook() != c.outlook {
			t.Errorf("%s: got %+v (%s), want %g failed, %g unavoidable (%s)", name, *got, got.Outlook(), c.failed, c.unavoidable, c.outlook)
		}
	}
}

func TestWorstCaseLossIgnoresTheThrottle(t *testing.T) {
	t.Parallel()
	for preStop, want := range map[string]float64{"": 50, "1s": 25, "5s": 0} {
		for _, wait := range []time.Duration{0, 1900 * time.Millisecond, 5 * time.Second} {
			r := newLossTape(t, preStop, 20)
			r.weight(0)
			r.deleteStable(wait, 1)
			got := r.result(routers.Traefik, routing.Options{RequestSettings: scenario.RequestSettings{UsesTraefik: true}}).PredictedLoss
			if math.Abs(got.WorstCase-want) > 0.25*want || got.CanLoseRace() != (want > 0) {
				t.Errorf("preStop %q, deleted after %s: got %+v, want about %g in the worst case", preStop, wait, *got, want)
			}
		}
	}
}

func TestWorstCaseLossHasInterleavedRetries(t *testing.T) {
	t.Parallel()
	r := newLossTape(t, "", 0)
	r.deleteStable(0, 2)
	got := r.result(routers.NGINX, routing.Options{RequestSettings: scenario.RequestSettings{UsesTraefik: true}}).PredictedLoss
	if want := 200.0 / 8; got.MinFailed != 0 || math.Abs(got.WorstCase-want) > 1 {
		t.Errorf("got %+v, want no failure in the best case, and %g in the worst case", *got, want)
	}
}

func TestEarlyStopWarning(t *testing.T) {
	t.Parallel()
	shift := func(gap time.Duration) func(*lossTape) {
		return func(r *lossTape) {
			r.weight(50)
			r.scaleDown(gap, 2)
		}
	}
	for name, c := range map[string]struct {
		preStop string
		options routing.Options
		script  func(*lossTape)
		want    string
	}{
		"weights and pods move together": {script: shift(0), want: "requests can fail, because pods are deleted as soon as traffic shifts " +
			"away from them. This assumes that a change takes up to 10 s to reach ALB, and that the pods stop serving as soon as they are " +
			"deleted. A preStop sleep of 15 s prevents it. The pod's terminationGracePeriodSeconds must be longer than the sleep."},
		"a short delay":          {script: shift(5 * time.Second), want: "deleted 5 s after traffic shifts"},
		"a short preStop":        {preStop: "3s", script: shift(5 * time.Second), want: "stop serving 3 s after they are deleted"},
		"a long delay":           {script: shift(11 * time.Second)},
		"a delay and a preStop":  {preStop: "6s", script: shift(5 * time.Second)},
		"a hook of unknown time": {preStop: "0s+", script: shift(0)},
		"a shortened delay": {script: shift(4200 * time.Millisecond),
			options: routing.Options{ShortenedDelays: []timescale.Shortened{{Real: 30 * time.Second, Applied: 5 * time.Second}}}},
		"a shortened delay that is not used": {script: shift(0), want: "as soon as traffic shifts",
			options: routing.Options{ShortenedDelays: []timescale.Shortened{{Real: 30 * time.Second, Applied: 5 * time.Second}}}},
		"the user's proxy delay": {script: shift(5 * time.Second),
			options: routing.Options{RequestSettings: scenario.RequestSettings{ProxyDelay: new(time.Second)}}},
		"a scale-down without a shift": {script: func(r *lossTape) { r.scaleDown(0, 2) }},
		"an eviction after a shift":    {script: func(r *lossTape) { r.weight(50); r.deleteStable(0, 1) }},
	} {
		r := newLossTape(t, c.preStop, 0)
		c.script(r)
		got := r.result(routers.ALB, c.options)
		if !strings.Contains(got.Warning, c.want) || (got.Warning == "") != (c.want == "") || (got.PredictedLoss == nil) != (c.want == "") {
			t.Errorf("%s: got %q and %+v, want %q", name, got.Warning, got.PredictedLoss, c.want)
		}
	}
}
