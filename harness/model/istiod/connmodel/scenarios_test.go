package connmodel

import (
	"math"
	"slices"
	"testing"
	"time"
)

// plateau returns the highest mean CoV, and until which minute the CoV stays above 80 % of it.
func plateau(b *Bands) (peak, until float64) {
	curve := b.BandsOverTime(CoV)
	for _, band := range curve {
		peak = max(peak, band.Mean)
	}
	for _, band := range curve {
		if band.Mean > 0.8*peak {
			until = band.At.Minutes()
		}
	}
	return peak, until
}

// halfSecond is the back-off used for the expected values, whose clients restarted it after the
// reconnect gap.
func halfSecond() BackOff { return BackOff{EnvoyMaxReconnectDelay, 30 * time.Second} }

func TestMassLossOfTheIncidentsSize(t *testing.T) {
	lost := func(n int, ready ...time.Duration) SimulationPlan {
		return SimulationPlan{
			Connections: 862, Replicas: 24, Lifetime: waiting(15 * time.Minute), InitialDistribution: AgesInEquilibrium,
			MaxReconnectDelay: EnvoyMaxReconnectDelay,
			BackOff:           halfSecond(), RequestLimit: 20,
			Events:       append(ReplicaLeaveEvents(0, AbruptDeparture(), FirstReplicaNumbers(n)...), ReplicaReadyEvents(ready...)...),
			ReadingTimes: ReadingTimesEvery(6*time.Second, 20*time.Minute),
		}
	}
	for name, c := range map[string]struct {
		plan        SimulationPlan
		peak, until float64
	}{
		"20 lost, all back at 20 s": {lost(20, EvenlySpacedTimes(20, at(20), at(20))...), 2.24, 13.3},
		"19 lost, 7 back at 25 s and 12 at 75 s": {lost(19,
			append(EvenlySpacedTimes(7, at(25), at(25)), EvenlySpacedTimes(12, at(75), at(75))...)...),
			1.91, 13.8},
	} {
		b := simulate(t, c.plan, 100)
		peak, until := plateau(b)
		near(t, name+": peak", peak, c.peak, 0.03)
		near(t, name+": plateau, minutes", until, c.until, 0.7)
		even, _ := b.SecondsToRebalance.Quantile(0.5)
		near(t, name+": even, minutes", even/60, 16.5, 0.5)
	}
}

// A low request limit keeps orphans waiting until replacements are Ready, which reduces the
// imbalance.
func TestTheRequestLimitAsAKnob(t *testing.T) {
	m := MassReplicaLoss{Connections: 862, Replicas: 24, LostReplicas: 20, Replacements: 20, ReadyAfter: 20 * time.Second,
		Lifetime: waiting(15 * time.Minute)}
	for _, c := range []struct{ limit, cov, spread, at30, at60 float64 }{
		{0, 223, 3, 861, 862}, {20, 223, 3, 861, 862}, {5, 142, 3, 754, 861}, {2, 77.5, 3, 604, 861}, {1, 57.5, 4, 435, 829},
	} {
		plan := m.Plan(AbruptDeparture())
		plan.RequestLimit, plan.BackOff, plan.ReadingTimes = c.limit, halfSecond(), []time.Duration{at(30), at(60), at(90), at(120)}
		b := simulate(t, plan, 300)
		near(t, "CoV after a minute and a half, percent", 100*b.BandsOverTime(CoV)[2].Mean, c.cov, c.spread)
		near(t, "connected at 30 s", b.BandsOverTime(MetricConnectionCount)[0].Mean, c.at30, 4)
		near(t, "connected at 60 s", b.BandsOverTime(MetricConnectionCount)[1].Mean, c.at60, 4)
	}
}

// The expected values come from 60 simulated runs, in whole percent.
func TestCompressedDrills(t *testing.T) {
	together := ScaleOut{Connections: 300, ReplicasBefore: 3, ReplicasAfter: 6, Lifetime: waiting(time.Minute)}.Plan()
	together.InitialDistribution = AllConnectedAtStart
	for name, c := range map[string]struct {
		plan   SimulationPlan
		t, cov []float64
	}{
		"3 to 6": {ScaleOut{300, 0, 3, 6, waiting(time.Minute)}.Plan(),
			[]float64{0, 15, 30, 45, 54, 65, 77}, []float64{101, 79, 59, 38, 26, 15, 12}},
		"3 to 6, closing on GOAWAY": {ScaleOut{300, 0, 3, 6, ConnectionLifetime{time.Minute, GraceIfClosingOnGoAway}}.Plan(),
			[]float64{15, 30, 45, 54}, []float64{75, 51, 28, 16}},
		"3 to 6, started together": {together, []float64{0, 65, 70, 77}, []float64{101, 101, 62, 12}},
		"6 of 8 lost": {MassReplicaLoss{400, 8, 6, 6, 15 * time.Second, 0, waiting(time.Minute)}.Plan(AbruptDeparture()),
			[]float64{5, 16, 45, 60, 85}, []float64{4, 173, 154, 145, 13}},
	} {
		c.plan.ReadingTimes = nil
		for _, s := range c.t {
			c.plan.ReadingTimes = append(c.plan.ReadingTimes, at(s))
		}
		for i, band := range simulate(t, c.plan, 300).BandsOverTime(CoV) {
			near(t, name+" at "+band.At.String(), 100*band.Mean, c.cov[i], 0.6+4.5*100*band.StdDev*math.Sqrt(1./60+1./300))
		}
	}
}

// Connections and replicas arrive over five minutes, and the end counts from the last replica. The
// reference values peak at 30 to 40 % for several durations. They end at the last reading above the
// baseline, which is later than the first of five even readings.
func TestGrowingPool(t *testing.T) {
	for age, want := range map[time.Duration]float64{15 * time.Minute: 13.5, 30 * time.Minute: 27} {
		over := 5 * time.Minute
		b := simulate(t, SimulationPlan{
			Connections: 1029, Replicas: 24, Lifetime: waiting(age), InitialDistribution: AgesInEquilibrium,
			MaxReconnectDelay: EnvoyMaxReconnectDelay,
			Events:            slices.Concat(ConnectionArrivalEvents(1879, 0, over), ReplicaReadyEvents(EvenlySpacedTimes(10, 0, over)...)),
			ReadingTimes:      ReadingTimesEvery(10*time.Second, 45*time.Minute),
		}, 100)
		peak, _ := plateau(b)
		near(t, "peak", peak, 0.35, 0.08)
		even, ok := b.SecondsToRebalance.Quantile(0.5)
		near(t, "even after the last replica, minutes", (even-over.Seconds())/60, want, want/8)
		if !ok {
			t.Error("never even")
		}
	}
}

// Halving the age does not halve the rebalancing time, unless clients close on GOAWAY.
func TestTheGraceDoesNotScale(t *testing.T) {
	for grace, want := range map[time.Duration][2]time.Duration{GraceUntilServerCloses: {77 * time.Second, 44 * time.Second},
		GraceIfClosingOnGoAway: {66 * time.Second, 33 * time.Second}} {
		for i, age := range []time.Duration{time.Minute, 30 * time.Second} {
			if end, ok := (ScaleOut{300, 0, 3, 6, ConnectionLifetime{age, grace}}).RebalanceTime(); !ok || end != want[i] {
				t.Errorf("age %v, grace %v: over after %v, want %v", age, grace, end, want[i])
			}
		}
	}
}
