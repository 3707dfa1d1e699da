package recorder

import (
	"context"
	"fmt"
	"io"
	"sync"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// gap tracks an ongoing interruption of a watch.
type gap struct {
	mu     sync.Mutex
	open   bool
	lost   bool
	closed chan struct{} // closed when an open gap ends
	// lastActivity is the time of the last event, bookmark or Sync before the gap. brokeAt is when
	// the end of the stream was noticed. orderly is true if the server ended it.
	lastActivity, brokeAt time.Duration
	orderly               bool
	reason                string
}

// markLossy notes that the changes made while the watch was interrupted can no longer be retrieved.
func (g *gap) markLossy() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.lost = true
}

// from returns when the watch interruption began. If the server ended the stream cleanly and the
// watch can resume, that is when the stream ended. Otherwise it is the stream's last activity, the
// latest time at which it is known to have worked.
func (g *gap) from() time.Duration {
	if g.orderly && !g.lost {
		return g.brokeAt
	}
	return g.lastActivity
}

// pending returns a channel that is closed when the open gap ends, or nil if no gap is open.
func (g *gap) pending() <-chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.open {
		return nil
	}
	return g.closed
}

// openGap notes that the watch was interrupted by err. It does nothing if an interruption is
// already in progress.
func (w *watch) openGap(err error) {
	w.gap.mu.Lock()
	defer w.gap.mu.Unlock()
	if w.gap.open {
		return
	}
	reason := fmt.Sprintf("the watch was interrupted: %v", err)
	if err == io.EOF {
		reason = "the server closed the watch"
	}
	w.gap.open, w.gap.lost, w.gap.closed = true, false, make(chan struct{})
	w.gap.lastActivity, w.gap.brokeAt = w.cache.lastActivityTime(), w.r.now()
	w.gap.orderly, w.gap.reason = endedByServer(err), reason
}

// closeGap records the end of a watch interruption once the watch has caught up with a fresh list.
// Events from the backlog are received late, so the recorded interruption must cover them.
func (w *watch) closeGap(ctx context.Context) {
	open := w.gap.pending() != nil
	for backoff := minBackoff; open && ctx.Err() == nil; backoff = min(2*backoff, maxBackoff) {
		if w.sync(ctx) == nil {
			w.writeGap("")
			return
		}
		w.pause(ctx, backoff)
	}
}

// endGap closes a watch gap that is still open when the recorder stops, and notes that changes may
// have been lost.
func (w *watch) endGap() {
	w.gap.markLossy()
	w.writeGap("; it had not resumed when the recorder stopped")
}

func (w *watch) writeGap(suffix string) {
	w.gap.mu.Lock()
	defer w.gap.mu.Unlock()
	if !w.gap.open {
		return
	}
	w.gap.open = false
	defer close(w.gap.closed)
	if w.gap.lost && suffix == "" {
		suffix = "; its resourceVersion had expired, so the resource was listed again"
	}
	w.r.emit(recording.Record{Gap: &recording.Gap{
		Resource: w.name,
		FromNS:   int64(w.gap.from()), ToNS: int64(w.r.now()),
		Lossless: !w.gap.lost,
		Reason:   w.gap.reason + suffix,
	}})
}
