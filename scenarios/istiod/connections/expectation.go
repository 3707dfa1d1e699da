package connections

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
)

// expectation is the predicted result of a statistical check, as text and as values. Campaigns store
// a digest of the values, so their order and rounding must not change.
type expectation struct {
	text   string
	values []series.Value
}

func (e expectation) Predicted() string        { return e.text }
func (e expectation) Expected() []series.Value { return e.values }

// expectBaselineImbalance returns the imbalance that random choice alone causes.
func expectBaselineImbalance(f connmodel.ProxyPool) expectation {
	mean, deviation := 100*f.BaselineCoV(), 100*f.BaselineCoVStdDev()
	return expectation{fmt.Sprintf("%.1f ± %.1f %%", mean, deviation), judge.RoundToDecimals(1, mean, deviation)}
}

// expectSteadyRate returns the steady-state reconnect rate. suffix is appended to the text.
func expectSteadyRate(f connmodel.ProxyPool, suffix string) expectation {
	return expectation{fmt.Sprintf("%.2f/s%s", f.ReconnectRate(), suffix), judge.RoundToDecimals(2, f.ReconnectRate())}
}

// expectRebalanceTime returns how long the connections take to rebalance after the change to istiod.
func (n preRunSimulation) expectRebalanceTime() expectation {
	return expectTimeRange(n.bands.SecondsToRebalance, n.actionAt)
}

// expectOutages returns the median and the longest time without a control plane.
func (n preRunSimulation) expectOutages() (typical, longest expectation) {
	return expectTimeRange(n.bands.OutageMedian, 0), expectTimeRange(n.bands.OutageMax, 0)
}

// expectTimeRange returns the 5th and 95th percentiles of simulated times, counted from origin.
func expectTimeRange(s connmodel.Sample, origin time.Duration) expectation {
	low, some := s.Quantile(0.05)
	high, all := s.Quantile(0.95)
	low, high = low-origin.Seconds(), high-origin.Seconds()
	switch {
	case !some:
		return expectation{text: "never"}
	case !all:
		return expectation{fmt.Sprintf("%.1f s or more", low), judge.RoundToDecimals(1, low)}
	}
	return expectation{fmt.Sprintf("%.1f to %.1f s", low, high), judge.RoundToDecimals(1, low, high)}
}

// expectImbalance returns the peak of the connection imbalance (coefficient of variation), the time
// of the peak, and the final value.
func (n preRunSimulation) expectImbalance() expectation {
	peak, after := n.medianPeak(connmodel.CoV, 0)
	values := []float64{100 * peak, after.Seconds(), 100 * n.FinalState().BaselineCoV()}
	return expectation{fmt.Sprintf("peaks at %.0f %% after %.0f s, ends at %.0f %%", values[0], values[1], values[2]),
		judge.RoundToDecimals(0, values...)}
}

// expectReconnectRate returns the steady reconnect rate and the median peak of the next reconnect
// wave. wave is the earliest start of that wave, measured from the change to istiod.
func (n preRunSimulation) expectReconnectRate(wave time.Duration) expectation {
	rate := n.FinalState().ReconnectRate()
	peak, after := n.medianPeak(connmodel.MetricConnectRate, wave)
	if peak == 0 {
		return expectation{fmt.Sprintf("%.1f/s, no reconnect wave", rate), judge.RoundToDecimals(1, rate)}
	}
	return expectation{fmt.Sprintf("%.1f/s, a wave of %.0f/s after %.0f s", rate, peak, after.Seconds()),
		slices.Concat(judge.RoundToDecimals(1, rate), judge.RoundToDecimals(0, peak, after.Seconds()))}
}

// expectConnectedProxies returns how many proxies are connected at the end: a number, or a range if
// the request limit rejects some.
func (n preRunSimulation) expectConnectedProxies() expectation {
	all := n.FinalState().Connections
	if unserved, _ := n.bands.StillDisconnected.Quantile(0.5); unserved > 0 {
		return expectation{fmt.Sprintf("fewer than %d, because the request limit rejects some", all), judge.IntsToValues(0, all)}
	}
	return expectation{fmt.Sprintf("%d connected", all), judge.IntsToValues(all)}
}
