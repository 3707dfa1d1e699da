package routing

import (
	"slices"
	"sort"
	"time"

	"reckon.dev/reckon/harness/model/routers"
)

// proxyBackend is a destination in a proxy's configuration.
type proxyBackend struct {
	// percent is the share of the requests that the proxy sends to it.
	percent float64
	// pods holds its ready endpoints, sorted by name.
	pods      []*podLife
	isForeign bool
	// weight and terminating affect no request by themselves, but a change of either is a new configuration.
	weight      float64
	terminating int
}

func (b proxyBackend) equal(other proxyBackend) bool {
	return b.percent == other.percent && b.weight == other.weight && b.terminating == other.terminating && slices.Equal(b.pods, other.pods)
}

// proxyConfig is a route with its endpoints, from a moment on.
type proxyConfig struct {
	since    time.Duration
	backends []proxyBackend
}

// burst is how long a proxy takes to build a configuration. Changes within that time are part of it.
const burst = 5 * time.Millisecond

// reloadTime is how long a throttled proxy takes to put a configuration into effect. It was measured with
// Traefik 3.7.1, and grows to a second on an overloaded machine.
const reloadTime = 40 * time.Millisecond

// appliedConfigs returns the configurations that a proxy uses, given those that the API server has stored.
// The proxy is up to date at the time start.
//
// A throttled proxy takes the first change after a quiet time at once. From then on it takes the latest
// state each time the throttle ends, until it finds no change (maybeThrottledProvide in Traefik's
// pkg/provider/aggregator, v3.7.1).
func appliedConfigs(stored []proxyConfig, r routers.Router, start time.Duration) []proxyConfig {
	first := max(0, sort.Search(len(stored), func(i int) bool { return stored[i].since >= start })-1)
	out, latency := []proxyConfig{{0, stored[first].backends}}, r.Delay
	if r.Throttle > 0 {
		latency += reloadTime - r.Throttle
	}
	var throttledUntil time.Duration
	for i := first + 1; i < len(stored); i++ {
		takenAt := max(stored[i].since+burst, throttledUntil)
		for i+1 < len(stored) && stored[i+1].since <= takenAt {
			i++
		}
		out = append(out, proxyConfig{takenAt - burst + latency, stored[i].backends})
		throttledUntil = takenAt + r.Throttle
	}
	return out
}
