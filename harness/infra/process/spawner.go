package process

import (
	"runtime"
	"sync"
)

// spawner runs functions on one operating system thread that lives as long as the spawner.
//
// The parent death signal fires when the thread that forked the child exits, not the process
// (prctl(2), PR_SET_PDEATHSIG). The Go runtime may end threads at any time, so every supervised
// child is forked from this locked thread.
type spawner struct {
	work chan func()
	done chan struct{}
	once sync.Once
}

func newSpawner() *spawner {
	s := &spawner{work: make(chan func()), done: make(chan struct{})}
	go s.run()
	return s
}

func (s *spawner) run() {
	// Never unlock. When the goroutine returns, its thread exits, which kills any remaining
	// children.
	runtime.LockOSThread()
	for {
		select {
		case f := <-s.work:
			f()
		case <-s.done:
			return
		}
	}
}

// do runs f on the thread and waits for it.
func (s *spawner) do(f func() error) error {
	result := make(chan error, 1)
	select {
	case s.work <- func() { result <- f() }:
		return <-result
	case <-s.done:
		return ErrClosed
	}
}

func (s *spawner) close() { s.once.Do(func() { close(s.done) }) }
