package connections

import (
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"reckon.dev/reckon/harness/scenario"
)

func TestLikelyRangeCoversNearlyAllDraws(t *testing.T) {
	t.Parallel()
	draw := rand.New(rand.NewPCG(1, 2))
	for _, chances := range [][]float64{{0.5}, {0.1, 0.1, 0.1}, {0, 1}, {0.9, 0.5, 0.3, 0.3, 0.01}, {0.0001}} {
		lower, upper := likelyRange(chances)
		const draws = 20_000
		off := 0
		for range draws {
			n := 0
			for _, c := range chances {
				if draw.Float64() < c {
					n++
				}
			}
			if n < lower || n > upper {
				off++
			}
		}
		if got := float64(off) / draws; got > significance*2 {
			t.Errorf("%v: %d to %d, and %.2f %% are outside", chances, lower, upper, 100*got)
		}
	}
}

func TestTheStormDoublesTheReplicas(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		change func(p *AutoscaledParams)
		up     []int
		refuse bool
	}{
		"as it is":       {func(*AutoscaledParams) {}, []int{3, 6}, false},
		"up to the most": {func(p *AutoscaledParams) { p.MaxReplicas = 5 }, []int{3, 5}, false},
		"twice": {func(p *AutoscaledParams) {
			p.StormLoadPercent, p.MaxReplicas, p.StormDuration = 400, 20, scenario.Duration(time.Minute)
		}, []int{3, 6, 12}, false},
		"within the tolerance": {func(p *AutoscaledParams) { p.StormLoadPercent = 105 }, []int{3}, true},
	} {
		p := AutoscaledScenario.Defaults()
		c.change(p)
		got := p.scaleUpSizes()
		if len(got) != len(c.up) || got[len(got)-1] != c.up[len(c.up)-1] {
			t.Errorf("%s: %v, want %v", name, got, c.up)
		}
		if err := AutoscaledScenario.Check(p, nil); (err != nil) != c.refuse {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The longer a replica exists, the less likely it is to get no connection.
func TestAReplicaThatStaysGetsAConnection(t *testing.T) {
	t.Parallel()
	p := AutoscaledScenario.Defaults()
	short := p.unusedProbabilities()[0]
	p.StabilizationWindowSeconds = -1
	if long := p.unusedProbabilities()[0]; long >= short || short > 0.5 || math.IsNaN(long) {
		t.Errorf("%g for 5 s of memory and %g for five minutes", short, long)
	}
}
