package routing

import (
	"maps"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/shared/requests"
)

// withProxyDelay returns the router with the delay that the user has set, if any. That delay is constant.
func withProxyDelay(r routers.Router, s scenario.RequestSettings) routers.Router {
	if s.ProxyDelay != nil {
		r.Delay, r.Throttle = *s.ProxyDelay, 0
	}
	return r
}

// SlowerRouter returns the row that a warning assumes: the user's own, or that of the Traefik which carries
// a run's requests if that is slower.
func SlowerRouter(user routers.Router, s scenario.RequestSettings) routers.Router {
	if carrier := carrierOf(user, s); carrier.Delay > user.Delay {
		user = carrier
	}
	return withProxyDelay(user, s)
}

// carrierOf returns the row of the proxy that carries a run's requests.
func carrierOf(user routers.Router, s scenario.RequestSettings) routers.Router {
	if s.UsesTraefik {
		return user.Carrier()
	}
	return user
}

// lossMeter collects what the prediction of failed requests needs from a recording: the configurations
// that the proxy is given, and the times at which pods serve. It reads no recorded request.
type lossMeter struct {
	network
	Options
	window  series.Interval
	outages []series.NodeOutage

	// route is the route that the requests take. userRouter is its row, and proxy the row of the proxy
	// that carries the run's requests.
	route             route
	userRouter, proxy routers.Router
	// configs holds the configuration after each change.
	configs []proxyConfig
	// lives holds the latest pod of each name, and allLives the earlier ones too.
	lives    map[string]*podLife
	allLives []*podLife
	// terminating holds the number of terminating endpoints that still serve, by Service and EndpointSlice.
	terminating map[string]map[string]int

	replicaSets map[string]*podGroup // by pod template hash
	shifts      ShiftTracker
	// worstStop is the early stop in the window with the longest exposure, or the zero value.
	worstStop EarlyStop
}

// predictLoss returns the series of predicted failures and of the warning about early stops.
func (o Options) predictLoss(h *history, set *series.Set) tracks {
	window, ok := o.lossWindow(set)
	if !ok || !o.UsesTraefik && !o.WarnsOfEarlyStops || h.podResource != recording.ResourcePods {
		return nil
	}
	m := &lossMeter{network: o.newNetwork(h), Options: o, window: window, outages: set.NodeOutages(),
		lives: map[string]*podLife{}, terminating: map[string]map[string]int{}, replicaSets: map[string]*podGroup{},
		shifts: ShiftTracker{ShortenedDelays: o.ShortenedDelays}}
	for i := range h.changes {
		m.observe(i)
	}
	if len(m.configs) == 0 || !o.UsesTraefik && m.worstStop.Exposure() <= 0 {
		return nil
	}
	return m.lossSeries()
}

// lossWindow returns the time in which the run counts real requests, or else that of the guards.
func (o Options) lossWindow(set *series.Set) (series.Interval, bool) {
	if before, stop := set.Step(requests.StepBaseline), set.Step(requests.StepStop); o.UsesTraefik && before != nil && stop != nil {
		return series.Interval{From: before.End, To: stop.Begin}, true
	}
	return set.ResolveWindow(o.Window)
}

// observe applies change i.
func (m *lossMeter) observe(i int) {
	c := &m.changes[i]
	endpointsChanged := m.apply(i)
	routesChanged := m.applyRouting(c)
	switch o := c.Decoded.(type) {
	case *podGroup:
		if c.Resource == recording.ResourcePods {
			m.observePod(c, o)
		} else if m.owns(o) {
			m.replicaSets[o.labels[recording.RolloutHashLabel]] = o
		}
	case *endpointSlice:
		if m.terminating[o.service] == nil {
			m.terminating[o.service] = map[string]int{}
		}
		store(m.terminating[o.service], c.Name, c, o.terminating)
	}
	if m.workload == nil {
		return
	}
	if routesChanged || len(m.route.destinations) == 0 {
		m.chooseRoute()
	}
	if m.WarnsOfEarlyStops && (routesChanged || c.Resource == recording.ResourceReplicaSets) {
		m.observeShifts(c.Time)
	}
	if !endpointsChanged && !routesChanged {
		return
	}
	backends := m.currentBackends()
	if n := len(m.configs); n == 0 || !slices.EqualFunc(m.configs[n-1].backends, backends, proxyBackend.equal) {
		m.configs = append(m.configs, proxyConfig{c.Time, backends})
	}
}

// chooseRoute selects the first route that splits the traffic, or else the first one.
func (m *lossMeter) chooseRoute() {
	routes, _ := m.productionRoutes()
	m.route = routes[max(0, slices.IndexFunc(routes, route.splits))]
	m.userRouter = m.routerOf(m.route)
	m.proxy = withProxyDelay(carrierOf(m.userRouter, m.RequestSettings), m.RequestSettings)
}

func (m *lossMeter) observePod(c *series.ObjectChange, g *podGroup) {
	life := m.lives[c.Name]
	if life == nil || life.isGone {
		if g.ready == 0 || c.Type == recording.Deleted {
			return
		}
		life = &podLife{name: c.Name}
		for _, o := range m.outages {
			if o.Node == g.node {
				life.outages = append(life.outages, o)
			}
		}
		m.lives[c.Name], m.allLives = life, append(m.allLives, life)
	}
	life.isGone = c.Type == recording.Deleted
	switch {
	case life.isDeleted:
	case life.isGone || g.isTerminating:
		serving, _ := podstop.ServingTime(g.annotations, m.StopSettings())
		life.isDeleted, life.stopsAt = true, c.Time+serving
		if !m.UsesTraefik { // with real requests, no delay is shortened below the proxy's
			life.stopsAt += m.shifts.timeSaved(g.labels[recording.RolloutHashLabel], c.Time)
		}
	default:
		life.setReady(c.Time, g.ready > 0)
	}
}

// observeShifts looks for a ReplicaSet that was scaled down too soon after it lost traffic.
func (m *lossMeter) observeShifts(at time.Duration) {
	router := SlowerRouter(m.userRouter, m.RequestSettings)
	percentByHash := map[string]float64{}
	for _, d := range m.route.destinations {
		if d.weight > 0 && !m.isForeign(d) {
			percentByHash[m.resolve(d).hash] += 100 * d.weight / m.route.totalWeight()
		}
	}
	for _, hash := range slices.Sorted(maps.Keys(m.replicaSets)) {
		rs := m.replicaSets[hash]
		gap, ok := m.shifts.Observe(at, hash, VersionState{Percent: percentByHash[hash] + percentByHash[""], Size: rs.size,
			Replicas: ptr.Deref(m.workload.Spec.Replicas, 1), HasReadyPods: rs.ready > 0})
		if !ok || !m.window.Contains(at) {
			continue
		}
		if m.workload.Spec.Strategy.Canary.DynamicStableScale && !m.workload.Status.Abort && gap < router.Delay {
			gap = 0 // no timer runs, so the gap only shows how busy the machine was
		}
		serving, known := podstop.ServingTime(rs.annotations, m.StopSettings())
		if stop := (EarlyStop{router, gap, serving}); known && stop.Exposure() > m.worstStop.Exposure() {
			m.worstStop = stop
		}
	}
}

// currentBackends returns the route as the proxy would load it now.
func (m *lossMeter) currentBackends() []proxyBackend {
	out := make([]proxyBackend, len(m.route.destinations))
	_, shares := m.backendsOf(m.route)
	for i, d := range m.route.destinations {
		if d.bypassesService && d.hash == "" && m.commonService() != "" {
			d = destination{target: target{service: m.commonService()}, weight: d.weight}
		}
		b := proxyBackend{weight: d.weight, isForeign: m.isForeign(d), pods: m.listedPods(d)}
		for _, n := range m.terminating[d.service] {
			b.terminating += n
		}
		if m.proxy.Kind == routers.GatewayAPI || !m.UsesTraefik {
			b.terminating = 0 // only Traefik's other providers keep such endpoints, for sticky sessions
		}
		out[i], shares[i].IsEmpty = b, !b.isForeign && len(b.pods)+b.terminating == 0
	}
	m.proxy.Distribute(shares)
	for i := range out {
		out[i].percent = shares[i].Percent
	}
	return out
}

// listedPods returns the ready endpoints of a destination. Unlike the guards, a proxy learns of them only
// through the EndpointSlices, which trail selectors and pods.
func (m *lossMeter) listedPods(d destination) (out []*podLife) {
	var names []string
	if s := m.services[d.service]; s != nil && m.hasSlices[d.service] && d.subset == "" {
		names = slices.Collect(maps.Keys(s.listed))
	} else {
		for _, p := range m.resolve(d).pods {
			names = append(names, p.name)
		}
	}
	slices.Sort(names)
	for _, name := range names {
		if life := m.lives[name]; life != nil {
			out = append(out, life)
		}
	}
	return out
}
