package traffic

import (
	"io"
	"sync"
)

// AsyncLineWriter writes lines from its own goroutine, so that a slow reader does not delay the traffic being
// measured. Its queue is unbounded, but a run produces only a few kilobytes per second.
type AsyncLineWriter struct {
	out    *Encoder
	failed func(error)

	mu     sync.Mutex
	lines  []OutputLine
	wake   chan struct{} // signals new lines or Close
	closed bool
	done   chan struct{}
}

// NewAsyncLineWriter returns an AsyncLineWriter that writes to out. It calls failed at most once, on the first write
// error.
func NewAsyncLineWriter(out io.Writer, failed func(error)) *AsyncLineWriter {
	s := &AsyncLineWriter{out: NewEncoder(out), failed: failed, wake: make(chan struct{}, 1), done: make(chan struct{})}
	go s.run()
	return s
}

// Enqueue queues a line and never blocks.
func (s *AsyncLineWriter) Enqueue(l OutputLine) {
	s.mu.Lock()
	s.lines = append(s.lines, l)
	s.mu.Unlock()
	s.signal()
}

func (s *AsyncLineWriter) signal() {
	select {
	case s.wake <- struct{}{}:
	default:
	}
}

// Close waits until all queued lines are written.
func (s *AsyncLineWriter) Close() {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	s.signal()
	<-s.done
}

func (s *AsyncLineWriter) run() {
	defer close(s.done)
	var err error
	for range s.wake {
		s.mu.Lock()
		lines, over := s.lines, s.closed
		s.lines = nil
		s.mu.Unlock()
		for _, l := range lines {
			if err != nil {
				break
			}
			if err = s.out.Encode(l); err != nil {
				s.failed(err)
			}
		}
		if over {
			return
		}
	}
}
