package requests_test

import (
	"cmp"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/trafficcheck"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/requests"
)

const interval, work = 100 * time.Millisecond, 20 * time.Millisecond

// disturbance describes the ten requests of one reporting interval.
type disturbance struct {
	// interval counts from 0. The script runs from the middle of interval 20 to that of interval 70.
	interval int
	// repeats is the number of following intervals that are disturbed in the same way.
	repeats      int
	failed       int64
	cause        recording.Cause
	late         time.Duration
	microseconds int64
}

func judgeRun(t *testing.T, d disturbance, limits map[string]float64, extra ...recording.Record) judge.Verdict {
	t.Helper()
	var p judge.Prediction
	settings := scenario.RequestSettings{UsesTraefik: true, RequestsPerSecond: 100, WorkPerRequest: work}
	requests.Proxied{RequestSettings: settings, Versions: []string{"v1"}, FirstStep: "1 update"}.AddTo(&p, limits)
	return judgePrediction(t, p, d, extra...)
}

func judgePrediction(t *testing.T, p judge.Prediction, d disturbance, extra ...recording.Record) judge.Verdict {
	t.Helper()
	records := extra
	step := func(i int, name, phase string) {
		records = append(records, recording.Record{ReceivedNS: int64(time.Duration(i)*interval + interval/2),
			Step: &recording.StepEvent{Name: name, Phase: phase}})
	}
	for i := range 80 {
		switch i {
		case 5:
			step(i, requests.StepBaseline, "begin")
		case 18:
			step(i, requests.StepBaseline, "end")
		case 20:
			step(i, "1 update", "begin")
		case 70:
			step(i, "1 update", "end")
			step(i, "proxy catches up", "begin")
			step(i, "proxy catches up", "end")
		}
		var now disturbance
		if d.interval <= i && i <= d.interval+d.repeats {
			now = d
		}
		bin := &recording.Traffic{Client: driver.HTTPClient, Seq: int64(i + 1), FromNS: int64(time.Duration(i) * interval),
			ToNS: int64(time.Duration(i+1) * interval), ScheduledRequests: 10, MaxSendDelayNS: int64(now.late),
			Responses: []recording.PodResponses{{Version: "v1", Pod: "a", Count: 10 - now.failed}},
			Latency:   []recording.Bucket{{LowMicroseconds: cmp.Or(now.microseconds, 20480), Count: 10 - now.failed}}}
		if now.failed > 0 {
			bin.Failures = []recording.Failure{{Cause: now.cause, Count: now.failed}}
		}
		records = append(records, recording.Record{ReceivedNS: bin.ToNS, Traffic: bin})
	}
	set, err := series.Read(recordingtest.NewReader(t, 80*interval, records...), p.SeriesDefinitions)
	if err != nil {
		t.Fatal(err)
	}
	v, err := judge.Judge(recording.Header{}, p, set, judge.Gate{})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func nodeOff() []recording.Record {
	return []recording.Record{{Injection: &recording.Injection{ID: 1, Event: recording.InjectionArmed}},
		{Injection: &recording.Injection{ID: 1, Event: recording.InjectionNodeOff, Node: "node-1"}}}
}

func TestOnlyTimeoutsOfALostNodeAreExemptFromTheDefaultLimit(t *testing.T) {
	t.Parallel()
	for cause, skipped := range map[recording.Cause]int{recording.CauseTimedOut: 1, recording.CauseRefused: 0} {
		v := judgeRun(t, disturbance{interval: 40, failed: 3, cause: cause}, nil, nodeOff()...)
		if len(v.SkippedGuards) != skipped || v.Requests.Failed != 3 {
			t.Errorf("%s: got the skipped guards %v and the count %+v", cause, v.SkippedGuards, v.Requests)
		}
	}
}

func TestGuardsTellFailuresFromABusyMachine(t *testing.T) {
	t.Parallel()
	const held, broken, unclear = judge.StatusHeld, judge.StatusBroken, judge.Inconclusive
	for name, c := range map[string]struct {
		disturbance
		limits          map[string]float64
		records         []recording.Record
		errors, latency judge.Status
	}{
		"healthy":             {errors: held, latency: held},
		"one refused request": {disturbance: disturbance{interval: 40, failed: 1, cause: recording.CauseRefused}, errors: broken, latency: held},
		"a failure as the script begins": {disturbance: disturbance{interval: 20, failed: 1, cause: recording.CauseRefused},
			errors: broken, latency: held},
		"a failure between two steps": {disturbance: disturbance{interval: 19, failed: 1, cause: recording.CauseRefused},
			errors: broken, latency: held},
		"failures within the limit": {disturbance: disturbance{interval: 40, failed: 3, cause: recording.CauseRefused},
			limits: map[string]float64{judge.ErrorsGuard: 5}, errors: held, latency: held},
		"failures of late requests": {disturbance: disturbance{interval: 40, failed: 3, cause: recording.CauseRefused, late: time.Second},
			errors: unclear, latency: held},
		"a refusal of a slightly late request": {disturbance: disturbance{interval: 40, failed: 1, cause: recording.CauseRefused, late: 2 * interval},
			errors: broken, latency: held},
		"a timeout in a stall": {
			disturbance: disturbance{interval: 40, failed: 1, cause: recording.CauseTimedOut, late: interval, microseconds: 1 << 20}, errors: held, latency: held},
		"a client that is always late": {disturbance: disturbance{repeats: 79, late: 80 * time.Millisecond}, errors: held, latency: held},
		"a stall that can hide a loss": {disturbance: disturbance{interval: 40, late: time.Second}, errors: unclear, latency: held},
		"overload":                     {disturbance: disturbance{interval: 40, failed: 3, cause: recording.CauseOverloaded}, errors: broken, latency: held},
		"overload after a stall of the proxy": {
			disturbance: disturbance{interval: 40, failed: 3, cause: recording.CauseOverloaded, microseconds: 1 << 18}, errors: unclear, latency: held},
		"a timeout": {disturbance: disturbance{interval: 40, failed: 3, cause: recording.CauseTimedOut}, errors: unclear, latency: held},
		"a timeout on a lost node": {disturbance: disturbance{interval: 40, failed: 3, cause: recording.CauseTimedOut}, records: nodeOff(),
			limits: map[string]float64{judge.ErrorsGuard: 1}, errors: broken, latency: held},
		"slow responses":                {disturbance: disturbance{interval: 40, microseconds: 1 << 19}, errors: held, latency: unclear},
		"pods that work past the limit": {limits: map[string]float64{judge.LatencyGuard: 10}, errors: held, latency: broken},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := judgeRun(t, c.disturbance, c.limits, c.records...)
			if errors, latency := v.Guards[0], v.Guards[1]; errors.Status != c.errors || latency.Status != c.latency {
				t.Errorf("got errors %s (%s) and latency %s (%s), want %s and %s",
					errors.Status, errors.Why, latency.Status, latency.Why, c.errors, c.latency)
			}
			row := v.Measures[0].Periods[2]
			if got := v.Requests; got.Sent != 660 || got.Failed != c.failed || row.ScheduledRequests != got.Sent || row.Failed != got.Failed {
				t.Errorf("got the count %+v and the row %+v, want %d of 660 in both", got, row, c.failed)
			}
		})
	}
}

func TestGuardsOnRealPodsDiscountOnlyStalls(t *testing.T) {
	t.Parallel()
	const held, broken, unclear = judge.StatusHeld, judge.StatusBroken, judge.Inconclusive
	const late, slow = 30 * time.Millisecond, 1 << 19
	const overloaded, timedOut = recording.CauseOverloaded, recording.CauseTimedOut
	for name, c := range map[string]struct {
		disturbance
		errors, latency judge.Status
	}{
		"a slow pod":                   {disturbance{interval: 40, repeats: 3, microseconds: slow}, held, broken},
		"a stall":                      {disturbance{interval: 40, repeats: 3, microseconds: slow, late: late}, held, held},
		"a slow pod on a busy machine": {disturbance{interval: 30, repeats: 20, microseconds: slow, late: late}, held, unclear},
		"rejections after a stall":     {disturbance{interval: 40, repeats: 3, microseconds: slow, late: late, failed: 5, cause: overloaded}, held, held},
		"rejections by a slow pod":     {disturbance{interval: 40, microseconds: slow, failed: 5, cause: overloaded}, broken, broken},
		"overload on a busy machine":   {disturbance{interval: 40, repeats: 20, microseconds: 1 << 18, late: late, failed: 8, cause: overloaded}, broken, held},
		"timeouts on a busy machine":   {disturbance{interval: 40, late: late, failed: 5, cause: timedOut}, broken, held},
		"refusals in a stall":          {disturbance{interval: 40, microseconds: slow, late: late, failed: 5, cause: recording.CauseRefused}, broken, held},
		"a second without any result":  {disturbance{interval: 40, repeats: 10, late: 600 * time.Millisecond, failed: 10, cause: timedOut}, unclear, held},
	} {
		var p judge.Prediction
		host := trafficcheck.SharedHost{Client: driver.HTTPClient, Window: series.Window{FirstStep: "1 update", LastStep: "1 update"}, WorkPerRequest: work}
		errors, latency := requests.Add(&p, requests.Options{Measure: trafficcheck.Measure{Client: host.Client}, Window: host.Window, ErrorLimit: 1})
		host.DiscountStalls(p.SeriesDefinitions, errors, latency)
		if got := judgePrediction(t, p, c.disturbance).Guards; got[0].Status != c.errors || got[1].Status != c.latency {
			t.Errorf("%s: got %+v, want errors %s and latency %s", name, got, c.errors, c.latency)
		}
	}
}

func TestNotesStateTheAssumptions(t *testing.T) {
	t.Parallel()
	for want, run := range map[string]requests.Proxied{
		"stops accepting requests at once, and finishes": {},
		"keeps serving for 5 s, and drops": {
			RequestSettings: scenario.RequestSettings{PreStop: new(5 * time.Second), Shutdown: driver.OnTermExit}},
		"ingress-nginx":                      {Route: routers.NGINX},
		"the count does not cover that move": {CreatesWorkload: true},
	} {
		var p judge.Prediction
		run.UsesTraefik = true
		run.AddTo(&p, nil)
		if got := strings.Join(p.Notes, "\n"); !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
