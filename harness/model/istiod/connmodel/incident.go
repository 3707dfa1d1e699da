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
	MeasurementArtefact ModelAgreement = "artefact"
	// ContradictedByModel is a conclusion that the source or the model contradicts.
	ContradictedByModel ModelAgreement = "mistaken"
	// UndecidedByModel marks an observation that the known inputs neither confirm nor refute.
	UndecidedByModel ModelAgreement = "open"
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
			fmt.Sprintf("%s if all orphans chose among %d survivors; the value seen is that of %.1f replicas",
				percent(bare.PeakCoV()), m.Survivors(), m.ReplicasTakingReconnects),
			ExplainedByModel, "The orphans land on whoever is Ready when they choose. Twelve replicas were Ready half a minute later, so the last orphans had more than the survivors to choose among.",
			RuleImbalancePlateau},
		{"connections of the fullest replica", "138, later 156",
			fmt.Sprintf("%.0f if %.1f replicas carry the load evenly, %.0f if the survivors alone do",
				float64(m.Connections)/m.ReplicasTakingReconnects, m.ReplicasTakingReconnects,
				float64(m.Connections)/float64(m.Survivors())),
			ExplainedByModel, "The survivors have more than the replicas that became Ready while orphans were still choosing.",
			RuleImbalancePlateau},
		{"the CoV stood there", "about 15 min",
			fmt.Sprintf("%s after the orphans reconnected, who did until %s after the loss", minutes(dead), minutes(i.TimeToLastReconnect)),
			ExplainedByModel, "Reconnected orphans are all young: none ends before the shortest life, and only the few connections that had stayed move before.",
			RuleTimeBeforeRebalancing},
		{"even again after the loss", "19.2 min",
			fmt.Sprintf("%s = %s, the longest life, and %s until the last orphan", minutes(over+i.TimeToLastReconnect),
				minutes(over), minutes(i.TimeToLastReconnect)),
			ExplainedByModel, "Everything that stood moves within a fifth of the age, and the last connection is that of the last orphan.",
			RuleRebalanceDeadline},
		{"when the CoV jumped", "when the replicas left",
			fmt.Sprintf("%s among the survivors, %s once their replacements are Ready",
				percent(ProxyPool{m.Connections, m.Survivors(), m.Lifetime}.BaselineCoV()), percent(m.PeakCoV())),
			ContradictedByModel, "The survivors are even. What is uneven are the replacements, empty when they become Ready.",
			RuleImbalancePlateau},
		{"the jitter of a tenth", "only widens the window of reconnects",
			fmt.Sprintf("waves of %.1f a second (%.2f in equilibrium) each %s, half as high after %.1f h",
				m.FirstWaveReconnectRate(), m.FinalPool().ReconnectRate(), minutes(m.Lifetime.Mean()), half.Hours()),
			ContradictedByModel, "Connections made at once end together again for many generations.", RuleWaveDamping},
		{"all movements against the steady rate, in the quarter of an hour of the loss", "2.6 times",
			fmt.Sprintf("%.1f times if all left at once, %.1f if one after another", 1+atOnce/steady, 1+oneByOne/steady),
			UndecidedByModel, "An orphan whose new replica leaves too moves again, which explains it; but a sum of gauge increases also counts an orphan twice, when it is lost and when it lands.",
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
			ExplainedByModel, "New connections choose among all replicas: they dilute what sits on the old ones.", RuleProxyGrowth},
		{"CoV when the scale-out ended", "9.8 %",
			fmt.Sprintf("%s, ± %s for one reading", percent(floor.BaselineCoV()), percent(floor.BaselineCoVStdDev())),
			ExplainedByModel, "That is the floor of uniform choice. No age makes it lower.", RuleBaselineCoV},
		{"duration at an age of 15 minutes", "17.5 min", minutes(shortEnd) + " after the last replica at the latest",
			ExplainedByModel, "5 % over the bound of a step: the replicas came one after another.", RuleRebalanceDeadline},
		{"duration at an age of 30 minutes", "36.5 min", minutes(longEnd) + " after the last replica at the latest",
			ExplainedByModel, fmt.Sprintf("10 %% over the bound. The ratio is 2.09 against %.2f: the grace does not scale with the age.",
				longEnd.Seconds()/shortEnd.Seconds()), RuleRebalanceDeadline},
	}
}

func (i Incident) countRemarks() []IncidentFinding {
	short, long := i.ShortAgeSteadyPool, i.LongAgeSteadyPool
	observed := func(f ProxyPool) float64 {
		return ApparentRateFromGauges(f.ReconnectRate(), f.Replicas, i.ScrapeInterval)
	}
	return []IncidentFinding{
		{"reconnects a second at 30 and at 15 minutes", "0.7 and 1.0, 1.5 times",
			fmt.Sprintf("%.2f and %.2f, %.2f times; as a sum of gauge increases %.2f and %.2f, %.1f times",
				long.ReconnectRate(), short.ReconnectRate(), short.ReconnectRate()/long.ReconnectRate(),
				observed(long), observed(short), observed(short)/observed(long)),
			MeasurementArtefact, "Arrivals and departures of one interval cancel in a gauge. What is left grows with the root of the rate. Count the clients' events, or the rate of CDS pushes.",
			RuleGaugeIncreaseRate},
		{"push time, 99th percentile", "0.0099 s, then 79 times that",
			fmt.Sprintf("%.4f s is what every value under the first bucket gives", 0.99*i.PushTime.Seconds()),
			MeasurementArtefact, "Everything was within the first bucket. The factor has no meaning.", RuleHistogramBuckets},
		{"convergence time, 99th percentile", "0.099 s, then 9.5 times that",
			fmt.Sprintf("%.3f s is what every value under the first bucket gives", 0.99*i.ConvergenceTime.Seconds()),
			MeasurementArtefact, "Everything was within the first bucket. The factor has no meaning.", RuleHistogramBuckets},
		{"pilot_xds_pushes", "counts errors", "counts every response, by type",
			ContradictedByModel, "Its help text speaks of errors; those are the types that end in _senderr.", RulePushCounterSemantics},
		{"pilot_xds_write_timeout and pilot_total_xds_rejects", "do not exist", "exist",
			ContradictedByModel, "A counter is exported after its first record: none was needed. A scrape cannot show that a name does not exist.",
			RuleCounterExportedAfterFirstUse},
	}
}

func percent(ratio float64) string { return fmt.Sprintf("%.1f %%", 100*ratio) }

func minutes(d time.Duration) string { return fmt.Sprintf("%.1f min", d.Minutes()) }
