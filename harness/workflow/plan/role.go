package plan

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// A Side is the part of a gate that a cell belongs to.
type Side string

// The sides of a gate. A cell on SideUpgrade runs one version after the other.
const (
	SideOld     Side = "old"
	SideNew     Side = "new"
	SideUpgrade Side = "upgrade"
)

// A Role is the place of a cell in a gate.
type Role struct {
	Side Side `json:"side"`
	// Case is the number of a case whose states are compared, from 1. It is 0 for other cells.
	Case int `json:"case,omitempty"`
}

// Follows names the cell whose run has the states from which another run starts its moves.
type Follows struct {
	Cell string `json:"cell"`
	// Steps lists the steps to repeat on the same version, by their numbers. If it is empty, the run makes all steps.
	Steps []int `json:"steps,omitempty"`
	// EarlySteps lists those among them whose move is made before the controller starts.
	EarlySteps []int `json:"earlySteps,omitempty"`
}

// Select returns the states that a run starts from, among all of the followed run.
func (f Follows) Select(all []recording.Checkpoint) (out []recording.Checkpoint) {
	if len(f.Steps) == 0 {
		return all
	}
	byNumber := lists.IndexBy(all, func(c recording.Checkpoint) int { return c.Move.Number })
	for _, number := range f.Steps {
		for _, c := range byNumber[number] {
			c.Move.PrecedesController = slices.Contains(f.EarlySteps, number)
			out = append(out, c)
		}
	}
	return out
}
