package istiod_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/cpumodel"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recordingtest"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/scenariotest"
	"reckon.dev/reckon/scenarios/istiod/connections"
	"reckon.dev/reckon/scenarios/istiod/istiodthrottle"
)

func params(change func(p *istiodthrottle.Params)) *istiodthrottle.Params {
	p := istiodthrottle.Scenario.Defaults()
	change(p)
	return p
}

func predict(t testing.TB, p *istiodthrottle.Params, provider string) judge.Prediction {
	t.Helper()
	out, err := istiodthrottle.Scenario.Predict(p, scenario.PredictionInput{Capabilities: cluster.CapabilitiesOf(provider)})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func TestPredictionUsesDefinedSeriesAndCitesSources(t *testing.T) {
	t.Parallel()
	for _, cpu := range []cpumodel.Limit{300, 600, 1000, 1500, 2000, 16000} {
		for _, procs := range []string{istiodthrottle.GOMAXPROCSFromChart, istiodthrottle.GOMAXPROCSFromRuntime} {
			for _, provider := range cluster.Providers() {
				name := fmt.Sprintf("%s, %s, %s", cpu, procs, provider)
				p := predict(t, params(func(p *istiodthrottle.Params) { p.CPULimit, p.GOMAXPROCSSource = cpu, procs }), provider)
				for _, s := range p.ComputeExtraSeries(scenariotest.EmptySeries(t, p.SeriesDefinitions)) {
					if len(s.Points) > 0 {
						t.Errorf("%s: %s has points without a sample", name, s.Name)
					}
				}
				computed := computedNames(p)
				p.Guards, p.Chart.Panels = nil, slices.DeleteFunc(p.Chart.Panels, func(panel judge.Panel) bool {
					return slices.Contains(computed, panel.Lines[0].Series)
				})
				scenariotest.CheckSeriesDefined(t, name, p)
				scenariotest.CheckWellFormed(t, name, p)
			}
		}
	}
}

// computedNames returns the names of the computed series, which exist even for an empty recording.
func computedNames(p judge.Prediction) []string {
	var out []string
	for _, s := range p.ComputeExtraSeries(&series.Set{}) {
		out = append(out, s.Name)
	}
	return out
}

func TestParametersThatCannotBeMeasuredAreRefused(t *testing.T) {
	t.Parallel()
	for want, change := range map[string]func(p *istiodthrottle.Params){
		"cpu: the CPU limit 200m is outside the range of 300m to 16":                       func(p *istiodthrottle.Params) { p.CPULimit = 200 },
		"cpu: the CPU limit 17 is outside the range of 300m to 16":                         func(p *istiodthrottle.Params) { p.CPULimit = 17000 },
		"connections: 90 proxies are too few":                                              func(p *istiodthrottle.Params) { p.Connections = 90 },
		"every: the interval between configuration changes (100ms) must be at least 200ms": func(p *istiodthrottle.Params) { p.PushInterval = scenario.Duration(100 * time.Millisecond) },
		"push: the duration of the configuration pushes (3s) must be at least 5s":          func(p *istiodthrottle.Params) { p.PushDuration = scenario.Duration(3 * time.Second) },
		"push: the duration of the configuration pushes (10s) must be at least 20s": func(p *istiodthrottle.Params) {
			p.PushDuration, p.PushInterval = scenario.Duration(10*time.Second), scenario.Duration(20*time.Second)
		},
	} {
		if err := istiodthrottle.Scenario.Check(params(change), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
	if err := istiodthrottle.Scenario.Check(params(func(*istiodthrottle.Params) {}), nil); err != nil {
		t.Error(err)
	}
}

// fakeRun builds a synthetic recording of an istiod with a 600m limit. By default, each second's
// push uses 200 ms of CPU and is throttled in three of eight periods.
type fakeRun struct {
	facts   []recording.Record
	procs   float64
	rate    time.Duration // between two admissions
	cpus    float64
	perPush counts
}

type counts struct {
	use, lost          time.Duration
	periods, throttled int64
}

func typicalRun() *fakeRun {
	return &fakeRun{procs: 1, rate: 50 * time.Millisecond, cpus: 2, perPush: counts{200 * time.Millisecond, 120 * time.Millisecond, 8, 3}}
}

const (
	proxies       = 150
	connectBegin  = 5 * time.Second
	quietBegin    = 15 * time.Second
	pushBegin     = 25 * time.Second
	pushEnd       = 55 * time.Second
	readingsEvery = 100 * time.Millisecond
)

func (tp *fakeRun) add(at time.Duration, f recording.Record) {
	f.ReceivedNS = int64(at)
	tp.facts = append(tp.facts, f)
}

func (tp *fakeRun) sample(at time.Duration, name string, value float64, labels map[string]string) {
	tp.add(at, recording.Record{Sample: &recording.Sample{Series: name, Value: value, Labels: labels}})
}

func (tp *fakeRun) step(name string, from, to time.Duration) {
	tp.add(from, recording.Record{Step: &recording.StepEvent{Name: name, Phase: "begin"}})
	tp.add(to, recording.Record{Step: &recording.StepEvent{Name: name, Phase: "end"}})
}

func (tp *fakeRun) recording() []recording.Record {
	tp.sample(time.Second, recording.MachineCPUsMetric, tp.cpus, nil)
	tp.sample(2*time.Second, "go_sched_gomaxprocs_threads", tp.procs, nil)
	tp.step(connections.StepConnectProxies, connectBegin, quietBegin-time.Millisecond)
	tp.step(istiodthrottle.StepQuietPeriod, quietBegin, pushBegin-time.Millisecond)
	tp.step(istiodthrottle.StepPush, pushBegin, pushEnd)
	f := recordingtest.NewConnectionEvents().AddReplicaEvent(time.Second, recording.ReplicaReady, "istiod-0")
	for i := range proxies {
		proxy := fmt.Sprintf("p%03d", i)
		f.StartProxies(connectBegin, proxy)
		f.Connect(connectBegin+time.Duration(i)*tp.rate, "istiod-0", proxy)
	}
	tp.facts = append(tp.facts, f.Records...)
	var now counts
	for at := quietBegin; at <= pushEnd; at += readingsEvery {
		now.use += 10 * time.Microsecond // readiness probes
		if at > pushBegin && (at-pushBegin)%time.Second == 300*time.Millisecond {
			now.use += tp.perPush.use
			now.lost += tp.perPush.lost
			now.periods += tp.perPush.periods
			now.throttled += tp.perPush.throttled
		}
		if at < pushBegin && at%time.Second == 0 {
			now.periods++
			now.use += time.Millisecond
		}
		tp.cpu(at, now)
	}
	slices.SortStableFunc(tp.facts, func(a, b recording.Record) int { return int(a.ReceivedNS - b.ReceivedNS) })
	return tp.facts
}

func (tp *fakeRun) cpu(at time.Duration, c counts) {
	labels := map[string]string{recording.ContainerLabel: recording.IstiodContainer}
	tp.sample(at, recording.CPUPeriodsMetric, float64(c.periods), labels)
	tp.sample(at, recording.CPUThrottledPeriodsMetric, float64(c.throttled), labels)
	tp.sample(at, recording.CPUThrottledSecondsMetric, c.lost.Seconds(), labels)
	tp.sample(at, recording.CPUUsageSecondsMetric, c.use.Seconds(), labels)
}

func verdict(t *testing.T, p *istiodthrottle.Params, facts []recording.Record) judge.Verdict {
	t.Helper()
	prediction := predict(t, p, cluster.ProviderEmbedded)
	set, err := series.Read(recordingtest.NewReader(t, time.Minute, facts...), prediction.SeriesDefinitions)
	if err != nil {
		t.Fatal(err)
	}
	for _, computed := range prediction.ComputeExtraSeries(set) {
		set.Add(computed)
	}
	v, err := judge.Judge(recording.Header{}, prediction, set, judge.Gate{Guards: "report"})
	if err != nil {
		t.Fatal(err)
	}
	return v
}

func claim(t *testing.T, v judge.Verdict, id string) judge.ClaimResult {
	t.Helper()
	i := slices.IndexFunc(v.Claims, func(c judge.ClaimResult) bool { return c.ID == id })
	if i < 0 {
		t.Fatalf("no claim %s", id)
	}
	return v.Claims[i]
}

func TestThrottlingIsReported(t *testing.T) {
	t.Parallel()
	v := verdict(t, params(func(*istiodthrottle.Params) {}), typicalRun().recording())
	if v.Outcome != judge.Pass {
		t.Fatalf("%s: %q", v.Outcome, v.Reasons)
	}
	got := map[string]string{}
	for _, row := range claim(t, v, "throttled").Detail.Rows {
		got[row[0]] = row[1] + " | " + row[2]
	}
	for name, want := range map[string]string{
		"cores used, mean":                     "0.001 | 0.200",
		"mean use / limit":                     "0 % | 33 %",
		"cores used, peak over 100 ms":         "0.010 | 2.000",
		"active CFS periods per second, of 10": "0.9 | 8.0",
		"throttled share of active periods":    "0.0 % | 37.5 %",
		"throttled share of all periods":       "0.0 % | 30.0 %",
		"throttled time per throttled period":  "- | 40.0 ms",
	} {
		if got[name] != want {
			t.Errorf("%s: %s, want %s", name, got[name], want)
		}
	}
	if g := v.Guards[0]; g.Status != judge.StatusBroken || *g.Worst != 37.5 {
		t.Errorf("guard: %+v", g)
	}
}

func TestAnIstiodThatIsNotAsPredictedBreaksOneClaim(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(tp *fakeRun)
		claim  string
	}{
		"GOMAXPROCS of a machine without a limit":  {func(tp *fakeRun) { tp.procs = 2 }, "gomaxprocs"},
		"the admissions of two processors":         {func(tp *fakeRun) { tp.rate = 40 * time.Millisecond }, "admissions"},
		"admissions at a lower rate":               {func(tp *fakeRun) { tp.rate = 60 * time.Millisecond }, "admissions"},
		"no limit is enforced":                     {func(tp *fakeRun) { tp.perPush = counts{use: 200 * time.Millisecond} }, "in-force"},
		"periods of 50 ms":                         {func(tp *fakeRun) { tp.perPush.periods = 20 }, "in-force"},
		"more is used than the limit":              {func(tp *fakeRun) { tp.perPush.use = 800 * time.Millisecond }, "capped"},
		"more is throttled than was used":          {func(tp *fakeRun) { tp.perPush.throttled = 5 }, "throttled"},
		"more time is lost than periods throttled": {func(tp *fakeRun) { tp.perPush.lost = 700 * time.Millisecond }, "throttled"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tp := typicalRun()
			c.change(tp)
			v := verdict(t, params(func(*istiodthrottle.Params) {}), tp.recording())
			for _, got := range v.Claims {
				want := judge.StatusHeld
				if got.ID == c.claim {
					want = judge.StatusBroken
				}
				if got.Status != want {
					t.Errorf("claim %s is %s: %s %s", got.ID, got.Status, got.Observed, got.Why)
				}
			}
		})
	}
}

// For a 600m limit the Go runtime sets GOMAXPROCS to 2, where the chart sets 1.
func TestGoRuntimeSetsTwoProcs(t *testing.T) {
	t.Parallel()
	tp := typicalRun()
	tp.procs, tp.rate = 2, 40*time.Millisecond
	v := verdict(t, params(func(p *istiodthrottle.Params) { p.GOMAXPROCSSource = istiodthrottle.GOMAXPROCSFromRuntime }), tp.recording())
	if v.Outcome != judge.Pass {
		t.Errorf("%s: %q", v.Outcome, v.Reasons)
	}
}

func TestThrottleMissingDataIsInconclusive(t *testing.T) {
	t.Parallel()
	without := func(series string) func(facts []recording.Record) []recording.Record {
		return func(facts []recording.Record) []recording.Record {
			return slices.DeleteFunc(facts, func(f recording.Record) bool { return f.Sample != nil && f.Sample.Series == series })
		}
	}
	for name, c := range map[string]struct {
		change func(facts []recording.Record) []recording.Record
		claim  string
	}{
		"the machine's CPUs":  {without(recording.MachineCPUsMetric), "throttled"},
		"GOMAXPROCS":          {without("go_sched_gomaxprocs_threads"), "gomaxprocs"},
		"the kernel's counts": {without(recording.CPUPeriodsMetric), "in-force"},
		"whose counts they are": {func(facts []recording.Record) []recording.Record {
			tp := &fakeRun{facts: facts}
			tp.cpu(40*time.Second+readingsEvery/2, counts{})
			return tp.facts
		}, "capped"},
		"when the proxies were admitted": {func(facts []recording.Record) []recording.Record {
			return append(facts, recording.Record{ReceivedNS: int64(10 * time.Second),
				LateTick: &recording.LateSamplerTick{Sampler: recording.SimulatedProxiesSampler, DelayNS: int64(time.Second)}})
		}, "admissions"},
		"whether all were admitted": {func(facts []recording.Record) []recording.Record {
			return slices.DeleteFunc(facts, func(f recording.Record) bool { return f.Connection != nil && f.Connection.Proxy == "p000" })
		}, "admissions"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			facts := c.change(typicalRun().recording())
			slices.SortStableFunc(facts, func(a, b recording.Record) int { return int(a.ReceivedNS - b.ReceivedNS) })
			v := verdict(t, params(func(*istiodthrottle.Params) {}), facts)
			if got := claim(t, v, c.claim); got.Status != judge.Inconclusive || v.Outcome != judge.OutcomeInconclusive {
				t.Errorf("claim %s is %s (%s): %q", c.claim, got.Status, got.Why, v.Reasons)
			}
		})
	}
}
