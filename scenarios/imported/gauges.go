package imported

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/istiod/connections"
)

// GaugeData summarizes the connection counts of istiod replicas that were imported from Prometheus
// or Grafana. The samples themselves are stored in the recording.
type GaugeData struct {
	// ConnectionAge and RequestLimit are istiod's settings, or 0 if the user did not specify them.
	ConnectionAge scenario.Duration `json:"connectionAge"`
	RequestLimit  float64           `json:"requestLimit"`
	// SampleTimes are the times at which all replicas were sampled. SampleInterval is their usual
	// spacing.
	SampleTimes    []time.Duration `json:"readings" derived:"yes"`
	SampleInterval time.Duration   `json:"step" derived:"yes"`
	// Replicas lists the replicas in order of appearance.
	Replicas []ReplicaLifetime `json:"replicas" derived:"yes"`
	// FirstConnectionTotal, PeakConnectionTotal and LastConnectionTotal count the connections of all replicas at
	// the first, highest and last sample.
	FirstConnectionTotal int `json:"first" derived:"yes"`
	PeakConnectionTotal  int `json:"most" derived:"yes"`
	LastConnectionTotal  int `json:"last" derived:"yes"`
	// FirstCoV is the coefficient of variation of connections per replica in the first sample.
	// PeakBusiestToMeanRatio is the highest ratio of the busiest replica's connections to the mean.
	FirstCoV               float64 `json:"firstCoV" derived:"yes"`
	PeakBusiestToMeanRatio float64 `json:"hottest" derived:"yes"`
	// Notes describes the imported series that were ignored or may not belong to istiod pods.
	Notes []string `json:"notes,omitempty" derived:"yes"`
}

// ReplicaLifetime is one istiod process and the inclusive range of sample indexes in which it appears.
type ReplicaLifetime struct {
	Name             string `json:"name"`
	FirstSampleIndex int    `json:"from"`
	LastSampleIndex  int    `json:"to"`
}

// IstiodMetricsScenario checks whether the connection counts of istiod replicas, imported from Prometheus
// or Grafana, are as evenly balanced as the model predicts.
var IstiodMetricsScenario = define(scenario.Definition[*GaugeData]{
	Name:    "imported-gauges",
	Summary: "connections per istiod replica, imported from Prometheus or Grafana",
	Predict: (*GaugeData).predict,
})

// predict returns the expected balance of connections across istiod replicas. It lists as skipped
// the claims that periodic samples cannot verify.
func (f *GaugeData) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	out := judge.Prediction{
		Workload: "istiod (imported metrics)", Event: "the distribution of proxy connections",
		Model: connections.ModelName, SeriesDefinitions: f.definitions(),
		Notes: []string{skippedNote("Connection lifetime, Steady-state connection imbalance, Steady-state reconnect rate, "+
			"Reconnect rate, Median time without a control plane, Longest time without a control plane, "+
			"Proxies connected at the end, Proxies without a control plane",
			fmt.Sprintf("samples taken every %s do not show individual connections or disconnected proxies", f.SampleInterval))},
		Chart: judge.Chart{Panels: []judge.Panel{
			{Title: "Connections per istiod replica", Unit: "connections", SeriesPrefix: series.ReplicaConnectionsSeriesName("")},
			{Title: "Connection imbalance (coefficient of variation)",
				Unit: "%", Lines: []judge.Line{{Series: series.ConnectionCoVSeries, Label: "observed"}}},
		}},
	}
	addClaim := func(id, title, sentence string, rule connmodel.Rule, check judge.Check, why string) {
		if f.ConnectionAge == 0 {
			why = "the metrics do not include keepaliveMaxServerConnectionAge; pass it with --connection-age"
		}
		if law, _ := connmodel.FormulaFor(rule); why == "" {
			out.Claims = append(out.Claims, judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: []string{law.String()}, Check: check})
		} else {
			out.Notes = append(out.Notes, skippedNote(title, why))
		}
	}
	settings := judge.FloatValues(f.ConnectionAge.AsTimeDuration().Seconds(), f.settings().EffectiveRequestLimit())
	addClaim("spread", "Connection imbalance",
		"the imbalance of connections across istiod replicas follows the simulation over time",
		connmodel.RuleImbalancePlateau, covBandCheck{"within the simulated range", settings, f.simulatedBounds}.check(),
		f.spreadSkipReason())
	addClaim("even-again", "Time to rebalance",
		"connections are balanced again one connection lifetime after a replica starts or stops",
		connmodel.RuleRebalanceDeadline, covBandCheck{fmt.Sprintf("after %s", f.settleTime()),
			judge.FloatValues(f.settleTime().Seconds()), f.steadyStateBounds}.check(), f.evenSkipReason())
	if f.PeakBusiestToMeanRatio > connections.DefaultBusiestReplicaLimit {
		out.Guards = []judge.Guard{connections.NewBusiestReplicaGuard(connections.DefaultBusiestReplicaLimit)}
	} else {
		out.Notes = append(out.Notes,
			skippedNote("Load on the busiest replica",
				fmt.Sprintf("the highest sample is %.2fx the mean, but a peak between samples would not show", f.PeakBusiestToMeanRatio)))
	}
	out.Notes = append(out.Notes, f.Notes...)
	return out, nil
}

func (f *GaugeData) definitions() []series.Definition {
	out := []series.Definition{
		sampled(series.ConnectionCoVSeries, "%", "standard deviation of connections per replica, divided by their mean"),
		sampled(series.ConnectionMaxToMeanRatioSeries, "x", "connections of the busiest replica, divided by the mean"),
		sampled(series.ConnectedProxiesSeries, "connections", "connections of all replicas"),
	}
	for i, r := range f.Replicas {
		if slices.IndexFunc(f.Replicas, func(other ReplicaLifetime) bool { return other.Name == r.Name }) == i {
			out = append(out, sampled(series.ReplicaConnectionsSeriesName(r.Name), "connections", "connections of one replica"))
		}
	}
	return out
}

func (f *GaugeData) settings() connections.MeshParams {
	return connections.MeshParams{ConnectionAge: f.ConnectionAge, RequestLimit: f.RequestLimit}
}

// replicasAt returns the number of replicas in a sample.
func (f *GaugeData) replicasAt(reading int) int {
	n := 0
	for _, r := range f.Replicas {
		if r.FirstSampleIndex <= reading && reading <= r.LastSampleIndex {
			n++
		}
	}
	return n
}

// changed reports whether an istiod replica may have started or stopped just before the sample with
// this index. It is true for the first sample, because nothing is known about the time before it.
func (f *GaugeData) changed(reading int) bool {
	return f.gapBefore(reading) || slices.ContainsFunc(f.Replicas, func(r ReplicaLifetime) bool {
		return r.FirstSampleIndex == reading || r.LastSampleIndex == reading-1
	})
}

// gapBefore reports whether there is a long gap in the data before the sample with this index.
// Failed scrapes cause no such gap, because Prometheus repeats the last value for five minutes.
func (f *GaugeData) gapBefore(reading int) bool {
	return reading > 0 && f.SampleTimes[reading]-f.SampleTimes[reading-1] > max(5*time.Minute, 3*f.SampleInterval)
}

// settleTime returns how long after an istiod replica starts or stops all proxies have reconnected
// at least once. It adds one scrape interval, because a replica is scraped shortly before it is
// Ready.
func (f *GaugeData) settleTime() time.Duration {
	return f.settings().ConnectionLifetime().Longest() + f.SampleInterval
}

// settledSamples returns the indexes of the samples at least settleTime after the last change.
func (f *GaugeData) settledSamples() []int {
	var out []int
	var since time.Duration
	for i, at := range f.SampleTimes {
		if f.changed(i) {
			since = at
		}
		if at-since >= f.settleTime() && f.replicasAt(i) > 1 {
			out = append(out, i)
		}
	}
	return out
}

func (f *GaugeData) evenSkipReason() string {
	if len(f.settledSamples()) > 0 {
		return ""
	}
	return fmt.Sprintf("the set of replicas is never stable for the %s that rebalancing takes", f.settleTime())
}

// spreadSkipReason returns why the samples cannot be simulated, or "" if they can.
func (f *GaugeData) spreadSkipReason() string {
	for i, at := range f.SampleTimes {
		if f.gapBefore(i) {
			return fmt.Sprintf("the data has a gap or a clock change from %s to %s", f.SampleTimes[i-1], at)
		}
	}
	switch {
	case 10*f.PeakConnectionTotal > 11*f.FirstConnectionTotal || 10*f.LastConnectionTotal < 9*f.FirstConnectionTotal:
		return fmt.Sprintf("the number of proxies changed by more than 10 %%: %d at the start, %d at the peak, %d at the end",
			f.FirstConnectionTotal, f.PeakConnectionTotal, f.LastConnectionTotal)
	case f.FirstCoV > maxRandomCoV(connmodel.ProxyPool{Connections: f.FirstConnectionTotal, Replicas: f.replicasAt(0)}):
		return "connections are already unbalanced in the first sample; export a range that starts before the incident"
	}
	return ""
}
