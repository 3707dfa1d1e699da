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
func routingRules(fleet *series.ConnectionHistory, replicas []readyPeriod, window series.Interval) ([]connmodel.ServiceRules, error) {
	if fleet.Service == nil {
		return nil, nil
	}
	written, err := fleet.Service.Rules()
	if err != nil {
		return nil, err
	}
	first := slices.IndexFunc(written, func(w kubeproxy.Rules) bool { return w.From > window.From }) - 1
	switch {
	case first == -1:
		return nil, fmt.Errorf("%s did not say what rules were in force at %s", kubeproxy.Component, window.From)
	case first < -1:
		first = len(written) - 1
	}
	written[first].From, written[first].To = window.From, window.From
	var out []connmodel.ServiceRules
	for _, w := range written[first:] {
		if w.From > window.To {
			break
		}
		rules, err := toModelRules(w, replicas, window)
		if err != nil {
			return nil, err
		}
		if n := len(out); n > 0 { // keep the rules in order, even if one was observed late
			rules.Since.From = max(rules.Since.From, out[n-1].Since.To)
			rules.Since.To = max(rules.Since.To, rules.Since.From)
		}
		out = append(out, rules)
	}
	return out, nil
}

// toModelRules converts kube-proxy rules to the model's replica indexes. A pod cannot be in the
// rules before it is Ready, so if its readiness was observed later, the rules are delayed to match.
func toModelRules(w kubeproxy.Rules, replicas []readyPeriod, window series.Interval) (connmodel.ServiceRules, error) {
	out := connmodel.ServiceRules{Since: connmodel.Span{From: w.From - window.From, To: w.To - window.From}}
	for _, pod := range w.Pods {
		number := -1
		for i, r := range replicas {
			if r.name == pod && (number < 0 || r.from <= w.To) {
				number = i
			}
		}
		if number < 0 {
			return out, fmt.Errorf("%s led to %s at %s, which was not Ready then nor later", kubeproxy.Component, pod, w.From)
		}
		out.Replicas = append(out.Replicas, number)
		out.Since.From = max(out.Since.From, replicas[number].from-window.From)
	}
	out.Since.To = max(out.Since.To, out.Since.From)
	return out, nil
}

// departure returns how a replica went away. The kubelet's timing depends on the machine, so it is
// taken from the recording: a pod's connections end between the first and last observed disconnect,
// and its network is gone once the kubelet reports it as terminated.
func (p readyPeriod) departure(fleet *series.ConnectionHistory) connmodel.Departure {
	if fleet.Service == nil {
		how := DepartureFor(p.how)
		if len(fleet.Attempts) > 0 && p.how != SIGSTOP {
			how.Observed = p.disconnectDelays(fleet)
		}
		return how
	}
	stopped := p.cut.To
	for i := range fleet.Replicas {
		if r := &fleet.Replicas[i]; r.Name == p.name {
			stopped = max(stopped, r.Stopped)
			if r.Stopped == 0 { // only the pod's deletion was recorded
				stopped = max(stopped, r.Gone)
			}
		}
	}
	return connmodel.Departure{From: p.cut.From - p.to, To: p.cut.To - p.to,
		Stops: connmodel.Span{From: p.cut.To - p.to, To: stopped - p.to}}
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
		if c.Replica != p.name || c.To < seen-maxObservationDelay || c.Code == "" || aged {
			continue
		}
		if !found {
			p.cut, found = series.Interval{From: c.To, To: c.To}, true
		}
		p.cut.From, p.cut.To = min(p.cut.From, c.To), max(p.cut.To, c.To)
	}
	p.to = min(p.to, p.cut.From)
}
