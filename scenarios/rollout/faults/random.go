package faults

import (
	"math/rand/v2"

	"reckon.dev/reckon/scenarios/rollout"
)

// Random is one of the scripts that a search looks at, with up to so many moves. It begins with
// an update, as little happens without one.
func (r *Rollout) Random(random *rand.Rand, moves int) rollout.Script {
	g := r.game()
	var turns []turn
	for at, move := g.begin(), (rollout.Move{Word: rollout.Update}); len(turns) < moves; {
		stops := g.make(at, move, none).stops
		if len(stops) == 0 {
			break
		}
		next := stops[random.IntN(2)*random.IntN(len(stops))] // more often than not at rest
		turns, at = append(turns, turn{move, next.then}), next.at
		all := g.moves(at)
		move = all[random.IntN(len(all))]
	}
	return script(turns)
}
