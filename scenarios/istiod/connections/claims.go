package connections

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
)

// ModelName is the name of the model in reports.
const Model = "connection model"

// Computed series for the lower and upper edges of the model's bands.
const (
	covLow, covHigh           = "model.cov.low", "model.cov.high"
	connectsLow, connectsHigh = "model.connects.low", "model.connects.high"
)

// percent converts a percentage to a ratio.
const percent = 0.01

// ClaimBuilder builds the claims, guards and charts that the connection scenarios share.
type Key struct {
	fleet  Fleet
	replay *replay
	// kubeProxyRules are the model rules for routing through a Service. It is nil for local
	// processes.
	led []connmodel.Rule
}

// NewClaimBuilder returns a builder for one prediction.
func NewKey(f Fleet, in scenario.Input) Key {
	k := Key{fleet: f, replay: &replay{fleet: f}}
	if in.On.Has(cluster.Kubelet) {
		k.led = []connmodel.Rule{connmodel.RuleLed, connmodel.RuleDial}
	}
	return k
}

// Prediction returns a prediction with the shared series, guards and chart. The caller adds the
// claims.
func (k Key) Prediction(limits map[string]float64, n Nominal) judge.Prediction {
	notes := []string{fmt.Sprintf("What is predicted takes a replica to be Ready %s after its start. Claims are held not against that, "+
		"but against the model played with the times that were recorded: those are the machine's.", Start)}
	if k.led != nil {
		notes = append(notes, "And with the rules that kube-proxy wrote, and when it wrote them: they lead connections, and are behind.")
	}
	return judge.Prediction{
		Model:       Model,
		Notes:       notes,
		Definitions: append(series.FleetDefinitions(), withoutDefinition()),
		Computed:    k.replay.computed,
		Guards:      k.guards(limits, n.worst),
		Chart:       k.chart(),
	}
}

// SteadyClaims returns the claims about connection lifetimes and about the steady state before the
// action.
func (k Key) Steady() []judge.Claim {
	f := connmodel.Fleet{Connections: k.fleet.Connections, Replicas: k.fleet.Replicas, Lifetime: k.fleet.Lifetime()}
	out := []judge.Claim{{
		ID: "lives", Sentence: "a connection that istiod ends lived for its age, a tenth more or less, and the time that its proxy takes",
		Basis: basis(connmodel.RuleLifetime), Check: lives{k.replay, k.fleet.Lifetime()},
	}}
	if k.fleet.Start == Together {
		return out
	}
	steady := series.Window{From: StepSteady, To: StepSteady}
	return append(out,
		k.curve("steady-spread", "before anything is done, the connections are as uneven as chance makes them", connmodel.CoV, series.CoVName, percent, steady,
			fmt.Sprintf("%.1f ± %.1f %%", 100*f.Floor(), 100*f.FloorSpread()), connmodel.RuleFloor),
		k.curve("steady-rate", "and as many begin as end for their age", connmodel.Connects, series.ConnectRateName, 1, steady,
			fmt.Sprintf("%.2f 1/s", f.ReconnectRate()), connmodel.RuleSteadyRate))
}

// SpreadClaim claims that the connection imbalance (CoV) follows the model from step from until the
// end of the run.
func (k Key) Spread(from, predicted string, rules ...connmodel.Rule) judge.Claim {
	return k.curve("spread", "how uneven the connections are follows the model's course", connmodel.CoV, series.CoVName, percent,
		series.Window{From: from, To: StepWatch}, predicted, k.laws(rules, connmodel.RuleBand)...)
}

// withRoutingRules returns a claim's own model rules, followed by the kube-proxy rules and more.
func (k Key) laws(own []connmodel.Rule, more ...connmodel.Rule) []connmodel.Rule {
	return slices.Concat(own, k.led, more)
}

// ReconnectsClaim claims that the rate of new connections follows the model.
func (k Key) Reconnects(from, predicted string, rules ...connmodel.Rule) judge.Claim {
	return k.curve("reconnects", "connections begin at the model's rate, echoes included", connmodel.Connects, series.ConnectRateName, 1,
		series.Window{From: from, To: StepWatch}, predicted, k.laws(rules, connmodel.RuleBand)...)
}

func (k Key) curve(id, sentence string, m connmodel.Metric, name string, scale float64, w series.Window, predicted string, rules ...connmodel.Rule) judge.Claim {
	return judge.Claim{ID: id, Sentence: sentence, Basis: basis(rules...),
		Check: curve{replay: k.replay, metric: m, series: name, scale: scale, window: w, predicted: predicted}}
}

// EvenAgainClaim claims that the connections rebalance when the model's do, measured from the start
// of step since.
func (k Key) Even(since, predicted string, rules ...connmodel.Rule) judge.Claim {
	return judge.Claim{ID: "even-again", Sentence: "the connections are as even again as chance makes them when the model's are", Basis: basis(k.laws(rules, connmodel.RuleEven)...),
		Check: quantity{replay: k.replay, unit: "s", since: since, predicted: predicted, sample: func(b *connmodel.Bands) connmodel.Sample { return b.Even }, observe: k.replay.even}}
}

// evenAgainTime returns the time of the first of five consecutive balanced samples, like
// connmodel.Path.Even.
func (r *replay) even(set *series.Set) (float64, string, int) {
	cov, err := set.Get(series.CoVName)
	if err != nil {
		return 0, err.Error(), 0
	}
	settled, limit := r.bands.Plan.Settled(), r.bands.Plan.Final().EvenBelow()
	seen := r.observed(cov, r.window, percent)
	first := connmodel.FirstEven(len(seen), func(i int) bool { return seen[i].At >= settled && seen[i].Value <= limit })
	if first < 0 {
		return 0, "not by the end", len(seen)
	}
	return seen[first].At.Seconds(), "", first + connmodel.EvenFor
}

// OutageClaims returns the claims on the median and the longest time without a control plane, for
// proxies whose replica went away.
func (k Key) Outages(typical, last string) []judge.Claim {
	ages := func(pick func([]outage) outage) func(set *series.Set) (float64, string, int) {
		return func(set *series.Set) (float64, string, int) {
			all := k.replay.outages(set.Fleet)
			if len(all) == 0 {
				return 0, "no proxy lost its replica", 0
			}
			o := pick(all)
			if !o.over {
				return 0, "not by the end", len(all)
			}
			return (o.to - o.from).Seconds(), "", len(all)
		}
	}
	laws := basis(k.laws([]connmodel.Rule{connmodel.RuleRequestLimit, connmodel.RuleBackOff})...)
	return []judge.Claim{
		{ID: "outage", Sentence: "half of the proxies that lose their replica have a control plane again so soon", Basis: laws,
			Check: quantity{replay: k.replay, unit: "s", early: timing.Seconds(), late: lateness.Seconds(), predicted: typical, sample: func(b *connmodel.Bands) connmodel.Sample { return b.OutageMedian },
				observe: ages(func(all []outage) outage { return byLength(all)[len(all)/2] })}},
		{ID: "last-outage", Sentence: "and the one that waits longest, so late", Basis: laws,
			Check: quantity{replay: k.replay, unit: "s", early: timing.Seconds(), late: lateness.Seconds(), predicted: last, sample: func(b *connmodel.Bands) connmodel.Sample { return b.OutageHighest },
				observe: ages(func(all []outage) outage { return byLength(all)[len(all)-1] })}},
	}
}

// AllConnectedClaim claims that every proxy is connected at the end.
func (k Key) Back(n Nominal) judge.Claim {
	return judge.Claim{ID: "all-back", Sentence: "at the end every proxy is connected, but for those between two connections", Basis: basis(connmodel.RuleSteadyRate),
		Check: back{k.replay, n.BackText()}}
}

func basis(rules ...connmodel.Rule) []string {
	var out []string
	for _, r := range rules {
		if law, ok := connmodel.LawOf(r); ok {
			out = append(out, law.String())
		}
	}
	return out
}

// IDs of the guards.
const (
	WithoutGuard = "without-control-plane"
	HottestGuard = "hottest-replica"
)

func sentences() map[string]string {
	return map[string]string{
		WithoutGuard: "proxies without a control plane, in percent: they go on with the configuration that they have, and no change reaches them",
		HottestGuard: "connections of the fullest replica, by the mean of those that are Ready",
	}
}

// Default guard limits.
const (
	// defaultNoControlPlaneLimit, in percent, allows only for the proxies that are reconnecting at
	// any time.
	usualWithout = 5
	// DefaultHottestReplicaLimit is the load, relative to the mean, at which the first replica
	// failed in the incident that the model explains: 154 connections against a mean of 77.
	UsualHottest = 2
)

func (k Key) guards(limits map[string]float64, expected worst) []judge.Guard {
	guard := func(id, name string, usual, expected float64) judge.Guard {
		return judge.Guard{ID: id, Sentence: sentences()[id], Series: name, Limit: judge.LimitOf(limits, id, usual), Expected: &expected, Window: series.Window{From: StepSteady, To: StepWatch}}
	}
	return []judge.Guard{guard(WithoutGuard, withoutShare, usualWithout, expected.without), guard(HottestGuard, series.MaxMeanName, UsualHottest, expected.hottest)}
}

// noControlPlaneSeries is the series that NoControlPlaneGuard limits.
const withoutShare = "proxies.without.share"

// noControlPlaneDefinition defines the percentage of proxies without a control plane.
func withoutDefinition() series.Definition {
	return series.Definition{Name: withoutShare, Unit: "%", Doc: "proxies without a control plane", Fleet: &series.FromFleet{
		Value: func(s *series.FleetState) (float64, bool) {
			return 100 * float64(s.Without()) / float64(s.Proxies), s.Proxies > 0
		},
	}}
}

// ageClasses is the number of rows in the heat map of connection ages.
const ageClasses = 10

func (k Key) chart() judge.Chart {
	return judge.Chart{
		Window: k.fleet.window(),
		Ages:   k.fleet.Lifetime().Longest() / ageClasses,
		Panels: []judge.Panel{
			{Title: "Connections of each replica", Unit: "connections", Each: series.ConnectionsToName("")},
			{Title: "Unevenness (CoV)", Unit: "%, with the band of 5 to 95 % of the model's runs", Lines: []judge.Line{
				{Series: series.CoVName, Label: "observed", Band: &judge.Band{Low: covLow, High: covHigh}}}},
			{Title: "Connections that begin", Unit: "in a second, with the model's band", Lines: []judge.Line{
				{Series: series.ConnectRateName, Label: "observed", Band: &judge.Band{Low: connectsLow, High: connectsHigh}}}},
			{Title: "Proxies without a control plane", Unit: "proxies", Lines: []judge.Line{{Series: series.WithoutName, Label: "proxies"}}},
			{Title: "Replicas that are Ready", Unit: "replicas", Lines: []judge.Line{{Series: series.ReadyName, Label: "replicas"}}},
		},
	}
}

// computed returns the model's bands as series on the recording's timeline.
func (r *replay) computed(set *series.Set) []*series.Series {
	ends := []*series.Series{{Name: covLow, Unit: "%"}, {Name: covHigh, Unit: "%"}, {Name: connectsLow, Unit: "1/s"}, {Name: connectsHigh, Unit: "1/s"}}
	if r.over(set) != nil {
		return ends
	}
	cov, connects := r.bands.Curve(connmodel.CoV), r.bands.Curve(connmodel.Connects)
	for i := range cov {
		for j, v := range []float64{cov[i].Low / percent, cov[i].High / percent, connects[i].Low, connects[i].High} {
			ends[j].Points = append(ends[j].Points, series.Point{T: r.at(i), Value: series.Number(v), Ref: Model})
		}
	}
	return ends
}
