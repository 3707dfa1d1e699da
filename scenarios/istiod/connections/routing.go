package connections

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/model/kubeproxy"
	"reckon.dev/reckon/harness/recording/series"
)

// routingRules returns the history of kube-proxy's rules for istiod's Service, in times since the
// start of the window. It returns nil if proxies pick Ready replicas directly.
func routingRules(fleet *series.ConnectionHistory, replicas []readyPeriod, window series.Interval) ([]connmodel.KubeProxyEndpoints, error) {
	if fleet.ServiceHistory == nil {
		return nil, nil
	}
	written, err := fleet.ServiceHistory.RoutingRules()
	if err != nil {
		return nil, err
	}
	first := slices.IndexFunc(written, func(w kubeproxy.RoutingRules) bool { return w.EarliestStart > window.From }) - 1
	switch {
	case first == -1:
		return nil, fmt.Errorf("the log of %s does not show which rules were in effect at %s", kubeproxy.LogComponentName, window.From)
	case first < -1:
		first = len(written) - 1
	}
	written[first].EarliestStart, written[first].LatestStart = window.From, window.From
	var out []connmodel.KubeProxyEndpoints
	for _, w := range written[first:] {
		if w.EarliestStart > window.To {
			break
		}
		rules, err := toModelRules(w, replicas, window)
		if err != nil {
			return nil, err
		}
		if n := len(out); n > 0 { // keep the rules in order, even if one was observed late
			rules.EffectiveFrom.From = max(rules.EffectiveFrom.From, out[n-1].EffectiveFrom.To)
			rules.EffectiveFrom.To = max(rules.EffectiveFrom.To, rules.EffectiveFrom.From)
		}
		out = append(out, rules)
	}
	return out, nil
}

// toModelRules converts kube-proxy rules to the model's replica indexes. A pod cannot be in the
// rules before it is Ready, so if its readiness was observed later, the rules are delayed to match.
func toModelRules(w kubeproxy.RoutingRules, replicas []readyPeriod, window series.Interval) (connmodel.KubeProxyEndpoints, error) {
	out := connmodel.KubeProxyEndpoints{EffectiveFrom: connmodel.TimeRange{From: w.EarliestStart - window.From, To: w.LatestStart - window.From}}
	for _, pod := range w.Pods {
		number := -1
		for i, r := range replicas {
			if r.name == pod && (number < 0 || r.from <= w.LatestStart) {
				number = i
			}
		}
		if number < 0 {
			return out, fmt.Errorf("%s routed to pod %s at %s, but the recording never shows that pod as Ready",
				kubeproxy.LogComponentName,
				pod, w.EarliestStart)
		}
		out.Replicas = append(out.Replicas, number)
		out.EffectiveFrom.From = max(out.EffectiveFrom.From, replicas[number].from-window.From)
	}
	out.EffectiveFrom.To = max(out.EffectiveFrom.To, out.EffectiveFrom.From)
	return out, nil
}

// departure returns how a replica went away. The kubelet's timing depends on the machine, so it is
// taken from the recording: a pod's connections end between the first and last observed disconnect,
// and its network is gone once the kubelet reports it as terminated.
func (p readyPeriod) departure(fleet *series.ConnectionHistory) connmodel.ReplicaDeparture {
	if fleet.ServiceHistory == nil {
		how := departureFor(p.how)
		if len(fleet.Attempts) > 0 && p.how != SIGSTOP {
			how.ObservedNoticeDelays = p.disconnectDelays(fleet)
		}
		return how
	}
	stopped := p.cut.To
	for i := range fleet.Replicas {
		if r := &fleet.Replicas[i]; r.Name == p.name {
			stopped = max(stopped, r.KubeletStoppedAt)
			if r.KubeletStoppedAt == 0 { // only the pod's deletion was recorded
				stopped = max(stopped, r.TerminatedAt)
			}
		}
	}
	return connmodel.ReplicaDeparture{MinNoticeDelay: p.cut.From - p.to, MaxNoticeDelay: p.cut.To - p.to,
		StopsRespondingAfter: connmodel.TimeRange{From: p.cut.To - p.to, To: stopped - p.to}}
}

// disconnectDelays returns how long after a process went away each of its connections was observed
// to end.
func (p readyPeriod) disconnectDelays(fleet *series.ConnectionHistory) []time.Duration {
	var out []time.Duration
	for i := range fleet.Connections {
		if c := &fleet.Connections[i]; c.Replica == p.name && c.From <= p.to && c.To >= p.to {
			out = append(out, c.To-p.to)
		}
	}
	return out
}

// findConnectionLoss sets p.cut to the interval in which a removed pod's connections ended,
// ignoring those that reached their maximum age. With no such connections it is the removal time.
// The removal is observed through the API server and can lag, so p.to is moved up to the first
// disconnect.
func (p *readyPeriod) findConnectionLoss(fleet *series.ConnectionHistory) {
	seen := p.to
	p.cut = series.Interval{From: seen, To: seen}
	found := false
	for i := range fleet.Connections {
		c := &fleet.Connections[i]
		aged := c.EndReason == series.AfterGoAway && c.GoAwayAt < seen-maxObservationDelay
		if c.Replica != p.name || c.To < seen-maxObservationDelay || c.GRPCCode == "" || aged {
			continue
		}
		if !found {
			p.cut, found = series.Interval{From: c.To, To: c.To}, true
		}
		p.cut.From, p.cut.To = min(p.cut.From, c.To), max(p.cut.To, c.To)
	}
	p.to = min(p.to, p.cut.From)
}
