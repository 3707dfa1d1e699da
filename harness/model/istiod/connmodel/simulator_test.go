package connmodel

import (
	"math"
	"slices"
	"strings"
	"testing"
	"time"
)

// squares returns the mean squared CoV over the runs and its standard error. The closed formulas
// give this value exactly, because the counts are multinomial.
func squares(b *Bands, reading int) (mean, stderr float64) {
	values := newSample(nil, 0)
	for _, v := range b.column(CoV, reading) {
		values.Values = append(values.Values, float64(v)*float64(v))
	}
	return values.Mean(), values.StdDev() / math.Sqrt(float64(len(values.Values)))
}

// within4 checks that a mean square matches its formula within four standard errors of 1,000 runs.
func within4(t *testing.T, b *Bands, form func(time.Duration) float64) {
	t.Helper()
	for i, at := range b.Plan.ReadingTimes {
		mean, stderr := squares(b, i)
		if want := form(at) * form(at); math.Abs(mean-want) > 4*stderr+1e-6 {
			t.Errorf("squared CoV at %v is %.5g ± %.2g, the form gives %.5g", at, mean, stderr, want)
		}
	}
}

func simulate(t *testing.T, plan SimulationPlan, runs int) *Bands {
	t.Helper()
	b, err := Simulate(t.Context(), plan, runs, 7)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func TestIdlePoolStaysAtBaseline(t *testing.T) {
	for _, grace := range []time.Duration{GraceUntilServerCloses, GraceIfClosingOnGoAway} {
		plan := SimulationPlan{Connections: 400, Replicas: 8, Lifetime: ConnectionLifetime{time.Minute, grace},
			InitialDistribution: AgesInEquilibrium, ReadingTimes: ReadingTimesEvery(20*time.Second, 5*time.Minute)}
		b := simulate(t, plan, 1000)
		within4(t, b, func(time.Duration) float64 { return plan.FinalPool().BaselineCoV() })
		rate := b.StreamsOpened.Mean() / 300
		near(t, "reconnects a second", rate, plan.FinalPool().ReconnectRate(), 4*b.StreamsOpened.StdDev()/300/math.Sqrt(1000))
	}
}

func TestScaleOutMatchesFormula(t *testing.T) {
	for _, grace := range []time.Duration{GraceUntilServerCloses, GraceIfClosingOnGoAway} {
		s := ScaleOut{Connections: 300, ReplicasBefore: 3, ReplicasAfter: 6, Lifetime: ConnectionLifetime{time.Minute, grace}}
		plan := SimulationPlan{Connections: 300, Replicas: 3, Lifetime: s.Lifetime, InitialDistribution: AgesInEquilibrium,
			Events: ReplicaReadyEvents(0, 0, 0), ReadingTimes: ReadingTimesEvery(6*time.Second, 90*time.Second)}
		within4(t, simulate(t, plan, 1000), s.CoV)
	}
	grown := ScaleOut{Connections: 150, JoiningConnections: 150, ReplicasBefore: 3, ReplicasAfter: 6, Lifetime: waiting(time.Minute)}
	plan := SimulationPlan{Connections: 150, Replicas: 3, Lifetime: grown.Lifetime, InitialDistribution: AgesInEquilibrium,
		Events:       append(ReplicaReadyEvents(0, 0, 0), ConnectionArrivalEvents(150, 0, 0)...),
		ReadingTimes: ReadingTimesEvery(6*time.Second, 60*time.Second)}
	within4(t, simulate(t, plan, 1000), grown.CoV)
}

func TestMassLossMatchesFormula(t *testing.T) {
	m := MassReplicaLoss{Connections: 400, Replicas: 8, LostReplicas: 6, Replacements: 6, ReadyAfter: 15 * time.Second,
		Lifetime: waiting(time.Minute)}
	plan := SimulationPlan{
		Connections: 400, Replicas: 8, Lifetime: m.Lifetime, InitialDistribution: AgesInEquilibrium,
		Events: append(ReplicaLeaveEvents(0, AbruptDeparture(), FirstReplicaNumbers(6)...),
			ReplicaReadyEvents(slices.Repeat([]time.Duration{15 * time.Second}, 6)...)...),
		ReadingTimes: EvenlySpacedTimes(12, 20*time.Second, 77*time.Second),
	}
	b := simulate(t, plan, 1000)
	within4(t, b, m.CoV)
	if hi, ok := b.SecondsToLastReconnect.Quantile(1); !ok || hi != 0 {
		t.Errorf("orphans wait until %g s without a limit and a gap", hi)
	}
}

func TestReconnectWaveRepeats(t *testing.T) {
	m := MassReplicaLoss{Connections: 400, Replicas: 8, LostReplicas: 6, Replacements: 6, ReadyAfter: 15 * time.Second,
		Lifetime: waiting(time.Minute)}
	plan := referencePlans()["mass-loss-no-limit"]
	plan.MaxReconnectDelay, plan.ReadingTimes = 0, []time.Duration{at(2), at(64), at(65), at(77), at(130), at(154)}
	rates := simulate(t, plan, 1000).BandsOverTime(MetricConnectRate)
	// The formulas give the wave plus the survivors' connections. The second wave is the first
	// convolved with the jitter, so it lies within twice the bounds.
	near(t, "dead time", rates[1].Mean, m.BackgroundReconnectRate(), 0.1)
	near(t, "first wave", rates[3].Mean, m.FirstWaveReconnectRate()+m.BackgroundReconnectRate(), 0.6)
	if second := rates[5].Mean; second < 2*m.FinalPool().ReconnectRate() || second > rates[3].Mean {
		t.Errorf("second wave of %g a second after %g, in equilibrium %g", second, rates[3].Mean, m.FinalPool().ReconnectRate())
	}
}

func TestDetectionDelayAfterReplicaLoss(t *testing.T) {
	for _, c := range []struct {
		name        string
		how         ReplicaDeparture
		grace       time.Duration
		least, most float64 // bounds of the outages, in seconds
	}{
		{"a cut is noticed at once", AbruptDeparture(), GraceUntilServerCloses, 0, 0.5},
		{"a drained replica holds those that wait for the cut", GracefulDeparture(10 * time.Second), GraceUntilServerCloses, 0, 10.5},
		{"and not those that close on GOAWAY", GracefulDeparture(10 * time.Second), GraceIfClosingOnGoAway, 0, 0.5},
		{"silence is noticed by keepalive", SilentDeparture(30*time.Second, 40*time.Second), GraceUntilServerCloses, 30, 40.5},
	} {
		t.Run(c.name, func(t *testing.T) {
			s, err := NewSimulator(SimulationPlan{
				Connections: 200, Replicas: 4, Lifetime: ConnectionLifetime{time.Minute, c.grace}, InitialDistribution: AgesInEquilibrium,
				MaxReconnectDelay: EnvoyMaxReconnectDelay,
				Events:            ReplicaLeaveEvents(5*time.Second, c.how, 1), ReadingTimes: ReadingTimesEvery(time.Second, time.Minute),
			})
			if err != nil {
				t.Fatal(err)
			}
			var path SimulatedRun
			s.Run(1, &path)
			if len(path.OutageSeconds) < 20 || path.StillDisconnected > 0 {
				t.Fatalf("%d orphans served again, %d not", len(path.OutageSeconds), path.StillDisconnected)
			}
			if lo, hi := slices.Min(path.OutageSeconds), slices.Max(path.OutageSeconds); lo < c.least || hi > c.most || hi < c.most-1 {
				t.Errorf("outages from %.2f to %.2f s, want %g to %g", lo, hi, c.least, c.most)
			}
			last, ok := path.LastReconnectAt()
			if !ok || math.Abs(last.Seconds()-5-slices.Max(path.OutageSeconds)) > 1e-6 {
				t.Errorf("last orphan at %v, %v", last, ok)
			}
			if hanging := path.Readings[6].OnDepartedReplicas; (hanging > 0) != (c.most > 1) {
				t.Errorf("%d connections hang a second later", hanging)
			}
		})
	}
}

func TestTimeToRebalance(t *testing.T) {
	plan := referencePlans()["mass-loss-no-limit"]
	plan.ReadingTimes = ReadingTimesEvery(time.Second, 2*time.Minute)
	b := simulate(t, plan, 300)
	// Earlier simulations gave 76, 77 and 78 s, and a real run 78 s.
	for p, want := range map[float64]float64{0.1: 76, 0.5: 77, 0.9: 78} {
		got, ok := b.SecondsToRebalance.Quantile(p)
		near(t, "even again", got, want, 1)
		if !ok {
			t.Error("never even")
		}
	}
	plan.Lifetime = ConnectionLifetime{}
	b = simulate(t, plan, 100)
	if b.SecondsToRebalance.RunsWithoutValue != 100 {
		t.Errorf("%d of 100 fleets that nothing moves are even again", 100-b.SecondsToRebalance.RunsWithoutValue)
	}
	if _, ok := b.SecondsToRebalance.Quantile(0.5); ok {
		t.Error("a quantile of nothing")
	}
	var short SimulatedRun
	plan.Events, plan.ReadingTimes = nil, ReadingTimesEvery(time.Second, 3*time.Second)
	s, err := NewSimulator(plan)
	if err != nil {
		t.Fatal(err)
	}
	s.Run(1, &short)
	if _, ok := short.RebalancedAt(); ok {
		t.Error("four readings are five in a row")
	}
}

func TestNoReadyReplicaIsNotBalanced(t *testing.T) {
	s, err := NewSimulator(SimulationPlan{
		Connections: 50, Replicas: 2, Lifetime: waiting(time.Minute), InitialDistribution: AgesInEquilibrium, RequestLimit: 20,
		Events: ReplicaLeaveEvents(10*time.Second, AbruptDeparture(), 0, 1), ReadingTimes: ReadingTimesEvery(time.Second, time.Minute),
	})
	if err != nil {
		t.Fatal(err)
	}
	var path SimulatedRun
	s.Run(1, &path)
	last := path.Readings[60]
	if last.ReadyReplicas != 0 || last.Connected != 0 || last.CoV != 0 || last.WaitingToReconnect != 50 || path.StillDisconnected == 0 {
		t.Errorf("%+v, %d unserved", last, path.StillDisconnected)
	}
	if _, ok := path.RebalancedAt(); ok {
		t.Error("no run rebalanced")
	}
	if _, ok := path.LastReconnectAt(); ok {
		t.Error("no proxy reconnected")
	}
}

func TestARestartMovesEverythingAtOnce(t *testing.T) {
	for _, c := range []struct{ batch, events int }{{8, 16}, {2, 16}, {3, 16}} {
		plan := SimulationPlan{
			Connections: 400, Replicas: 8, Lifetime: waiting(15 * time.Minute), InitialDistribution: AgesInEquilibrium,
			MaxReconnectDelay: EnvoyMaxReconnectDelay,
			Events:            RollingRestart{Replicas: 8, BatchSize: c.batch, ReadyAfter: 10 * time.Second, Departure: AbruptDeparture()}.Events(),
			ReadingTimes:      ReadingTimesEvery(time.Second, 2*time.Minute),
		}
		if len(plan.Events) != c.events || plan.FinalPool().Replicas != 8 {
			t.Fatalf("batches of %d: %d events, %d replicas", c.batch, len(plan.Events), plan.FinalPool().Replicas)
		}
		s, err := NewSimulator(plan)
		if err != nil {
			t.Fatal(err)
		}
		var path SimulatedRun
		s.Run(1, &path)
		for _, r := range path.Readings {
			if r.ReadyReplicas != 8 {
				t.Fatalf("%d Ready at %v", r.ReadyReplicas, r.At)
			}
		}
		if len(path.OutageSeconds) < 400 || path.StillDisconnected > 0 {
			t.Errorf("batches of %d: %d outages of 400 connections, %d unserved", c.batch, len(path.OutageSeconds), path.StillDisconnected)
		}
	}
	if (RollingRestart{Replicas: 3}).Events() != nil {
		t.Error("batches of none")
	}
}

func TestPlansThatAreRefused(t *testing.T) {
	good := SimulationPlan{Connections: 10, Replicas: 2, Lifetime: waiting(time.Minute), InitialDistribution: AgesInEquilibrium,
		ReadingTimes: ReadingTimesEvery(time.Second, time.Minute)}
	if _, err := NewSimulator(good); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		change func(*SimulationPlan)
		want   string
	}{
		{func(p *SimulationPlan) { p.Connections = -1 }, "0 or more"},
		{func(p *SimulationPlan) { p.Replicas = 0 }, "need at least one replica"},
		{func(p *SimulationPlan) { p.Connections = 1 << 25 }, "exceed the maximum"},
		{func(p *SimulationPlan) { p.Lifetime.MaxConnectionAge = time.Millisecond }, "at least 1s"},
		{func(p *SimulationPlan) { p.InitialDistribution = "slow" }, "unknown initial distribution"},
		{func(p *SimulationPlan) { p.RequestLimit = math.NaN() }, "request limit"},
		{func(p *SimulationPlan) { p.RequestLimit = -1 }, "request limit"},
		{func(p *SimulationPlan) { p.MaxReconnectDelay = -1 }, "reconnect delay"},
		{func(p *SimulationPlan) { p.BackOff = BackOff{Cap: time.Second} }, "backoff"},
		{func(p *SimulationPlan) { p.BackOff = BackOff{Base: 2, Cap: 1} }, "backoff"},
		{func(p *SimulationPlan) { p.ReadingTimes = nil }, "no sample times"},
		{func(p *SimulationPlan) { p.ReadingTimes = []time.Duration{2, 1} }, "order"},
		{func(p *SimulationPlan) { p.Events = ReplicaLeaveEvents(1, AbruptDeparture(), 2) }, "only replicas 0 to 1"},
		{func(p *SimulationPlan) {
			p.Events = append(ReplicaLeaveEvents(1, AbruptDeparture(), 2), ReplicaReadyEvents(2)...)
		}, "only replicas 0 to 1"},
		{func(p *SimulationPlan) { p.Events = ReplicaLeaveEvents(1, AbruptDeparture(), 1, 1) }, "already left"},
		{func(p *SimulationPlan) { p.Events = ReplicaLeaveEvents(-1, AbruptDeparture(), 1) }, "invalid event time"},
		{func(p *SimulationPlan) { p.Events = ReplicaLeaveEvents(1, SilentDeparture(40, 30), 1) }, "invalid detection delay"},
		{func(p *SimulationPlan) {
			p.Events = ReplicaLeaveEvents(1, ReplicaDeparture{MinNoticeDelay: 2, MaxNoticeDelay: 2, StopsRespondingAfter: TimeRange{1, 3}}, 1)
		}, "before its connections end"},
		{func(p *SimulationPlan) {
			p.Events = ReplicaLeaveEvents(1, ReplicaDeparture{StopsRespondingAfter: TimeRange{3, 1}}, 1)
		}, "must be in order"},
		{func(p *SimulationPlan) {
			p.RoutingRules = []KubeProxyEndpoints{{EffectiveFrom: TimeRange{1, 1}, Replicas: FirstReplicaNumbers(2)}}
		}, "must start at 0"},
		{func(p *SimulationPlan) { p.RoutingRules = []KubeProxyEndpoints{{}} }, "name no replica"},
		{func(p *SimulationPlan) {
			p.RoutingRules = []KubeProxyEndpoints{{Replicas: FirstReplicaNumbers(2)}, {EffectiveFrom: TimeRange{2, 1}}}
		}, "out of order"},
		{func(p *SimulationPlan) {
			p.RoutingRules = []KubeProxyEndpoints{{Replicas: FirstReplicaNumbers(2)}, {EffectiveFrom: TimeRange{1, 3}},
				{EffectiveFrom: TimeRange{2, 2}}}
		}, "out of order"},
		{func(p *SimulationPlan) { p.RoutingRules = []KubeProxyEndpoints{{Replicas: FirstReplicaNumbers(3)}} }, "not Ready yet"},
		{func(p *SimulationPlan) {
			p.Events, p.RoutingRules = ReplicaReadyEvents(2),
				[]KubeProxyEndpoints{{Replicas: FirstReplicaNumbers(2)}, {EffectiveFrom: TimeRange{1, 3}, Replicas: FirstReplicaNumbers(3)}}
		}, "not Ready yet"},
		{func(p *SimulationPlan) { p.Events = []Event{{Kind: ConnectionsArrive, Connections: -1}} }, "invalid number of new connections"},
		{func(p *SimulationPlan) { p.Events = []Event{{Kind: "sleeps"}} }, "unknown event"},
	} {
		plan := good
		c.change(&plan)
		if _, err := NewSimulator(plan); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("error %v, want one with %q", err, c.want)
		}
	}
	good.Events = append(ReplicaReadyEvents(1), ReplicaLeaveEvents(2, AbruptDeparture(), 2)...)
	good.RoutingRules = []KubeProxyEndpoints{{Replicas: FirstReplicaNumbers(2)},
		{EffectiveFrom: TimeRange{2, 3}, Replicas: FirstReplicaNumbers(3)}, {EffectiveFrom: TimeRange{3, 3}}}
	if err := good.Validate(); err != nil {
		t.Errorf("a replica that comes and leaves: %v", err)
	}
}

func TestRunDoesNotAllocate(t *testing.T) {
	s, err := NewSimulator(incidentPlan(time.Minute, 2*time.Minute))
	if err != nil {
		t.Fatal(err)
	}
	var path SimulatedRun
	s.Run(1, &path)
	if n := testing.AllocsPerRun(5, func() { s.Run(1, &path) }); n != 0 {
		t.Errorf("%g allocations in a run", n)
	}
}

// A successful connection resets the back-off, even after many rejections.
func TestBackOffBeginsAnew(t *testing.T) {
	b := simulate(t, SimulationPlan{
		Connections: 60, Replicas: 1, InitialDistribution: AgesInEquilibrium, RequestLimit: 5, MaxReconnectDelay: EnvoyMaxReconnectDelay,
		Events: slices.Concat(ReplicaReadyEvents(0, 200*time.Second), ReplicaLeaveEvents(0, AbruptDeparture(), 0),
			ReplicaLeaveEvents(200*time.Second, AbruptDeparture(), 1)),
		ReadingTimes: []time.Duration{at(5), at(10), at(190), at(205), at(210)},
	}, 1000)
	curve := b.BandsOverTime(MetricConnectionCount)
	if curve[2].Low != 60 {
		t.Fatalf("not all are back before the second loss: %+v", curve[2])
	}
	for i := range 2 {
		first, second := curve[i], curve[i+3]
		near(t, "connected after the second loss", second.Mean, first.Mean, 4*math.Hypot(first.StdDev, second.StdDev)/math.Sqrt(1000))
	}
}
