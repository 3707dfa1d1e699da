package moves

import (
	"cmp"

	"reckon.dev/reckon/harness/scenario"
)

// A Group is a heading in the list of moves. It names what the moves act on.
type Group string

// The groups of moves.
const (
	GroupRelease    Group = "release"
	GroupAnalysis   Group = "analysis"
	GroupPod        Group = "pod"
	GroupNode       Group = "node"
	GroupController Group = "controller"
	GroupAPI        Group = "API"
	GroupMesh       Group = "mesh"
	GroupTiming     Group = "timing"
)

var groupOrder = []Group{GroupRelease, GroupAnalysis, GroupPod, GroupNode, GroupController, GroupAPI, GroupMesh, GroupTiming}

// Describe returns an example and a description of each move, ordered by group.
func (g *Grammar[M]) Describe() (out []scenario.MoveHelp) {
	for _, group := range groupOrder {
		for _, s := range g.Moves {
			if s.Group == group {
				out = append(out, scenario.MoveHelp{Group: string(group), Example: cmp.Or(s.Example, s.Name), Doc: s.Help})
			}
		}
	}
	return out
}
