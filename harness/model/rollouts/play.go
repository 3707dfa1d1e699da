package rollouts

import "slices"

// A Stop is where the controller has come to rest after a move.
type Stop struct {
	Move Move
	// Title is that of the leg that the move belongs to.
	Title string
	// Row is the state; its Pass is -1 where the controller did not come to rest, its Err why
	// each further pass fails.
	Row Row
	// Rows is how many rows the trace has by then.
	Rows int
	// Restless: it goes on writing what changes nothing, see Trace.Restless.
	Restless bool
	// Flips: the canary Service of an aborted version with pods went back to the stable one
	// on the way there. As long as the controller sees such pods it goes to and fro, which
	// the rows do not have.
	Flips bool
	// Away: no controller runs.
	Away bool
}

// A Play is a set-up and a drill, as the model has them.
type Play struct {
	// SetUp and Stops have one stop for each move of the set-up and of the drill.
	SetUp, Stops []Stop
	// Trace is that of the drill.
	Trace
}

// A Leg is the moves in a row that share a title, and what the controller makes of them. In a
// run it is a step of the script.
type Leg struct {
	Title string
	Stops []Stop
	Trace
}

// Move is the first of the leg.
func (l Leg) Move() Move { return l.Stops[0].Move }

// ByTitle cuts stops where their title changes.
func ByTitle(stops []Stop) (out [][]Stop) {
	for from, to := 0, 1; from < len(stops); to++ {
		if to == len(stops) || stops[to].Title != stops[from].Title {
			out, from = append(out, stops[from:to]), to
		}
	}
	return out
}

// Legs are those of the drill.
func (p *Play) Legs() []Leg {
	var out []Leg
	trace, from := p.Trace, 0
	for _, stops := range ByTitle(p.Stops) {
		last := &stops[len(stops)-1]
		trace.Rows = p.Rows[from:last.Rows]
		out = append(out, Leg{last.Title, stops, trace})
		trace.Start, from = last.Row, last.Rows
	}
	return out
}

// Leg finds one by its title.
func (p *Play) Leg(title string) (Leg, bool) {
	legs := p.Legs()
	if i := slices.IndexFunc(legs, func(l Leg) bool { return l.Title == title }); i >= 0 {
		return legs[i], true
	}
	return Leg{}, false
}
