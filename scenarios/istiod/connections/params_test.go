package connections

import (
	"math"
	"testing"
	"time"

	"reckon.dev/reckon/harness/model/istiod/connmodel"
)

// The judge's model starts with the imbalance of random placement, so the script's ramp must
// produce the same.
func TestProxiesBeginAsUnevenAsChanceMakesThem(t *testing.T) {
	t.Parallel()
	for _, f := range []Fleet{DefaultFleet(8, 400), DefaultFleet(3, 300), DefaultFleet(24, 862)} {
		over := f.Proxies().Over
		bands, err := connmodel.Simulate(t.Context(), connmodel.Plan{
			Replicas: f.Replicas, Lifetime: f.Lifetime(), Start: connmodel.Equilibrium, RequestLimit: f.Limit(), Gap: connmodel.EnvoyGap,
			Events: connmodel.Arrive(f.Connections, 0, over), Readings: []time.Duration{over + 20*time.Second},
		}, 500, seed)
		if err != nil {
			t.Fatal(err)
		}
		band := bands.Curve(connmodel.CoV)[0]
		if rms, floor := math.Hypot(band.Mean, band.SD), bands.Plan.Final().Floor(); math.Abs(rms/floor-1) > 0.08 {
			t.Errorf("%d proxies on %d replicas over %s have a CoV of %.3f, want %.3f", f.Connections, f.Replicas, over, rms, floor)
		}
	}
}

func TestWhatIsPredictedOfUnusualFleets(t *testing.T) {
	t.Parallel()
	replaced := func(n int) []connmodel.Event {
		return append(connmodel.Leave(0, connmodel.Cut(), connmodel.First(n)...), connmodel.Ready(connmodel.Spaced(n, Start, Start)...)...)
	}
	typical := func(n Nominal) string { text, _ := n.OutageTexts(); return text }
	for name, c := range map[string]struct {
		replicas int
		limit    float64
		text     func(Nominal) string
		want     string
	}{
		"all come back":                 {4, 0, Nominal.BackText, "300 connected"},
		"fewer are admitted than end":   {4, 1, Nominal.BackText, "fewer than 300: the request limit keeps some out"},
		"half are never admitted":       {4, 0.1, typical, "never"},
		"one replica is always as even": {1, 0, Nominal.SpreadText, "up to 0 % after 0s, then to 0 %"},
	} {
		f := DefaultFleet(c.replicas, 300)
		f.RequestLimit = c.limit
		n, err := f.Nominal(replaced(c.replicas))
		if err != nil {
			t.Fatal(err)
		}
		if got := c.text(n); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
