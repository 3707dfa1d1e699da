package runner

import (
	"maps"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording/series"
)

// The guards of a Rollout, each with one unit. Their series have the same names.
const (
	Overload       = "overload"
	CanaryOverload = "canary-overload" // of v1, where that is rolled back to
	MissingPods    = "missing-pods"
	MissingPercent = "missing-percent"
	Nobody         = "to-nobody"
	// Missing is MissingPods in some scenarios and MissingPercent in others.
	Missing = "missing"
)

// Limits unless a drill sets others.
const (
	// OverloadLimit is half as much again as a pod's fair share: what a service that is sized
	// for its peak and a third of headroom can take for a while.
	OverloadLimit = 1.5
	// NobodyLimit and MissingLimit: no request without a pod, no pod too few.
	NobodyLimit  = 0
	MissingLimit = 0
	// percentLimit is what maxUnavailable lets go by default.
	percentLimit = 25
)

// A gauge is what a guard watches.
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

// A Guard is one of the above under the name that a scenario gives it.
type Guard struct{ Name, Is string }

// Guards are those that a scenario has unasked, an overload first. A drill gets any other by
// giving it a limit.
type Guards []Guard

var usual = Guards{{Overload, Overload}, {Missing, MissingPods}, {Nobody, Nobody}}

// Names are all that a drill can give a limit, with their meaning.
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

// asked are the guards of a drill: one that it names goes by that name.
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

// Guarded are the guards with the worst that the trace passes through.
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

// gauges are the series of the guards.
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

// states are what the rows pass through: pods change, and then in a pass services are moved
// first, then the subsets, then the weight, unless the weight is first; then ReplicaSets are
// sized. It is not sure that pods which a pass takes end before the next one has routed,
// if that follows at once.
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
		show(&mid) // pods come and go before the controller answers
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

// beforeSizing are the available pods of a row before its pass took any away.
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
