package scripted

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/sourceref"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// workloadModel simulates a workload and its controller.
type model interface {
	verbs() []string
	// do applies a move. The version is that of the pod template after the move.
	do(m move, version string) error
	// settle runs the controller until it is idle. Only pods of the good versions become ready.
	settle(good []string) dip
	pods(version string) count
	// minReady returns the number of pods that the update strategy must keep ready.
	floor() int
	// pending reports whether the workload has not reached its spec, and returns the controller
	// source location that decides this.
	pending() (bool, sourceref.Basis)
	// stateKey encodes all state that affects future behaviour. extraMoves returns the search moves
	// that apply only to this kind of workload.
	form() string
	more() []move
	// basePrediction returns the pod series and the claims that hold for any script.
	key(in scenario.Input, c *course, all series.Window) judge.Prediction
}

// lowPoint is the lowest number of ready pods after the controller removed some. Its source is
// empty if the controller removed none.
type dip struct {
	ready int
	by    sourceref.Basis
}

func (d dip) or(other dip) dip {
	if other.by.Line > 0 && (d.by.Line == 0 || other.ready < d.ready) {
		return other
	}
	return d
}

type count struct{ ready, live int }

// podCounts holds the pod counts of v1, v2 and so on.
type census []count

func version(i int) string { return fmt.Sprintf("v%d", i+1) }

func (c census) String() string {
	var out []string
	for i, n := range c {
		if n.live > 0 {
			out = append(out, fmt.Sprintf("%s %d/%d", version(i), n.ready, n.live))
		}
	}
	if out == nil {
		return "none"
	}
	return strings.Join(out, " ")
}

func (c census) ready() (n int) {
	for _, of := range c {
		n += of.ready
	}
	return n
}

// A phase is one move and its consequences. No pod becomes ready until the controller has reacted
// to the move, as with pods that take seconds to start. This makes the end state of each phase
// deterministic.
type leg struct {
	move
	// template is the desired version, and good lists the versions whose pods become ready.
	template     string
	good         []string
	answer, rest census
	dip          dip
	floor        int
	pending      bool
	decided      sourceref.Basis
}

// A simulation is a script run on a workload model.
type course struct {
	model
	versions, good     []string
	template, previous string
	start              leg
	legs               []leg
}

// newSimulation returns a simulation in which v1 is fully deployed.
func begin(m model) *course {
	c := &course{model: m, versions: []string{workload.V1}, good: []string{workload.V1}, template: workload.V1}
	c.settle(c.good)
	c.start = leg{rest: c.census(), floor: c.floor()}
	return c
}

// phaseFromEnd returns the n-th phase before the last one, or the initial state if there is none.
func (c *course) back(n int) leg {
	if n >= len(c.legs) {
		return c.start
	}
	return c.legs[len(c.legs)-1-n]
}

func (c *course) play(m move) error {
	switch m.verb {
	case Update, BadUpdate:
		c.template, c.previous = version(len(c.versions)), c.template
		if c.versions = append(c.versions, c.template); m.verb == Update {
			c.good = append(c.good, c.template)
		}
	case RollBack:
		if c.previous == "" {
			return errors.New("there was no update to roll back")
		}
		c.template, c.previous = c.previous, c.template
	case Break:
		if c.pods(c.template).ready == 0 {
			return fmt.Errorf("%s has no ready pod to break", c.template)
		}
		c.good = slices.DeleteFunc(c.good, func(v string) bool { return v == c.template })
	}
	if err := c.do(m, c.template); err != nil {
		return err
	}
	l := leg{move: m, template: c.template, good: slices.Clone(c.good), floor: c.floor(), dip: c.settle(nil)}
	l.answer = c.census()
	l.dip = l.dip.or(c.settle(c.good))
	l.rest = c.census()
	l.pending, l.decided = c.pending()
	c.legs = append(c.legs, l)
	return nil
}

func (c *course) census() census {
	out := make(census, len(c.versions))
	for i, v := range c.versions {
		out[i] = c.pods(v)
	}
	return out
}

func checkSize(n, most int) error {
	if n < 1 || n > most {
		return fmt.Errorf("expected 1 to %d replicas, got %d", most, n)
	}
	return nil
}
