package workloadscript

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
	"reckon.dev/reckon/scenarios/shared/autoscaling"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// workloadModel simulates a workload and its controller.
type workloadModel interface {
	// do applies a move. The version is that of the pod template after the move.
	do(m move, version string) error
	// settle runs the controller until it is idle. Only pods of the versions listed in good become
	// ready.
	settle(good []string) lowPoint
	pods(version string) podCount
	// minReady returns the number of pods that the update strategy must keep ready.
	minReady() int
	// pending reports whether the rollout is incomplete, and returns the location in the
	// controller's source that decides this.
	pending() (bool, sourceref.Basis)
	// stateKey encodes all state that affects the controller's future behaviour.
	stateKey() string
	// extraMoves returns the actions that the fault search tries only on this kind of workload.
	extraMoves() []move
	// scriptClaims returns the claims that hold for any script that the model covers.
	scriptClaims(in scenario.PredictionInput, versions []string, window series.Window) []judge.Claim
}

// lowPoint is the lowest number of ready pods that the controller's own deletions caused, with the
// responsible location in its source. The location is empty if it deleted no ready pod.
type lowPoint struct {
	ready  int
	source sourceref.Basis
}

func (d lowPoint) lowest(other lowPoint) lowPoint {
	if other.source.Line > 0 && (d.source.Line == 0 || other.ready < d.ready) {
		return other
	}
	return d
}

type podCount struct{ ready, live int }

// podCounts holds the pod counts of v1, v2 and so on.
type podCounts []podCount

func version(i int) string { return fmt.Sprintf("v%d", i+1) }

func (c podCounts) String() string {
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

func (c podCounts) ready() (n int) {
	for _, of := range c {
		n += of.ready
	}
	return n
}

// A phase is one script action and the pod counts that result from it. No pod becomes ready until
// the controller has reacted to the action, as with pods that take seconds to start. This makes the
// end state of each phase deterministic.
type phase struct {
	move
	// template is the desired version, and good lists the versions whose pods become ready.
	template           string
	good               []string
	afterMove, settled podCounts
	lowPoint           lowPoint
	minReady           int
	pending            bool
	source             sourceref.Basis
	// sync is set for a load move, which the models take as a scale move.
	sync *autoscaling.SyncPrediction
}

// A simulation applies a script's actions to a simulated workload and keeps the result of each.
type simulation struct {
	workloadModel
	versions, good     []string
	template, previous string
	start              phase
	phases             []phase
}

// newSimulation returns a simulation in which v1 is fully deployed.
func newSimulation(m workloadModel) *simulation {
	c := &simulation{workloadModel: m, versions: []string{workload.V1}, good: []string{workload.V1}, template: workload.V1}
	c.settle(c.good)
	c.start = phase{settled: c.podCounts(), minReady: c.minReady()}
	return c
}

// phaseFromEnd returns the n-th phase before the last one, or the initial state if there is none.
func (c *simulation) phaseFromEnd(n int) phase {
	if n >= len(c.phases) {
		return c.start
	}
	return c.phases[len(c.phases)-1-n]
}

func (c *simulation) applyMove(m move) error {
	switch m.verb {
	case moves.Update, moves.BadUpdate:
		c.template, c.previous = version(len(c.versions)), c.template
		c.versions = append(c.versions, c.template)
		if m.verb == moves.Update {
			c.good = append(c.good, c.template)
		}
	case moves.RollBack:
		if c.previous == "" {
			return errors.New("\"roll back\" needs an earlier update in the script")
		}
		c.template, c.previous = c.previous, c.template
	case moves.Break:
		if c.pods(c.template).ready == 0 {
			return uncovered("the model does not cover \"break\" while %s has no ready pod", c.template)
		}
		c.good = slices.DeleteFunc(c.good, func(v string) bool { return v == c.template })
	}
	if err := c.do(m, c.template); err != nil {
		return err
	}
	l := phase{move: m, template: c.template, good: slices.Clone(c.good), minReady: c.minReady(), lowPoint: c.settle(nil)}
	l.afterMove = c.podCounts()
	l.lowPoint = l.lowPoint.lowest(c.settle(c.good))
	l.settled = c.podCounts()
	l.pending, l.source = c.pending()
	c.phases = append(c.phases, l)
	return nil
}

func (c *simulation) podCounts() podCounts {
	out := make(podCounts, len(c.versions))
	for i, v := range c.versions {
		out[i] = c.pods(v)
	}
	return out
}

func checkSize(n, upper int) error {
	if n < 1 || n > upper {
		return uncovered("the model covers 1 to %d replicas, not %d", upper, n)
	}
	return nil
}
