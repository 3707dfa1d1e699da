package controlplane

import (
	"math"
	"testing"
	"time"

	"reckon.dev/reckon/harness/model/mesh"
)

// The judge's model begins as uneven as chance makes a fleet, and so must the proxies that come
// as the script has them come.
func TestProxiesBeginAsUnevenAsChanceMakesThem(t *testing.T) {
	t.Parallel()
	for _, f := range []Fleet{DefaultFleet(8, 400), DefaultFleet(3, 300), DefaultFleet(24, 862)} {
		over := f.Proxies().Over
		bands, err := mesh.Simulate(t.Context(), mesh.Plan{
			Replicas: f.Replicas, Lifetime: f.Lifetime(), Start: mesh.Equilibrium, RequestLimit: f.Limit(), Gap: mesh.EnvoyGap,
			Events: mesh.Arrive(f.Connections, 0, over), Readings: []time.Duration{over + 20*time.Second},
		}, 500, seed)
		if err != nil {
			t.Fatal(err)
		}
		band := bands.Curve(mesh.CoV)[0]
		if rms, floor := math.Hypot(band.Mean, band.SD), bands.Plan.Final().Floor(); math.Abs(rms/floor-1) > 0.08 {
			t.Errorf("%d proxies on %d replicas over %s have a CoV of %.3f, want %.3f", f.Connections, f.Replicas, over, rms, floor)
		}
	}
}
