package connmodel

import (
	"math"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// drawPlan generates a small valid plan with random events.
func drawPlan(t *rapid.T) SimulationPlan {
	second := func(name string, maximum int) time.Duration {
		return time.Duration(rapid.IntRange(0, maximum*10).Draw(t, name)) * time.Second / 10
	}
	p := SimulationPlan{
		Connections: rapid.IntRange(0, 60).Draw(t, "connections"),
		Replicas:    rapid.IntRange(1, 6).Draw(t, "replicas"),
		Lifetime: ConnectionLifetime{rapid.SampledFrom([]time.Duration{0, 2 * time.Second, 20 * time.Second}).Draw(t, "age"),
			rapid.SampledFrom([]time.Duration{GraceIfClosingOnGoAway, GraceUntilServerCloses}).Draw(t, "grace")},
		InitialDistribution: rapid.SampledFrom([]AgeDistribution{AgesInEquilibrium, AllConnectedAtStart}).Draw(t, "start"),
		RequestLimit:        rapid.SampledFrom([]float64{0, 0.5, 3, 20}).Draw(t, "limit"),
		MaxReconnectDelay:   rapid.SampledFrom([]time.Duration{0, EnvoyMaxReconnectDelay}).Draw(t, "gap"),
		ReadingTimes:        ReadingTimesEvery(time.Second, time.Minute),
	}
	hows := []ReplicaDeparture{
		AbruptDeparture(), GracefulDeparture(10 * time.Second), SilentDeparture(30*time.Second, 40*time.Second),
		{MinNoticeDelay: time.Second, MaxNoticeDelay: 1200 * time.Millisecond,
			StopsRespondingAfter: TimeRange{1500 * time.Millisecond, 2 * time.Second}},
	}
	for r := range p.Replicas {
		if rapid.Bool().Draw(t, "leaves") {
			p.Events = append(p.Events, ReplicaLeaveEvents(second("left", 50), rapid.SampledFrom(hows).Draw(t, "how"), r)...)
		}
	}
	for range rapid.IntRange(0, 4).Draw(t, "new") {
		p.Events = append(p.Events, ReplicaReadyEvents(second("ready", 50))...)
	}
	p.Events = append(p.Events, ConnectionArrivalEvents(rapid.IntRange(0, 20).Draw(t, "arriving"), 5*time.Second,
		second("until", 50)+5*time.Second)...)
	if rapid.Bool().Draw(t, "led") {
		p.RoutingRules = drawRules(t, p)
	}
	return p
}

// drawRules generates valid rules that may lag behind or run ahead of the replicas.
func drawRules(t *rapid.T, p SimulationPlan) []KubeProxyEndpoints {
	ready := make([]time.Duration, p.Replicas)
	for _, e := range p.sorted() {
		if e.Kind == ReplicaReady {
			ready = append(ready, e.At)
		}
	}
	out := []KubeProxyEndpoints{{Replicas: FirstReplicaNumbers(p.Replicas)}}
	for range rapid.IntRange(0, 5).Draw(t, "rules") {
		from := out[len(out)-1].EffectiveFrom.To + time.Duration(rapid.IntRange(0, 200).Draw(t, "since"))*time.Second/10
		r := KubeProxyEndpoints{EffectiveFrom: TimeRange{from, from + time.Duration(rapid.IntRange(0, 20).Draw(t, "written"))*time.Second/10}}
		for replica, at := range ready {
			if at <= from && rapid.Bool().Draw(t, "led to") {
				r.Replicas = append(r.Replicas, replica)
			}
		}
		out = append(out, r)
	}
	return out
}

// standing returns the Ready replicas and the connections that the plan implies at a given time.
func standing(p SimulationPlan, at time.Duration) (ready, connections int) {
	ready, connections = p.Replicas, p.Connections
	for _, e := range p.Events {
		switch {
		case e.At > at:
		case e.Kind == ReplicaReady:
			ready++
		case e.Kind == ReplicaLeaves:
			ready--
		default:
			connections += e.Connections
		}
	}
	return ready, connections
}

func TestEveryConnectionIsSomewhere(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		plan := drawPlan(t)
		s, err := NewSimulator(plan)
		if err != nil {
			t.Fatal(err)
		}
		var path SimulatedRun
		s.Run(rapid.Uint64().Draw(t, "seed"), &path)
		connects := 0
		for _, r := range path.Readings {
			connects += r.StreamsOpened
			ready, connections := standing(plan, r.At)
			if r.Connected+r.OnDepartedReplicas+r.WaitingToReconnect != connections ||
				min(r.Connected, r.OnDepartedReplicas, r.WaitingToReconnect) < 0 {
				t.Fatalf("%d connections at %v: %+v", connections, r.At, r)
			}
			if r.ReadyReplicas != ready || r.ReadyReplicas == 0 && r.Connected > 0 {
				t.Fatalf("%d replicas at %v: %+v", ready, r.At, r)
			}
			if !(r.CoV >= 0 && r.CoV <= math.Sqrt(float64(max(r.ReadyReplicas-1, 0)))+1e-9) || r.Connected > 0 != (r.MaxOverMean >= 1) {
				t.Fatalf("impossible: %+v", r)
			}
		}
		if len(path.Readings) != len(plan.ReadingTimes) || connects != path.StreamsOpened {
			t.Fatalf("%d readings, %d of %d connects", len(path.Readings), connects, path.StreamsOpened)
		}
		checkCounts(t, s, path.Readings[len(path.Readings)-1])
	})
}

// checkCounts compares the running sums with a count of the individual connections.
func checkCounts(t *rapid.T, s *Simulator, last Reading) {
	counts := make([]int, s.known)
	for i := range s.arrived {
		if s.state[i] == served {
			counts[s.where[i]]++
		}
	}
	var ready []int
	for r, n := range counts {
		if slices.Contains(s.ready, int32(r)) {
			ready = append(ready, n)
		} else if n > 0 {
			t.Fatalf("%d connections are served by replica %d, which is gone", n, r)
		}
	}
	if cov, maximum, _ := MeasureImbalance(ready); math.Abs(cov-last.CoV) > 1e-9 || math.Abs(maximum-last.MaxOverMean) > 1e-9 {
		t.Fatalf("CoV %g and max/mean %g of %v, read as %+v", cov, maximum, ready, last)
	}
}

func TestSameSeedGivesSameRun(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		plan := drawPlan(t)
		one, err := NewSimulator(plan)
		if err != nil {
			t.Fatal(err)
		}
		two, err := NewSimulator(plan)
		if err != nil {
			t.Fatal(err)
		}
		seed := rapid.Uint64().Draw(t, "seed")
		var a, b, other SimulatedRun
		one.Run(seed, &a)
		two.Run(seed+1, &other)
		two.Run(seed, &b)
		if !reflect.DeepEqual(a.Readings, b.Readings) || a.RefusedStreams != b.RefusedStreams ||
			!slices.Equal(a.OutageSeconds, b.OutageSeconds) ||
			a.StillDisconnected != b.StillDisconnected {
			t.Fatalf("two paths of seed %d", seed)
		}
	})
}

func TestFormulasAreAlwaysDefined(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		n := func(name string, smallest int) int { return rapid.IntRange(smallest, 30).Draw(t, name) }
		l := ConnectionLifetime{time.Duration(n("age", 0)) * time.Minute, time.Duration(n("grace", 0)) * time.Second}
		when := time.Duration(rapid.IntRange(-10, 5000).Draw(t, "t")) * time.Second
		f := ProxyPool{n("N", 0), n("k", 0), l}
		s := ScaleOut{n("from N", 0), n("joining", 0), n("from", 0), n("to", 0), l}
		m := MassReplicaLoss{n("N", 0), n("k0", 0), n("lost", 0), n("back", 0), time.Duration(n("after", 0)) * time.Second,
			float64(n("carriers", 0)), l}
		once, oneByOne := m.Reconnects()
		for i, v := range []float64{
			f.ReconnectRate(), f.BaselineCoV(), f.BaselineCoVStdDev(), f.BalancedCoVThreshold(), f.MaxOverMean(),
			l.WaveDampingFactor(), l.FractionStillOpen(when), l.FractionNotReconnected(when),
			s.CoV(when), s.FractionNotRebalanced(when), m.CoV(when), m.PeakCoV(),
			m.SurvivingFraction(), m.FractionNotRebalanced(when), m.FirstWaveReconnectRate(), m.BackgroundReconnectRate(), once, oneByOne,
			EffectiveReplicas(f.Replicas, m.PeakCoV()), ApparentRateFromGauges(f.ReconnectRate(), f.Replicas, when),
		} {
			if math.IsNaN(v) || math.IsInf(v, 0) || v < 0 && m.LostReplicas <= m.Replicas {
				t.Fatalf("number %d is %g: %+v %+v %+v at %v", i, v, f, s, m, when)
			}
		}
		m.AdmissionTime(float64(n("limit", 0)))
	})
}

func TestUnmovedFalls(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		l := ConnectionLifetime{time.Duration(rapid.IntRange(1, 1800).Draw(t, "age")) * time.Second,
			rapid.SampledFrom([]time.Duration{GraceIfClosingOnGoAway, GraceUntilServerCloses}).Draw(t, "grace")}
		before := 1.0
		for i := range 101 {
			now := l.FractionNotReconnected(time.Duration(i) * l.Longest() / 100)
			if now > before+1e-12 {
				t.Fatalf("%g after %g at %d %% of the longest life", now, before, i)
			}
			before = now
		}
		if before != 0 {
			t.Fatalf("%g are left after the longest life", before)
		}
	})
}
