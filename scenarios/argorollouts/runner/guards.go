package runner

import (
	"maps"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
)

// IDs of the Rollout guards. Each guard has one unit and reads the series of the same name.
const (
	Overload       = "overload"
	CanaryOverload = "canary-overload" // overload of v1 during a rollback to it
	MissingPods    = "missing-pods"
	MissingPercent = "missing-percent"
	Nobody         = "to-nobody"
	// Missing is an alias for MissingPods in some scenarios and for MissingPercent in others.
	Missing = "missing"
)

// Default guard limits. A drill can override them.
const (
	// OverloadLimit is 1.5 times a pod's normal load. A service that keeps a third of its capacity
	// free at peak can sustain that for a while.
	OverloadLimit = 1.5
	// NoReadyPodTrafficLimit and MissingLimit allow no traffic without a ready pod, and no missing
	// pod.
	NobodyLimit  = 0
	MissingLimit = 0
	// missingPercentLimit equals the default maxUnavailable of 25 %.
	percentLimit = 25
)

// guardMetric is the quantity that a guard measures, with its default limit and description.
type gauge struct {
	value              func(*load) float64
	limit              float64
	unit, doc, formula string
}

var gauges = map[string]gauge{
	Overload:       {(*load).overload, OverloadLimit, "x", "load on each available pod of the busiest version, in units of its fair share", "(share of the traffic x replicas) / max(available, 1)"},
	CanaryOverload: {(*load).ofCanary, OverloadLimit, "x", "load on each available canary pod, in units of its fair share", "(weight/100 x replicas) / max(available, 1)"},
	MissingPods:    {(*load).missing, MissingLimit, "pods", "pods that the versions with traffic lack", "replicas - available pods of the versions with traffic"},
	MissingPercent: {(*load).unavailable, percentLimit, "%", "pods that are wanted and available in no version", "100 x (replicas - available pods of all versions) / replicas"},
	Nobody:         {(*load).nobody, NobodyLimit, "%", "traffic that leads to a version without an available pod", "percent of the traffic for versions with 0 available pods"},
}

func (g gauge) sentence() string { return g.doc + ": " + g.formula }

// GuardAlias maps the name that a scenario gives a guard to the ID of the metric it measures.
type Guard struct{ Name, Is string }

// GuardSet lists the guards that a scenario evaluates by default. The first must be an overload
// guard. A drill enables any other guard by setting a limit for it.
type Guards []Guard

var usual = Guards{{Overload, Overload}, {Missing, MissingPods}, {Nobody, Nobody}}

// Descriptions returns the description of every guard that a drill can set a limit for, by name.
func (all Guards) Names() map[string]string {
	out := map[string]string{}
	for _, g := range append(slices.Clone(usual), Guard{Is: MissingPercent}) {
		out[g.Is] = gauges[g.Is].sentence()
	}
	for _, g := range all {
		out[g.Name] = "here another name of " + g.Is
		out[g.Is] = gauges[g.Is].sentence()
	}
	return out
}

// selected returns the default guards plus those named in limits. If limits names a default guard
// by its metric ID, the guard takes that name.
func (all Guards) asked(limits map[string]float64) Guards {
	out := slices.Clone(all)
	for _, name := range slices.Sorted(maps.Keys(limits)) {
		if _, is := gauges[name]; !is || slices.ContainsFunc(out, func(g Guard) bool { return g.Name == name }) {
			continue
		}
		if i := slices.IndexFunc(out, func(g Guard) bool { _, both := limits[g.Name]; return g.Is == name && !both }); i >= 0 {
			out[i].Name = name
		} else {
			out = append(out, Guard{name, name})
		}
	}
	return out
}

// PredictGuards returns the drill's guards, each with the worst value that the simulation reaches.
func (p *Plan) Guarded(limits map[string]float64) (out []judge.Guard) {
	var values []func(*load) float64
	for _, g := range p.Guards.asked(limits) {
		of := gauges[g.Is]
		values = append(values, of.value)
		out = append(out, judge.Guard{ID: g.Name, Sentence: of.sentence(), Basis: []string{of.formula}, Series: g.Name,
			Limit: judge.LimitOf(limits, g.Name, of.limit), Expected: new(0.0), Window: p.Drilled()})
	}
	p.states(func(l *load, _ bool) {
		for i, value := range values {
			*out[i].Expected = max(*out[i].Expected, value(l))
		}
	})
	return out
}

// guardSeries defines the series that the guards read.
func (p *Plan) gauges(limits map[string]float64) (out []series.Definition) {
	inputs := []string{Wanted}
	for _, v := range p.Versions {
		inputs = append(inputs, Available(v))
	}
	n := len(inputs)
	if p.blueGreen() {
		inputs = append(inputs, Active)
	} else if !p.Basic() {
		inputs = append(inputs, StableTo, CanaryTo, Weight)
	}
	for _, g := range p.Guards.asked(limits) {
		of := gauges[g.Is]
		value, from := func(in []float64) float64 {
			var to [3]float64
			copy(to[:], in[n:])
			l := load{replicas: in[0], available: in[1:n], share: make([]float64, n-1)}
			l.route(&p.Spec, int(to[0])-1, int(to[1])-1, int(to[0])-1, int(to[2]))
			return of.value(&l)
		}, inputs
		switch g.Is {
		case Nobody:
			from = slices.Clone(inputs)
			for i, v := range p.Versions {
				from[1+i] = serving(v)
			}
		case CanaryOverload:
			value, from = func(in []float64) float64 {
				return of.value(&load{replicas: float64(p.Spec.Replicas), weight: in[0], available: in[1:]})
			}, []string{Weight, Available(V1)}
		}
		out = append(out, Derived(g.Name, of.unit, of.doc, value, from...))
	}
	return out
}

// forEachLoad yields the traffic load in every intermediate state of the trace. Pod availability
// changes first. A reconcile then updates the Services, the subsets and the weight (the weight
// precedes the subsets if WeightFirst is set), and finally scales the ReplicaSets.
//
// sure is false if a state may not occur on a real cluster: pods that one reconcile scales down may
// outlive the routing update of a reconcile that follows immediately.
func (p *Plan) states(yield func(l *load, sure bool)) {
	l, sure := &load{share: make([]float64, len(p.Versions)), available: make([]float64, len(p.Versions))}, true
	show := func(r *rollouts.Row) {
		for i, v := range p.Versions {
			l.replicas, l.share[i], l.available[i] = float64(r.Replicas), 0, float64(r.Available[v])
		}
		to := p.targets(r)
		l.route(&p.Spec, p.number(r.Active)-1, p.number(to.Canary)-1, p.number(to.Stable)-1, r.Weight)
		yield(l, sure)
	}
	mid := p.Start
	show(&mid)
	for i := range p.Rows {
		r := &p.Rows[i]
		mid.Available = p.beforeSizing(&mid, r)
		show(&mid) // pod availability changes before the controller reacts
		mid.Active, mid.CanaryService, mid.StableService = r.Active, r.CanaryService, r.StableService
		if r.WeightFirst {
			mid.Weight = r.Weight
			show(&mid)
		}
		mid.Subsets = r.Subsets
		show(&mid)
		sure = i+1 == len(p.Rows) || p.Rows[i+1].Move != rollouts.OwnWrite || maps.Equal(mid.Available, r.Available)
		show(r)
		mid = *r
	}
}

// availableBeforeScaling returns the available pods of row r before its reconcile scaled any down.
func (p *Plan) beforeSizing(last, r *rollouts.Row) map[string]int {
	out := r.Available
	for _, v := range p.Versions {
		if n := last.Available[v]; r.Size[v] < last.Size[v] && out[v] != n {
			out = maps.Clone(out)
			out[v] = n
		}
	}
	return out
}
