package connections

import (
	"context"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
)

// AssumedReplicaStartupTime is the assumed time from a replica's start until it is Ready. Real replicas took
// 2 to 3 s on an idle machine, 4 to 5 s on a busy one, and up to 10 s when twenty started at once.
const AssumedReplicaStartupTime = 3 * time.Second

// nominalRuns is the number of simulated runs before a drill starts. It is small because they serve
// only for display and to estimate the duration; the judge runs the model again.
const nominalRuns = 100

// horizon returns how long to simulate after the last event: one connection lifetime plus the
// longest backoff, which includes the next wave of reconnects.
func (f MeshParams) horizon() time.Duration { return f.ConnectionLifetime().Longest() + longestBackOff }

const longestBackOff = 30 * time.Second

// preRunSimulation is the result of simulating a scenario in which every replica takes AssumedReplicaStartupTime
// to become Ready.
type preRunSimulation struct {
	bands *connmodel.Bands
	worst guardPeaks
	// actionAt is the simulated time at which the scenario changes istiod's replicas.
	actionAt time.Duration
}

// simulateBeforeRun runs the connection model. Event times are relative to the moment at which the
// scenario changes istiod's replicas.
func (f MeshParams) simulateBeforeRun(events []connmodel.Event) (preRunSimulation, error) {
	plan := connmodel.SimulationPlan{Replicas: f.Replicas, Lifetime: f.ConnectionLifetime(),
		InitialDistribution: connmodel.AgesInEquilibrium,
		RequestLimit:        f.EffectiveRequestLimit(), MaxReconnectDelay: connmodel.EnvoyMaxReconnectDelay}
	n := preRunSimulation{actionAt: f.BaselineDuration.AsTimeDuration()}
	if f.InitialDistribution == StartTogether {
		plan.Events = connmodel.ConnectionArrivalEvents(f.Connections, 0, 0)
	} else {
		plan.Connections = f.Connections
	}
	for _, e := range events {
		e.At += n.actionAt
		plan.Events = append(plan.Events, e)
	}
	plan.ReadingTimes = connmodel.ReadingTimesEvery(sampleInterval, plan.LastEventAt()+f.horizon())
	var err error
	if n.bands, err = connmodel.Simulate(context.Background(), plan, nominalRuns, seed); err != nil {
		return preRunSimulation{}, err
	}
	n.worst, err = simulateGuardPeaks(plan, n.actionAt)
	return n, err
}

// FinalState returns the model's replicas and connections at the end.
func (n preRunSimulation) FinalState() connmodel.ProxyPool { return n.bands.Plan.FinalPool() }

// SettleTime returns how long after the last event 99 % of the simulated runs have balanced
// connections and no disconnected proxy. ok is false if that is beyond the simulated period.
func (n preRunSimulation) SettleTime() (d time.Duration, ok bool) {
	even, ok := n.bands.SecondsToRebalance.Quantile(0.99)
	d = time.Duration(even * float64(time.Second))
	if last, all := n.bands.SecondsToLastReconnect.Quantile(0.99); all {
		d = max(d, time.Duration(last*float64(time.Second)))
	}
	return d - n.bands.Plan.LastEventAt(), ok
}

// rebalanceTime returns how long to observe after the last event. That is until the simulated
// connections rebalance, or two connection lifetimes if they do not within the simulated period.
func (f MeshParams) rebalanceTime(events []connmodel.Event) time.Duration {
	if n, err := f.simulateBeforeRun(events); err == nil {
		if d, ok := n.SettleTime(); ok {
			return d
		}
	}
	return 2 * f.ConnectionLifetime().Longest()
}

// medianPeak returns the highest median of a metric and when it occurs, ignoring times before from.
// Both times count from the change to istiod's replicas.
func (n preRunSimulation) medianPeak(m connmodel.Metric, from time.Duration) (peak float64, after time.Duration) {
	for _, b := range n.bands.BandsOverTime(m) {
		if since := b.At - n.actionAt; since >= from && b.Median > peak {
			peak, after = b.Median, since.Round(time.Second)
		}
	}
	return peak, after
}

// TimelineTable returns the simulated timeline as a table for reports.
func (n preRunSimulation) TimelineTable(title string) judge.Table {
	t := judge.Table{
		Title: fmt.Sprintf("%s: median of %d simulated runs, with replicas Ready %s after they start",
			title, n.bands.Runs, AssumedReplicaStartupTime),
		Head: []string{"time", "imbalance in % (5th to 95th percentile)", "busiest / mean", "connected", "new connections/s"},
	}
	curves := map[connmodel.Metric][]connmodel.Band{}
	for _, m := range connmodel.Metrics() {
		curves[m] = n.bands.BandsOverTime(m)
	}
	for i, b := range curves[connmodel.CoV] {
		since := b.At - n.actionAt
		if since < 0 || since%n.rowInterval() != 0 {
			continue
		}
		t.Rows = append(t.Rows, []string{
			since.String(), fmt.Sprintf("%.0f (%.0f to %.0f)", 100*b.Median, 100*b.Low, 100*b.High),
			fmt.Sprintf("%.2f", curves[connmodel.MaxOverMean][i].Median),
			fmt.Sprintf("%.0f", curves[connmodel.MetricConnectionCount][i].Median),
			fmt.Sprintf("%.0f (%.0f to %.0f)", curves[connmodel.MetricConnectRate][i].Median, curves[connmodel.MetricConnectRate][i].Low,
				curves[connmodel.MetricConnectRate][i].High),
		})
	}
	return t
}

// tableRows is the approximate number of rows in the report's timeline table.
const tableRows = 24

// rowInterval returns the time between table rows, a multiple of sampleInterval.
func (n preRunSimulation) rowInterval() time.Duration {
	readings := n.bands.Plan.ReadingTimes
	span := readings[len(readings)-1] - n.actionAt
	return max(1, span/tableRows/sampleInterval) * sampleInterval
}

// equilibriumRows returns two rows for newFormulaTable: the steady-state reconnect rate, and the imbalance
// that random choice alone causes. when is appended to the label of the second row.
func equilibriumRows(f connmodel.ProxyPool, when string) (rate, chance [2]string) {
	return [2]string{"steady-state reconnect rate", expectSteadyRate(f, "").text},
		[2]string{"imbalance (CoV) from random choice alone" + when, expectBaselineImbalance(f).text}
}

// formatSeconds formats a duration for newFormulaTable.
func formatSeconds(d time.Duration) string { return fmt.Sprintf("%.1f s", d.Seconds()) }

// newFormulaTable returns a table of the model's closed-form results from label and value pairs.
func newFormulaTable(rows ...[2]string) judge.Table {
	t := judge.Table{Title: "Calculated values", Head: []string{"quantity", "predicted"}}
	for _, r := range rows {
		t.Rows = append(t.Rows, r[:])
	}
	return t
}
