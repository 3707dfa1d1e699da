package changes

import (
	"slices"
	"strconv"
	"strings"

	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// Effect says what a change means for the safety of an update.
type Effect string

// The effects.
const (
	// LessSafe means a worse guard, a panic, a stuck or looping controller, or several times the API requests.
	LessSafe Effect = "less safe"
	// Safer means that the old version had one of those.
	Safer   Effect = "safer"
	Changed Effect = "changed"
	// Existing marks a problem that both versions have.
	Existing Effect = "in both versions"
)

func (e Effect) rank() int { return slices.Index([]Effect{LessSafe, Changed, Safer, Existing}, e) }

// effectOf returns the effect of one cause's changes. Harm outweighs an improvement.
func effectOf(changes []states.Change) Effect {
	all := lists.Map(changes, effectOfOne)
	for _, e := range []Effect{LessSafe, Safer} {
		if slices.Contains(all, e) {
			return e
		}
	}
	return Changed
}

func effectOfOne(c states.Change) Effect {
	var isWorse bool
	switch {
	case c.Object == states.GuardsObject || c.Object == states.RequestsObject:
		old, _ := numberOf(c.Old)
		new, _ := numberOf(c.New)
		isWorse = new > old
	case !c.EndsScript():
		return Changed
	case c.Field == states.FieldPanic:
		isWorse = c.New != states.Unset
	default:
		isWorse = recording.EndsScript(c.New)
	}
	if isWorse {
		return LessSafe
	}
	return Safer
}

// numberOf returns the number in a value such as "3" or "40 %". A count of 0 is unset in the API.
func numberOf(value string) (n float64, ok bool) {
	if value == states.Unset {
		return 0, true
	}
	number, _, _ := strings.Cut(value, " ")
	n, err := strconv.ParseFloat(number, 64)
	return n, err == nil
}
