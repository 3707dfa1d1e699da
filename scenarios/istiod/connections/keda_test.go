package connections

import (
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/scenariotest"
)

func TestKEDAPredictionOfEachSetup(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		setup, query   string
		initial, final int
	}{
		{SetupIncident, "sum(pilot_xds)", 1, 5},
		{SetupPrescaled, "sum(pilot_xds)", 8, 8},
		{SetupShorterAge, "sum(pilot_xds)", 1, 5},
		{SetupWeightedTrigger, "sum(pilot_xds) * max(pilot_services) / 51", 1, 8},
		{SetupSidecar, "sum(pilot_xds)", 1, 5},
	} {
		p := defaultKEDAParams()
		p.Setup = c.setup
		prediction, err := KEDAScenario.AsScenario().PredictClaimsAndGuards(p, scenario.PredictionInput{})
		if err != nil {
			t.Fatal(err)
		}
		scenariotest.CheckWellFormed(t, c.setup, prediction)
		if low, high := p.finalReplicas(); p.fleet().Replicas != c.initial || low != c.final || high != c.final || p.query() != c.query {
			t.Errorf("%s: scales from %d to between %d and %d replicas on %q", c.setup, p.fleet().Replicas, low, high, p.query())
		}
		if g := prediction.Guards[0]; g.PredictedWorst != nil {
			t.Errorf("%s: predicted %.0f MB, but no formula fits this scenario", c.setup, *g.PredictedWorst)
		}
	}
}

// With 400 connections and a threshold of 95, four replicas are 5 % over their target.
func TestKEDAMayStopWithinTheToleranceOfTheHPA(t *testing.T) {
	t.Parallel()
	p := defaultKEDAParams()
	p.Threshold = 95
	if low, high := p.finalReplicas(); low != 4 || high != 5 {
		t.Errorf("%d to %d replicas, want 4 to 5", low, high)
	}
}

func TestInvalidKEDAParametersAreRejected(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(*KEDAParams){
		"505 endpoints do not fill whole Services": func(p *KEDAParams) { p.Endpoints = 505 },
		"7 endpoints do not fill whole Services":   func(p *KEDAParams) { p.AddedEndpoints = 7 },
		"KEDA cannot scale out":                    func(p *KEDAParams) { p.Replicas = p.MaxReplicas },
		"before the mesh grows; use at least 80":   func(p *KEDAParams) { p.Threshold = 79 },
		"halves the connection age": func(p *KEDAParams) {
			p.Setup, p.ConnectionAge = SetupShorterAge, scenario.Duration(19*time.Second)
		},
	} {
		p := defaultKEDAParams()
		change(p)
		if err := p.validate(nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	}
}
