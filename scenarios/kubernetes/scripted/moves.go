// Package scripted implements the scenarios deployment and statefulset, which run a user-defined
// script on a workload. It also searches for the shortest script that causes a fault.
package scripted

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/util/suggest"
)

// Moves are the actions that a user's script can apply to a workload. N stands for a number, as in
// "scale 5".
const (
	moveUpdate                 = "update"
	moveUpdateToUnreadyVersion = "bad update" // update to a version whose pods never become ready
	moveRollBack               = "roll back"  // return to the previous template
	moveMakePodsUnready        = "break"      // make the current version's pods permanently unready
	moveScale                  = "scale N"
	movePartition              = "partition N"
	moveDeletePod              = "delete N" // delete the pod at an ordinal
)

// SearchMovesHelp is help text that lists the script actions which the fault search tries.
const SearchMovesHelp = "update, bad update, roll back, break and scale; for a StatefulSet also partition and delete"

type move struct {
	verb string
	n    int
}

func (m move) String() string { return strings.Replace(m.verb, "N", strconv.Itoa(m.n), 1) }

func parse(text string, verbs []string) (move, error) {
	words := strings.Fields(text)
	out := move{verb: strings.Join(words, " ")}
	numbered := false
	if len(words) == 2 {
		if n, err := strconv.Atoi(words[1]); err == nil && n >= 0 {
			out, numbered = move{words[0] + " N", n}, true
		}
	}
	if !numbered && len(words) > 0 && slices.Contains(verbs, words[0]+" N") {
		return out, fmt.Errorf("the script action %q needs a number of 0 or more, such as: %s 2", text, words[0])
	}
	if !slices.Contains(verbs, out.verb) {
		return out, fmt.Errorf("unknown move %q%s; valid moves: %s", text, suggest.DidYouMean(out.verb, verbs),
			strings.Join(verbs, ", "))
	}
	return out, nil
}
