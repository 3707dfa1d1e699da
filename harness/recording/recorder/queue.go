package recorder

import (
	"sync"
	"time"

	"reckon.dev/reckon/harness/recording"
)

const (
	// queueLength is the maximum number of records waiting for the writer. With bodies of a few
	// KiB, a full queue holds tens of MiB.
	queueLength = 4096
	// stallLimit is how long a full queue may delay timestamps before the delay is recorded.
	stallLimit = 50 * time.Millisecond
)

// queue orders records by receipt. It assigns the timestamp and the queue position under one lock,
// before any decoding or encoding. The slow work happens afterwards, in parallel, and the writer
// waits for it.
type queue struct {
	now     func() time.Duration
	mu      sync.Mutex
	closed  bool
	tickets chan *ticket
}

// ticket reserves a position and a timestamp in the queue for a record that may still be being
// decoded.
type ticket struct {
	record recording.Record
	// pending reaches zero once the record is complete.
	pending sync.WaitGroup
	// dropped is true if the ticket produced no record.
	dropped bool
}

func newQueue(now func() time.Duration) *queue {
	return &queue{now: now, tickets: make(chan *ticket, queueLength)}
}

// take reserves the next position. The caller must call exactly one of keep and drop on the ticket.
func (q *queue) take() *ticket {
	t := &ticket{}
	t.pending.Add(1)
	q.put(t)
	return t
}

func (t *ticket) keep(o *recording.Object) {
	t.record.Object = o
	t.pending.Done()
}

func (t *ticket) drop() {
	t.dropped = true
	t.pending.Done()
}

// put timestamps and enqueues tickets. It blocks when the writer is behind, which delays other
// timestamps; such a delay is recorded as a recording.LateSamplerTick with the sampler name "recorder".
func (q *queue) put(tickets ...*ticket) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed {
		return
	}
	now := q.now()
	for _, t := range tickets {
		t.record.ReceivedNS = int64(now)
		select {
		case q.tickets <- t:
		default:
			q.stall(t)
		}
	}
}

func (q *queue) stall(t *ticket) {
	q.tickets <- t
	late := q.now() - time.Duration(t.record.ReceivedNS)
	if late < stallLimit {
		return
	}
	q.tickets <- &ticket{record: recording.Record{
		ReceivedNS: t.record.ReceivedNS,
		LateTick:   &recording.LateSamplerTick{Sampler: "recorder", DelayNS: int64(late)},
	}}
}

// close stops accepting tickets. Queued tickets are still written.
func (q *queue) close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	if !q.closed {
		q.closed = true
		close(q.tickets)
	}
}
