package connmodel

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"
)

// ConnectionAttempt is one observed attempt of a proxy to connect to an istiod replica. Its durations depend
// on the machine. They exclude the wait for istiod's rate limiter, which the model simulates.
type ConnectionAttempt struct {
	Replica   int
	StartedAt time.Duration
	// AcceptDelay is the time from the start of the attempt until the replica accepted the connection.
	// The connection's age counts from that moment.
	AcceptDelay time.Duration
	// LimiterDelay is the time from acceptance until the replica consults its rate limiter. The
	// limiter has a burst of 1, so capacity unused in the meantime is lost.
	LimiterDelay time.Duration
	// RefusalDelay is how long the proxy takes to learn that the rate limiter rejected the stream.
	RefusalDelay time.Duration
	// AdmittedAt is when the rate limiter admitted the stream, and FirstResponseDelay is how long the
	// first response then took. A CPU-starved replica responds to its admitted streams in bursts.
	AdmittedAt, FirstResponseDelay time.Duration
}

// MaxDuration returns the longest machine-dependent duration of the attempt.
func (a ConnectionAttempt) MaxDuration() time.Duration {
	return a.AcceptDelay + a.LimiterDelay + max(a.FirstResponseDelay, a.RefusalDelay)
}

// SortedAttempts holds attempts sorted by one of their timestamps.
type SortedAttempts struct {
	all  []ConnectionAttempt
	time func(*ConnectionAttempt) time.Duration
}

// SortByStart returns a copy of the attempts, sorted by start time.
func SortByStart(all []ConnectionAttempt) SortedAttempts {
	return timeline(all, func(a *ConnectionAttempt) time.Duration { return a.StartedAt })
}

func byAdmission(all []ConnectionAttempt) SortedAttempts {
	return timeline(all, func(a *ConnectionAttempt) time.Duration { return a.AdmittedAt })
}

func timeline(all []ConnectionAttempt, of func(*ConnectionAttempt) time.Duration) SortedAttempts {
	return SortedAttempts{slices.SortedStableFunc(slices.Values(all), func(a, b ConnectionAttempt) int { return cmp.Compare(of(&a), of(&b)) }), of}
}

// Nearest returns the attempt closest to the given time, or the zero value if there is none.
func (l SortedAttempts) Nearest(at time.Duration) ConnectionAttempt {
	i := sort.Search(len(l.all), func(i int) bool { return l.time(&l.all[i]) >= at })
	switch {
	case len(l.all) == 0:
		return ConnectionAttempt{}
	case i == len(l.all) || i > 0 && at-l.time(&l.all[i-1]) < l.time(&l.all[i])-at:
		i--
	}
	return l.all[i]
}

// DiscoveryDelay estimates how long after a replica became Ready the proxies first could connect to
// it. It uses the accept latency at that time, unless a proxy tried the replica sooner.
func (l SortedAttempts) DiscoveryDelay(replica int, ready time.Duration) time.Duration {
	late := l.Nearest(ready).AcceptDelay
	for _, a := range l.all {
		if a.Replica == replica {
			late = min(late, max(0, a.StartedAt-ready))
		}
	}
	return late
}

// replicaAttempts holds the observed attempts to one replica.
type replicaAttempts struct{ begun, admitted SortedAttempts }

// attemptsByReplica groups the plan's attempts by replica.
func (p SimulationPlan) attemptsByReplica(replicas int) []replicaAttempts {
	to := make([][]ConnectionAttempt, replicas)
	for _, a := range p.Attempts {
		to[a.Replica] = append(to[a.Replica], a)
	}
	out := make([]replicaAttempts, replicas)
	for r, all := range to {
		out[r] = replicaAttempts{SortByStart(all), byAdmission(all)}
	}
	return out
}

func (p SimulationPlan) validateAttempts() error {
	_, replicas := p.total()
	for _, a := range p.Attempts {
		if a.Replica < 0 || a.Replica >= replicas || min(a.AcceptDelay, a.LimiterDelay, a.FirstResponseDelay, a.RefusalDelay) < 0 {
			return fmt.Errorf("invalid connection attempt to replica %d of %d: the replica must exist, and no delay may be negative "+
				"(accept %v, limiter %v, first response %v, refusal %v)",
				a.Replica, replicas, a.AcceptDelay, a.LimiterDelay, a.FirstResponseDelay, a.RefusalDelay)
		}
	}
	return nil
}
