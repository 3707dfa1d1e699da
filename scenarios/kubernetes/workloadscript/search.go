package workloadscript

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/sourceref"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/explore"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// Faults that a search can find, in addition to guard violations.
const (
	// faultStuck means that the desired template is healthy, but the controller never completes its
	// rollout.
	faultStuck = "stuck"
	// faultDiverged means that two Kubernetes releases end up with different pod counts.
	faultDiverged = "otherwise"
)

// DefaultSearchLimits returns the faults that a search looks for by default, with their limits.
func DefaultSearchLimits() map[string]float64 {
	return map[string]float64{workload.OutageGuard: 0, workload.SeriesAvailabilityShortfall: 0, faultStuck: 0}
}

// A FaultSearch simulates sequences of updates, rollbacks and scaling to find those that cause a fault,
// such as an outage. Params must be validated parameters of the deployment or statefulset scenario.
// If Releases lists two Kubernetes releases, it looks for faults that only the second one has.
type FaultSearch struct {
	Params      any
	Releases    []string
	FaultLimits map[string]float64
}

// FaultKind identifies a fault by its type, the move that triggers it, and the responsible source
// location.
type FaultKind struct {
	Type, verb string
	SourceRef  sourceref.Basis
}

// Run tries all scripts with up to the given number of moves, or stops when ctx ends.
func (s FaultSearch) Run(ctx context.Context, moves int) explore.Result[string, FaultKind] {
	// A state is stored as the sequence of moves that leads to it, because those sequences are
	// short and fast to simulate again.
	type state struct {
		script []move
		form   string
	}
	space := explore.Space[state, string, FaultKind]{
		MaxStatesPerLevel: 200_000,
		AppendStateKey:    func(to []byte, at state) []byte { return append(to, at.form...) },
		Transitions: func(from state, _ func(FaultKind) bool) (out []explore.Transition[state, string, FaultKind]) {
			for _, m := range s.moves(s.simulateReleases(from.script)[0]) {
				script := append(slices.Clone(from.script), m)
				if on := s.simulateReleases(script); on != nil {
					out = append(out, explore.Transition[state, string, FaultKind]{Move: m.String(),
						NextState: state{script, stateKey(on)}, Discoveries: s.faults(on)})
				}
			}
			return out
		},
	}
	return space.Search(ctx, state{form: stateKey(s.simulateReleases(nil))}, moves)
}

func (s FaultSearch) moves(c *simulation) []move {
	n, _ := s.Params.(scenarioParams).size()
	return append([]move{{verb: moves.Update}, {verb: moves.BadUpdate}, {verb: moves.RollBack}, {moveScale, n + (n+1)/2},
		{moveScale, n}, {moveScale, n / 2}, {verb: moves.Break}}, c.extraMoves()...)
}

// simulateReleases simulates the script on each release. It returns nil if a move is impossible.
func (s FaultSearch) simulateReleases(script []move) (on []*simulation) {
	params := s.Params.(scenarioParams)
	if unmodelledSpec(params) != nil {
		return nil
	}
	for _, release := range s.Releases {
		m, err := params.model(map[string]string{scenario.Kubernetes: release})
		if err != nil {
			return nil
		}
		c := newSimulation(m)
		if slices.ContainsFunc(script, func(next move) bool { return c.applyMove(next) != nil }) {
			return nil
		}
		on = append(on, c)
	}
	return on
}

// parseFound parses a script that Run found.
func parseFound(script []string) (out []move) {
	for _, m := range mustParse(script...) {
		next, _ := modelMove(m, 0) // the search writes no percentage
		out = append(out, next)
	}
	return out
}

// CheckSearchable returns an error if params are those of a Deployment or StatefulSet that the model
// does not cover.
func CheckSearchable(params any) error {
	if s, ok := params.(scenarioParams); ok {
		if err := unmodelledSpec(s); err != nil {
			kind := strings.ToLower(string(s.Workload().Kind))
			return fmt.Errorf("cannot search %s: %w; test it on the real controller with: reckon run %s --%s PATH",
				s.Workload().Name, err, kind, kind)
		}
	}
	return nil
}

var versionName = regexp.MustCompile(`v\d+`)

// stateKey returns a key under which the search merges equivalent simulation states. So that
// version numbers do not matter, it replaces each with its rank among the versions in use and
// whether its pods become ready.
func stateKey(on []*simulation) string {
	c := on[0]
	text := fmt.Sprintln(c.template, c.previous)
	for _, one := range on {
		text += one.stateKey()
	}
	named := versionName.FindAllString(text, -1)
	matter := slices.DeleteFunc(slices.Clone(c.versions), func(v string) bool { return !slices.Contains(named, v) })
	return versionName.ReplaceAllStringFunc(text, func(v string) string {
		return fmt.Sprint(slices.Index(matter, v), slices.Contains(c.good, v))
	})
}

// faults returns the faults that the last move caused.
func (s FaultSearch) faults(on []*simulation) []FaultKind {
	old, c := on[0], on[len(on)-1]
	out := s.controllerFaults(c)
	if old == c {
		return out
	}
	before := s.controllerFaults(old)
	out = slices.DeleteFunc(out, func(k FaultKind) bool {
		return k.Type == faultStuck && old.phaseFromEnd(0).isStuck() ||
			slices.ContainsFunc(before, func(b FaultKind) bool { return b.Type == k.Type })
	})
	if l := c.phaseFromEnd(0); !slices.Equal(old.phaseFromEnd(0).settled, l.settled) &&
		slices.Equal(old.phaseFromEnd(1).settled, c.phaseFromEnd(1).settled) {
		out = append(out, FaultKind{faultDiverged, l.verb, l.source})
	}
	return out
}

// controllerFaults returns the controller's faults after the last move. Pods that the script itself
// removes do not count.
func (s FaultSearch) controllerFaults(c *simulation) (out []FaultKind) {
	l := c.phaseFromEnd(0)
	for _, g := range []struct {
		id    string
		floor int
	}{{workload.OutageGuard, 1}, {workload.SeriesAvailabilityShortfall, l.minReady}} {
		if limit, sought := s.FaultLimits[g.id]; sought && l.lowPoint.source.Line > 0 && float64(g.floor-l.lowPoint.ready) > limit {
			out = append(out, FaultKind{Type: g.id, SourceRef: l.lowPoint.source})
		}
	}
	if _, sought := s.FaultLimits[faultStuck]; sought && l.isStuck() && !c.phaseFromEnd(1).isStuck() {
		out = append(out, FaultKind{faultStuck, l.verb, l.source})
	}
	return out
}

func (l phase) isStuck() bool { return l.pending && slices.Contains(l.good, l.template) }

func (l phase) describeStuck() string {
	return fmt.Sprintf("the rollout of %s never completes although that version is healthy; ready/total pods stay at %s", l.template,
		l.settled)
}

// HasFault reports whether the script causes the given fault.
func (s FaultSearch) HasFault(what string, script []string) bool {
	if what != faultDiverged { // ignore how the earlier release behaves
		s.Releases = s.Releases[len(s.Releases)-1:]
	}
	on := s.simulateReleases(parseFound(script))
	return on != nil && slices.ContainsFunc(s.faults(on), func(k FaultKind) bool { return k.Type == what })
}

// DescribeFault returns a one-sentence description of a fault that the script causes.
func (s FaultSearch) DescribeFault(what string, script []string) string {
	on := s.simulateReleases(parseFound(script))
	l := on[len(on)-1].phaseFromEnd(0)
	switch what {
	case workload.OutageGuard:
		return "the controller deletes the last ready pod"
	case workload.SeriesAvailabilityShortfall:
		return fmt.Sprintf("the controller reduces ready pods to %d although the update strategy requires %d; final ready/total pods: %s",
			l.lowPoint.ready, l.minReady, l.settled)
	case faultStuck:
		return l.describeStuck()
	}
	return fmt.Sprintf("final ready/total pods are %s on the new Kubernetes version, but %s on the old one", l.settled,
		on[0].phaseFromEnd(0).settled)
}
