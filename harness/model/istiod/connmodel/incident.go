package connmodel

import (
	"fmt"
	"time"
)

// ModelAgreement states whether the model explains or contradicts an observation from an incident.
type ModelAgreement string

const (
	// ExplainedByModel marks an observation that the model predicts.
	ExplainedByModel ModelAgreement = "explained"
	// MeasurementArtefact marks an observation caused by the measurement method.
	MeasurementArtefact ModelAgreement = "measurement artefact"
	// ContradictedByModel is a conclusion that the source or the model contradicts.
	ContradictedByModel ModelAgreement = "contradicted"
	// UndecidedByModel marks an observation that the known inputs neither confirm nor refute.
	UndecidedByModel ModelAgreement = "undecided"
)

// IncidentFinding compares one observation from the incident with the model.
type IncidentFinding struct {
	ObservedQuantity string // the observed quantity or conclusion
	Observed         string
	ModelResult      string // the model's result for the same inputs
	ModelAgreement   ModelAgreement
	Reason           string
	Rule             Rule
}

// Incident describes the incident that the istiod drills reproduce. 19 of 24 replicas, serving 862
// connections in all, left within 90 seconds. Two scale-outs ran with connection ages of 15 and 30
// minutes. The data comes from gauges scraped every 15 s.
type Incident struct {
	Loss                                  MassReplicaLoss // ReplicasTakingReconnects is derived from the observed peak
	PeakCoV                               float64         // highest coefficient of variation of connections per replica
	TimeToLastReconnect                   time.Duration
	ShortAgeScaleOut, LongAgeScaleOut     ScaleOut      // connection ages of 15 and 30 minutes
	ShortAgeSteadyPool, LongAgeSteadyPool ProxyPool     // pools whose reconnects were counted
	ReconnectSumWindow                    time.Duration // window over which reconnects were summed
	ScrapeInterval                        time.Duration // interval between gauge samples
	PushTime, ConvergenceTime             time.Duration // upper bounds of the first histogram buckets
}

// ReferenceIncident returns the values observed in the incident.
func ReferenceIncident() Incident {
	short := ConnectionLifetime{15 * time.Minute, GraceUntilServerCloses}
	long := ConnectionLifetime{30 * time.Minute, GraceUntilServerCloses}
	const peak = 1.465
	return Incident{
		Loss: MassReplicaLoss{Connections: 862, Replicas: 24, LostReplicas: 19, Replacements: 19,
			ReplicasTakingReconnects: EffectiveReplicas(24, peak), Lifetime: short},
		PeakCoV:             peak,
		TimeToLastReconnect: 150 * time.Second,
		ShortAgeScaleOut:    ScaleOut{Connections: 1029, JoiningConnections: 1879, ReplicasBefore: 24, ReplicasAfter: 34, Lifetime: short},
		LongAgeScaleOut:     ScaleOut{Connections: 1029, JoiningConnections: 1879, ReplicasBefore: 24, ReplicasAfter: 34, Lifetime: long},
		ShortAgeSteadyPool:  ProxyPool{2950, 34, short},
		LongAgeSteadyPool:   ProxyPool{2900, 34, long},
		ReconnectSumWindow:  15 * time.Minute,
		// The effective interval of 15 s samples under the query's rate window.
		ScrapeInterval:  35 * time.Second,
		PushTime:        10 * time.Millisecond,
		ConvergenceTime: 100 * time.Millisecond,
	}
}

// CompareWithModel compares each observation from the incident with the model, in the order in which they
// were reported.
func (i Incident) CompareWithModel() []IncidentFinding {
	return append(i.lossRemarks(), append(i.scaleOutRemarks(), i.countRemarks()...)...)
}

func (i Incident) lossRemarks() []IncidentFinding {
	m := i.Loss
	bare := m
	bare.ReplicasTakingReconnects = 0
	dead, _ := m.TimeBeforeRebalancing()
	over, _ := m.RebalanceTime()
	half, _ := m.Lifetime.WaveHalfLife()
	atOnce, oneByOne := m.Reconnects()
	steady := m.FinalPool().ReconnectRate() * i.ReconnectSumWindow.Seconds()
	return []IncidentFinding{
		{"highest CoV after the loss", percent(i.PeakCoV),
			fmt.Sprintf("%s if all proxies chose among %d survivors; the reported value corresponds to %.1f replicas",
				percent(bare.PeakCoV()), m.Survivors(), m.ReplicasTakingReconnects),
			ExplainedByModel, "Proxies pick among the replicas that are Ready when they reconnect. Twelve were Ready after 30 s, " +
				"so late proxies had more choices than the survivors.",
			RuleImbalancePlateau},
		{"connections of the busiest replica", "138, later 156",
			fmt.Sprintf("%.0f if %.1f replicas carry the load evenly, %.0f if the survivors alone do",
				float64(m.Connections)/m.ReplicasTakingReconnects, m.ReplicasTakingReconnects,
				float64(m.Connections)/float64(m.Survivors())),
			ExplainedByModel, "The survivors get more connections than replicas that became Ready while proxies were still reconnecting.",
			RuleImbalancePlateau},
		{"duration of the imbalance", "about 15 min",
			fmt.Sprintf("%s after the proxies reconnected, which took up to %s", minutes(dead), minutes(i.TimeToLastReconnect)),
			ExplainedByModel,
			"The new connections all have about the same age, so none expires early. Until then, " +
				"only the few surviving connections move.",
			RuleTimeBeforeRebalancing},
		{"time to rebalance after the loss", "19.2 min",
			fmt.Sprintf("%s = %s (longest connection lifetime) + %s (last reconnect)", minutes(over+i.TimeToLastReconnect),
				minutes(over), minutes(i.TimeToLastReconnect)),
			ExplainedByModel, "All new connections expire within a fifth of the maximum age. Rebalancing ends when the last one expires.",
			RuleRebalanceDeadline},
		{"when the CoV jumped", "when the replicas left",
			fmt.Sprintf("%s among the survivors, %s once their replacements are Ready",
				percent(ProxyPool{m.Connections, m.Survivors(), m.Lifetime}.BaselineCoV()), percent(m.PeakCoV())),
			ContradictedByModel,
			"The survivors are evenly loaded. The imbalance comes from the replacements, " +
				"which have no connections when they become Ready.",
			RuleImbalancePlateau},
		{"effect of the ±10 % age jitter", "only widens the window of reconnects",
			fmt.Sprintf("waves of %.1f/s (steady state: %.2f/s) every %s, half as high after %.1f h",
				m.FirstWaveReconnectRate(), m.FinalPool().ReconnectRate(), minutes(m.Lifetime.Mean()), half.Hours()),
			ContradictedByModel, "Connections that open together keep expiring together for many lifetimes.", RuleWaveDamping},
		{"reconnects in the 15 minutes of the loss, relative to steady state", "2.6 times",
			fmt.Sprintf("%.1f times if all replicas left at once, %.1f if one after another", 1+atOnce/steady, 1+oneByOne/steady),
			UndecidedByModel, "A proxy reconnects twice if its new replica also leaves, which would explain it. " +
				"However, summed gauge increases can also count one reconnect twice.",
			RuleGaugeIncreaseRate},
	}
}

func (i Incident) scaleOutRemarks() []IncidentFinding {
	s, l := i.ShortAgeScaleOut, i.LongAgeScaleOut
	shortEnd, _ := s.RebalanceTime()
	longEnd, _ := l.RebalanceTime()
	floor := s.FinalPool()
	return []IncidentFinding{
		{"CoV when the scale-out began", "25.9 %", percent(s.CoV(0)) + " without a single reconnect",
			ExplainedByModel, "New proxies choose among all replicas, which reduces the imbalance.", RuleProxyGrowth},
		{"CoV when the scale-out ended", "9.8 %",
			fmt.Sprintf("%s, ± %s for one sample", percent(floor.BaselineCoV()), percent(floor.BaselineCoVStdDev())),
			ExplainedByModel, "Random choice alone causes this imbalance. A shorter connection age does not reduce it.", RuleBaselineCoV},
		{"time to rebalance at a connection age of 15 minutes", "17.5 min", minutes(shortEnd) +
			" or less after the last replica is Ready",
			ExplainedByModel, "The reported time is 5 % above the bound, because the replicas started one after another.",
			RuleRebalanceDeadline},
		{"time to rebalance at a connection age of 30 minutes", "36.5 min", minutes(longEnd) + " or less after the last replica is Ready",
			ExplainedByModel,
			fmt.Sprintf("The reported time is 10 %% above the bound. The two times have a ratio of 2.09 (simulated: %.2f); "+
				"the grace period does not scale with the age.",
				longEnd.Seconds()/shortEnd.Seconds()), RuleRebalanceDeadline},
	}
}

func (i Incident) countRemarks() []IncidentFinding {
	short, long := i.ShortAgeSteadyPool, i.LongAgeSteadyPool
	observed := func(f ProxyPool) float64 {
		return ApparentRateFromGauges(f.ReconnectRate(), f.Replicas, i.ScrapeInterval)
	}
	return []IncidentFinding{
		{"reconnects per second at connection ages of 30 and 15 minutes", "0.7 and 1.0, 1.5 times",
			fmt.Sprintf("%.2f and %.2f, %.2f times; as a sum of gauge increases %.2f and %.2f, %.1f times",
				long.ReconnectRate(), short.ReconnectRate(), short.ReconnectRate()/long.ReconnectRate(),
				observed(long), observed(short), observed(short)/observed(long)),
			MeasurementArtefact, "Connects and disconnects within one scrape interval cancel out in a gauge. " +
				"Count client events or CDS pushes instead.",
			RuleGaugeIncreaseRate},
		{"push time, 99th percentile", "0.0099 s, then 79 times that",
			fmt.Sprintf("%.4f s is what every value under the first bucket gives", 0.99*i.PushTime.Seconds()),
			MeasurementArtefact, "All values were within the first histogram bucket, so the factor is meaningless.",
			RuleHistogramBuckets},
		{"convergence time, 99th percentile", "0.099 s, then 9.5 times that",
			fmt.Sprintf("%.3f s is what every value under the first bucket gives", 0.99*i.ConvergenceTime.Seconds()),
			MeasurementArtefact, "All values were within the first histogram bucket, so the factor is meaningless.",
			RuleHistogramBuckets},
		{"pilot_xds_pushes", "counts errors", "counts every response, by type",
			ContradictedByModel, "The metric's help text mentions errors, but only the types that end in _senderr count errors.",
			RulePushCounterSemantics},
		{"pilot_xds_write_timeout and pilot_total_xds_rejects", "do not exist", "exist",
			ContradictedByModel, "istiod exports a counter only after its first increment, so a missing metric may still exist.",
			RuleCounterExportedAfterFirstUse},
	}
}

func percent(ratio float64) string { return fmt.Sprintf("%.1f %%", 100*ratio) }

func minutes(d time.Duration) string { return fmt.Sprintf("%.1f min", d.Minutes()) }
