package scripted

import (
	"context"
	"fmt"
	"regexp"
	"slices"

	"reckon.dev/reckon/harness/model/sourceref"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/explore"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Faults that a search can find, in addition to guard violations.
const (
	// FaultStuck means that the desired template is healthy, but the controller never completes its
	// rollout.
	Stuck = "stuck"
	// FaultDiverged means that two Kubernetes releases end up with different pod counts.
	Otherwise = "otherwise"
)

// DefaultSearchLimits returns the faults that a search looks for by default, with their limits.
func Usual() map[string]float64 {
	return map[string]float64{workload.Gap: 0, workload.Short: 0, Stuck: 0}
}

// A Search looks for scripts that cause faults. Params must be validated parameters of either
// scenario. With two Kubernetes Releases, it looks for faults that only the second one has.
type Search struct {
	Params   any
	Releases []string
	Limits   map[string]float64
}

// FaultKind identifies a fault by its type, the move that triggers it, and the responsible source
// location.
type Kind struct {
	What, verb string
	By         sourceref.Basis
}

// Run tries all scripts with up to the given number of moves, or stops when ctx ends.
func (s Search) Run(ctx context.Context, moves int) explore.Result[string, Kind] {
	// A state is stored as the script that leads to it, since scripts are short and fast to
	// simulate again.
	type state struct {
		script []string
		form   string
	}
	space := explore.Space[state, string, Kind]{
		Room: 200_000,
		Form: func(to []byte, at state) []byte { return append(to, at.form...) },
		Next: func(from state, _ func(Kind) bool) (out []explore.Step[state, string, Kind]) {
			for _, m := range s.moves(s.play(from.script)[0]) {
				script := append(slices.Clone(from.script), m.String())
				if on := s.play(script); on != nil {
					out = append(out, explore.Step[state, string, Kind]{Move: m.String(), To: state{script, form(on)}, Found: s.faults(on)})
				}
			}
			return out
		},
	}
	return space.Search(ctx, state{form: form(s.play(nil))}, moves)
}

func (s Search) moves(c *course) []move {
	n, _ := s.Params.(subject).size()
	return append([]move{{verb: Update}, {verb: BadUpdate}, {verb: RollBack}, {Scale, n + (n+1)/2}, {Scale, n}, {Scale, n / 2}, {verb: Break}}, c.more()...)
}

// simulateReleases simulates the script on each release. It returns nil if a move is impossible.
func (s Search) play(script []string) (on []*course) {
	for _, release := range s.Releases {
		c, err := played(s.Params.(subject), map[string]string{scenario.Kubernetes: release}, script)
		if err != nil {
			return nil
		}
		on = append(on, c)
	}
	return on
}

var versionName = regexp.MustCompile(`v\d+`)

// stateKey identifies a state for deduplication. It replaces each version name with its rank among
// the versions still in use and whether it is healthy.
func form(on []*course) string {
	c := on[0]
	text := fmt.Sprintln(c.template, c.previous)
	for _, one := range on {
		text += one.form()
	}
	named := versionName.FindAllString(text, -1)
	matter := slices.DeleteFunc(slices.Clone(c.versions), func(v string) bool { return !slices.Contains(named, v) })
	return versionName.ReplaceAllStringFunc(text, func(v string) string {
		return fmt.Sprint(slices.Index(matter, v), slices.Contains(c.good, v))
	})
}

// faults returns the faults that the last move caused.
func (s Search) faults(on []*course) []Kind {
	old, c := on[0], on[len(on)-1]
	out := s.wrong(c)
	if old == c {
		return out
	}
	before := s.wrong(old)
	out = slices.DeleteFunc(out, func(k Kind) bool {
		return k.What == Stuck && old.back(0).stuck() || slices.ContainsFunc(before, func(b Kind) bool { return b.What == k.What })
	})
	if l := c.back(0); !slices.Equal(old.back(0).rest, l.rest) && slices.Equal(old.back(1).rest, c.back(1).rest) {
		out = append(out, Kind{Otherwise, l.verb, l.decided})
	}
	return out
}

// controllerFaults returns the controller's faults after the last move. Pods that the script itself
// removes do not count.
func (s Search) wrong(c *course) (out []Kind) {
	l := c.back(0)
	for _, g := range []struct {
		id    string
		floor int
	}{{workload.Gap, 1}, {workload.Short, l.floor}} {
		if limit, sought := s.Limits[g.id]; sought && l.dip.by.Line > 0 && float64(g.floor-l.dip.ready) > limit {
			out = append(out, Kind{What: g.id, By: l.dip.by})
		}
	}
	if _, sought := s.Limits[Stuck]; sought && l.stuck() && !c.back(1).stuck() {
		out = append(out, Kind{Stuck, l.verb, l.decided})
	}
	return out
}

func (l leg) stuck() bool { return l.pending && slices.Contains(l.good, l.template) }

func (l leg) stays() string {
	return fmt.Sprintf("%s is wanted and its pods would be ready, but it stays at ready pods %s, for good", l.template, l.rest)
}

// HasFault reports whether the script causes the given fault.
func (s Search) Has(what string, script []string) bool {
	if what != Otherwise { // ignore how the earlier release behaves
		s.Releases = s.Releases[len(s.Releases)-1:]
	}
	on := s.play(script)
	return on != nil && slices.ContainsFunc(s.faults(on), func(k Kind) bool { return k.What == what })
}

// DescribeFault returns a one-sentence description of a fault that the script causes.
func (s Search) Says(what string, script []string) string {
	on := s.play(script)
	l := on[len(on)-1].back(0)
	switch what {
	case workload.Gap:
		return "the controller takes the last ready pod"
	case workload.Short:
		return fmt.Sprintf("the controller leaves %d ready, where the strategy asks for %d; ends with ready pods %s", l.dip.ready, l.floor, l.rest)
	case Stuck:
		return l.stays()
	}
	return fmt.Sprintf("ends with ready pods %s, not %s", l.rest, on[0].back(0).rest)
}
