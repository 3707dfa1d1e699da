package connmodel

import (
	"fmt"
	"time"
)

// KubeProxyEndpoints is one version of kube-proxy's rules for the Service: the replicas that new
// connections can reach. It may include replicas that have left and omit Ready ones. An empty list
// refuses every connection.
type KubeProxyEndpoints struct {
	EffectiveFrom TimeRange // the time is drawn uniformly from this range
	Replicas      []int
}

// TimeRange is a time range in which an event happens.
type TimeRange struct{ From, To time.Duration }

// DialTimeout is how long pilot-agent waits for an unresponsive replica (RuleDialTimeout).
const DialTimeout = 5 * time.Second

// validateRules checks that the rules start at time 0, are in order, and name only replicas that
// have been Ready.
func (p SimulationPlan) validateRules() error {
	readyAt := make([]time.Duration, p.Replicas)
	for _, e := range p.sorted() {
		if e.Kind == ReplicaReady {
			readyAt = append(readyAt, e.At)
		}
	}
	var before TimeRange
	for i, r := range p.RoutingRules {
		if i == 0 && r.EffectiveFrom != before {
			return fmt.Errorf("the first routing rules start at %v; they must start at 0", r.EffectiveFrom.From)
		}
		if i == 0 && len(r.Replicas) == 0 && p.Connections > 0 {
			return fmt.Errorf("%d connections exist at time 0, but the routing rules name no replica", p.Connections)
		}
		if r.EffectiveFrom.To < r.EffectiveFrom.From || r.EffectiveFrom.From < before.To {
			return fmt.Errorf("routing rules that take effect between %v and %v are out of order",
				r.EffectiveFrom.From, r.EffectiveFrom.To)
		}
		before = r.EffectiveFrom
		for _, replica := range r.Replicas {
			if replica < 0 || replica >= len(readyAt) || r.EffectiveFrom.From < readyAt[replica] {
				return fmt.Errorf("the routing rules at %v name replica %d, which is not Ready yet", r.EffectiveFrom.From, replica)
			}
		}
	}
	return nil
}

// departed describes an istiod replica that has left, but to which kube-proxy may still route
// connections. Times are seconds since the start of the run.
type departed struct {
	left      bool
	cut, over float64 // its connections end in this interval
	silent    float64 // when it stops responding
}

// refuses reports whether the replica no longer accepts connections at t.
func (d departed) refuses(t float64) bool { return d.left && t >= d.cut }

// between draws a time uniformly from the interval.
func (s *Simulator) between(from, to float64) float64 {
	if to <= from {
		return from
	}
	return from + s.uniform()*(to-from)
}

// drawRules picks a random time, within its range, at which each version of kube-proxy's rules
// takes effect.
func (s *Simulator) drawRules() {
	s.rulesAt = s.rulesAt[:0]
	for _, r := range s.plan.RoutingRules {
		s.rulesAt = append(s.rulesAt, s.between(r.EffectiveFrom.From.Seconds(), r.EffectiveFrom.To.Seconds()))
	}
	s.rulesAt = append(s.rulesAt, never)
}

// enforce routes new connections to the replicas in the given kube-proxy rules from now on.
func (s *Simulator) enforce(r KubeProxyEndpoints) {
	s.routable = s.routable[:0]
	for _, replica := range r.Replicas {
		s.routable = append(s.routable, int32(replica))
	}
}

// depart records when a leaving replica closes its connections and stops responding. Only a pod
// behind a Service stops responding, when its network is removed.
func (s *Simulator) depart(replica int32, how ReplicaDeparture, t float64) {
	d := departed{left: true, cut: t + how.MinNoticeDelay.Seconds(), over: t + how.MaxNoticeDelay.Seconds(), silent: never}
	if len(s.plan.RoutingRules) > 0 {
		d.silent = max(d.cut, s.between(t+how.StopsRespondingAfter.From.Seconds(), t+how.StopsRespondingAfter.To.Seconds()))
	}
	s.gone[replica] = d
}

// failAttempt handles an attempt on a replica that no longer accepts connections. It returns the
// time of the retry, or of the dial timeout.
func (s *Simulator) failAttempt(i int32, d departed, t float64) float64 {
	if t < d.silent {
		return s.backOff(i, t)
	}
	return s.fail(i, t+DialTimeout.Seconds())
}

// fail schedules an attempt to fail at t.
func (s *Simulator) fail(i int32, t float64) float64 {
	s.state[i] = fails
	return t
}

// keepWaiting handles a connection that is waiting for the rate limiter of a replica when that
// replica leaves. It fails if the replica closes its connections first.
func (s *Simulator) keepWaiting(i int32, d departed) {
	if !d.refuses(s.starts[i]) {
		return
	}
	s.stamp[i]++
	s.queue.push(entry{s.fail(i, d.cut), i, s.stamp[i]})
}
