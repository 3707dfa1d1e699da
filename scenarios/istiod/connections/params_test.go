package connections

import (
	"math"
	"testing"
	"time"

	"reckon.dev/reckon/harness/model/istiod/connmodel"
)

// The judge's model starts with the imbalance of random placement, so the script's ramp must
// produce the same.
func TestRampProducesRandomImbalance(t *testing.T) {
	t.Parallel()
	for _, f := range []MeshParams{defaultMeshParams(8, 400), defaultMeshParams(3, 300), defaultMeshParams(24, 862)} {
		over := f.ProxyConfig().RampUp
		bands, err := connmodel.Simulate(t.Context(), connmodel.SimulationPlan{
			Replicas: f.Replicas, Lifetime: f.ConnectionLifetime(), InitialDistribution: connmodel.AgesInEquilibrium,
			RequestLimit:      f.EffectiveRequestLimit(),
			MaxReconnectDelay: connmodel.EnvoyMaxReconnectDelay,
			Events:            connmodel.ConnectionArrivalEvents(f.Connections, 0, over), ReadingTimes: []time.Duration{over + 20*time.Second},
		}, 500, seed)
		if err != nil {
			t.Fatal(err)
		}
		band := bands.BandsOverTime(connmodel.CoV)[0]
		if rms, floor := math.Hypot(band.Mean, band.StdDev), bands.Plan.FinalPool().BaselineCoV(); math.Abs(rms/floor-1) > 0.08 {
			t.Errorf("%d proxies on %d replicas over %s have a CoV of %.3f, want %.3f", f.Connections, f.Replicas, over, rms, floor)
		}
	}
}

func TestPredictionTextsForEdgeCases(t *testing.T) {
	t.Parallel()
	replaced := func(n int) []connmodel.Event {
		return append(connmodel.ReplicaLeaveEvents(0, connmodel.AbruptDeparture(), connmodel.FirstReplicaNumbers(n)...),
			connmodel.ReplicaReadyEvents(connmodel.EvenlySpacedTimes(n, AssumedReplicaStartupTime, AssumedReplicaStartupTime)...)...)
	}
	typical := func(n preRunSimulation) expectation { text, _ := n.expectOutages(); return text }
	for name, c := range map[string]struct {
		replicas int
		limit    float64
		text     func(preRunSimulation) expectation
		want     string
	}{
		"all come back":                 {4, 0, preRunSimulation.expectConnectedProxies, "300 connected"},
		"fewer are admitted than end":   {4, 1, preRunSimulation.expectConnectedProxies, "fewer than 300, because the request limit rejects some"},
		"half are never admitted":       {4, 0.1, typical, "never"},
		"one replica is always as even": {1, 0, preRunSimulation.expectImbalance, "peaks at 0 % after 0 s, ends at 0 %"},
	} {
		f := defaultMeshParams(c.replicas, 300)
		f.RequestLimit = c.limit
		n, err := f.simulateBeforeRun(replaced(c.replicas))
		if err != nil {
			t.Fatal(err)
		}
		if got := c.text(n).Predicted(); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
