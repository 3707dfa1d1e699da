package parallel

import (
	"fmt"
	"sync/atomic"
)

// Progress holds the current step of a long computation, for another goroutine to show. A nil Progress
// records nothing.
type Progress struct{ current atomic.Pointer[step] }

type step struct {
	name  string
	total int
	done  atomic.Int64
}

// Begin starts a step whose length is unknown.
func (p *Progress) Begin(name string) {
	if p != nil {
		p.current.Store(&step{name: name})
	}
}

// For is like the function For. It starts a step, and counts the calls that have returned.
func (p *Progress) For(name string, n int, do func(i int)) {
	s := &step{name: name, total: n}
	if p != nil {
		p.current.Store(s)
	}
	For(n, func(i int) {
		do(i)
		s.done.Add(1)
	})
}

// String describes the current step, as in "verifying fixes: 3 of 20".
func (p *Progress) String() string {
	switch s := p.current.Load(); {
	case s == nil:
		return ""
	case s.total == 0:
		return s.name
	default:
		return fmt.Sprintf("%s: %d of %d", s.name, s.done.Load(), s.total)
	}
}
