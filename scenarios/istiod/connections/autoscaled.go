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
	"sigs.k8s.io/controller-runtime/pkg/client"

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
	MeshParams
	MaxReplicas                int               `json:"maxReplicas" min:"2" max:"40" doc:"maxReplicas of the HPA; its minReplicas is the replicas parameter"`
	StormLoadPercent           int               `json:"storm" min:"100" max:"1000" doc:"simulated load per replica during the push storm, in percent of the HPA's target"`
	StormDuration              scenario.Duration `json:"stormFor" doc:"duration of the push storm"`
	StabilizationWindowSeconds int               `json:"stabilizationWindowSeconds" min:"-1" max:"3600" unset:"-1" doc:"the HPA's scale-down stabilization window; -1 leaves it unset (300 s)"`
}

// Steps specific to istiod-autoscaled.
const (
	StepStubMetrics = "stub the metrics API"
	StepAutoscale   = "autoscale"
	StepPushStorm   = "push storm"
)

// AutoscaledScenario defines istiod-autoscaled: a push storm makes the HPA add istiod replicas
// and then remove them again.
var AutoscaledScenario = scenario.Definition[*AutoscaledParams]{
	Name:    "istiod-autoscaled",
	Summary: "an HPA scales istiod out and in during a push storm: do the added replicas get any connections?",

	Guards:               GuardDescriptions(),
	Defaults:             defaultAutoscaledParams,
	RequiredCapabilities: (*AutoscaledParams).needs,
	Components:           scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.Istiod}),
	Check:                (*AutoscaledParams).validate,
	Predict:              (*AutoscaledParams).predict,
	Script:               (*AutoscaledParams).runScript,
	ExpectedDuration:     (*AutoscaledParams).expectedDuration,
}

// needs returns the required cluster capabilities. istiod must run as local processes, because the
// script starts and stops them to follow the HPA.
func (p *AutoscaledParams) needs() cluster.Capabilities {
	return append(p.MeshParams.needs(), cluster.CapabilityIstiodProcesses)
}

// defaultAutoscaledParams returns parameters that scale from three replicas to six, with
// connections that outlast the storm.
func defaultAutoscaledParams() *AutoscaledParams {
	p := &AutoscaledParams{MeshParams: defaultMeshParams(3, 300), MaxReplicas: 10, StormLoadPercent: 200,
		StormDuration: scenario.Duration(20 * time.Second), StabilizationWindowSeconds: 5}
	p.ConnectionAge = scenario.Duration(10 * time.Minute)
	p.WatchDuration = scenario.Duration(20 * time.Second)
	return p
}

func (p *AutoscaledParams) validate(map[string]string) error {
	if p.MaxReplicas <= p.Replicas {
		return scenario.NewFieldError("maxReplicas",
			"the HPA cannot scale out: its maximum (%d) must be higher than the replicas parameter (%d)", p.MaxReplicas, p.Replicas)
	}
	if up := p.scaleUpSizes(); len(up) < 2 {
		return scenario.NewFieldError("storm", "a load of %d %% is too low for the HPA to add replicas; raise it", p.StormLoadPercent)
	} else if lower := time.Duration(len(up)+1) * autoscaling.MaxSyncInterval; p.StormDuration.AsTimeDuration() < lower {
		return scenario.NewFieldError("stormFor", "a load spike of %s may end before the HPA reacts; use at least %s",
			p.StormDuration, lower)
	}
	return p.MeshParams.validateMesh()
}

// scaleUpSizes returns the replica counts that the HPA sets during the storm, starting with the
// initial one.
func (p *AutoscaledParams) scaleUpSizes() []int {
	rules, _ := hpa.RulesFor("newest")
	a := rules.NewAutoscaler(hpa.ReplicaBounds{Min: p.Replicas, Max: p.MaxReplicas}, hpa.PodMetricUsage{}, p.Replicas)
	out := []int{p.Replicas}
	for {
		a = a.SyncWithExternalMetric(p.load(p.StormLoadPercent), a.CurrentReplicas)
		if a.CurrentReplicas == out[len(out)-1] {
			return out
		}
		out = append(out, a.CurrentReplicas)
	}
}

// peakReplicas returns the highest replica count.
func (p *AutoscaledParams) peakReplicas() int { return slices.Max(p.scaleUpSizes()) }

// load returns the total load when each initial replica is at percent of its target. The total does
// not change as replicas are added.
func (p *AutoscaledParams) load(percent int) hpa.ExternalMetric {
	return autoscaling.LoadToExternalMetric(percent * p.Replicas)
}

// stabilizationWindow returns the HPA's scale-down stabilization window.
func (p *AutoscaledParams) stabilizationWindow() time.Duration {
	if p.StabilizationWindowSeconds < 0 {
		return hpa.StabilizationWindow
	}
	return time.Duration(p.StabilizationWindowSeconds) * time.Second
}

// scaleInTime returns the time from the start of the storm until the HPA has removed the extra
// replicas.
func (p *AutoscaledParams) scaleInTime() time.Duration {
	return p.StormDuration.AsTimeDuration() + p.stabilizationWindow() + autoscaling.SyncPeriod
}

func (p *AutoscaledParams) expectedDuration() time.Duration {
	const setUp = 20 * time.Second
	return setUp + p.scaleInTime() + p.MeshParams.estimateDuration(p.rebalanceTime(p.events()))
}

// events returns the model's events, timed from the start of the storm.
func (p *AutoscaledParams) events() []connmodel.Event {
	joined := p.peakReplicas() - p.Replicas
	ready := slices.Repeat([]time.Duration{autoscaling.SyncPeriod/2 + AssumedReplicaStartupTime}, joined)
	var leaving []int
	for n := range joined {
		leaving = append(leaving, p.Replicas+n)
	}
	return append(connmodel.ReplicaReadyEvents(ready...),
		connmodel.ReplicaLeaveEvents(p.scaleInTime(), departureFor(SIGTERM), leaving...)...)
}

// deployments is the resource of the HPA's scale target.
const deployments = "deployments.apps"

// scalePollInterval is how often the script reads the HPA's desired replica count.
const scalePollInterval = 100 * time.Millisecond

// runScript creates an HPA in steady state, starts istiod and the proxies, and then runs the storm.
func (p *AutoscaledParams) runScript(ctx context.Context, st *driver.Driver) error {
	readings := autoscaling.ExternalMetricsStub{Driver: st}
	if err := st.RunStep(ctx, StepStubMetrics, func(ctx context.Context) error {
		return readings.Install(ctx, 100*p.Replicas)
	}); err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	done := make(chan struct{})
	defer func() { stop(nil); <-done }()
	go func() {
		defer close(done)
		if err := readings.RunHeartbeat(ctx); err != nil {
			stop(err)
		}
	}()
	if err := st.RunStep(ctx, StepAutoscale, func(ctx context.Context) error { return p.autoscale(ctx, st) }); err != nil {
		return err
	}
	return p.MeshParams.runWithChange(ctx, st, istiodChange{
		StepName: StepPushStorm, ReplicasAfter: p.Replicas, SettleTime: p.rebalanceTime(p.events()),
		Do: func(ctx context.Context, st *driver.Driver) error { return p.storm(ctx, st, readings) },
	})
}

// autoscale creates the HPA and its target Deployment, and waits until the HPA is stable.
func (p *AutoscaledParams) autoscale(ctx context.Context, st *driver.Driver) error {
	hpa, err := autoscaling.NewHPA("istiod/autoscaler.yaml", st.Namespace, p.Replicas, p.MaxReplicas)
	if err != nil {
		return err
	}
	if p.StabilizationWindowSeconds >= 0 {
		hpa.Spec.Behavior = &autoscalingv2.HorizontalPodAutoscalerBehavior{
			ScaleDown: &autoscalingv2.HPAScalingRules{StabilizationWindowSeconds: new(int32(p.StabilizationWindowSeconds))},
		}
	}
	return p.createAutoscaler(ctx, st, hpa)
}

// createAutoscaler creates the placeholder Deployment of istiod and an HPA or ScaledObject for it. It
// waits until the HPA is stable.
func (f MeshParams) createAutoscaler(ctx context.Context, st *driver.Driver, autoscaler client.Object) error {
	istiod := &appsv1.Deployment{}
	if err := autoscaling.ReadManifest("istiod/deployment.yaml", istiod); err != nil {
		return err
	}
	istiod.Namespace, istiod.Spec.Replicas = st.Namespace, new(int32(f.Replicas))
	if err := st.Client.Create(ctx, istiod); err != nil {
		return fmt.Errorf("creating the istiod Deployment: %w", err)
	}
	if err := st.Client.Create(ctx, autoscaler); err != nil {
		return fmt.Errorf("creating istiod's autoscaler: %w", err)
	}
	return st.WaitFor(ctx, fmt.Sprintf("waiting for the HPA to settle at %d replicas", f.Replicas), autoscaling.ResourceHPAs,
		autoscaling.DiscoveryTimeout, autoscaling.IsStableAt(f.Replicas))
}

// storm raises the HPA's metric for StormDuration and then resets it. It scales istiod to follow
// the HPA until the replica count is back to the initial one.
func (p *AutoscaledParams) storm(ctx context.Context, st *driver.Driver, readings autoscaling.ExternalMetricsStub) error {
	if err := readings.SetLoad(ctx, p.StormLoadPercent*p.Replicas); err != nil {
		return err
	}
	begin, size, over := st.Clock.Now(), p.Replicas, false
	limit := st.AdjustTimeout(2*p.scaleInTime() + autoscaling.DiscoveryTimeout)
	for {
		desired := p.desiredReplicas(st)
		if desired != size {
			size = desired
			if err := st.ControlPlane.Scale(ctx, size); err != nil {
				return err
			}
		}
		past := st.Clock.Since(begin)
		switch {
		case !over && past >= p.StormDuration.AsTimeDuration():
			over = true
			if err := readings.SetLoad(ctx, 100*p.Replicas); err != nil {
				return err
			}
		case over && size == p.Replicas:
			return nil
		case past > limit:
			return fmt.Errorf("waiting for istiod to scale back to %d replicas: %w within %s; it has %d",
				p.Replicas, driver.ErrNotReached, limit, size)
		}
		if err := st.Sleep(ctx, scalePollInterval); err != nil {
			return err
		}
	}
}

// desiredReplicas returns the replica count that the HPA last wrote.
func (f MeshParams) desiredReplicas(st *driver.Driver) int {
	for _, o := range st.Recorder.Objects(deployments, st.Namespace) {
		var v series.ObjectView
		if json.Unmarshal(o.Body, &v) == nil && v.Spec.Replicas != nil {
			return *v.Spec.Replicas
		}
	}
	return f.Replicas
}

// metricsStubNote is a caveat shown in every istiod-autoscaled report.
const metricsStubNote = "Reckon simulates the load through a stub metrics API; the HPA, istiod and its connections are real"

// seriesDesired is the series of the HPA's desired replica count.
const seriesDesired = "replicas wanted"

// predict returns the scenario's claims, guards and tables. The values shown assume
// AssumedReplicaStartupTime, but the claims are checked with the recorded startup times.
func (p *AutoscaledParams) predict(in scenario.PredictionInput) (judge.Prediction, error) {
	k, err := newClaimBuilder(p.MeshParams, in, p.events())
	if err != nil {
		return judge.Prediction{}, err
	}
	rules, _ := hpa.RulesFor(scenario.ControllerManagerVersion(in.Versions))
	a := autoscaling.ClaimBuilder{Rules: rules}
	out := k.BasePrediction("autoscaling during a push storm", in.Guards)
	storm := series.Window{FirstStep: StepPushStorm, LastStep: StepObserveAfterChange}
	steady := k.SteadyStateClaims()
	if p.scaleInTime() < p.ConnectionLifetime().Shortest() { // no connection reaches its maximum age
		steady = slices.DeleteFunc(steady, func(c judge.Claim) bool { return c.ID == "lives" })
	}
	out.Claims = append(steady,
		judge.Claim{
			ID: "sizes", Title: "Replica counts", Unit: "replicas",
			Sentence: "the HPA scales istiod to exactly these replica counts, in this order",
			Basis:    a.SourceRefs(hpa.RuleTolerance, hpa.RuleStabilizationWindow),
			Check: judge.SequenceCheck{SeriesName: seriesDesired,
				ExpectedValues: judge.IntsToValues(append(p.scaleUpSizes(), p.Replicas)...), Window: storm},
		},
		a.ScalingActiveClaim(storm),
		judge.Claim{
			ID: "unused", Title: "Added replicas that stayed unused", Unit: "replicas",
			Sentence: "the number of added replicas that never get a connection is within the predicted range",
			Basis:    basis(connmodel.RuleSteadyReconnectRate, connmodel.RuleScaleOut),
			Check:    unusedReplicasCheck{fleet: p.MeshParams, nominal: p.unusedProbabilities()},
		},
		k.ImbalanceClaim(StepPushStorm, connmodel.RuleScaleOut, connmodel.RuleImbalancePlateau),
		k.ReconnectsClaim(StepPushStorm, expectSteadyRate(k.nominal.FinalState(), ", plus the proxies of removed replicas"),
			connmodel.RuleSteadyReconnectRate),
		k.AllConnectedClaim())
	out.Notes = append(out.Notes, metricsStubNote)
	out.SeriesDefinitions = slices.Concat(out.SeriesDefinitions, autoscaling.HPASeriesDefinitions(autoscaling.HeartbeatValue),
		[]series.Definition{desiredReplicasDefinition()})
	out.Chart.Panels = slices.Insert(out.Chart.Panels, 0, replicasPanel())
	out.Tables = []judge.Table{k.nominal.TimelineTable("Connections after the push storm")}
	return out, nil
}

func desiredReplicasDefinition() series.Definition {
	return series.Definition{
		Name: seriesDesired, Description: "istiod replicas desired by the HPA",
		Object: &series.FromObject{Resource: deployments, Value: func(v *series.ObjectView) (series.Value, bool) {
			if v.Spec.Replicas == nil {
				return series.Value{}, false
			}
			return series.Number(float64(*v.Spec.Replicas)), true
		}},
	}
}

func replicasPanel() judge.Panel {
	return judge.Panel{Title: "istiod replicas", Unit: "replicas", Lines: []judge.Line{
		{Series: seriesDesired, Label: "desired by the HPA"}, {Series: series.ReadyIstiodReplicasSeries, Label: "Ready"},
	}}
}

// unusedReplicasCheck checks how many replicas were added and removed without ever getting a
// connection. A proxy picks a random Ready replica only when its connection expires, so a replica's
// connection count is Poisson distributed.
type unusedReplicasCheck struct {
	fleet MeshParams
	// nominal holds each new replica's probability of getting no connection, with assumed startup
	// times.
	nominal []float64
}

// significance is the accepted probability that the check of unused replicas fails by chance
// although the model is correct.
const significance = 0.001

func (u unusedReplicasCheck) Predicted() string {
	sum := 0.0
	for _, chance := range u.nominal {
		sum += chance
	}
	return fmt.Sprintf("%.1f of %d on average", sum, len(u.nominal))
}

func (u unusedReplicasCheck) Expected() []series.Value { return judge.FloatValues(u.nominal...) }

func (unusedReplicasCheck) Series() []string { return nil }

// unusedProbabilities returns each new replica's probability of getting no connection, with assumed
// startup times.
func (p *AutoscaledParams) unusedProbabilities() []float64 {
	there := p.scaleInTime() - autoscaling.SyncPeriod/2 - AssumedReplicaStartupTime
	return slices.Repeat([]float64{noConnectionProbability(p.MeshParams, there, p.peakReplicas())}, p.peakReplicas()-p.Replicas)
}

// noConnectionProbability returns the probability that one of the replicas gets no connection
// during the given time.
func noConnectionProbability(f MeshParams, there time.Duration, replicas int) float64 {
	rate := float64(f.Connections) / f.ConnectionLifetime().Mean().Seconds()
	return math.Exp(-rate * there.Seconds() / float64(replicas))
}

// Eval checks the replicas that became Ready after the storm began and were removed before the end.
func (u unusedReplicasCheck) Eval(set *series.Set) (judge.Finding, error) {
	in, ok := set.ResolveWindow(series.Window{FirstStep: StepPushStorm, LastStep: StepObserveAfterChange})
	if !ok {
		return judge.Inconclusivef("the run ended before step %q finished", StepObserveAfterChange), nil
	}
	if set.ConnectionHistory == nil {
		return judge.Inconclusivef("the recording has no proxy connections"), nil
	}
	landed := map[string]int{}
	for i := range set.ConnectionHistory.Connections {
		landed[set.ConnectionHistory.Connections[i].Replica]++
	}
	var chances []float64
	empty, total := 0, 0
	for _, r := range set.ConnectionHistory.Replicas {
		n := len(r.ReadyIntervals)
		if n == 0 || r.ReadyIntervals[0].From <= in.From || r.ReadyIntervals[n-1].To >= in.To {
			continue
		}
		chances = append(chances, u.noConnectionBetween(set.ConnectionHistory, r.ReadyIntervals[0].From, r.ReadyIntervals[n-1].To))
		total += landed[r.Name]
		if landed[r.Name] == 0 {
			empty++
		}
	}
	if len(chances) == 0 {
		return judge.Inconclusivef("the HPA did not add and then remove any replica"), nil
	}
	f := judge.Finding{Status: judge.StatusHeld, SampleCount: len(chances), Values: judge.IntsToValues(empty, len(chances), int(total)),
		Observed: fmt.Sprintf("%d of %d unused; the added replicas got %d connections in total", empty, len(chances), total)}
	if lower, upper := likelyRange(chances); empty < lower || empty > upper {
		f.Status, f.Reason = judge.StatusBroken,
			fmt.Sprintf("%d of %d added replicas never got a connection; expected %d to %d (chance of a false alarm: %.1f %%)",
				empty, len(chances), lower, upper, 100*significance)
	}
	return f, nil
}

// noConnectionBetween returns the probability that a replica gets no connection between two times,
// given the replicas that were Ready then.
func (u unusedReplicasCheck) noConnectionBetween(fleet *series.ConnectionHistory, from, to time.Duration) float64 {
	const step = 100 * time.Millisecond
	chance := 1.0
	for t := from; t < to; t += step {
		ready := 0
		for _, r := range fleet.Replicas {
			if slices.ContainsFunc(r.ReadyIntervals, func(in series.Interval) bool { return in.From <= t && t < in.To }) {
				ready++
			}
		}
		chance *= noConnectionProbability(u.fleet, min(step, to-t), max(ready, 1))
	}
	return chance
}

// likelyRange returns the range for the number of independent events that occur, given their
// probabilities. It excludes significance/2 in each tail.
func likelyRange(chances []float64) (lower, upper int) {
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
	for below+exactly[lower] < significance/2 {
		below += exactly[lower]
		lower++
	}
	for upper = len(exactly) - 1; above+exactly[upper] < significance/2; upper-- {
		above += exactly[upper]
	}
	return lower, upper
}
