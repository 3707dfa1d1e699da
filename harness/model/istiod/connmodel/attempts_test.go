package connmodel

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// An attempt's duration delays both the admission and the back-off after a rejection. A
// connection's age starts at its acceptance.
func TestAttemptsTakeTheirTime(t *testing.T) {
	arrive := SimulationPlan{
		Replicas: 1, Lifetime: ConnectionLifetime{10 * time.Second, GraceIfClosingOnGoAway}, InitialDistribution: AgesInEquilibrium,
		Events:   ConnectionArrivalEvents(100, 0, 0),
		Attempts: []ConnectionAttempt{{StartedAt: 0, AcceptDelay: time.Second, FirstResponseDelay: 2 * time.Second, RefusalDelay: 2 * time.Second}},
	}
	leave := arrive
	leave.Replicas, leave.Lifetime = 2, ConnectionLifetime{}
	leave.Events = append(ConnectionArrivalEvents(100, 0, 0), ReplicaLeaveEvents(time.Second, AbruptDeparture(), 0)...)
	limited := leave
	limited.Replicas, limited.RequestLimit, limited.Events = 1, 1, ConnectionArrivalEvents(100, 0, 0)
	held := arrive
	held.Attempts = []ConnectionAttempt{{AcceptDelay: time.Second, LimiterDelay: 2 * time.Second}}
	burst := limited // the admissions at 0 s and 1 s both get their response at 3 s
	burst.Attempts = []ConnectionAttempt{{FirstResponseDelay: 3 * time.Second}, {AdmittedAt: time.Second, FirstResponseDelay: 2 * time.Second}}
	unheard := SimulationPlan{InitialDistribution: AgesInEquilibrium, Replicas: 1,
		BackOff: BackOff{time.Millisecond, time.Millisecond}, Events: slices.Concat(
			ReplicaLeaveEvents(0, AbruptDeparture(), 0), ConnectionArrivalEvents(100, 0, 0),
			[]Event{{Kind: ReplicaReady, DiscoveryDelay: time.Second}})}
	for name, c := range map[string]struct {
		plan SimulationPlan
		at   time.Duration
		want func(connected float64) bool
	}{
		"before they are answered":            {arrive, 2999 * time.Millisecond, func(n float64) bool { return n == 0 }},
		"once they are":                       {arrive, 3 * time.Second, func(n float64) bool { return n == 100 }},
		"before the shortest life":            {arrive, 9900 * time.Millisecond, func(n float64) bool { return n == 100 }},
		"after the longest one":               {arrive, 12 * time.Second, func(n float64) bool { return n == 0 }},
		"at the other replica, once one left": {leave, 2999 * time.Millisecond, func(n float64) bool { return n == 100 }},
		"of which two are admitted at once":   {limited, 4 * time.Second, func(n float64) bool { return n == 2 }},
		"while a replica holds them":          {held, 2999 * time.Millisecond, func(n float64) bool { return n == 0 }},
		"once it has asked":                   {held, 3 * time.Second, func(n float64) bool { return n == 100 }},
		"whose age ran meanwhile":             {held, 12 * time.Second, func(n float64) bool { return n == 0 }},
		"in a burst of answers":               {burst, 3 * time.Second, func(n float64) bool { return n == 2 }},
		"before a replica is heard of":        {unheard, 999 * time.Millisecond, func(n float64) bool { return n == 0 }},
		"once it is":                          {unheard, 1002 * time.Millisecond, func(n float64) bool { return n == 100 }},
		"while the others try again":          {limited, 5999 * time.Millisecond, func(n float64) bool { return n == 2 }},
	} {
		c.plan.ReadingTimes = []time.Duration{c.at}
		for _, band := range simulate(t, c.plan, 100).BandsOverTime(MetricConnectionCount) {
			if !c.want(band.Low) || !c.want(band.High) {
				t.Errorf("%s: %g to %g of 100 are connected at %v", name, band.Low, band.High, c.at)
			}
		}
	}
}

func TestTheNearestAttemptToAReplicaCounts(t *testing.T) {
	observed := func(replica int, at, took time.Duration) ConnectionAttempt {
		return ConnectionAttempt{Replica: replica, StartedAt: at, AdmittedAt: at, FirstResponseDelay: took}
	}
	s, err := NewSimulator(SimulationPlan{
		Connections: 1, Replicas: 3, InitialDistribution: AgesInEquilibrium, ReadingTimes: ReadingTimesEvery(1, 1),
		Attempts: []ConnectionAttempt{observed(1, 9*time.Second, 3*time.Second), observed(1, 5*time.Second, 2*time.Second),
			observed(0, 6*time.Second, time.Second)},
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		replica  int32
		at, want float64
	}{{1, 0, 2}, {1, 5, 2}, {1, 6.9, 2}, {1, 7.1, 3}, {1, 60, 3}, {0, 60, 1}, {2, 5, 0}} {
		if got := s.observed[c.replica].begun.Nearest(time.Duration(c.at * 1e9)).FirstResponseDelay.Seconds(); got != c.want {
			t.Errorf("an attempt at replica %d at %g s takes %g s, want %g", c.replica, c.at, got, c.want)
		}
	}
}

func TestConnectionsEndAtObservedTimes(t *testing.T) {
	plan := SimulationPlan{
		Connections: 100, Replicas: 2, InitialDistribution: AgesInEquilibrium, ReadingTimes: ReadingTimesEvery(time.Second, 10*time.Second),
		Events: ReplicaLeaveEvents(time.Second, ReplicaDeparture{ObservedNoticeDelays: []time.Duration{2 * time.Second, 4 * time.Second}}, 0),
	}
	b := simulate(t, plan, 100)
	if low, high := b.OutageMedian.Values[0], b.OutageMax.Values[99]; low < 2 || high != 4 {
		t.Errorf("orphans were without a replica for %g to %g s, want 2 to 4 s", low, high)
	}
}

func TestInvalidAttemptsAreRejected(t *testing.T) {
	for _, a := range []ConnectionAttempt{{Replica: -1}, {Replica: 2}, {AcceptDelay: -1}, {LimiterDelay: -1},
		{FirstResponseDelay: -1}, {RefusalDelay: -1}} {
		plan := SimulationPlan{Connections: 1, Replicas: 2, InitialDistribution: AgesInEquilibrium,
			ReadingTimes: ReadingTimesEvery(1, 1), Attempts: []ConnectionAttempt{a}}
		if err := plan.Validate(); err == nil || !strings.Contains(err.Error(), "invalid connection attempt to replica") {
			t.Errorf("%+v: %v", a, err)
		}
	}
}
