package workload_test

import (
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// TestPredictLoss assumes 100 requests per second that take 20 ms each, and pods that start in 2 s.
func TestPredictLoss(t *testing.T) {
	t.Parallel()
	type deploy = workload.DeploymentParams
	type serve = workload.ServingParams
	seconds := func(n float64) scenario.Duration { return scenario.Duration(n * float64(time.Second)) }
	noSurge := func(d *deploy) { d.MaxSurge, d.MaxUnavailable = deployment.Int(0), deployment.Int(1) }
	for name, c := range map[string]struct {
		change      func(d *deploy, s *serve)
		startup     time.Duration // defaults to 2 s
		least, most int64
		outage      time.Duration
		because     string
	}{
		"drain": {func(*deploy, *serve) {}, 0, 0, 202, 0, "stops routing to it"},
		"exit":  {func(_ *deploy, s *serve) { s.SIGTERMBehavior = driver.OnTermExit }, 0, 0, 202, 0, "stops routing to it"},
		"kube-proxy has nothing to wait for after minReadySeconds": {func(d *deploy, _ *serve) { d.MinReadySeconds = 3 },
			0, 0, 102, 0, "stops routing to it"},
		"a short minReadySeconds does not cover minSyncPeriod": {func(d *deploy, _ *serve) { d.MinReadySeconds = 2 }, 0, 0, 202, 0, "stops routing to it"},
		"preStop covers stale routes": {func(_ *deploy, s *serve) { s.PreStopSleep = seconds(2) },
			0, 0, 0, 0, "no request fails"},
		"preStop covers stale routes but not requests in flight": {func(_ *deploy, s *serve) {
			s.PreStopSleep, s.SIGTERMBehavior = seconds(2), driver.OnTermExit
		}, 0, 0, 202, 0, "stops routing to it"},
		"preStop longer, and exit": {func(_ *deploy, s *serve) {
			s.PreStopSleep, s.SIGTERMBehavior = seconds(3), driver.OnTermExit
		}, 0, 0, 0, 0, "no request fails"},
		"linger as long": {func(d *deploy, _ *serve) { d.TerminationDelay = seconds(2) }, 0, 0, 0, 0, "no request fails"},
		"both together": {func(d *deploy, s *serve) {
			d.TerminationDelay, s.PreStopSleep = seconds(1), seconds(1)
		}, 0, 0, 0, 0, "no request fails"},
		"preStop that is too short":                {func(_ *deploy, s *serve) { s.PreStopSleep = seconds(1) }, 0, 0, 202, 0, "stops routing to it"},
		"requests take long":                       {func(_ *deploy, s *serve) { s.WorkPerRequest = seconds(0.4) }, 0, 0, 240, 0, "stops routing to it"},
		"four pods, one of them at a time missing": {func(d *deploy, _ *serve) { d.Replicas = 4 }, 0, 0, 269, 0, "its share of requests"},
		"four pods, none missing": {func(d *deploy, _ *serve) {
			d.Replicas, d.MaxUnavailable = 4, deployment.Int(0)
		}, 0, 0, 202, 0, "its share of requests"},

		"no surge": {func(d *deploy, _ *serve) { noSurge(d) }, 0, 100, 2402, time.Second, "the old pods' shutdown"},
		"no surge, exit": {func(d *deploy, s *serve) { noSurge(d); s.SIGTERMBehavior = driver.OnTermExit },
			0, 101, 2402, time.Second, "the old pods' shutdown"},
		"no surge, slow start": {func(d *deploy, _ *serve) { noSurge(d) }, 10 * time.Second, 900,
			3202, 9 * time.Second, "the old pods' shutdown"},
		"no surge, preStop may cover the startup": {func(d *deploy, s *serve) { noSurge(d); s.PreStopSleep = seconds(3) }, 0,
			0, 2102, 0, "the old pods' shutdown"},
		"no surge, preStop covers the startup": {func(d *deploy, s *serve) { noSurge(d); s.PreStopSleep = seconds(25) },
			0, 0, 0, 0, "the old pods' shutdown"},
		"all may be missing at once": {func(d *deploy, _ *serve) {
			d.Replicas, d.MaxUnavailable = 4, deployment.Percent(100)
		}, 0, 100, 2402, time.Second, "the old pods' shutdown"},

		"Recreate": {func(d *deploy, _ *serve) { d.Strategy = workload.Recreate }, 0, 200,
			2600, 2 * time.Second, "Recreate stops all old pods first"},
		"Recreate, exit": {func(d *deploy, s *serve) {
			d.Strategy, s.SIGTERMBehavior = workload.Recreate, driver.OnTermExit
		}, 0, 201, 2600, 2 * time.Second, "Recreate stops all old pods first"},
		"Recreate, preStop does not help": {func(d *deploy, s *serve) {
			d.Strategy, s.PreStopSleep = workload.Recreate, seconds(30)
		}, 0, 200, 2600, 2 * time.Second, "Recreate stops all old pods first"},
	} {
		d, s := workload.DefaultDeployment(1), workload.DefaultServing()
		c.change(&d, &s)
		startup := c.startup
		if startup == 0 {
			startup = 2 * time.Second
		}
		got := s.PredictRequestLoss(d, startup)
		if got.MinFailed != c.least || got.MaxFailed != c.most || got.MinOutage != c.outage {
			t.Errorf("%s: %d to %d lost, outage %s; want %d to %d, %s", name, got.MinFailed, got.MaxFailed,
				got.MinOutage, c.least, c.most, c.outage)
		}
		if !strings.Contains(got.Explanation, c.because) {
			t.Errorf("%s: %q does not say %q", name, got.Explanation, c.because)
		}
	}
}
