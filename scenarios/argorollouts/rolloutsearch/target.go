package rolloutsearch

import (
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// IDs of the violations that are not guards.
const (
	// ViolationStuck means that the Rollout never reaches the state that the user requested.
	Stuck = "stuck"
	// ViolationOpposite means that a command has the opposite of its intended effect.
	Opposite = "opposite"
)

// DefaultLimits returns the violations to search for by default, with their limits. It omits the
// guard on missing pods, because every update is missing the pods that maxUnavailable allows.
func Usual() map[string]float64 {
	return map[string]float64{runner.Overload: runner.OverloadLimit, runner.Nobody: runner.NobodyLimit, Stuck: 0, Opposite: 0}
}

// SearchTarget is the Rollout spec and controller release to search.
type Rollout struct {
	Rules rollouts.Rules
	Spec  rollouts.Spec
	// Limits enables violations by ID and sets their limits. The values for ViolationStuck and
	// ViolationOpposite are ignored.
	Limits map[string]float64
}

// apply applies a move. It returns the states in which the next move can happen, and the violations
// that would not have occurred without the move.
func (r *Rollout) make(from *state, move rollout.Move, known func(fault) bool) outcome[*state] {
	s := from.clone()
	w := r.watch(s)
	s.take(move)
	out := outcome[*state]{stops: []stop[*state]{{atRest, s}}}
	meanwhile := func(then when) {
		if s.course.Passing() {
			return
		}
		at := s.clone()
		at.course.Freeze()
		out.stops = append(out.stops, stop[*state]{then, at})
	}
	meanwhile(atOnce)
	for _, weight := range r.weights() {
		s.course.Follow(&weight)
		meanwhile(when(weight))
	}
	s.rest()
	s.course.Freeze()
	s.machine().Watch(unwatched)
	if s.course.Restless { // a real run could never wait out a reconcile loop
		return outcome[*state]{}
	}
	out.wrong = r.wrong(from, s, move, w, known)
	return out
}

// weights returns the distinct positive weights of the canary steps.
func (r *Rollout) weights() []int {
	var out []int
	for _, s := range r.Spec.Steps {
		if s.SetWeight != nil && *s.SetWeight > 0 && !slices.Contains(out, *s.SetWeight) {
			out = append(out, *s.SetWeight)
		}
	}
	return out
}

// guardMonitor records which guards exceed their limits while a state changes.
type watch struct {
	*Rollout
	meter  runner.Meter
	of     *state
	broken []fault
}

func (r *Rollout) watch(s *state) *watch {
	w := &watch{Rollout: r, meter: runner.Meter{Spec: r.Spec}, of: s}
	s.machine().Watch(w.look)
	return w
}

func (w *watch) look(at *rollouts.World) {
	for id, value := range w.meter.Read(at, w.of.replicas, w.of.ready).All() {
		if w.asked(id) && value > w.Limits[id] && !has(w.broken, id) {
			w.broken = append(w.broken, fault{id, w.of.machine().DecidedBy()})
		}
	}
}

func has(all []fault, what string) bool {
	return slices.ContainsFunc(all, func(f fault) bool { return f.what == what })
}

// causedViolations returns the violations that follow the move and would not have occurred without
// it.
func (r *Rollout) wrong(from, to *state, move rollout.Move, w *watch, known func(fault) bool) []fault {
	tell := func(f fault) (fault, bool) {
		f.by = append(f.by, commandOf(from, move, f.what)...)
		return f, !known(f)
	}
	all := r.faults(to, w, tell)
	if f, news := tell(fault{what: Opposite}); news && r.asked(Opposite) && to.opposite(from, move) {
		all = append(all, f)
	}
	if len(all) == 0 {
		return nil
	}
	without := from.clone()
	other := r.watch(without)
	without.rest()
	anyway := r.faults(without, other, func(f fault) (fault, bool) { return f, has(all, f.what) })
	return slices.DeleteFunc(all, func(f fault) bool { return has(anyway, f.what) })
}

// commandRules returns the model rules that explain a command's surprising effect.
func commandOf(from *state, move rollout.Move, what string) []rollouts.Rule {
	switch {
	case move.Word == rollout.Promote && !from.machine().Status().Paused:
		return []rollouts.Rule{rollouts.RulePromoteSkips}
	case move.Word == rollout.RollBack && what == Opposite:
		return []rollouts.Rule{rollouts.RuleUndo}
	case move.Word == rollout.Abort && what == Opposite:
		return []rollouts.Rule{rollouts.RuleRemoveAbort}
	}
	return nil
}

func (r *Rollout) asked(what string) bool {
	_, asked := r.Limits[what]
	return asked
}

// collectViolations returns the violations of an idle state and of the path to it. The callback can
// annotate or exclude each one.
func (r *Rollout) faults(s *state, w *watch, tell func(fault) (fault, bool)) []fault {
	var out []fault
	for _, f := range w.broken {
		if f, wanted := tell(f); wanted {
			out = append(out, f)
		}
	}
	here := s.machine().DecidedBy()
	if f, wanted := tell(fault{runner.Nobody, here}); wanted && r.asked(runner.Nobody) && !has(w.broken, runner.Nobody) && r.stranded(s) > r.Limits[runner.Nobody] {
		out = append(out, f)
	}
	if f, wanted := tell(fault{Stuck, here}); wanted && r.asked(Stuck) && !s.arrived() && s.stuck() {
		out = append(out, f)
	}
	return out
}
