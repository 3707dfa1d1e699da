package rolloutsearch

import (
	"math/rand/v2"

	"reckon.dev/reckon/scenarios/argorollouts/rollout"
)

// RandomScript returns a script that starts with opening, which must not be empty, and continues
// with up to n random moves from those that a search tries. Each opening move but the last runs to
// a steady state.
func (r *Rollout) Random(random *rand.Rand, opening rollout.Script, n int) rollout.Script {
	g := r.game()
	var turns []turn
	for at := g.begin(); len(turns) < len(opening)+n; {
		var move rollout.Move
		if len(turns) < len(opening) {
			move = opening[len(turns)]
		} else {
			all := g.moves(at)
			move = all[random.IntN(len(all))]
		}
		stops := g.make(at, move, none).stops
		if len(stops) == 0 {
			break
		}
		next := stops[0]
		if len(turns) >= len(opening)-1 {
			next = stops[random.IntN(2)*random.IntN(len(stops))] // choose the idle state more than half of the time
		}
		turns, at = append(turns, turn{move, next.then}), next.at
	}
	return script(turns)
}
