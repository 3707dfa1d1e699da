package connections

import (
	"fmt"
	"math"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/quantity"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// seriesTrigger is the trigger's value per replica, as KEDA last reported it to the HPA.
const seriesTrigger = "trigger"

// kedaEvents names each set-up for a result's first sentence.
var kedaEvents = map[string]string{
	SetupIncident:        "mesh growth under KEDA",
	SetupPrescaled:       "mesh growth after pre-scaling",
	SetupShorterAge:      "mesh growth with half the connection age",
	SetupWeightedTrigger: "mesh growth with a trigger on connections x endpoints",
	SetupSidecar:         "mesh growth with a Sidecar resource",
}

// predict returns the scenario's claims, guard and tables. The values shown assume nominal reaction
// times, but the claims about connections are checked with the recorded ones.
func (p *KEDAParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k, err := newClaimBuilder(p.fleet(), in, p.events())
	if err != nil {
		return judge.Prediction{}, err
	}
	peaks := simulateBusiestReplica(k.nominal.bands)
	memory, err := newMemoryCheck(p.meshAfter(growthSteps), p.MaxReplicas, in.Guards)
	if err != nil {
		return judge.Prediction{}, err
	}
	growth := series.Window{FirstStep: StepGrowMesh, LastStep: StepObserveAfterChange}

	out := k.BasePrediction(kedaEvents[p.Setup], in.Guards)
	out.Workload = fmt.Sprintf("istiod (%d to %d proxies, %d to %d endpoints)",
		p.Connections, p.finalProxies(), p.Endpoints, p.Endpoints+p.AddedEndpoints)
	out.Claims = append(p.scalingClaims(in, growth),
		k.busiestReplicaClaim(peaks),
		k.ImbalanceClaim(StepGrowMesh, connmodel.RuleScaleOut, connmodel.RuleProxyGrowth),
		k.RebalanceTimeClaim(StepGrowMesh),
		k.AllConnectedClaim(),
		memory.claim())
	out.Guards = []judge.Guard{memory.guard()}
	out.Notes = append(out.Notes,
		"The memory limit is not enforced: istiod runs without GOMEMLIMIT and is not killed when it exceeds the limit.",
		memoryNote)
	out.SeriesDefinitions = slices.Concat(out.SeriesDefinitions, autoscaling.HPASeriesDefinitions(autoscaling.HeartbeatValue),
		[]series.Definition{desiredReplicasDefinition(), triggerDefinition()}, memory.definitions())
	out.ComputeExtraSeries = func(set *series.Set) []*series.Series { return append(k.replay.computed(set), highestMemory(set)) }
	out.Chart.Panels = slices.Insert(out.Chart.Panels, 0,
		judge.Panel{Title: "Resident memory per istiod replica", Unit: "MB", SeriesPrefix: replicaMemorySeries("")}, replicasPanel())
	out.Tables = []judge.Table{k.nominal.TimelineTable("Connections while the mesh grows")}
	return out, nil
}

// scalingClaims returns the claims that the replica count follows the trigger.
func (p *KEDAParams) scalingClaims(in scenario.PredictionInput, growth series.Window) []judge.Claim {
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(in.Versions))
	a := autoscaling.ClaimBuilder{Rules: rules}
	initial := float64(p.fleet().Replicas)
	low, high := p.finalReplicas()
	active := a.ScalingActiveClaim(growth)
	active.Sentence = "the HPA gets the trigger's value from KEDA for as long as the run lasts"
	active.Check = scrapeDependentCheck{active.Check, growth}
	return []judge.Claim{
		{ID: "replicas-before", Title: "Replicas before the growth", Unit: "replicas",
			Sentence: "the HPA adds no replica while the trigger is below its threshold", Basis: a.SourceRefs(hpa.RuleTolerance),
			Check: judge.BoundCheck{SeriesName: seriesDesired, Extreme: judge.ExtremumMax, Low: initial, High: initial, Unit: "replicas",
				Window: series.Window{FirstStep: StepAutoscale, LastStep: StepObserveSteadyState}}},
		{ID: "replicas-after", Title: "Replicas after the growth", Unit: "replicas",
			Sentence: "the HPA scales istiod to the trigger's value divided by its threshold, within the ScaledObject's bounds",
			Basis:    a.SourceRefs(hpa.RuleTolerance),
			Check: scrapeDependentCheck{judge.BoundCheck{SeriesName: seriesDesired, Extreme: judge.ExtremumMax,
				Low: float64(low), High: float64(high), Unit: "replicas", Window: growth}, growth}},
		{ID: "trigger", Title: "Trigger value at the end",
			Sentence: "the value that KEDA reports to the HPA is the result of " + p.query() + " for the grown mesh",
			Basis:    []string{"pilot/pkg/xds/monitoring.go (1.31): pilot_xds is the number of proxies connected to a replica"},
			Check:    triggerCheck(p.triggerValue(p.GrowthDuration.AsTimeDuration()))},
		active,
	}
}

// scrapeDependentCheck is a check whose failure is inconclusive on a slow machine. If Prometheus'
// scrapes time out, the query returns nothing, and KEDA reports that as 0.
type scrapeDependentCheck struct {
	judge.Check
	window series.Window
}

func (c scrapeDependentCheck) Expected() []series.Value {
	return c.Check.(interface{ Expected() []series.Value }).Expected()
}

func (c scrapeDependentCheck) Eval(set *series.Set) (judge.Finding, error) {
	f, err := c.Check.Eval(set)
	in, _ := set.ResolveWindow(c.window)
	return judge.InconclusiveIfHostSlow(f, set, in), err
}

func triggerDefinition() series.Definition {
	return autoscaling.DefineHPASeries(seriesTrigger, "the trigger's value per replica, as KEDA reported it to the HPA",
		func(v *series.ObjectView) (series.Value, bool) {
			if len(v.Status.CurrentMetrics) == 0 {
				return series.Value{}, false
			}
			q, err := quantity.Parse(v.Status.CurrentMetrics[0].External.Current.AverageValue)
			return series.Number(q.AsApproximateFloat64()), err == nil
		})
}

// triggerCheck checks the total value that the HPA last read from KEDA.
func triggerCheck(want float64) judge.Custom {
	return judge.Custom{
		Text: formatTrigger(want), Values: judge.RoundToDecimals(0, want), Reads: []string{seriesTrigger, seriesDesired},
		Window: series.Window{FirstStep: StepObserveAfterChange, LastStep: StepObserveAfterChange},
		Judge: func(set *series.Set, in series.Interval) (judge.Finding, error) {
			return judgeTrigger(set, in, want)
		},
	}
}

func formatTrigger(want float64) string {
	return fmt.Sprintf("%.0f ± %.0f %%", want, 100*triggerTolerance)
}

func judgeTrigger(set *series.Set, in series.Interval, want float64) (judge.Finding, error) {
	states, err := set.Join(in, seriesTrigger, seriesDesired)
	if err != nil {
		return judge.Finding{}, err
	}
	if len(states) == 0 {
		return judge.Inconclusivef("the HPA's status never showed a value of the trigger"), nil
	}
	last := states[len(states)-1]
	total := last.Points[0].Value.Num * last.Points[1].Value.Num
	f := judge.Finding{Status: judge.StatusHeld, Observed: fmt.Sprintf("%.0f", total), Values: judge.RoundToDecimals(0, total),
		Unit: judge.UnitSeconds, DecidedAt: &last.Since, SampleCount: len(states)} // the value depends on timing
	if math.Abs(total/want-1) > triggerTolerance {
		f.Status, f.Reason = judge.StatusBroken, fmt.Sprintf("KEDA last reported %.0f; expected %s", total, formatTrigger(want))
	}
	return judge.InconclusiveIfHostSlow(f, set, in), nil
}

// simulateBusiestReplica repeats the runs of a simulation, and returns for each the highest number
// of connections on one replica.
func simulateBusiestReplica(b *connmodel.Bands) connmodel.Sample {
	s, err := connmodel.NewSimulator(b.Plan)
	if err != nil { // cannot happen, because the plan has been simulated before
		return connmodel.Sample{RunsWithoutValue: b.Runs}
	}
	var path connmodel.SimulatedRun
	peaks := make([]float64, b.Runs)
	for run := range peaks {
		s.Run(seed+uint64(run), &path)
		for _, r := range path.Readings {
			peaks[run] = max(peaks[run], math.Round(r.MaxOverMean*float64(r.Connected)/float64(max(1, r.ReadyReplicas))))
		}
	}
	slices.Sort(peaks)
	return connmodel.Sample{Values: peaks}
}

// busiestReplicaClaim claims the highest number of connections on one replica. nominal holds that
// number for each run of the simulation before the drill.
func (k claimBuilder) busiestReplicaClaim(nominal connmodel.Sample) judge.Claim {
	low, _ := nominal.Quantile(0.05)
	high, _ := nominal.Quantile(0.95)
	return judge.Claim{ID: "busiest", Title: "Peak connections of one replica", Unit: "connections",
		Sentence: "a replica keeps its connections when others are added, so the busiest one peaks at the simulated number",
		Basis:    basis(connmodel.RuleScaleOut, connmodel.RuleProxyGrowth),
		Check: scalarCheck{replay: k.replay, unit: "connections", sample: simulateBusiestReplica, observe: k.replay.busiestReplica,
			expectation: expectation{fmt.Sprintf("%.0f to %.0f", low, high), judge.RoundToDecimals(0, low, high)}}}
}

// busiestReplica returns the highest recorded number of connections on one replica, at the
// simulation's sample times.
func (r *replay) busiestReplica(set *series.Set) (peak float64, missing string, samples int) {
	for _, s := range set.ConnectionHistory.OpenConnectionsByReplica {
		for _, o := range r.observed(s, r.window, 1) {
			peak, samples = max(peak, o.Value), samples+1
		}
	}
	return peak, "", samples
}
