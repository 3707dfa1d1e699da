package connmodel

import (
	"testing"
	"time"

	"reckon.dev/reckon/harness/util/testutil/measure"
)

// incidentPlan returns a plan of the incident's size: 862 connections, and 20 of 24 replicas leave.
func incidentPlan(age, until time.Duration) SimulationPlan {
	return SimulationPlan{
		Connections: 862, Replicas: 24, Lifetime: ConnectionLifetime{age, GraceUntilServerCloses}, InitialDistribution: AgesInEquilibrium,
		Events: append(ReplicaLeaveEvents(0, AbruptDeparture(), FirstReplicaNumbers(20)...),
			ReplicaReadyEvents(EvenlySpacedTimes(20, 20*time.Second, 20*time.Second)...)...),
		RequestLimit: DefaultRequestLimit(1), MaxReconnectDelay: EnvoyMaxReconnectDelay,
		ReadingTimes: ReadingTimesEvery(time.Second, until),
	}
}

var benchmarkPlans = []struct {
	name       string
	age, until time.Duration
}{{"15m", 15 * time.Minute, 20 * time.Minute}, {"60s", time.Minute, 4 * time.Minute}}

// BenchmarkRun measures one simulation of the incident, with a reading each second.
func BenchmarkRun(b *testing.B) {
	for _, bb := range benchmarkPlans {
		b.Run(bb.name, func(b *testing.B) {
			s, err := NewSimulator(incidentPlan(bb.age, bb.until))
			if err != nil {
				b.Fatal(err)
			}
			var path SimulatedRun
			s.Run(1, &path)
			b.ReportAllocs()
			begin := measure.CPUTime()
			connects := 0
			for seed := uint64(2); b.Loop(); seed++ {
				s.Run(seed, &path)
				connects += path.StreamsOpened
			}
			used := (measure.CPUTime() - begin).Seconds()
			b.ReportMetric(float64(b.N)/used, "runs/cpu-s")
			b.ReportMetric(float64(connects)/float64(b.N), "connects/run")
		})
	}
}

// BenchmarkBands measures 1,000 simulations and the computation of all bands.
func BenchmarkBands(b *testing.B) {
	for _, bb := range benchmarkPlans {
		b.Run(bb.name, func(b *testing.B) {
			plan := incidentPlan(bb.age, bb.until)
			begin := measure.CPUTime()
			for b.Loop() {
				bands, err := Simulate(b.Context(), plan, 1000, 1)
				if err != nil {
					b.Fatal(err)
				}
				for _, m := range Metrics() {
					bands.BandsOverTime(m)
				}
				if _, err := bands.CompareObservations(CoV, observe(b, plan, 0, CoV)); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric((measure.CPUTime()-begin).Seconds()/float64(b.N), "cpu-s/1000-runs")
		})
	}
}
