package xdsfleet

import (
	"context"
	"sync"
	"time"

	"reckon.dev/reckon/harness/infra/traffic"
	"reckon.dev/reckon/harness/recording"
)

const (
	// tick is how often connection events are written. If the timer fires late, the events may have
	// been noticed late too.
	tick = 100 * time.Millisecond
	// maxTickDelay is how late the reporting timer may fire before the delay is reported, even
	// without events.
	maxTickDelay = tick / 2
	// maxLineInterval is the longest time between two lines of output.
	maxLineInterval = time.Second
	// maxEventsPerLine keeps a line below 1 MiB. Each event is under 500 bytes.
	maxEventsPerLine = 1000
)

// journal collects connection events. It timestamps them on arrival with one monotonic clock, so
// they are in order.
type journal struct {
	put   func(traffic.OutputLine)
	start time.Time

	mu     sync.Mutex
	events []recording.Connection
	totals traffic.ProxyEventCounts
	edgeNS int64 // start of the time interval that the next journal entry will cover
}

func newJournal(start time.Time, put func(traffic.OutputLine)) *journal {
	return &journal{put: put, start: start, edgeNS: start.UnixNano()}
}

// nowNS returns the current time in nanoseconds since the Unix epoch.
func (j *journal) nowNS() int64 { return j.start.UnixNano() + time.Since(j.start).Nanoseconds() }

// add records an event of the connection at the current time and returns that time.
func (j *journal) add(e recording.Connection, of connection) int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	e.AtNS = j.nowNS()
	switch {
	case of.sinceNS != 0:
		e.AgeNS = e.AtNS - of.sinceNS
	case of.triedNS != 0 && e.Event != recording.ProxyStopped:
		e.AttemptDurationNS = e.AtNS - of.triedNS
		if of.acceptedNS != 0 {
			e.AcceptedNS = of.acceptedNS - of.triedNS
		}
	}
	j.events = append(j.events, e)
	j.totals.Add(e.Event)
	return e.AtNS
}

// run writes the collected connection events every 100 ms until ctx ends.
func (j *journal) run(ctx context.Context) {
	due := j.start
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		due = due.Add(tick)
		timer.Reset(time.Until(due))
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		}
		late := time.Since(due)
		j.write(late, false)
		due = due.Add(late.Truncate(tick)) // skip missed ticks
	}
}

// write writes the events since the last line. Without events it writes a line only if the tick was
// late, maxLineInterval has passed, or always is set.
func (j *journal) write(late time.Duration, always bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	toNS := j.nowNS()
	if len(j.events) == 0 && late <= maxTickDelay && toNS-j.edgeNS < int64(maxLineInterval) && !always {
		return
	}
	for len(j.events) > maxEventsPerLine {
		part := j.events[:maxEventsPerLine:maxEventsPerLine]
		j.line(part, part[maxEventsPerLine-1].AtNS, 0)
		j.events = j.events[maxEventsPerLine:]
	}
	j.line(j.events, toNS, max(0, late))
	j.events = nil
}

func (j *journal) line(events []recording.Connection, toNS int64, late time.Duration) {
	j.put(traffic.OutputLine{Connections: &traffic.ConnectionBatch{
		Seq: j.totals.Intervals, FromNS: j.edgeNS, ToNS: toNS, Events: events, LateNS: late.Nanoseconds(),
	}})
	j.totals.Intervals++
	j.edgeNS = toNS
}

// end writes the remaining events and the summary.
func (j *journal) end() {
	j.write(0, true)
	j.mu.Lock()
	defer j.mu.Unlock()
	j.put(traffic.OutputLine{Summary: &traffic.Summary{AtNS: j.edgeNS, ProxyTotals: j.totals}})
}
