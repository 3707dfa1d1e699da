package connmodel

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"
)

// An Attempt is one to connect to a replica. How long its parts take is the machine's; the
// wait for the request limit is the model's, and in none of them.
type Attempt struct {
	Replica int
	At      time.Duration
	// Accepted is when the connection was, since At: its age runs from there.
	Accepted time.Duration
	// Held is how long the replica takes from then until it asks its request limit. What the
	// limit would have admitted meanwhile is lost: it saves up one admission, and no more.
	Held time.Duration
	// Refusal is what it takes the proxy to know that the limit has not admitted the stream.
	Refusal time.Duration
	// Answer is what the first answer takes where it has, at the time Admitted. A starved
	// replica answers in bursts, all that it has admitted since the last one.
	Admitted, Answer time.Duration
}

// Takes is how long all of it takes at most, for the machine's sake.
func (a Attempt) Takes() time.Duration { return a.Accepted + a.Held + max(a.Answer, a.Refusal) }

// A Timeline has attempts in the order of one of their times.
type Timeline struct {
	all  []Attempt
	time func(*Attempt) time.Duration
}

// ByBegin orders a copy of attempts by when they began.
func ByBegin(all []Attempt) Timeline {
	return timeline(all, func(a *Attempt) time.Duration { return a.At })
}

func byAdmission(all []Attempt) Timeline {
	return timeline(all, func(a *Attempt) time.Duration { return a.Admitted })
}

func timeline(all []Attempt, of func(*Attempt) time.Duration) Timeline {
	return Timeline{slices.SortedStableFunc(slices.Values(all), func(a, b Attempt) int { return cmp.Compare(of(&a), of(&b)) }), of}
}

// Nearest is the attempt that is nearest to a time; a zero one of none.
func (l Timeline) Nearest(at time.Duration) Attempt {
	i := sort.Search(len(l.all), func(i int) bool { return l.time(&l.all[i]) >= at })
	switch {
	case len(l.all) == 0:
		return Attempt{}
	case i == len(l.all) || i > 0 && at-l.time(&l.all[i-1]) < l.time(&l.all[i])-at:
		i--
	}
	return l.all[i]
}

// Unheard is how late the proxies learn that a replica is Ready: as late as they heard a replica's
// first word at that time, unless one of them has tried it sooner.
func (l Timeline) Unheard(replica int, ready time.Duration) time.Duration {
	late := l.Nearest(ready).Accepted
	for _, a := range l.all {
		if a.Replica == replica {
			late = min(late, max(0, a.At-ready))
		}
	}
	return late
}

// seen are the attempts to one replica.
type seen struct{ begun, admitted Timeline }

// seen are the plan's attempts to each of so many replicas.
func (p Plan) seen(replicas int) []seen {
	to := make([][]Attempt, replicas)
	for _, a := range p.Attempts {
		to[a.Replica] = append(to[a.Replica], a)
	}
	out := make([]seen, replicas)
	for r, all := range to {
		out[r] = seen{ByBegin(all), byAdmission(all)}
	}
	return out
}

func (p Plan) validateAttempts() error {
	_, replicas := p.total()
	for _, a := range p.Attempts {
		if a.Replica < 0 || a.Replica >= replicas || min(a.Accepted, a.Held, a.Answer, a.Refusal) < 0 {
			return fmt.Errorf("an attempt to replica %d of %d is accepted after %v, held for %v, admitted after another %v or refused after %v: must not be before it began",
				a.Replica, replicas, a.Accepted, a.Held, a.Answer, a.Refusal)
		}
	}
	return nil
}
