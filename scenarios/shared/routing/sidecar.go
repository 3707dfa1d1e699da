package routing

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// GuardNoHealthyUpstream is the ID of the guard on the configuration that istiod delivered to a sidecar.
const GuardNoHealthyUpstream = "no-healthy-upstream"

// NoHealthyUpstreamDescription describes GuardNoHealthyUpstream.
const NoHealthyUpstreamDescription = "percentage of traffic that a sidecar would answer with 503, because istiod's routes send it " +
	"to a cluster that is missing or has no healthy endpoint; checked with withIstiod=true"

// Names in the recording of a run with a sidecar.
const (
	// SidecarName is the recording.XDSProxy.Name of the sidecar.
	SidecarName = "client"
	// SidecarSynced is the moment after the script at which the sidecar had received every push.
	SidecarSynced = "end of the script"
)

const sidecarNote = "one simulated sidecar received its configuration from the real istiod. No Envoy ran and no request was sent: " +
	GuardNoHealthyUpstream + " is computed from the HTTP routes, clusters and endpoints in the order of their arrival, " +
	"and does not cover gateways, or TCP and TLS routes"

// addSidecarGuard adds GuardNoHealthyUpstream. objects must select and decode what Options.run needs.
func addSidecarGuard(p *judge.Prediction, o Options, objects series.Replay) {
	const id = GuardNoHealthyUpstream
	objects.Run = nil
	p.SeriesDefinitions = append(p.SeriesDefinitions,
		series.Definition{Name: "routing.writes", Description: "the writes that change the sidecar's configuration", Replay: &objects})
	p.Guards = append(p.Guards, judge.Guard{
		ID: id, Title: "Traffic with no healthy upstream", Unit: "%", Sentence: NoHealthyUpstreamDescription, Series: id,
		Limit: o.Limits[id], Window: o.Window, NoteSubject: "istiod's configuration",
		Impact: func(peak judge.Peak) judge.Impact { // the text has its own duration
			return judge.Impact{Verb: judge.VerbSend, Object: peak.Text, Cumulative: true}
		},
		SkipReason: func(set *series.Set) string {
			if s, err := set.Get(id); err == nil && len(s.Points) == 0 {
				return s.Description
			}
			return ""
		},
	})
	if o.HasSidecar {
		p.Notes = append(p.Notes, sidecarNote)
	}
	earlier := p.ComputeExtraSeries
	p.ComputeExtraSeries = func(set *series.Set) (out []*series.Series) {
		if earlier != nil {
			out = earlier(set)
		}
		points, err := o.followSidecar(set, set.ChangesOf(&objects))
		s := &series.Series{Name: id, Unit: "%", Description: NoHealthyUpstreamDescription, Points: points}
		if err != nil {
			s.Description = err.Error()
		}
		return append(out, s)
	}
}

// upstreamFailure is the traffic that fails in the sidecar at one moment, on the worst route. If several
// clusters fail, it names the one with the most traffic.
type upstreamFailure struct {
	percent float64
	cluster string
	to      target
	state   clusterState
}

// failurePeriod is a period with the same upstreamFailure.
type failurePeriod struct {
	upstreamFailure
	since time.Duration
	cause write
}

// sidecarMeter replays a sidecar's updates beside the writes to the cluster.
type sidecarMeter struct {
	network
	envoy  *envoy
	writes writeLog
	// replicas is the number of pods that the traffic needs. Without any, there is no traffic.
	replicas *series.Series
	// periods starts when all production routes first have healthy endpoints.
	periods []failurePeriod
	// notStarted is why periods is still empty. passthrough names a cluster that cannot be judged.
	notStarted, passthrough string
}

// followSidecar returns the points of GuardNoHealthyUpstream. The error says why it cannot be checked.
func (o Options) followSidecar(set *series.Set, changes []series.ObjectChange) ([]series.Point, error) {
	if !o.HasSidecar {
		return nil, errors.New("istiod did not run; use the scenario rollout with --set withIstiod=true")
	}
	h := newHistory(o.Workload, changes, set.End)
	replicas, err := set.Get(SeriesDemand)
	if err != nil || h == nil || set.XDS == nil || set.XDS.Proxy(SidecarName) == nil {
		return nil, errors.New("the recording does not contain the workload and the sidecar's configuration")
	}
	m := sidecarMeter{network: o.newNetwork(h), envoy: newEnvoy(), replicas: replicas,
		writes:     writeLog{map[target]*targetWrites{}, map[string]write{}},
		notStarted: "the sidecar received no HTTP route of a VirtualService that leads to the workload"}
	in, isComplete := set.ResolveWindow(o.Window)
	if err := m.replay(set.XDS.Proxy(SidecarName).Updates, in.To); err != nil {
		return nil, err
	}
	if len(m.periods) == 0 {
		return nil, errors.New(m.notStarted)
	}
	points, isExceeded := m.points(in, o.Limits[GuardNoHealthyUpstream])
	switch {
	case isExceeded && isComplete: // a failure that was seen counts, whatever was missed
	case !isComplete || set.XDS.Synced[SidecarSynced] < in.To:
		return nil, errors.New("the sidecar did not follow the run to its end")
	case m.periods[0].since > in.From && m.hasTraffic(in.From):
		return nil, fmt.Errorf("at the first move, %s", m.notStarted)
	case m.passthrough != "":
		return nil, fmt.Errorf("istiod sends no endpoints for cluster %s, because it forwards to the address that the client chose; "+
			"is the Service headless?", m.passthrough)
	}
	return points, nil
}

// replay measures after each update and each write up to the time end.
func (m *sidecarMeter) replay(updates []series.XDSUpdate, end time.Duration) error {
	next := 0
	applyWrites := func(until time.Duration) {
		for ; next < len(m.changes) && m.changes[next].Time <= until; next++ {
			c := &m.changes[next]
			m.apply(next)
			m.applyRouting(c)
			if m.workload != nil {
				m.writes.observe(&m.network, c)
				m.record(c.Time, "")
			}
		}
	}
	for _, u := range updates {
		if u.At > end {
			break
		}
		applyWrites(u.At)
		if err := m.envoy.apply(u); err != nil {
			return err
		}
		if m.workload != nil {
			m.record(u.At, u.Type)
		}
	}
	applyWrites(end)
	return nil
}

func (m *sidecarMeter) hasTraffic(at time.Duration) bool {
	p, _ := m.replicas.At(at)
	return p.Value.Num > 0
}

// record starts a new period if the failure has changed. update is empty after a write.
func (m *sidecarMeter) record(at time.Duration, update recording.XDSType) {
	f, hasRoutes := m.worstFailure()
	if len(m.periods) == 0 {
		if f.percent > 0 {
			m.notStarted = fmt.Sprintf("cluster %s %s in istiod's configuration from the start; "+
				"check the Service's ports and selector, and the DestinationRule", f.cluster, f.state.failure())
		} else if hasRoutes {
			m.periods = []failurePeriod{{since: at}}
		}
		return
	}
	if !m.hasTraffic(at) {
		f = upstreamFailure{}
	}
	last := m.periods[len(m.periods)-1]
	// A push updates the clusters and routes of a Service's ports one after another.
	if f.percent != last.percent || f.to != last.to || f.state != last.state {
		m.periods = append(m.periods, failurePeriod{f, at, m.writes.cause(f.to, update)})
	}
}

// worstFailure measures each production route as if it carried all traffic.
func (m *sidecarMeter) worstFailure() (worst upstreamFailure, hasRoutes bool) {
	for _, delivered := range m.envoy.allRoutes() {
		r, ok := m.productionRoute(delivered)
		if !ok {
			continue
		}
		hasRoutes = true
		var f upstreamFailure
		var failed, heaviest float64
		for i, d := range r.destinations {
			state := m.envoy.clusters[delivered.clusters[i].name]
			_, name := parseCluster(delivered.clusters[i].name, m.namespace)
			switch {
			case m.isForeign(d):
			case state == clusterPassthrough:
				m.passthrough = name
			case state != clusterHealthy:
				failed += d.weight
				if d.weight > heaviest {
					heaviest, f = d.weight, upstreamFailure{cluster: name, to: d.target, state: state}
				}
			}
		}
		f.percent = 100 * failed / r.totalWeight()
		if f.percent > worst.percent {
			worst = f
		}
	}
	return worst, hasRoutes
}

// productionRoute converts a delivered route, and reports whether the other traffic guards would count it.
func (m *sidecarMeter) productionRoute(delivered envoyRoute) (route, bool) {
	router := m.workload.Spec.Strategy.Canary.TrafficRouting
	// istiod omits destinations with weight 0, so a sole route at 100 % would look like a preview route.
	r := route{kind: kindVirtualService, name: delivered.virtualService, isManaged: router.splitsSoleRoute(delivered.virtualService)}
	names, isCreated := []string{delivered.name}, false
	if dot := strings.LastIndexByte(delivered.name, '.'); dot >= 0 { // istiod appends the name of the match
		names = append(names, delivered.name[:dot])
	}
	for _, name := range names {
		r.isManaged, isCreated = r.isManaged || router.splitsRoute(r.name, name), isCreated || router.createsRoute(name)
	}
	for _, c := range delivered.clusters {
		to, _ := parseCluster(c.name, m.namespace)
		r.destinations = append(r.destinations, destination{target: to, weight: c.weight})
	}
	return r, !isCreated && (r.isManaged || !delivered.isOptIn) && m.isProduction(r)
}

// points returns a point for each period, and whether one within the interval exceeds the limit.
func (m *sidecarMeter) points(in series.Interval, limit float64) (out []series.Point, isExceeded bool) {
	for i, p := range m.periods {
		point, until := series.Point{Time: p.since, SourceRef: p.cause.sourceRef}, in.To
		if i+1 < len(m.periods) {
			until = m.periods[i+1].since
		}
		if p.percent > 0 {
			text := fmt.Sprintf("%g %% of traffic to cluster %s, which %s for %s", cmp.Or(tenths(p.percent), p.percent), p.cluster,
				p.state.failure(), formatPeriod(until-p.since))
			if p.cause.clause != "" {
				text += " after " + p.cause.clause
			}
			point.Value = series.Value{Num: p.percent, Text: text}
		}
		out, isExceeded = append(out, point), isExceeded || judge.Exceeds(p.percent, limit) && until > in.From
	}
	return out, isExceeded
}

// formatPeriod keeps the milliseconds between two responses of one push visible.
func formatPeriod(d time.Duration) string {
	switch {
	case d < time.Millisecond:
		return "less than 1 ms"
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	}
	return fmt.Sprintf("%.1f s", d.Seconds())
}
