package rollouts

import "sync"

// buffers is the memory for the rows and move results of one simulation.
type buffers struct {
	rows    []Row
	results []MoveResult
}

// recycled holds the buffers of finished simulations. Without it, growing and collecting these
// lists takes as long as simulating.
var recycled sync.Pool

// borrowBuffers makes a new Simulator record into recycled memory, if there is any.
func (p *Simulator) borrowBuffers() {
	t := p.Machine.trace
	if t == nil || len(t.Rows) > 0 {
		return
	}
	if b, ok := recycled.Get().(*buffers); ok {
		p.buffers, p.stops, t.Rows = b, b.results, b.rows
	}
}

// Recycle hands the simulation's memory to later simulations. It is optional. Afterwards, the rows
// and move results of s, of its copies and of its Simulator must not be used.
func (s *Simulation) Recycle() {
	b := s.buffers
	if b == nil {
		b = &buffers{}
	}
	const rowsPerMove = 4 // an estimate for the set-up, whose rows are not kept
	if moves := len(s.SetUpResults) + len(s.MoveResults); moves > cap(b.results) {
		b.results = make([]MoveResult, 0, 2*moves)
	}
	if rows := rowsPerMove*len(s.SetUpResults) + len(s.Rows); rows > cap(b.rows) {
		b.rows = make([]Row, 0, 2*rows)
	}
	s.SetUpResults, s.MoveResults, s.Rows, s.buffers = nil, nil, nil, nil
	recycled.Put(b)
}
