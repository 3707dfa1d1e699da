package istiodcost

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/model/istiod/memmodel"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/scenariotest"
)

func params(change func(*Params)) *Params {
	p := Scenario.Defaults()
	change(p)
	return p
}

func TestPredictionUsesOnlyDefinedSeries(t *testing.T) {
	t.Parallel()
	for name, p := range map[string]*Params{
		"defaults":      params(func(*Params) {}),
		"no endpoints":  params(func(p *Params) { p.Endpoints = 0 }),
		"own namespace": params(func(p *Params) { p.ServiceVisibility = ScopeNamespace }),
		"held back":     params(func(p *Params) { p.MemoryLimitMiB = 512 }),
	} {
		key, err := Scenario.Predict(p, scenario.PredictionInput{})
		if err != nil {
			t.Fatal(err)
		}
		scenariotest.CheckSeriesDefined(t, name, key)
		scenariotest.CheckWellFormed(t, name, key)
	}
}

func TestLoadCountsVisibleEndpoints(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		p        *Params
		services int
		want     memmodel.Load
	}{
		"all of it": {params(func(*Params) {}), 200, memmodel.Load{Connections: 200, Endpoints: 2000, EndpointsPerProxy: 2000}},
		"its own namespace": {params(func(p *Params) { p.ServiceVisibility = ScopeNamespace }), 200,
			memmodel.Load{Connections: 200, Endpoints: 2000, EndpointsPerProxy: 200}},
		"one service more in it": {params(func(p *Params) {
			p.ServiceVisibility, p.Endpoints = ScopeNamespace, 2005
		}), 201, memmodel.Load{Connections: 200, Endpoints: 2005, EndpointsPerProxy: 205}},
		"nothing": {params(func(p *Params) { p.ServiceVisibility, p.Endpoints = ScopeNamespace, 0 }), 0, memmodel.Load{Connections: 200}},
		"fewer services than namespaces": {params(func(p *Params) { p.ServiceVisibility, p.Endpoints = ScopeNamespace, 50 }),
			5, memmodel.Load{Connections: 200, Endpoints: 50, EndpointsPerProxy: 10}},
		"one service of all its endpoint": {params(func(p *Params) { p.EndpointsPerService, p.Endpoints = 1000, 1000 }),
			1, memmodel.Load{Connections: 200, Endpoints: 1000, EndpointsPerProxy: 1000}},
	} {
		if got := c.p.load(); got != c.want || c.p.services() != c.services {
			t.Errorf("%s: %+v with %d services, want %+v with %d", name, got, c.p.services(), c.want, c.services)
		}
	}
}

func TestInvalidParametersAreRejected(t *testing.T) {
	t.Parallel()
	if err := Scenario.Check(params(func(*Params) {}), nil); err != nil {
		t.Error(err)
	}
	err := Scenario.Check(params(func(p *Params) { p.ServiceVisibility, p.Namespaces = ScopeNamespace, 1 }), nil)
	if err == nil || !strings.Contains(err.Error(), "scope") {
		t.Errorf("error %v", err)
	}
}

func TestMemoryGuardLimit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		p      *Params
		limits map[string]float64
		want   float64
	}{
		"what the chart asks for": {params(func(*Params) {}), nil, 2147.483648},
		"the parameter's":         {params(func(p *Params) { p.MemoryLimitMiB = 512 }), nil, 536.870912},
		"the drill's":             {params(func(p *Params) { p.MemoryLimitMiB = 512 }), map[string]float64{MemoryGuard: 300}, 300},
	} {
		key, err := Scenario.Predict(c.p, scenario.PredictionInput{Guards: c.limits})
		if err != nil {
			t.Fatal(err)
		}
		if got := key.Guards[0].Limit; got != c.want {
			t.Errorf("%s: %g MB, want %g", name, got, c.want)
		}
	}
}

// The formula gives 653 MB for this load, and a real run needed 1,043 MB.
func TestALimitWithinTheErrorOfTheFormulaIsNotPredictedSafe(t *testing.T) {
	t.Parallel()
	p := params(func(p *Params) { p.Connections, p.Endpoints, p.ServiceVisibility = 400, 8000, ScopeNamespace })
	for _, c := range []struct {
		limit                 float64
		isPredicted, isUnsafe bool
	}{{500, true, true}, {1000, false, false}, {1500, true, false}} {
		got, err := Scenario.Predict(p, scenario.PredictionInput{Guards: map[string]float64{MemoryGuard: c.limit}})
		if err != nil {
			t.Fatal(err)
		}
		isExplained := strings.Contains(strings.Join(got.Notes, " "), "only a run can check")
		if g := got.Guards[0]; (g.PredictedWorst != nil) != c.isPredicted || g.IsPredictedUnsafe() != c.isUnsafe || isExplained == c.isPredicted {
			t.Errorf("limit %g MB: predicted %t, unsafe %t, notes %q", c.limit, g.PredictedWorst != nil, g.IsPredictedUnsafe(), got.Notes)
		}
	}
}

func TestIsUnconstrained(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		p    *Params
		want bool
	}{
		"defaults":            {params(func(*Params) {}), true},
		"its own requests":    {params(func(p *Params) { p.RequestLimit = 0 }), false},
		"a limit on memory":   {params(func(p *Params) { p.MemoryLimitMiB = 1024 }), false},
		"a limit on requests": {params(func(p *Params) { p.RequestLimit = 100 }), false},
	} {
		if got := c.p.isUnconstrained(); got != c.want {
			t.Errorf("%s: unhindered %t", name, got)
		}
	}
}

func TestTheExpectedTimeGrowsWithTheLoad(t *testing.T) {
	t.Parallel()
	small, large := params(func(p *Params) { p.Connections = 50 }), params(func(p *Params) { p.Connections = 400; p.Endpoints = 8000 })
	if a, b := Scenario.ExpectedDuration(small), Scenario.ExpectedDuration(large); a <= 0 ||
		b < a+large.rampTime()-small.rampTime() {
		t.Errorf("%s and %s", a, b)
	}
	if !slices.Contains(Scenario.RequiredCapabilities(small), "processes") {
		t.Error("it does not need processes")
	}
}
