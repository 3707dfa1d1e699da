package connmodel

import (
	"reflect"
	"slices"
	"testing"
	"time"
)

func since(from, to float64, replicas ...int) KubeProxyEndpoints {
	return KubeProxyEndpoints{TimeRange{at(from), at(to)}, replicas}
}

func play(t *testing.T, plan SimulationPlan) SimulatedRun {
	t.Helper()
	s, err := NewSimulator(plan)
	if err != nil {
		t.Fatal(err)
	}
	var path SimulatedRun
	s.Run(1, &path)
	return path
}

func TestRulesThatFollowReadinessChangeNothing(t *testing.T) {
	plan := SimulationPlan{Connections: 300, Replicas: 3, Lifetime: waiting(30 * time.Second), InitialDistribution: AgesInEquilibrium,
		RequestLimit: 20, MaxReconnectDelay: EnvoyMaxReconnectDelay, Events: ReplicaReadyEvents(at(5), at(7)),
		ReadingTimes: ReadingTimesEvery(time.Second, time.Minute)}
	without := play(t, plan)
	plan.RoutingRules = []KubeProxyEndpoints{since(0, 0, 0, 1, 2), since(5, 5, 0, 1, 2, 3), since(7, 7, 0, 1, 2, 3, 4)}
	if with := play(t, plan); !reflect.DeepEqual(with, without) {
		t.Errorf("%+v, want %+v", with, without)
	}
}

func TestARulesDrawLiesInItsSpan(t *testing.T) {
	plan := SimulationPlan{Connections: 300, Replicas: 1, InitialDistribution: AgesInEquilibrium,
		Events:       append(ReplicaReadyEvents(0), ConnectionArrivalEvents(1000, at(10), at(20))...),
		RoutingRules: []KubeProxyEndpoints{since(0, 0, 0), since(12, 18, 0, 1)}, ReadingTimes: ReadingTimesEvery(time.Second, at(20))}
	b := simulate(t, plan, 200)
	spread := b.BandsOverTime(CoV)
	if spread[12].Low != 1 || spread[15].Low == spread[15].High || spread[19].High == 1 {
		t.Errorf("CoV %+v before, %+v within and %+v after the span", spread[12], spread[15], spread[19])
	}
}

// One of two replicas leaves at 5 s, and the rules keep routing to it until 15 s.
func TestRulesThatLag(t *testing.T) {
	const connections = 400
	plan := func(how ReplicaDeparture, rules ...KubeProxyEndpoints) SimulationPlan {
		return SimulationPlan{Connections: connections, Replicas: 2, InitialDistribution: AgesInEquilibrium,
			MaxReconnectDelay: EnvoyMaxReconnectDelay,
			RoutingRules:      rules, Events: ReplicaLeaveEvents(at(5), how, 1), ReadingTimes: ReadingTimesEvery(at(0.5), time.Minute)}
	}
	lag := []KubeProxyEndpoints{since(0, 0, 0, 1), since(15, 15, 0)}
	for _, c := range []struct {
		name        string
		plan        SimulationPlan
		least, most float64 // bounds of the longest outage
	}{
		{"no proxy picks it if the rules do not lag", plan(AbruptDeparture(), since(0, 0, 0, 1), since(5, 5, 0)), 0, 0.5},
		{"it refuses, and who backs off tries again", plan(ReplicaDeparture{StopsRespondingAfter: TimeRange{at(20), at(20)}}, lag...), 2, 40},
		{"it does not answer, and who asks waits", plan(ReplicaDeparture{}, lag...), 2 * DialTimeout.Seconds(), 45},
		{"it accepts until it is cut",
			plan(ReplicaDeparture{MinNoticeDelay: at(4), MaxNoticeDelay: at(4), StopsRespondingAfter: TimeRange{at(20), at(20)}}, lag...), 4, 40},
		{"rules that lead nowhere refuse", plan(AbruptDeparture(), since(0, 0, 0, 1), since(5, 5), since(15, 15, 0)), 9, 40},
	} {
		t.Run(c.name, func(t *testing.T) {
			path := play(t, c.plan)
			if len(path.OutageSeconds) < connections/3 || path.StillDisconnected > 0 {
				t.Fatalf("%d orphans served again, %d not", len(path.OutageSeconds), path.StillDisconnected)
			}
			if longest := slices.Max(path.OutageSeconds); longest < c.least || longest > c.most {
				t.Errorf("the longest outage took %.2f s, want %g to %g", longest, c.least, c.most)
			}
			if last := path.Readings[len(path.Readings)-1]; last.Connected != connections {
				t.Errorf("at the end %+v", last)
			}
		})
	}
}

// A leaving replica keeps serving its existing and newly accepted connections until it closes them
// all.
func TestConnectionsRoutedToLeavingReplicaEndWithIt(t *testing.T) {
	plan := SimulationPlan{
		Connections: 100, Replicas: 1, InitialDistribution: AgesInEquilibrium, RequestLimit: 5, MaxReconnectDelay: EnvoyMaxReconnectDelay,
		RoutingRules: []KubeProxyEndpoints{since(0, 0, 0), since(10, 10, 1)},
		Events: slices.Concat(ReplicaLeaveEvents(at(2),
			ReplicaDeparture{MinNoticeDelay: at(4), MaxNoticeDelay: at(4), StopsRespondingAfter: TimeRange{at(4), at(4)}}, 0),
			ReplicaReadyEvents(at(8)), ConnectionArrivalEvents(40, at(3), at(3))),
		ReadingTimes: ReadingTimesEvery(time.Second, 2*time.Minute),
	}
	r := play(t, plan).Readings
	if r[5].StreamsOpened == 0 || r[5].Connected != 0 || r[5].OnDepartedReplicas < 100+r[5].StreamsOpened {
		t.Errorf("before the cut %+v, want what it accepted to hang with the others", r[5])
	}
	if r[6].OnDepartedReplicas != 0 || r[6].WaitingToReconnect != 140 {
		t.Errorf("at the cut %+v, want all to wait", r[6])
	}
	for _, reading := range r[7:10] {
		if reading.StreamsOpened > 0 {
			t.Errorf("%+v: want no connection to the new replica yet", reading)
		}
	}
	if end := r[len(r)-1]; end.Connected != 140 {
		t.Errorf("at the end %+v", end)
	}
}
