package xdsfleet

import (
	"math"
	"math/rand/v2"
	"time"
)

// Envoy's reconnect backoff. Istio's envoy_bootstrap.json keeps the defaults of 500 ms and 30 s
// (source/extensions/config_subscription/grpc/grpc_stream.h).
const (
	baseBackoff = 500 * time.Millisecond
	maxBackoff  = 30 * time.Second
)

// reconnectBackoff mirrors Envoy's JitteredExponentialBackOffStrategy. Each delay is random up to a
// bound, which doubles each time and resets after a successful stream.
type reconnectBackoff struct{ bound time.Duration }

func (p *reconnectBackoff) next(random *rand.Rand) time.Duration {
	bound := max(p.bound, baseBackoff)
	p.bound = min(2*bound, maxBackoff)
	return time.Duration(random.Int64N(int64(bound)))
}

func (p *reconnectBackoff) reset() { p.bound = 0 }

// randomRemainingLifetime draws the remaining lifetime of a connection observed at a random time.
// Lifetimes are uniform between the bounds, and each is observed with a probability proportional to
// its length.
func randomRemainingLifetime(shortest, most time.Duration, random *rand.Rand) time.Duration {
	a, b := float64(shortest), float64(most)
	life := math.Sqrt(a*a + random.Float64()*(b*b-a*a))
	return time.Duration(random.Float64() * life)
}

// lifetimeRange returns the shortest and longest connection lifetime. istiod sends GOAWAY at 0.9 to
// 1.1 times the maximum age (grpc-go, internal/transport/http2_server.go, getJitter) and closes the
// connection after the grace period.
func (c Config) lifetimeRange() (shortest, most time.Duration) {
	grace := c.ConnectionAgeGrace
	if c.CloseOnGoAway {
		grace = 0
	}
	return c.MaxConnectionAge*9/10 + grace, c.MaxConnectionAge*11/10 + grace
}
