package connmodel

import (
	"math"
	"testing"
	"time"
)

func near(t *testing.T, what string, got, want, tolerance float64) {
	t.Helper()
	if !(math.Abs(got-want) <= tolerance) {
		t.Errorf("%s is %.5g, want %.5g ± %.2g", what, got, want, tolerance)
	}
}

func minute(n float64) time.Duration { return duration(60 * n) }

func waiting(age time.Duration) ConnectionLifetime {
	return ConnectionLifetime{age, GraceUntilServerCloses}
}

func TestSteadyState(t *testing.T) {
	for _, c := range []struct {
		n, k                      int
		age                       float64 // minutes
		rate, floor, spread, most float64
	}{
		{3600, 24, 30, 1.99, 0.080, 0.012, 1.16},
		{3600, 24, 15, 3.95, 0.080, 0.012, 1.16},
		{862, 24, 15, 0.95, 0.163, 0.025, 1.34},
		{862, 5, 15, 0.95, 0.068, 0.023, 1.09},
		{2908, 34, 15, 3.19, 0.1065, 0.013, 1.23},
		{400, 8, 1, 5.63, 0.132, 0.035, 1.21},
		{300, 6, 1, 4.23, 0.129, 0.041, 1.16},
		{2950, 34, 15, 3.24, 0.1058, 0.013, 1.22},
		{2900, 34, 30, 1.60, 0.1067, 0.013, 1.22},
	} {
		f := ProxyPool{c.n, c.k, waiting(minute(c.age))}
		near(t, "rate", f.ReconnectRate(), c.rate, 0.006)
		near(t, "floor", f.BaselineCoV(), c.floor, 0.0006)
		near(t, "spread", f.BaselineCoVStdDev(), c.spread, 0.0012)
		// The expected maximum was simulated; the tolerance covers the normal approximation's error.
		near(t, "max/mean", f.MaxOverMean(), c.most, 0.025)
	}
	near(t, "even below, 8x400", ProxyPool{400, 8, ConnectionLifetime{}}.BalancedCoVThreshold(), 0.203, 0.0005)
	near(t, "even below, 24x862", ProxyPool{862, 24, ConnectionLifetime{}}.BalancedCoVThreshold(), 0.212, 0.0005)
	near(t, "largest of 24 normals", largestOf(24), 1.948, 0.001)
	near(t, "largest of 34 normals", largestOf(34), 2.094, 0.004)
	near(t, "largest of 2 normals", largestOf(2), 1/math.Sqrt(math.Pi), 1e-9)
	near(t, "effective replicas at 146.5 %", EffectiveReplicas(24, 1.465), 7.6, 0.05)
}

func TestDegeneratePoolsHaveDefinedResults(t *testing.T) {
	for _, f := range []ProxyPool{{0, 0, ConnectionLifetime{}}, {0, 5, ConnectionLifetime{}}, {5, 0, ConnectionLifetime{}}, {5, 1, ConnectionLifetime{}}} {
		for _, v := range []float64{f.BaselineCoV(), f.BaselineCoVStdDev(), f.BalancedCoVThreshold(), f.ReconnectRate()} {
			if v != 0 {
				t.Errorf("%+v: %g, want 0", f, v)
			}
		}
		if f.MaxOverMean() != 1 {
			t.Errorf("%+v: max/mean %g, want 1", f, f.MaxOverMean())
		}
	}
	for _, counts := range [][]int{nil, {0, 0}} {
		if cov, maximum, ok := MeasureImbalance(counts); ok || cov != 0 || maximum != 0 {
			t.Errorf("unevenness of %v is %g, %g, %v", counts, cov, maximum, ok)
		}
	}
	if cov, maximum, ok := MeasureImbalance([]int{3, 0, 3}); !ok || math.Abs(cov-math.Sqrt(0.5)) > 1e-12 || maximum != 1.5 {
		t.Errorf("unevenness of 3 0 3 is %g, %g, %v", cov, maximum, ok)
	}
	if EffectiveReplicas(0, 1) != 0 {
		t.Error("no replica carries nothing")
	}
}

func TestLifetimes(t *testing.T) {
	l := waiting(time.Minute)
	if l.Mean() != 71*time.Second || l.Shortest() != 65*time.Second || l.Longest() != 77*time.Second {
		t.Errorf("life of %v, %v to %v", l.Mean(), l.Shortest(), l.Longest())
	}
	near(t, "harmonic at 15 min", waiting(minute(15)).WaveDampingFactor(), 0.937, 0.0005)
	near(t, "harmonic at 60 s", l.WaveDampingFactor(), 0.954, 0.0005)
	half, _ := waiting(minute(15)).WaveHalfLife()
	near(t, "half life at 15 min, hours", half.Hours(), 2.7, 0.05)
	half, _ = waiting(minute(30)).WaveHalfLife()
	near(t, "half life at 30 min, hours", half.Hours(), 5.3, 0.05)
	if from, to := l.ReconnectWaveInterval(2); from != 130*time.Second || to != 154*time.Second {
		t.Errorf("second wave from %v to %v", from, to)
	}
	for _, p := range []float64{0, 0.1, 0.5, 0.9, 0.95, 0.999, 1} {
		near(t, "unmoved after the residual", l.FractionNotReconnected(l.RemainingAtQuantile(p)), 1-p, 1e-6)
	}
	near(t, "alive in the middle of the wave", l.FractionStillOpen(71*time.Second), 0.5, 1e-9)
}

func TestAnEndlessLifeMovesNothing(t *testing.T) {
	l := ConnectionLifetime{Grace: GraceUntilServerCloses}
	if l.Mean() != 0 || l.Shortest() != 0 || l.Longest() != 0 || l.RemainingAtQuantile(0.5) != 0 {
		t.Error("an endless life has a length")
	}
	for _, at := range []time.Duration{0, time.Hour, 1000 * time.Hour} {
		if l.FractionNotReconnected(at) != 1 || l.FractionStillOpen(at) != 1 {
			t.Errorf("unmoved %g, alive %g after %v", l.FractionNotReconnected(at), l.FractionStillOpen(at), at)
		}
	}
	if _, ok := l.WaveHalfLife(); ok || l.WaveDampingFactor() != 1 {
		t.Error("echoes without ends")
	}
	s := ScaleOut{Connections: 300, ReplicasBefore: 3, ReplicasAfter: 6, Lifetime: l}
	if _, ok := s.RebalanceTime(); ok {
		t.Error("a scale-out that ends")
	}
	near(t, "CoV after a day", s.CoV(24*time.Hour), s.CoV(0), 0)
	m := MassReplicaLoss{Connections: 400, Replicas: 8, LostReplicas: 6, Replacements: 6, Lifetime: l}
	if _, ok := m.TimeBeforeRebalancing(); ok || m.FirstWaveReconnectRate() != 0 || m.BackgroundReconnectRate() != 0 {
		t.Error("a mass loss with an echo")
	}
	near(t, "CoV a day after a loss", m.CoV(24*time.Hour), math.Hypot(math.Sqrt(3*399./400), m.FinalPool().BaselineCoV()), 1e-9)
}

func TestScaleOut(t *testing.T) {
	s := ScaleOut{Connections: 2908, ReplicasBefore: 24, ReplicasAfter: 34, Lifetime: waiting(minute(15))}
	for _, c := range []struct{ minutes, percent float64 }{{0, 65.4}, {3, 52.9}, {6, 40.5}, {9, 28.4}, {12, 17.2}, {15, 10.8}} {
		near(t, "24 to 34, percent", 100*s.CoV(minute(c.minutes)), c.percent, 0.06)
	}
	for _, c := range []struct{ age, minutes float64 }{{15, 16.7}, {30, 33.2}} {
		s.Lifetime = waiting(minute(c.age))
		end, ok := s.RebalanceTime()
		near(t, "hard end, minutes", end.Minutes(), c.minutes, 0.05)
		if !ok {
			t.Error("no end")
		}
	}
	s = ScaleOut{Connections: 300, ReplicasBefore: 3, ReplicasAfter: 6, Lifetime: waiting(time.Minute)}
	near(t, "moved by A+g", 1-s.FractionNotRebalanced(71*time.Second), 0.979, 0.001)
	grown := ScaleOut{Connections: 1029, JoiningConnections: 1879, ReplicasBefore: 24, ReplicasAfter: 34, Lifetime: waiting(minute(15))}
	near(t, "CoV of growth", grown.CoV(0), 0.25, 0.003)
	none := ScaleOut{ReplicasBefore: 3, ReplicasAfter: 6}
	near(t, "CoV of no connections", none.CoV(0), 0, 0)
}

func TestMassLoss(t *testing.T) {
	m := MassReplicaLoss{Connections: 862, Replicas: 24, LostReplicas: 19, Replacements: 19, Lifetime: waiting(minute(15))}
	near(t, "peak, 5 of 24 left", m.PeakCoV(), 1.95, 0.005)
	m.LostReplicas, m.Replacements = 20, 20
	near(t, "peak, 4 of 24 left", m.PeakCoV(), 2.236, 0.001)
	dead, _ := m.TimeBeforeRebalancing()
	over, _ := m.RebalanceTime()
	near(t, "dead time, minutes", dead.Minutes(), 13.7, 0.05)
	near(t, "over, minutes", over.Minutes(), 16.7, 0.05)
	m = MassReplicaLoss{Connections: 864, Replicas: 24, LostReplicas: 19, Replacements: 19, Lifetime: waiting(minute(15))}
	near(t, "wave", m.FirstWaveReconnectRate(), 3.8, 0.06)
	near(t, "dead rate", m.BackgroundReconnectRate(), 0.95*5/24, 0.01)
	admission, ok := m.AdmissionTime(20)
	near(t, "admission, seconds", admission.Seconds(), 6.9, 0.1)
	if !ok {
		t.Error("no admission")
	}
	d3 := MassReplicaLoss{Connections: 400, Replicas: 8, LostReplicas: 6, Replacements: 6, ReadyAfter: 15 * time.Second,
		Lifetime: waiting(time.Minute)}
	// Simulated, 60 runs, standard deviation 2 to 6.
	for _, c := range []struct{ t, percent float64 }{{5, 5}, {16, 173}, {45, 154}, {60, 145}} {
		near(t, "6 of 8, percent", 100*d3.CoV(at(c.t)), c.percent, 2)
	}
	near(t, "orphans", d3.DisplacedConnections(), 300, 0)
	near(t, "connections moved by 19 of 24 one by one", func() float64 { _, n := m.Reconnects(); return n }(), 864*1.4926, 1)
}

func TestLossOfAllReplicas(t *testing.T) {
	all := MassReplicaLoss{Connections: 400, Replicas: 8, LostReplicas: 8, Replacements: 8, ReadyAfter: time.Second,
		Lifetime: waiting(time.Minute)}
	if err := all.Validate(); err != nil {
		t.Errorf("all replaced: %v", err)
	}
	near(t, "peak if all are replaced together", all.PeakCoV(), 0, 0)
	near(t, "CoV before", all.CoV(0), 0, 0)
	near(t, "CoV after", all.CoV(time.Minute), all.FinalPool().BaselineCoV(), 1e-12)
	if _, ok := all.AdmissionTime(20); ok {
		t.Error("got an admission time without a surviving replica")
	}
	if _, ok := all.AdmissionTime(0); !ok {
		t.Error("without a limit there is no wait")
	}
	all.Replacements = 0
	if all.Validate() == nil {
		t.Error("a loss without survivors or replacements was accepted")
	}
	near(t, "peak without replicas", all.PeakCoV(), 0, 0)
	near(t, "CoV without replicas", all.CoV(time.Minute), 0, 0)
	near(t, "surviving fraction without replicas", MassReplicaLoss{}.SurvivingFraction(), 0, 0)
}

func TestShapesThatAreRefused(t *testing.T) {
	for name, err := range map[string]error{
		"negative age":         ConnectionLifetime{MaxConnectionAge: -1}.Validate(),
		"age under a second":   ConnectionLifetime{MaxConnectionAge: time.Millisecond}.Validate(),
		"negative grace":       ConnectionLifetime{Grace: -1}.Validate(),
		"scale-out from none":  ScaleOut{Connections: 1, ReplicasAfter: 3}.Validate(),
		"scale-in":             ScaleOut{Connections: 1, ReplicasBefore: 3, ReplicasAfter: 2}.Validate(),
		"negative connections": ScaleOut{Connections: -1, ReplicasBefore: 1, ReplicasAfter: 2}.Validate(),
		"more lost than there": MassReplicaLoss{Replicas: 3, LostReplicas: 4, Replacements: 4}.Validate(),
		"too many carriers":    MassReplicaLoss{Replicas: 3, LostReplicas: 2, Replacements: 2, ReplicasTakingReconnects: 3.5}.Validate(),
		"negative readiness":   MassReplicaLoss{Replicas: 3, LostReplicas: 2, Replacements: 2, ReadyAfter: -1}.Validate(),
	} {
		if err == nil {
			t.Errorf("%s is accepted", name)
		}
	}
	if err := (ScaleOut{Connections: 1, ReplicasBefore: 3, ReplicasAfter: 3}).Validate(); err != nil {
		t.Error(err)
	}
}

func TestLimits(t *testing.T) {
	for procs, want := range map[int]int{-1: 20, 0: 20, 1: 20, 2: 25, 4: 35, 17: 100, 32: 100} {
		if got := DefaultPushThrottle(procs); got != want || DefaultRequestLimit(procs) != float64(want) {
			t.Errorf("%d: %d, %g, want %d", procs, got, DefaultRequestLimit(procs), want)
		}
	}
	if rate, limited := AdmissionRate(5, 20); rate != 100 || !limited {
		t.Errorf("5 replicas admit %g, %v", rate, limited)
	}
	if _, limited := AdmissionRate(5, 0); limited {
		t.Error("no limit limits")
	}
}

func TestGaugeIncreases(t *testing.T) {
	near(t, "3.24/s", ApparentRateFromGauges(3.24, 34, 35*time.Second), 0.98, 0.005)
	near(t, "1.60/s", ApparentRateFromGauges(1.60, 34, 35*time.Second), 0.67, 0.005)
	// Rare reconnects do not cancel: half of the moves are increases.
	near(t, "rare", ApparentRateFromGauges(0.001, 100, time.Second), 0.001, 1e-6)
	near(t, "root of the rate", ApparentRateFromGauges(4e6, 10, time.Second)/ApparentRateFromGauges(1e6, 10, time.Second), 2, 0.001)
	for _, v := range []float64{ApparentRateFromGauges(0, 3, 1), ApparentRateFromGauges(1, 0, 1), ApparentRateFromGauges(1, 3, 0)} {
		near(t, "nothing to count", v, 0, 0)
	}
}

// RemainingAtQuantile returns, at quantile u, the remaining lifetime of a connection observed at a random
// time. Long-lived connections are more likely to be observed. It is the inverse of 1-Unmoved, and
// 0 for an unlimited lifetime.
func (l ConnectionLifetime) RemainingAtQuantile(u float64) time.Duration {
	if l.IsUnlimited() {
		return 0
	}
	c := l.seconds()
	return duration(c.residual(u))
}
