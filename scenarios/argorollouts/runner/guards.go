package runner

import (
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/shared/outcome"
	"reckon.dev/reckon/scenarios/shared/routing"
	"reckon.dev/reckon/scenarios/shared/timescale"
)

// GuardMissingPodsAlias is a guard ID that means routing.GuardMissingPods in some scenarios and
// routing.GuardMissingPodsPercent in others.
const GuardMissingPodsAlias = "missing"

// predictedMetrics computes each metric for a simulated state.
var predictedMetrics = map[string]func(*trafficLoad) float64{
	routing.GuardOverload:           (*trafficLoad).overload,
	routing.GuardCanaryOverload:     (*trafficLoad).canaryOverload,
	routing.GuardMissingPods:        (*trafficLoad).missingPods,
	routing.GuardMissingPodsPercent: (*trafficLoad).missingPercent,
	routing.GuardNoReadyPodTraffic:  (*trafficLoad).noReadyPodTraffic,
}

// GuardSet lists the safety limits (guards) that a scenario checks by default. The first must be the
// limit on load per pod. A drill file enables any other guard by setting a limit for it.
type GuardSet []routing.GuardAlias

var defaultGuards = GuardSet{
	{Name: routing.GuardOverload, Metric: routing.GuardOverload},
	{Name: GuardMissingPodsAlias, Metric: routing.GuardMissingPods},
	{Name: routing.GuardNoReadyPodTraffic, Metric: routing.GuardNoReadyPodTraffic},
}

// Descriptions returns the description of every guard that a drill can set a limit for, by name.
func (all GuardSet) Descriptions() map[string]string {
	out := routing.ServiceGuardDescriptions()
	maps.Copy(out, outcome.Descriptions(recording.KindRollout))
	for _, g := range append(slices.Clone(defaultGuards), routing.GuardAlias{Metric: routing.GuardMissingPodsPercent}) {
		out[g.Metric] = routing.Describe(g.Metric)
	}
	for _, g := range all {
		out[g.Name] = "in this scenario, an alias of " + g.Metric
		out[g.Metric] = routing.Describe(g.Metric)
	}
	return out
}

// selected returns the guards to evaluate: the scenario's defaults plus those for which the user set a
// limit. If the user refers to a default guard by its metric ID instead of its alias, it is reported
// under that ID.
func (all GuardSet) selected(limits map[string]float64) GuardSet {
	out := slices.Clone(all)
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		if _, is := predictedMetrics[name]; !is || slices.ContainsFunc(out, func(g routing.GuardAlias) bool { return g.Name == name }) {
			continue
		}
		if i := slices.IndexFunc(out, func(g routing.GuardAlias) bool { _, both := limits[g.Name]; return g.Metric == name && !both }); i >= 0 {
			out[i].Name = name
		} else {
			out = append(out, routing.GuardAlias{Name: name, Metric: name})
		}
	}
	return out
}

// withManifestLimits returns limits plus the default limits that follow from the user's Rollout: a canary
// without traffic routing gives up as many pods as its maxUnavailable allows in every normal update.
func (p *RolloutPlan) withManifestLimits(guards GuardSet, limits map[string]float64) map[string]float64 {
	if p.paramSource == nil || !p.IsBasicCanary() {
		return limits
	}
	out := map[string]float64{}
	for _, g := range guards {
		if g.Metric == routing.GuardMissingPods {
			out[g.Name] = float64(p.Spec.MaxUnavailablePods())
		}
	}
	maps.Copy(out, limits)
	return out
}

// PredictGuards returns the drill's guards, each with the worst value that the simulation reaches.
func (p *RolloutPlan) PredictGuards(limits map[string]float64) (out []judge.Guard) {
	var values []func(*trafficLoad) float64
	guards := p.Guards.selected(limits)
	limits = p.withManifestLimits(guards, limits)
	for _, g := range guards {
		guard := routing.NewGuard(g, limits, p.DrillWindow())
		guard.PredictedWorst = new(0.0)
		out, values = append(out, guard), append(values, predictedMetrics[g.Metric])
	}
	// Only violations need a state. Safe predictions, which are most of those of `check`, copy nothing.
	peaks := make([]trafficLoad, len(out))
	p.forEachLoad(func(l *trafficLoad, _ bool) {
		for i, value := range values {
			if v := value(l); v > *out[i].PredictedWorst {
				*out[i].PredictedWorst = v
				if judge.Exceeds(v, out[i].Limit) {
					peaks[i].copyFrom(l)
				}
			}
		}
	})
	for i := range peaks {
		if peaks[i].available != nil {
			out[i].PredictedState = peaks[i].summary().State()
		}
	}
	return out
}

// AddTrafficGuards makes out measure the guards from the recorded routes and endpoints within window.
// It adds the guards that out does not have yet, without a predicted value.
func (p *RolloutPlan) AddTrafficGuards(out *judge.Prediction, limits map[string]float64, window series.Window) {
	guards := p.Guards.selected(limits)
	o := routing.Options{Workload: recording.Workload{Kind: recording.KindRollout, Name: p.names().rollout},
		Window: window, Guards: guards, Limits: p.withManifestLimits(guards, limits), Services: p.serviceNames(), HasSidecar: p.HasSidecar}
	o.RequestSettings, o.Demand = p.Requests, p.Demand
	o.Router = p.Router()
	o.WarnsOfEarlyStops, o.ShortenedDelays = p.warnsOfEarlyStops(), timescale.ScaleDownDelays(p.shortenedTimes)
	if p.Spec.TrafficEntersStableService {
		o.EntryService = p.names().stable
	}
	routing.AddGuards(out, o)
	if p.SharedMoves.LosesNodes() {
		routing.AddNodeLoss(out, o)
	}
}

// serviceNames returns the sorted names of the Services that a run creates.
func (p *RolloutPlan) serviceNames() []string {
	names := p.names()
	out := sets.New(names.active, names.preview, names.stable, names.canary)
	if p.UserRollout == nil && p.RoutesBySubsets() {
		out.Insert(RolloutName)
	}
	return sets.List(out.Delete(""))
}

// forEachLoad yields the traffic load in every intermediate state of the trace. Pod availability
// changes first. A reconcile then updates the Services, the subsets and the weight (the weight
// precedes the subsets if WeightWrittenBeforeSubsets is set), and finally scales the ReplicaSets.
//
// sure is false if a state may not occur on a real cluster: pods that one reconcile scales down may
// outlive the routing update of a reconcile that follows immediately. That includes the states of every
// order of a rollouts.Race.
func (p *RolloutPlan) forEachLoad(yield func(l *trafficLoad, sure bool)) {
	l, sure := &trafficLoad{share: make([]float64, len(p.Versions)), available: make([]float64, len(p.Versions))}, true
	demands, shownRows := p.demandsByRow(), 0
	show := func(r *rollouts.Row) {
		for i, v := range p.Versions {
			l.replicas, l.share[i], l.available[i] = float64(r.Replicas), 0, float64(r.AvailableByVersion.Of(v))
		}
		demands.apply(l, shownRows)
		to := p.targets(r)
		l.experiment = r.RoutedExperiment
		l.route(&p.Spec, p.versionNumber(r.ActiveSelector)-1, p.versionNumber(to.Canary)-1, p.versionNumber(to.Stable)-1, r.CanaryWeight)
		l.losesRoute = p.losesStableOnlyRule(l, p.versionNumber(to.Stable)-1)
		yield(l, sure)
	}
	l.router = new(p.Router())
	showRow := func(i int, r *rollouts.Row) {
		l.isIdle = p.isIdleAfter(i)
		show(r)
		l.isIdle = false
	}
	// showWrites shows the states on the way from mid to r. It returns the available pods on that way.
	showWrites := func(mid rollouts.Row, r *rollouts.Row, retargets bool) rollouts.PodsByVersion {
		mid.AvailableByVersion = p.availableBeforeScaling(&mid, r)
		show(&mid) // pod availability changes before the controller reacts
		mid.ActiveSelector, mid.CanaryService, mid.StableService = r.ActiveSelector, r.CanaryService, r.StableService
		if r.WeightWrittenBeforeSubsets {
			mid.CanaryWeight = r.CanaryWeight
			show(&mid)
		}
		mid.Subsets = r.Subsets
		if retargets {
			show(&mid)
		}
		return mid.AvailableByVersion
	}
	last := &p.InitialRow
	showRow(-1, last)
	for i := range p.Rows {
		r := &p.Rows[i]
		if i > 0 && hasSameLoad(&p.Rows[i-1], r) && sure {
			continue // most reconciles only confirm a state
		}
		available := showWrites(*last, r, i == 0 || !hasSameTargets(&p.Rows[i-1], r))
		sure = i+1 == len(p.Rows) || p.Rows[i+1].Trigger != rollouts.TriggerOwnWrite || slices.Equal(available, r.AvailableByVersion)
		shownRows = i + 1
		showRow(i, r)
		last = r
		if r.Race != nil {
			wasSure := sure
			sure = false
			for before, after := range r.Race.Reconciles {
				showWrites(*before, after, true)
				show(after)
			}
			sure = wasSure
		}
	}
}

// hasSameTargets reports whether the Services and subsets select the same versions in two rows.
func hasSameTargets(a, b *rollouts.Row) bool {
	return a.ActiveSelector == b.ActiveSelector && a.CanaryService == b.CanaryService && a.StableService == b.StableService &&
		a.Subsets == b.Subsets
}

// hasSameLoad reports whether two rows have the same pods and routing.
func hasSameLoad(a, b *rollouts.Row) bool {
	return a.CanaryWeight == b.CanaryWeight && a.Replicas == b.Replicas && slices.Equal(a.AvailableByVersion, b.AvailableByVersion) &&
		slices.Equal(a.SizeByVersion, b.SizeByVersion) && hasSameTargets(a, b) && a.RoutedExperiment == b.RoutedExperiment
}

// availableBeforeScaling returns the available pods of row r before its reconcile scaled any down.
func (p *RolloutPlan) availableBeforeScaling(last, r *rollouts.Row) rollouts.PodsByVersion {
	out := r.AvailableByVersion
	for _, v := range p.Versions {
		if n := last.AvailableByVersion.Of(v); r.SizeByVersion.Of(v) < last.SizeByVersion.Of(v) && out.Of(v) != n {
			out = out.With(v, n)
		}
	}
	return out
}
