package connections

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/plural"
)

// ModelName is the name of the model in reports.
const ModelName = "connection model"

// Names of the series that hold the 5th and 95th percentiles of the simulated runs.
const (
	covLow, covHigh           = "model.cov.low", "model.cov.high"
	connectsLow, connectsHigh = "model.connects.low", "model.connects.high"
)

// percent converts a percentage to a ratio.
const percent = 0.01

// claimBuilder builds the claims, guards and charts that the connection scenarios share.
type claimBuilder struct {
	fleet   MeshParams
	replay  *replay
	nominal preRunSimulation
	// kubeProxyRules are the model rules for routing through a Service. It is nil for local
	// processes.
	kubeProxyRules []connmodel.Rule
}

// newClaimBuilder simulates the events with assumed startup times, and returns a builder for the
// claims of one prediction.
func newClaimBuilder(f MeshParams, in scenario.PredictionInput, events []connmodel.Event) (claimBuilder, error) {
	n, err := f.simulateBeforeRun(events)
	k := claimBuilder{fleet: f, replay: &replay{fleet: f}, nominal: n}
	if in.Capabilities.Has(cluster.CapabilityKubelet) {
		k.kubeProxyRules = []connmodel.Rule{connmodel.RuleServiceRouting, connmodel.RuleDialTimeout}
	}
	return k, err
}

// BasePrediction returns a prediction with the shared series, guards and chart. event names the
// change to istiod. The caller adds the claims.
func (k claimBuilder) BasePrediction(event string, limits map[string]float64) judge.Prediction {
	notes := []string{fmt.Sprintf("The predicted values assume that an istiod replica is Ready %.0f s after it starts. "+
		"Results are checked against a simulation that uses the recorded startup times.", AssumedReplicaStartupTime.Seconds())}
	if k.kubeProxyRules != nil {
		notes = append(notes,
			"The simulation also uses kube-proxy's recorded rules, which route new connections and lag behind pod readiness.")
	}
	return judge.Prediction{
		Workload:           fmt.Sprintf("istiod (%s, %d proxies)", plural.Count(k.fleet.Replicas, "replica"), k.fleet.Connections),
		Event:              event,
		Model:              ModelName,
		Notes:              notes,
		SeriesDefinitions:  append(series.MeshDefinitions(), noControlPlaneDefinition()),
		ComputeExtraSeries: k.replay.computed,
		Guards:             k.guards(limits, k.nominal.worst),
		Chart:              k.chart(),
	}
}

// SteadyStateClaims returns the claims about connection lifetimes and about the steady state before the
// scenario changes istiod's replicas.
func (k claimBuilder) SteadyStateClaims() []judge.Claim {
	f := connmodel.ProxyPool{Connections: k.fleet.Connections, Replicas: k.fleet.Replicas, Lifetime: k.fleet.ConnectionLifetime()}
	out := []judge.Claim{{
		ID: "lives", Title: "Connection lifetime", Unit: "s",
		Sentence: "istiod closes each connection at its maximum age (±10 %), plus the time that the proxy takes to disconnect",
		Basis:    basis(connmodel.RuleConnectionLifetime), Check: lifetimeCheck{k.replay, k.fleet.ConnectionLifetime()},
	}}
	if k.fleet.InitialDistribution == StartTogether {
		return out
	}
	steady := series.Window{FirstStep: StepObserveSteadyState, LastStep: StepObserveSteadyState}
	return append(out,
		k.curveClaim("steady-spread", "Steady-state connection imbalance",
			"before istiod changes, connections per replica vary only as much as random choice explains",
			connmodel.CoV, series.ConnectionCoVSeries, percent, steady,
			expectBaselineImbalance(f), connmodel.RuleBaselineCoV),
		k.curveClaim("steady-rate", "Steady-state reconnect rate",
			"before istiod changes, proxies reconnect at the rate at which their connections expire", connmodel.MetricConnectRate,
			series.ConnectRateSeries, 1, steady,
			expectSteadyRate(f, ""), connmodel.RuleSteadyReconnectRate))
}

// ImbalanceClaim claims that the imbalance of connections per replica (their coefficient of variation)
// follows the model. It covers the run from the step named from until the end.
func (k claimBuilder) ImbalanceClaim(from string, rules ...connmodel.Rule) judge.Claim {
	return k.curveClaim("spread", "Connection imbalance",
		"the imbalance of connections across istiod replicas follows the simulation over time", connmodel.CoV,
		series.ConnectionCoVSeries, percent,
		series.Window{FirstStep: from, LastStep: StepObserveAfterChange}, k.nominal.expectImbalance(),
		k.withRoutingRules(rules, connmodel.RuleSimulatedRunSpread)...)
}

// withRoutingRules returns the model rules that a claim cites: own, then those for kube-proxy if
// istiod runs behind a Service, then more.
func (k claimBuilder) withRoutingRules(own []connmodel.Rule, more ...connmodel.Rule) []connmodel.Rule {
	return slices.Concat(own, k.kubeProxyRules, more)
}

// ReconnectsClaim claims that the rate of new connections follows the model.
func (k claimBuilder) ReconnectsClaim(from string, predicted expectation, rules ...connmodel.Rule) judge.Claim {
	return k.curveClaim("reconnects", "Reconnect rate",
		"proxies reconnect at the simulated rate, including later reconnect waves", connmodel.MetricConnectRate,
		series.ConnectRateSeries, 1,
		series.Window{FirstStep: from, LastStep: StepObserveAfterChange}, predicted, k.withRoutingRules(rules, connmodel.RuleSimulatedRunSpread)...)
}

func (k claimBuilder) curveClaim(id, title, sentence string, m connmodel.Metric, name string, scale float64,
	w series.Window, predicted expectation, rules ...connmodel.Rule) judge.Claim {
	return judge.Claim{ID: id, Title: title, Sentence: sentence, Basis: basis(rules...),
		Check: curveCheck{replay: k.replay, metric: m, series: name, scale: scale, window: w, expectation: predicted}}
}

// RebalanceTimeClaim claims that the connections take as long to rebalance as the model predicts. Time
// is measured from the start of the step named since.
func (k claimBuilder) RebalanceTimeClaim(since string) judge.Claim {
	return judge.Claim{ID: "even-again", Title: "Time to rebalance", Unit: "s",
		Sentence: "connections are balanced across istiod replicas again at the predicted time",
		Basis:    basis(k.withRoutingRules([]connmodel.Rule{connmodel.RuleRebalanceDeadline}, connmodel.RuleBalancedThreshold)...),
		Check: scalarCheck{replay: k.replay, unit: "s", since: since, expectation: k.nominal.expectRebalanceTime(),
			sample: func(b *connmodel.Bands) connmodel.Sample { return b.SecondsToRebalance }, observe: k.replay.evenAgainTime}}
}

// evenAgainTime returns when the recorded connections were balanced again: the time of the first of
// five consecutive samples with a low enough imbalance.
func (r *replay) evenAgainTime(set *series.Set) (float64, string, int) {
	cov, err := set.Get(series.ConnectionCoVSeries)
	if err != nil {
		return 0, err.Error(), 0
	}
	settled, limit := r.bands.Plan.LastEventAt(), r.bands.Plan.FinalPool().BalancedCoVThreshold()
	seen := r.observed(cov, r.window, percent)
	first := connmodel.FirstBalancedIndex(len(seen), func(i int) bool { return seen[i].At >= settled && seen[i].Value <= limit })
	if first < 0 {
		return 0, "not before the run ended", len(seen)
	}
	return seen[first].At.Seconds(), "", first + connmodel.BalancedReadingsRequired
}

// OutageClaims returns the claims on the median and the longest time without a control plane, for
// proxies whose replica went away.
func (k claimBuilder) OutageClaims() []judge.Claim {
	typical, last := k.nominal.expectOutages()
	ages := func(pick func([]outage) outage) func(set *series.Set) (float64, string, int) {
		return func(set *series.Set) (float64, string, int) {
			all := k.replay.outages(set.ConnectionHistory)
			if len(all) == 0 {
				return 0, "no proxy lost its replica", 0
			}
			o := pick(all)
			if !o.recovered {
				return 0, "not before the run ended", len(all)
			}
			return (o.to - o.from).Seconds(), "", len(all)
		}
	}
	laws := basis(k.withRoutingRules([]connmodel.Rule{connmodel.RuleRequestLimit, connmodel.RuleBackOff})...)
	return []judge.Claim{
		{ID: "outage", Title: "Median time without a control plane", Unit: "s",
			Sentence: "half of the proxies that lose their istiod replica reconnect within the predicted time", Basis: laws,
			Check: scalarCheck{replay: k.replay, unit: "s", early: timingTolerance.Seconds(), late: maxLateness.Seconds(),
				expectation: typical, sample: func(b *connmodel.Bands) connmodel.Sample { return b.OutageMedian },
				observe: ages(func(all []outage) outage { return byLength(all)[len(all)/2] })}},
		{ID: "last-outage", Title: "Longest time without a control plane", Unit: "s",
			Sentence: "the last proxy that lost its istiod replica reconnects within the predicted time", Basis: laws,
			Check: scalarCheck{replay: k.replay, unit: "s", early: timingTolerance.Seconds(), late: maxLateness.Seconds(),
				expectation: last, sample: func(b *connmodel.Bands) connmodel.Sample { return b.OutageMax },
				observe: ages(func(all []outage) outage { return byLength(all)[len(all)-1] })}},
	}
}

// AllConnectedClaim claims that every proxy is connected at the end.
func (k claimBuilder) AllConnectedClaim() judge.Claim {
	return judge.Claim{ID: "all-back", Title: "Proxies connected at the end", Unit: "proxies",
		Sentence: "every proxy is connected at the end, except those whose connection has just expired",
		Basis:    basis(connmodel.RuleSteadyReconnectRate),
		Check:    allConnectedCheck{k.replay, k.nominal.expectConnectedProxies()}}
}

func basis(rules ...connmodel.Rule) []string {
	var out []string
	for _, r := range rules {
		if law, ok := connmodel.FormulaFor(r); ok {
			out = append(out, law.String())
		}
	}
	return out
}

// IDs of the guards on the share of disconnected proxies and on the load of the busiest replica.
const (
	NoControlPlaneGuard = "without-control-plane"
	BusiestReplicaGuard = "hottest-replica"
)

// GuardDescriptions returns the description of each guard of the connection scenarios, by guard ID.
func GuardDescriptions() map[string]string {
	return map[string]string{
		NoControlPlaneGuard: "percentage of proxies that are not connected to istiod; they keep their configuration but get no updates",
		BusiestReplicaGuard: "connections of the busiest istiod replica, divided by the mean of all Ready replicas",
	}
}

// Default guard limits.
const (
	// defaultNoControlPlaneLimit, in percent, allows only for the proxies that are reconnecting at
	// any time.
	defaultNoControlPlaneLimit = 5
	// DefaultBusiestReplicaLimit is the load, relative to the mean, at which the first replica
	// failed in the incident that the model explains: 154 connections against a mean of 77.
	DefaultBusiestReplicaLimit = 2
)

func (k claimBuilder) guards(limits map[string]float64, expected guardPeaks) []judge.Guard {
	window := series.Window{FirstStep: StepObserveSteadyState, LastStep: StepObserveAfterChange}
	disconnected := judge.Guard{
		ID: NoControlPlaneGuard, Title: "Proxies without a control plane", Sentence: GuardDescriptions()[NoControlPlaneGuard],
		Series: noControlPlaneSeries, Limit: judge.GuardLimit(limits, NoControlPlaneGuard, defaultNoControlPlaneLimit),
		PredictedWorst: &expected.without, Window: window,
		Impact: func(p judge.Peak) judge.Impact {
			return judge.Impact{Verb: judge.VerbLeave, Object: fmt.Sprintf("%.3g %% of proxies without a control plane", p.Value)}
		},
	}
	busiest := NewBusiestReplicaGuard(judge.GuardLimit(limits, BusiestReplicaGuard, DefaultBusiestReplicaLimit))
	busiest.PredictedWorst, busiest.Window = &expected.hottest, window
	return []judge.Guard{disconnected, busiest}
}

// NewBusiestReplicaGuard returns the guard on the busiest replica's connections, relative to the mean.
func NewBusiestReplicaGuard(limit float64) judge.Guard {
	return judge.Guard{
		ID: BusiestReplicaGuard, Title: "Load on the busiest replica", Sentence: GuardDescriptions()[BusiestReplicaGuard],
		Series: series.ConnectionMaxToMeanRatioSeries, Limit: limit,
		Impact: func(p judge.Peak) judge.Impact {
			return judge.Impact{Verb: judge.VerbLeave, Object: fmt.Sprintf("one replica with %.3gx the mean number of connections", p.Value)}
		},
	}
}

// noControlPlaneSeries is the series that NoControlPlaneGuard limits.
const noControlPlaneSeries = "proxies.without.share"

// noControlPlaneDefinition defines the percentage of proxies without a control plane.
func noControlPlaneDefinition() series.Definition {
	return series.Definition{Name: noControlPlaneSeries, Unit: "%", Description: "proxies without a control plane", Mesh: &series.FromMesh{
		Value: func(s *series.MeshState) (float64, bool) {
			return 100 * float64(s.ProxiesWithoutControlPlane()) / float64(s.Proxies), s.Proxies > 0
		},
	}}
}

// ageClasses is the number of rows in the heat map of connection ages.
const ageClasses = 10

func (k claimBuilder) chart() judge.Chart {
	return judge.Chart{
		Window:                   k.fleet.window(),
		ConnectionAgeBucketWidth: k.fleet.ConnectionLifetime().Longest() / ageClasses,
		Panels: []judge.Panel{
			{Title: "Connections per istiod replica", Unit: "connections", SeriesPrefix: series.ReplicaConnectionsSeriesName("")},
			{Title: "Connection imbalance (coefficient of variation)", Unit: "%; the band holds 90 % of simulated runs",
				Lines: []judge.Line{
					{Series: series.ConnectionCoVSeries, Label: "observed",
						Band: &judge.ConfidenceBand{LowerBoundSeries: covLow, UpperBoundSeries: covHigh}}}},
			{Title: "New connections", Unit: "per second; the band holds 90 % of simulated runs", Lines: []judge.Line{
				{Series: series.ConnectRateSeries, Label: "observed",
					Band: &judge.ConfidenceBand{LowerBoundSeries: connectsLow, UpperBoundSeries: connectsHigh}}}},
			{Title: "Proxies without a control plane", Unit: "proxies",
				Lines: []judge.Line{{Series: series.DisconnectedProxiesSeries, Label: "proxies"}}},
			{Title: "Ready istiod replicas", Unit: "replicas",
				Lines: []judge.Line{{Series: series.ReadyIstiodReplicasSeries, Label: "replicas"}}},
		},
	}
}

// computed returns the 5th and 95th percentiles of the simulated imbalance and connection rate, as
// series for the report's chart.
func (r *replay) computed(set *series.Set) []*series.Series {
	ends := []*series.Series{{Name: covLow, Unit: "%"}, {Name: covHigh, Unit: "%"}, {Name: connectsLow, Unit: "1/s"},
		{Name: connectsHigh, Unit: "1/s"}}
	if r.load(set) != nil {
		return ends
	}
	cov, connects := r.bands.BandsOverTime(connmodel.CoV), r.bands.BandsOverTime(connmodel.MetricConnectRate)
	for i := range cov {
		for j, v := range []float64{cov[i].Low / percent, cov[i].High / percent, connects[i].Low, connects[i].High} {
			ends[j].Points = append(ends[j].Points, series.Point{Time: r.at(i), Value: series.Number(v), SourceRef: ModelName})
		}
	}
	return ends
}
