package workloadscript

import (
	"maps"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/moves"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/requests"
	"reckon.dev/reckon/scenarios/shared/routing"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

const shortfallDescription = "ready pods short of replicas - maxUnavailable, at the script's lowest replica count (default limit: 0)"

func guardDescriptions(kind recording.WorkloadKind) map[string]string {
	out := map[string]string{
		workload.OutageGuard: workload.OutageDescription, workload.SeriesAvailabilityShortfall: shortfallDescription,
		routing.GuardOverload: routing.Describe(routing.GuardOverload) +
			"; checked by default if the workload has a Service and the script does not scale it up",
		routing.GuardNoReadyPodTraffic: routing.Describe(routing.GuardNoReadyPodTraffic) +
			"; checked by default if the workload has a Service",
	}
	maps.Copy(out, routing.ServiceGuardDescriptions())
	maps.Copy(out, outcome.Descriptions(kind))
	maps.Copy(out, requests.GuardDescriptions())
	return out
}

// A guardBuilder adds the guards of a script to a prediction.
type guardBuilder struct {
	scenarioParams
	in scenario.PredictionInput
	// predicted is nil unless the model covers the whole script.
	predicted *simulation
	// phases holds the results of the moves that the model covers.
	phases []phase
}

func (b guardBuilder) addTo(out *judge.Prediction) error {
	script := b.scriptParams().Script
	all := series.Window{FirstStep: moveStep(script, 0), LastStep: workload.StepQuietPeriod}
	serving := all
	if script[0].Keyword == moves.Create { // a workload has no ready pod while it is created
		serving.FirstStep = workload.StepQuietPeriod
		if len(script) > 1 {
			serving.FirstStep = moveStep(script, 1)
		}
	}
	sizes, changesStrategy := b.sizes()
	b.addPodGuards(out, serving, slices.Min(sizes), changesStrategy)
	if err := b.addTrafficGuards(out, serving, b.demands(sizes)); err != nil {
		return err
	}
	b.addRequestGuards(out, all, serving)
	o := outcome.Options{Workload: b.Workload(), Window: all, Limits: b.in.Guards}
	o.TakesWebhookDown, o.MeshNote = script.TakesWebhookDown(), script.MeshNote()
	for i, move := range script {
		o.Moves = append(o.Moves, moveStep(script, i))
		isInterrupted := i+1 < len(script) && script[i+1].WithoutWaiting
		o.TimedMoves = append(o.TimedMoves, outcome.TimedMove{Step: o.Moves[i], IsOmitted: isInterrupted || move.Wait != nil})
	}
	o.Intent = intentOf(b.scenarioParams, o.Moves)
	if b.predicted != nil {
		o.Predicted = &outcome.Predicted{}
		if set, ok := b.predicted.workloadModel.(statefulModel); ok {
			o.Predicted.PartitionBreaches = set.partition.Breaches
		}
		if b.predicted.phaseFromEnd(0).isStuck() {
			o.Predicted.Stuck = "with ready/total pods at " + b.predicted.phaseFromEnd(0).settled.String()
		}
	}
	outcome.Add(out, o)
	return nil
}

// sizes returns the replica count before the script and after each move, and whether a move changes
// the update strategy. After a load move without a prediction, the count is a lower bound.
func (b guardBuilder) sizes() (out []int, changesStrategy bool) {
	n, _ := b.size()
	out = []int{n}
	for i, m := range b.scriptParams().Script {
		n = replicasAfter(m, n)
		if m.LoadPercent != nil && i < len(b.phases) {
			n = b.phases[i].sync.Replicas
		} else if m.LoadPercent != nil {
			n = minReplicasAfterLoad(b.scenarioParams, n, *m.LoadPercent)
		}
		var spec map[string]any
		kind, _ := m.PatchTarget()
		if set := b.scriptParams().Manifests[m.Operand]; m.ReadsManifest() && set != nil {
			spec = tree.MapAt(set.Workload().Object, "spec")
		} else if kind == "" || kind == string(b.Workload().Kind) {
			spec = tree.MapAt(m.Patch, "spec")
		}
		switch replicas := spec["replicas"].(type) {
		case int64:
			n = int(replicas)
		case float64:
			n = int(replicas)
		}
		for _, field := range []string{"strategy", "updateStrategy"} {
			if _, isSet := spec[field]; isSet || m.ReadsManifest() {
				changesStrategy = changesStrategy || !reflect.DeepEqual(spec[field], b.origin().Field("spec."+field))
			}
		}
		out = append(out, n)
	}
	return out, changesStrategy
}

// demands returns how many pods the traffic needs at each of the replica counts that sizes returned.
func (b guardBuilder) demands(sizes []int) []int {
	out := slices.Clone(sizes)
	for i, m := range b.scriptParams().Script {
		if !m.SetsDemand() && out[i] > 0 {
			out[i+1] = out[i]
		}
	}
	return out
}

const zeroReplicas = "the workload is scaled to 0 replicas, so a moment without a ready pod is intended"

func (b guardBuilder) addPodGuards(out *judge.Prediction, window series.Window, lowestSize int, changesStrategy bool) {
	floor, lower := b.minReady(lowestSize, b.in.Versions), 0
	if c := b.predicted; c != nil {
		floor, lower = c.start.minReady, c.start.settled.ready()
		for _, l := range c.phases {
			floor, lower = min(floor, l.minReady), min(lower, l.lowestReady())
		}
	}
	out.SeriesDefinitions = append(out.SeriesDefinitions, workload.DefineOutageSeries(),
		workload.DefinePodsBelow(workload.SeriesAvailabilityShortfall, "ready pods short of replicas - maxUnavailable",
			workload.SeriesReadyPods, floor))
	add := func(g judge.Guard, required int, skipReason string) {
		if skipReason != "" {
			out.SkippedGuards = append(out.SkippedGuards, judge.SkippedGuard{ID: g.ID, Title: g.Title, Reason: skipReason})
			return
		}
		g.Series, g.Limit, g.Window = g.ID, judge.GuardLimit(b.in.Guards, g.ID, 0), window
		if b.predicted != nil {
			g.Basis, g.PredictedWorst = []string{"the simulated number of ready pods across all versions"}, new(float64(max(0, required-lower)))
		}
		out.Guards = append(out.Guards, g)
	}
	var skipOutage, skipShortfall string
	if lowestSize == 0 {
		skipOutage, skipShortfall = zeroReplicas, zeroReplicas
	} else if changesStrategy {
		skipShortfall = "the update strategy, which sets the limit, changes during the run"
	}
	add(judge.Guard{ID: workload.OutageGuard, Title: workload.OutageTitle, Impact: workload.OutageImpact,
		Sentence: workload.OutageDescription}, 1, skipOutage)
	add(judge.Guard{ID: workload.SeriesAvailabilityShortfall, Title: workload.ShortfallTitle, Impact: workload.ShortfallImpact,
		Sentence: shortfallDescription}, floor, skipShortfall)
}

// addTrafficGuards adds the guards that follow the traffic through the workload's Services. sizes is
// the result of demands. A scale-up would count as an overload until its pods are ready.
func (b guardBuilder) addTrafficGuards(out *judge.Prediction, window series.Window, sizes []int) error {
	var services []string
	for _, set := range append(slices.Collect(maps.Values(b.scriptParams().Manifests)), b.origin().UserObjects()) {
		if set != nil {
			services = append(services, lists.Map(set.OfKind("Service"), (*unstructured.Unstructured).GetName)...)
		}
	}
	if hasSampleService(b.scenarioParams) {
		services = append(services, workload.ObjectName)
	}
	slices.Sort(services)
	if err := routing.CheckServiceGuards(b.in.Guards, slices.Compact(services)); err != nil {
		return err
	}
	o := routing.Options{Workload: b.Workload(), Window: window, Limits: b.in.Guards, EntryService: b.entryService()}
	o.RequestSettings = b.RequestSettings()
	script := b.scriptParams().Script
	o.Demand = script.Demand(func(i int) string { return moveStep(script, i) }, b.origin().UserObjects(), b.scriptParams().Manifests)
	// With a ScaledObject, the recording shows whether there is traffic at zero replicas.
	hasNoTraffic := len(services) == 0 || slices.Min(sizes) == 0 && b.origin().UserObjects().ScaledObject() == nil
	add := func(id string, byDefault bool, predict func(replicas, ready int) float64) {
		if _, requested := b.in.Guards[id]; !requested && (!byDefault || hasNoTraffic) {
			return
		}
		alias := routing.GuardAlias{Name: id, Metric: id}
		g := routing.NewGuard(alias, b.in.Guards, window)
		if b.predicted != nil {
			g.PredictedWorst = new(predict(sizes[0], sizes[0]))
			for i, l := range b.predicted.phases {
				*g.PredictedWorst = max(*g.PredictedWorst, predict(sizes[i+1], l.lowestReady()))
			}
		}
		o.Guards, out.Guards = append(o.Guards, alias), append(out.Guards, g)
	}
	neverGrows := slices.IsSortedFunc(sizes, func(a, b int) int { return b - a }) && !script[len(b.phases):].HasLoad()
	add(routing.GuardOverload, neverGrows, func(replicas, ready int) float64 { return float64(replicas) / float64(max(ready, 1)) })
	add(routing.GuardNoReadyPodTraffic, true, func(_, ready int) float64 { return 100 * workload.BoolValue(ready == 0).Num })
	if len(services)+len(o.Guards) > 0 || o.UsesTraefik {
		routing.AddGuards(out, o)
	}
	return nil
}

// entryService returns the Service that clients must use because it is the workload's only one, or the
// only one that is not headless. It returns "" if there is no such Service.
func (b guardBuilder) entryService() string {
	if hasSampleService(b.scenarioParams) {
		return workload.ObjectName
	}
	set := b.origin().UserObjects()
	if set == nil {
		return ""
	}
	services := set.OfKind("Service")
	if len(services) > 1 {
		services = lists.Filter(services, func(o *unstructured.Unstructured) bool { return userobjects.Get(o, "spec.clusterIP") != "None" })
	}
	if len(services) != 1 {
		return ""
	}
	return services[0].GetName()
}

// addNodeLoss adapts the guards to a script that switches nodes off. Call it after addTo. The load is
// the only limit on how many pods a lost node may take, so it is measured without a Service too.
func (b guardBuilder) addNodeLoss(out *judge.Prediction) {
	script := b.scriptParams().Script
	if !script.LosesNodes() {
		return
	}
	step := func(i int) string { return moveStep(script, i) }
	o := routing.Options{Workload: b.Workload(), Limits: b.in.Guards, EntryService: b.entryService(),
		Window: series.Window{FirstStep: step(0), LastStep: workload.StepQuietPeriod},
		Guards: []routing.GuardAlias{{Name: routing.GuardOverload, Metric: routing.GuardOverload}},
		Demand: script.Demand(step, b.origin().UserObjects(), b.scriptParams().Manifests)}
	sizes, _ := b.sizes()
	scalesUp := script.HasLoad() || !slices.IsSortedFunc(b.demands(sizes), func(a, b int) int { return b - a })
	if out.MeasureRouting == nil && !scalesUp {
		routing.AddGuards(out, o)
	}
	routing.AddNodeLoss(out, o, workload.SeriesAvailabilityShortfall)
}
