// Package workloadscript implements the scenarios deployment and statefulset, which run a user-defined
// script on a workload. It also searches for the shortest script that causes a fault.
package workloadscript

import (
	"strconv"
	"strings"

	"reckon.dev/reckon/scenarios/shared/moves"
)

// The simulated moves that take an argument. N stands for a number, as in "scale 5".
const (
	moveScale     = moves.Scale + " N"
	movePartition = moves.Partition + " N"
	moveDeletePod = moves.DeletePod + " N"
)

// SearchMovesHelp is help text that lists the script actions which the fault search tries.
const SearchMovesHelp = "update, bad update, roll back, break and scale; for a StatefulSet also partition and delete"

// A move is a script move in the form that the models take.
type move struct {
	verb string
	n    int
}

func (m move) String() string { return strings.Replace(m.verb, "N", strconv.Itoa(m.n), 1) }

// modelMove converts a script move that is made at a replica count. It returns false if no model
// simulates the move.
func modelMove(m moves.Move, replicas int) (move, bool) {
	switch name := m.Definition().Name; name {
	case moves.Update, moves.BadUpdate, moves.Break, moves.Wait, moves.RollBack:
		return move{verb: name}, m.RollbackRevision == 0
	case moves.Scale:
		return move{moveScale, m.Replicas(replicas)}, true
	case moves.Partition, moves.DeletePod:
		return move{name + " N", m.Number()}, true
	}
	return move{}, false
}

// mustParse parses phrases that this package wrote.
func mustParse(phrases ...string) (out moves.Script) {
	for _, phrase := range phrases {
		m, err := moves.Shared.Parse(phrase)
		if err != nil {
			panic(err)
		}
		out = append(out, m)
	}
	return out
}

// replicasAfter returns the replica count after a scale move, or after "update and scale".
func replicasAfter(m moves.Move, replicas int) int {
	switch {
	case m.UpdateAndScaleTo != nil:
		return *m.UpdateAndScaleTo
	case m.Definition().Name == moves.Scale:
		return min(m.Replicas(replicas), moves.MaxReplicas)
	}
	return replicas
}

// scaledSizes returns the initial replica count and the counts that the script scales to. It includes
// the results of the load moves among the simulated phases.
func scaledSizes(s scenarioParams, phases ...phase) []int {
	n, _ := s.size()
	out := []int{n}
	for i, m := range s.scriptParams().Script {
		n = replicasAfter(m, n)
		if i < len(phases) && phases[i].sync != nil {
			n = phases[i].sync.Replicas
		}
		out = append(out, n)
	}
	return out
}
