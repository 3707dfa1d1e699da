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

// A model is a workload with its controller.
type model interface {
	verbs() []string
	// do makes a move, after which the template is of that version.
	do(m move, version string) error
	// settle lets the controller come to rest, while pods of the good versions become ready.
	settle(good []string) dip
	pods(version string) count
	// floor is how many pods the strategy leaves ready.
	floor() int
	// pending says whether the controller has not reached what the spec asks for, and where it decides that.
	pending() (bool, sourceref.Basis)
	// form is all that its future depends on, and more the moves that a search makes of this kind only.
	form() string
	more() []move
	// key is the series of its pods, and the claims that hold of any script.
	key(in scenario.Input, c *course, all series.Window) judge.Prediction
}

// A dip is how few ready pods the controller left when it took some; by is empty if it took none.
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

// census is the pods of v1, v2 and so on.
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

// A leg is a move and what follows. No pod becomes ready before the controller has answered
// the move, as none does that takes seconds to start: so each leg has one end.
type leg struct {
	move
	// template is the version that is wanted then, good are those whose pods become ready.
	template     string
	good         []string
	answer, rest census
	dip          dip
	floor        int
	pending      bool
	decided      sourceref.Basis
}

// A course is a script on a model.
type course struct {
	model
	versions, good     []string
	template, previous string
	start              leg
	legs               []leg
}

// begin brings v1 up.
func begin(m model) *course {
	c := &course{model: m, versions: []string{workload.V1}, good: []string{workload.V1}, template: workload.V1}
	c.settle(c.good)
	c.start = leg{rest: c.census(), floor: c.floor()}
	return c
}

// back is the leg so many before the last.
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
