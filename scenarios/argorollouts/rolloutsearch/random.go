package rolloutsearch

import (
	"math/rand/v2"

	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// RandomScript returns a script that starts with opening, which must not be empty, and continues
// with up to n random moves from those that a search tries. Each opening move but the last runs to
// a steady state.
func (r *SearchTarget) RandomScript(random *rand.Rand, opening rolloutscript.Script, n int) rolloutscript.Script {
	g := r.searchSpace()
	var steps []timedMove
	for at := g.initial(); len(steps) < len(opening)+n; {
		var move rolloutscript.ScriptMove
		if len(steps) < len(opening) {
			move = opening[len(steps)]
		} else if all := g.moves(at); len(all) > 0 {
			move = all[random.IntN(len(all))]
		} else {
			break
		}
		stops := g.apply(at, move, noneKnown).stops
		if len(stops) == 0 {
			break
		}
		next := stops[0]
		if len(steps) >= len(opening)-1 {
			next = stops[random.IntN(2)*random.IntN(len(stops))] // choose the idle state more than half of the time
		}
		steps, at = append(steps, timedMove{move, next.then, next.passes}), next.at
	}
	return toScript(steps)
}
