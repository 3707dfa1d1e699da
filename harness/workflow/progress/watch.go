package progress

import (
	"fmt"
	"sync"
	"time"
)

// A command that ends within watchDelay shows no status line.
const (
	watchDelay    = 2 * time.Second
	watchInterval = 200 * time.Millisecond
)

// Watch keeps the elapsed time and a step in the status line of a terminal, once the command has run
// for 2 s. It prints nothing to a log. The returned function removes the line.
func (s *Printer) Watch(step fmt.Stringer) (stop func()) {
	done := make(chan struct{})
	var running sync.WaitGroup
	running.Go(func() {
		tick := time.NewTicker(watchInterval)
		defer tick.Stop()
		for {
			select {
			case <-done:
				return
			case <-tick.C:
				s.showStep(step)
			}
		}
	})
	return func() {
		close(done)
		running.Wait()
		s.SetStatusLine("")
	}
}

func (s *Printer) showStep(step fmt.Stringer) {
	if elapsed := s.clock.Since(s.start); elapsed > watchDelay {
		s.SetStatusLine(fmt.Sprintf("%6.1fs  %s", elapsed.Seconds(), step))
	}
}
