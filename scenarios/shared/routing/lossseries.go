package routing

import (
	"math"
	"slices"
	"sort"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording/series"
)

// The series of the prediction. Those of losses are percentages of the requests; see judge.PredictedLoss.
const (
	seriesPredictedLoss   = "routing.loss.percent"
	seriesMinLoss         = "routing.loss.min-percent"
	seriesUnavoidableLoss = "routing.loss.unavoidable-percent"
	seriesWorstCaseLoss   = "routing.loss.worst-case-percent"
	// seriesProxy has the proxy's title as its text, and its delay in seconds as its number.
	seriesProxy   = "routing.loss.proxy"
	seriesWarning = "routing.loss.warning"
)

// changeTimes returns the moments in the window at which the proxy's configuration or a pod changes.
func (m *lossMeter) changeTimes(configs []proxyConfig) []time.Duration {
	times := []time.Duration{m.window.From}
	for _, c := range configs {
		times = append(times, c.since)
	}
	for _, life := range m.allLives {
		times = append(times, life.changeTimes()...)
	}
	times = slices.DeleteFunc(times, func(t time.Duration) bool { return !m.window.Contains(t) })
	slices.Sort(times)
	return slices.Compact(times)
}

func configAt(configs []proxyConfig, t time.Duration) proxyConfig {
	return configs[sort.Search(len(configs), func(i int) bool { return configs[i].since > t })-1]
}

// addWorstCase adds the loss to stopped pods if every change waits for the proxy's whole delay. That can happen
// to any change, because a change to any other route of the proxy also starts its throttle.
func (m *lossMeter) addWorstCase(out tracks, b balancer) {
	slowest := m.proxy
	slowest.Throttle = 0
	configs := appliedConfigs(m.configs, slowest, m.window.From)
	for _, t := range m.changeTimes(configs) {
		config := configAt(configs, t)
		expected, _ := b.failedPercent(config.poolsAt(t, false))
		unavoidable, _ := b.failedPercent(config.poolsAt(t, true))
		worst := max(expected-unavoidable, interleavedRefusals(config.poolsAt(t, false), m.proxy))
		out.set(seriesWorstCaseLoss, m.changeAt(t), series.Number(worst))
	}
}

// interleavedRefusals returns the percentage of requests that stopped pods refuse at every attempt, if other
// requests take turns in between. A retry then gets a random pod, and not the next one.
func interleavedRefusals(pools []pool, r routers.Router) float64 {
	attempts := float64(max(r.Attempts, 1))
	var first, withinService float64
	for _, p := range pools {
		refusing := float64(p.refusing) / float64(max(p.size(), 1))
		first += p.percent / 100 * refusing
		withinService += p.percent / 100 * math.Pow(refusing, attempts)
	}
	if r.RetriesAcrossServices {
		return 100 * math.Pow(first, attempts)
	}
	return 100 * withinService
}

// lossSeries evaluates the proxy's configuration and the pods at each moment at which either changes.
func (m *lossMeter) lossSeries() tracks {
	configs := appliedConfigs(m.configs, m.proxy, m.window.From)
	b := balancer{router: m.proxy, concurrency: m.Concurrency,
		inFlight: float64(m.RequestsPerSecond) * m.WorkPerRequest.Seconds()}
	out := tracks{}
	out.set(seriesProxy, m.changeAt(0), series.Value{Text: m.proxy.Title, Num: m.proxy.Delay.Seconds()})
	if m.worstStop.Exposure() > 0 {
		out.set(seriesWarning, m.changeAt(0), series.Text(m.worstStop.Warning()))
	}
	if m.UsesTraefik {
		m.addWorstCase(out, b)
	}
	for _, t := range m.changeTimes(configs) {
		config := configAt(configs, t)
		expected, lowest := b.failedPercent(config.poolsAt(t, false))
		unavoidable, _ := b.failedPercent(config.poolsAt(t, true))
		at := m.changeAt(t)
		out.set(seriesPredictedLoss, at, series.Number(expected))
		out.set(seriesMinLoss, at, series.Number(lowest))
		out.set(seriesUnavoidableLoss, at, series.Number(min(expected, unavoidable)))
	}
	return out
}

// changeAt returns the last change up to a time, moved to that time, as the source of a point.
func (h *history) changeAt(t time.Duration) *series.ObjectChange {
	c := h.changes[max(0, sort.Search(len(h.changes), func(i int) bool { return h.changes[i].Time > t })-1)]
	c.Time = t
	return &c
}

// foreignPods is the size of a destination whose pods are not in the recording. It can serve any load.
const foreignPods = 1000

func (c proxyConfig) poolsAt(t time.Duration, podsNeverStop bool) []pool {
	out := make([]pool, len(c.backends))
	for i, b := range c.backends {
		out[i].percent = b.percent
		if b.isForeign {
			out[i].serving = foreignPods
		}
		for _, p := range b.pods {
			p.addTo(&out[i], t, podsNeverStop)
		}
	}
	return out
}

// addLoss adds the predicted loss and the warning to a result, if there are any.
func (o Options) addLoss(out *judge.RoutingResult, set *series.Set) {
	points := func(name string) []series.Point {
		if s, err := set.Get(name); err == nil {
			return s.Points
		}
		return nil
	}
	proxy := points(seriesProxy)
	if len(proxy) == 0 {
		return
	}
	if warning := points(seriesWarning); len(warning) > 0 {
		out.Warning = warning[0].Value.Text
	}
	in, _ := o.lossWindow(set)
	if len(set.GapsOf(Resources(o.Workload), in)) > 0 {
		out.Notes = append(out.Notes, "Failed requests are not predicted, because the recording has a gap.")
		return
	}
	count := func(name string) float64 {
		percentSeconds, _, _ := integrate(points(name), in.To)
		return tenths(percentSeconds / 100 * float64(o.RequestsPerSecond))
	}
	_, peak, duration := integrate(points(seriesPredictedLoss), in.To)
	out.PredictedLoss = &judge.PredictedLoss{
		Failed: count(seriesPredictedLoss), MinFailed: count(seriesMinLoss), Unavoidable: count(seriesUnavoidableLoss),
		Rate: o.RequestsPerSecond, PeakPercent: tenths(peak), Seconds: judge.RoundSeconds(duration),
		Proxy: proxy[0].Value.Text, DelaySeconds: proxy[0].Value.Num,
	}
	if l := out.PredictedLoss; o.UsesTraefik { // a throttle that skips a configuration can do worse than a constant delay
		l.WorstCase = max(count(seriesWorstCaseLoss), tenths(l.Failed-l.Unavoidable))
	}
}

// integrate returns the area under a series until end, its highest value, and for how long it is positive.
func integrate(points []series.Point, end time.Duration) (area, peak float64, positive time.Duration) {
	for _, p := range slices.Backward(points) {
		if p.Value.Num > 0 {
			area += p.Value.Num * (end - p.Time).Seconds()
			peak = max(peak, p.Value.Num)
			positive += end - p.Time
		}
		end = p.Time
	}
	return area, peak, positive
}
