package rolloutscript

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// commonEvents names frequent scripts, by their moves without arguments and modifiers.
var commonEvents = map[string]string{
	"update":             "an update",
	moves.UpdateAndScale: "an update that also changes the replicas",
	"roll back":          "a rollback",
	"abort":              "an abort",
	"promote":            "a promotion",
	"promote full":       "a full promotion",
	"update, abort":      "an aborted update",
	"update, promote":    "a promoted update",
	"update, roll back":  "an update followed by a rollback",
}

// event returns a noun phrase for the script, such as "a rollback" or "the script [update, scale 20]".
// noOps holds the indexes of the moves that had no effect in the simulation, of which only the first
// predictedMoves are reliable. The phrase never implies that such a move had an effect.
func (p *Params) event(noOps []int, predictedMoves int) string {
	var names, phrases []string
	for i, move := range p.Script {
		if move.UntilWeight == nil && move.Wait == nil && !slices.Contains(noOps, i) {
			names = append(names, move.definition().Name)
		}
		phrases = append(phrases, move.String())
	}
	noun := "script"
	if p.LiveRollout != nil { // the moves were observed, not written down, and their timing is unknown
		noun, predictedMoves = "sequence", 0
	}
	certain := lists.Filter(noOps, func(i int) bool { return i < predictedMoves })
	event, isCommon := commonEvents[strings.Join(names, ", ")]
	if !isCommon || len(certain) < len(noOps) {
		event = moves.Describe(noun, phrases)
	}
	switch numbers := lists.Map(certain, func(i int) string { return strconv.Itoa(i + 1) }); len(certain) {
	case 0:
		return event
	case 1:
		return fmt.Sprintf("%s (move %s, %s, has no effect)", event, numbers[0], phrases[certain[0]])
	default:
		last := len(numbers) - 1
		return fmt.Sprintf("%s (moves %s and %s have no effect)", event, strings.Join(numbers[:last], ", "), numbers[last])
	}
}
