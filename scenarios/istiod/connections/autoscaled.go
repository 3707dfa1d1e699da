package connections

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/hpa"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
)

// AutoscaledParams are the parameters of istiod-autoscaled.
type AutoscaledParams struct {
	Fleet
	MaxReplicas int               `json:"maxReplicas" min:"2" max:"40" doc:"most replicas of the autoscaler; the least are those at the begin"`
	Storm       int               `json:"storm" min:"100" max:"1000" doc:"what each replica would use during the storm, in percent of the autoscaler's target; the drill writes it, as pushes of a small fleet use next to nothing"`
	StormFor    scenario.Duration `json:"stormFor" doc:"how long the storm lasts"`
	Stabilize   int               `json:"stabilizationWindowSeconds" min:"-1" max:"3600" unset:"-1" doc:"behavior.scaleDown.stabilizationWindowSeconds; -1 leaves behavior unset, which is 300"`
}

// Steps specific to istiod-autoscaled.
const (
	StepMeter     = "stub the metrics API"
	StepAutoscale = "autoscale"
	StepStorm     = "push storm"
)

// AutoscaledScenario implements istiod-autoscaled: a push storm makes the HPA add istiod replicas
// and then remove them again.
type AutoscaledScenario struct{ Base }

var _ scenario.Scenario = AutoscaledScenario{}

func (AutoscaledScenario) Name() string { return "istiod-autoscaled" }

func (AutoscaledScenario) Summary() string {
	return "a push storm scales istiod out and in again: which of the new replicas ever carry a connection?"
}

// Needs requires local processes, which the script scales to the HPA's desired count.
func (AutoscaledScenario) Needs(params any) cluster.Capabilities {
	return append(params.(*AutoscaledParams).Fleet.Needs(), cluster.Processes)
}

// Defaults returns parameters that scale from three replicas to six, with connections that outlast
// the storm.
func (AutoscaledScenario) Defaults() any {
	p := &AutoscaledParams{Fleet: DefaultFleet(3, 300), MaxReplicas: 10, Storm: 200, StormFor: scenario.Duration(20 * time.Second), Stabilize: 5}
	p.ConnectionAge = scenario.Duration(10 * time.Minute)
	p.Watch = scenario.Duration(20 * time.Second)
	return p
}

func (AutoscaledScenario) Check(params any, _ map[string]string) error {
	p := params.(*AutoscaledParams)
	if p.MaxReplicas <= p.Replicas {
		return scenario.Refuse("maxReplicas", "%d are no more than the %d there are at the begin", p.MaxReplicas, p.Replicas)
	}
	if up := p.up(); len(up) < 2 {
		return scenario.Refuse("storm", "%d %% make the autoscaler add nothing", p.Storm)
	} else if least := time.Duration(len(up)+1) * autoscaling.AtMost; p.StormFor.Std() < least {
		return scenario.Refuse("stormFor", "%s may be over before the autoscaler has answered, expected %s or more", p.StormFor, least)
	}
	return p.Fleet.Check()
}

// scaleUpSizes returns the replica counts that the HPA sets during the storm, starting with the
// initial one.
func (p *AutoscaledParams) up() []int {
	rules, _ := hpa.RulesFor("newest")
	a := rules.New(hpa.Bounds{Min: p.Replicas, Max: p.MaxReplicas}, hpa.Usage{}, p.Replicas)
	out := []int{p.Replicas}
	for {
		a = a.SyncExternal(p.load(p.Storm), a.Current)
		if a.Current == out[len(out)-1] {
			return out
		}
		out = append(out, a.Current)
	}
}

// peakReplicas returns the highest replica count.
func (p *AutoscaledParams) most() int { return slices.Max(p.up()) }

// load returns the total load when each initial replica is at percent of its target. The total does
// not change as replicas are added.
func (p *AutoscaledParams) load(percent int) hpa.External {
	return autoscaling.External(percent * p.Replicas)
}

// stabilizationWindow returns the HPA's scale-down stabilization window.
func (p *AutoscaledParams) stabilize() time.Duration {
	if p.Stabilize < 0 {
		return hpa.Stabilization
	}
	return time.Duration(p.Stabilize) * time.Second
}

// scaleInTime returns the time from the start of the storm until the HPA has removed the extra
// replicas.
func (p *AutoscaledParams) lasts() time.Duration {
	return p.StormFor.Std() + p.stabilize() + autoscaling.SyncPeriod
}

func (AutoscaledScenario) Expected(params any) time.Duration {
	p := params.(*AutoscaledParams)
	const setUp = 20 * time.Second
	return setUp + p.lasts() + p.Fleet.Expected(p.Settled(p.events()))
}

// events returns the model's events, timed from the start of the storm.
func (p *AutoscaledParams) events() []connmodel.Event {
	joined := p.most() - p.Replicas
	ready := slices.Repeat([]time.Duration{autoscaling.SyncPeriod/2 + Start}, joined)
	var leaving []int
	for n := range joined {
		leaving = append(leaving, p.Replicas+n)
	}
	return append(connmodel.Ready(ready...), connmodel.Leave(p.lasts(), Departure(SIGTERM), leaving...)...)
}

// deployments is the resource of the HPA's scale target.
const deployments = "deployments.apps"

// scalePollInterval is how often the script reads the HPA's desired replica count.
const scalePollInterval = 100 * time.Millisecond

// Script creates an HPA in steady state, starts istiod and the proxies, and then runs the storm.
func (AutoscaledScenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	p := params.(*AutoscaledParams)
	readings := autoscaling.Readings{Stage: st}
	if err := st.Step(ctx, StepMeter, func(ctx context.Context) error { return readings.Serve(ctx, 100*p.Replicas) }); err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	done := make(chan struct{})
	defer func() { stop(nil); <-done }()
	go func() {
		defer close(done)
		if err := readings.Beat(ctx); err != nil {
			stop(err)
		}
	}()
	if err := st.Step(ctx, StepAutoscale, func(ctx context.Context) error { return p.autoscale(ctx, st) }); err != nil {
		return err
	}
	return p.Fleet.Script(ctx, st, Stimulus{
		Step: StepStorm, Replicas: p.Replicas, Settled: p.Settled(p.events()),
		Do: func(ctx context.Context, st *driver.Stage) error { return p.storm(ctx, st, readings) },
	})
}

// autoscale creates the HPA and its target Deployment, and waits until the HPA is stable.
func (p *AutoscaledParams) autoscale(ctx context.Context, st *driver.Stage) error {
	istiod := &appsv1.Deployment{}
	if err := autoscaling.Read("istiod/deployment.yaml", istiod); err != nil {
		return err
	}
	istiod.Namespace, istiod.Spec.Replicas = st.Namespace, new(int32(p.Replicas))
	hpa, err := autoscaling.Autoscaler("istiod/autoscaler.yaml", st.Namespace, p.Replicas, p.MaxReplicas)
	if err != nil {
		return err
	}
	if p.Stabilize >= 0 {
		hpa.Spec.Behavior = &autoscalingv2.HorizontalPodAutoscalerBehavior{
			ScaleDown: &autoscalingv2.HPAScalingRules{StabilizationWindowSeconds: new(int32(p.Stabilize))},
		}
	}
	if err := st.Client.Create(ctx, istiod); err != nil {
		return fmt.Errorf("creating what is scaled: %w", err)
	}
	if err := st.Client.Create(ctx, hpa); err != nil {
		return fmt.Errorf("creating the autoscaler: %w", err)
	}
	return st.Until(ctx, fmt.Sprintf("an autoscaler that wants %d replicas", p.Replicas), autoscaling.Autoscalers, autoscaling.Limit, autoscaling.Rests(p.Replicas))
}

// storm raises the metric for StormFor and then resets it. It scales istiod to follow the HPA until
// the replica count is back to the initial one.
func (p *AutoscaledParams) storm(ctx context.Context, st *driver.Stage, readings autoscaling.Readings) error {
	if err := readings.Load(ctx, p.Storm*p.Replicas); err != nil {
		return err
	}
	begin, size, over := st.Clock.Now(), p.Replicas, false
	limit := st.Patience(2*p.lasts() + autoscaling.Limit)
	for {
		wanted := p.wanted(st)
		if wanted != size {
			size = wanted
			if err := st.ControlPlane.Scale(ctx, size); err != nil {
				return err
			}
		}
		past := st.Clock.Since(begin)
		switch {
		case !over && past >= p.StormFor.Std():
			over = true
			if err := readings.Load(ctx, 100*p.Replicas); err != nil {
				return err
			}
		case over && size == p.Replicas:
			return nil
		case past > limit:
			return fmt.Errorf("%d replicas again: %w within %s, there are %d", p.Replicas, driver.ErrNotReached, limit, size)
		}
		if err := st.Pass(ctx, scalePollInterval); err != nil {
			return err
		}
	}
}

// desiredReplicas returns the replica count that the HPA last wrote.
func (p *AutoscaledParams) wanted(st *driver.Stage) int {
	for _, o := range st.Recorder.Objects(deployments, st.Namespace) {
		var v series.View
		if json.Unmarshal(o.Body, &v) == nil && v.Spec.Replicas != nil {
			return *v.Spec.Replicas
		}
	}
	return p.Replicas
}

// metricsStubNote is a caveat shown in every istiod-autoscaled report.
const metricsStubNote = "the metrics API is a stub: the drill writes what a storm uses; the autoscaler, istiod and its connections are real"

// seriesDesired is the series of the HPA's desired replica count.
const seriesWanted = "replicas wanted"

// Predict simulates the scenario with nominal startup times. Its claims are evaluated with the
// recorded times.
func (AutoscaledScenario) Predict(in scenario.Input) (judge.Prediction, error) {
	p := in.Params.(*AutoscaledParams)
	n, err := p.Nominal(p.events())
	if err != nil {
		return judge.Prediction{}, err
	}
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(in.Versions))
	a := autoscaling.Key{Rules: rules}
	k := NewKey(p.Fleet, in)
	out := k.Prediction(in.Guards, n)
	storm := series.Window{From: StepStorm, To: StepWatch}
	steady := k.Steady()
	if p.lasts() < p.Lifetime().Shortest() { // no connection reaches its maximum age
		steady = slices.DeleteFunc(steady, func(c judge.Claim) bool { return c.ID == "lives" })
	}
	out.Claims = append(steady,
		judge.Claim{
			ID: "sizes", Sentence: "the autoscaler gives istiod exactly these sizes, in this order", Basis: a.Basis(hpa.RuleTolerance, hpa.RuleStabilized),
			Check: judge.Sequence{Of: seriesWanted, Want: judge.Numbers(append(p.up(), p.Replicas)...), Window: storm},
		},
		a.Works(storm),
		judge.Claim{
			ID: "unused", Sentence: "replicas that came and went without ever having a connection", Basis: basis(connmodel.RuleSteadyRate, connmodel.RuleScaleOut),
			Check: unused{fleet: p.Fleet, nominal: p.chance()},
		},
		k.Spread(StepStorm, n.SpreadText(), connmodel.RuleScaleOut, connmodel.RulePlateau),
		k.Reconnects(StepStorm, fmt.Sprintf("%.2f 1/s, and those of replicas that leave", n.Fleet().ReconnectRate()), connmodel.RuleSteadyRate),
		k.Back(n))
	out.Notes = append(out.Notes, metricsStubNote)
	out.Definitions = slices.Concat(out.Definitions, autoscaling.Definitions(autoscaling.Counted), []series.Definition{{
		Name: seriesWanted, Doc: "spec.replicas as the autoscaler writes it", Object: &series.FromObject{Resource: deployments, Value: func(v *series.View) (series.Value, bool) {
			if v.Spec.Replicas == nil {
				return series.Value{}, false
			}
			return series.Number(float64(*v.Spec.Replicas)), true
		}},
	}})
	out.Chart.Panels = slices.Insert(out.Chart.Panels, 0, judge.Panel{Title: "Size of istiod", Unit: "replicas", Lines: []judge.Line{
		{Series: seriesWanted, Label: "wanted by the autoscaler"}, {Series: series.ReadyName, Label: "Ready"},
	}})
	out.Tables = []judge.Table{n.Table("the fleet after the storm")}
	return out, nil
}

// unusedReplicasCheck checks how many replicas were added and removed without ever getting a
// connection. A proxy picks a random Ready replica only when its connection expires, so a replica's
// connection count is Poisson distributed.
type unused struct {
	fleet Fleet
	// nominal holds each new replica's probability of staying unused, with nominal times.
	nominal []float64
}

// significance is the probability that a correct model fails the check.
const surprise = 0.001

func (u unused) Predicted() string {
	sum := 0.0
	for _, chance := range u.nominal {
		sum += chance
	}
	return fmt.Sprintf("%.1f of %d on average", sum, len(u.nominal))
}

func (unused) Series() []string { return nil }

// unusedProbabilities returns each new replica's probability of getting no connection, with nominal
// times.
func (p *AutoscaledParams) chance() []float64 {
	there := p.lasts() - autoscaling.SyncPeriod/2 - Start
	return slices.Repeat([]float64{none(p.Fleet, there, p.most())}, p.most()-p.Replicas)
}

// noConnectionProbability returns the probability that one of the replicas gets no connection
// during the given time.
func none(f Fleet, there time.Duration, replicas int) float64 {
	rate := float64(f.Connections) / f.Lifetime().Mean().Seconds()
	return math.Exp(-rate * there.Seconds() / float64(replicas))
}

// Eval checks the replicas that became Ready after the storm began and were removed before the end.
func (u unused) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.Resolve(series.Window{From: StepStorm, To: StepWatch})
	if !ok {
		return judge.Untold("the script did not reach the end of %q", StepWatch), nil
	}
	if set.Fleet == nil {
		return judge.Untold("no connection was recorded"), nil
	}
	landed := map[string]int{}
	for i := range set.Fleet.Connections {
		landed[set.Fleet.Connections[i].Replica]++
	}
	var chances []float64
	empty, total := 0, 0
	for _, r := range set.Fleet.Replicas {
		n := len(r.Ready)
		if n == 0 || r.Ready[0].From <= in.From || r.Ready[n-1].To >= in.To {
			continue
		}
		chances = append(chances, u.none(set.Fleet, r.Ready[0].From, r.Ready[n-1].To))
		if total += landed[r.Name]; landed[r.Name] == 0 {
			empty++
		}
	}
	if len(chances) == 0 {
		return judge.Untold("no replica came and went"), nil
	}
	f := judge.Finding{Status: judge.Held, Samples: len(chances), Observed: fmt.Sprintf("%d of %d, which had %d connections together", empty, len(chances), total)}
	if least, most := likely(chances); empty < least || empty > most {
		f.Status, f.Why = judge.Broken, fmt.Sprintf("%d of %d never had a connection, and the model has %d to %d (in all but %.1f %% of its runs)", empty, len(chances), least, most, 100*surprise)
	}
	return f, nil
}

// noConnectionBetween returns the probability that a replica gets no connection between two times,
// given the replicas that were Ready then.
func (u unused) none(fleet *series.Fleet, from, to time.Duration) float64 {
	const step = 100 * time.Millisecond
	chance := 1.0
	for t := from; t < to; t += step {
		ready := 0
		for _, r := range fleet.Replicas {
			if slices.ContainsFunc(r.Ready, func(in series.Interval) bool { return in.From <= t && t < in.To }) {
				ready++
			}
		}
		chance *= none(u.fleet, min(step, to-t), max(ready, 1))
	}
	return chance
}

// likelyRange returns the range for the number of independent events that occur, given their
// probabilities. It excludes significance/2 in each tail.
func likely(chances []float64) (least, most int) {
	exactly := []float64{1} // exactly[n] is the probability that n events occur
	for _, chance := range chances {
		next := make([]float64, len(exactly)+1)
		for n, p := range exactly {
			next[n] += p * (1 - chance)
			next[n+1] += p * chance
		}
		exactly = next
	}
	below, above := 0.0, 0.0
	for below+exactly[least] < surprise/2 {
		below += exactly[least]
		least++
	}
	for most = len(exactly) - 1; above+exactly[most] < surprise/2; most-- {
		above += exactly[most]
	}
	return least, most
}
