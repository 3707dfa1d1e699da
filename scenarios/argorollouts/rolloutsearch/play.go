package rolloutsearch

import (
	"slices"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// What can go wrong beside the guards of a run.
const (
	// Stuck: nothing that comes by itself brings the Rollout to where somebody wanted it.
	Stuck = "stuck"
	// Opposite: a command does the opposite of its name.
	Opposite = "opposite"
)

// Usual are the limits of what is looked for unless somebody chooses. Missing is not among them:
// every update lacks the pods that maxUnavailable lets it lack.
func Usual() map[string]float64 {
	return map[string]float64{runner.Overload: runner.OverloadLimit, runner.Nobody: runner.NobodyLimit, Stuck: 0, Opposite: 0}
}

// A Rollout is what scripts are played on.
type Rollout struct {
	Rules rollouts.Rules
	Spec  rollouts.Spec
	// Limits are those of the guards that are looked at, by id. Those of Stuck and Opposite
	// mean nothing.
	Limits map[string]float64
}

// make makes a move. What is wrong is the move's doing if it is not so without it.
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
	if s.course.Restless { // the controller goes on for ever: no run can wait for its end
		return outcome[*state]{}
	}
	out.wrong = r.wrong(from, s, move, w, known)
	return out
}

// weights are those that the canary comes to on its way.
func (r *Rollout) weights() []int {
	var out []int
	for _, s := range r.Spec.Steps {
		if s.SetWeight != nil && *s.SetWeight > 0 && !slices.Contains(out, *s.SetWeight) {
			out = append(out, *s.SetWeight)
		}
	}
	return out
}

// A watch notes the guards that break while a state changes.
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

// wrong is what a move has led to that would not have come without it.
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

// commandOf is what a command does that its name does not say.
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

// faults are those of a state at rest and of the way there, as far as somebody wants them told.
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
