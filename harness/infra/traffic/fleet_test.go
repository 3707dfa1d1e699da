package traffic

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"reckon.dev/reckon/harness/recording"
)

func (s *outputBuilder) fleet() *outputBuilder {
	return s.add(OutputLine{Hello: &StartMessage{Client: "grpc", PID: 7, StartNS: at(1000),
		ProxySettings: SimulatedProxySettings{InitialProxies: 2, ProxyVersion: "c"}}})
}

// interval appends the 100 ms batch number seq. Events without a time are placed in its middle.
func (s *outputBuilder) interval(seq int64, events ...recording.Connection) *outputBuilder {
	c := &ConnectionBatch{Seq: seq, FromNS: at(1000 + 100*seq), ToNS: at(1100 + 100*seq), Events: events}
	for i := range c.Events {
		if c.Events[i].AtNS == 0 {
			c.Events[i].AtNS = at(1050 + 100*seq)
		}
	}
	return s.add(OutputLine{Connections: c})
}

func (s *outputBuilder) fleetEnd(totals ProxyEventCounts) *outputBuilder {
	return s.add(OutputLine{Summary: &Summary{AtNS: at(1000 + 100*totals.Intervals), ProxyTotals: totals}})
}

// proxyEvent returns an event of proxy "p" with the given connection age.
func proxyEvent(event recording.ConnectionEvent, replica string, ageMS int64) recording.Connection {
	return recording.Connection{Event: event, Proxy: "p", Replica: replica, AgeNS: ageMS * ms}
}

// fullLifecycle returns six batches that cover every event type of a proxy.
func fullLifecycle() *outputBuilder {
	return new(outputBuilder).fleet().
		interval(0, proxyEvent(recording.ProxyStarted, "", 0), proxyEvent(recording.Rejected, "b", 0)).interval(1,
		proxyEvent(recording.Connected, "a", 0)).
		interval(2, proxyEvent(recording.GoAway, "a", 100)).interval(3, proxyEvent(recording.Closed, "a", 200)).
		interval(4, proxyEvent(recording.Connected, "b", 0)).interval(5, proxyEvent(recording.ProxyStopped, "b", 100)).
		fleetEnd(ProxyEventCounts{Intervals: 6, ProxiesStarted: 1, Connects: 2, GoAways: 1, Closes: 1, Rejects: 1, OpenConnections: 1})
}

func TestFleetOutputBecomesRecords(t *testing.T) {
	t.Parallel()
	s := fullLifecycle()
	s.lines[3].Connections.LateNS = 51 * ms
	s.lines[4].Connections.LateNS = 50 * ms
	r := newReaderRig(1700)
	r.read(t, s.log(0))
	if err := r.Close(); err != nil || !r.Ended() {
		t.Errorf("%v, ended %t", err, r.Ended())
	}
	fact := func(event recording.ConnectionEvent, replica string, atMS, ageMS int64) recording.Record {
		return recording.Record{ReceivedNS: 1700 * ms,
			Connection: &recording.Connection{Event: event, Proxy: "p", Replica: replica, AtNS: atMS * ms, AgeNS: ageMS * ms}}
	}
	want := []recording.Record{
		fact(recording.ProxyStarted, "", 1050, 0), fact(recording.Rejected, "b", 1050, 0), fact(recording.Connected, "a", 1150, 0),
		fact(recording.GoAway, "a", 1250, 100),
		{ReceivedNS: 1700 * ms, LateTick: &recording.LateSamplerTick{Sampler: recording.SimulatedProxiesSampler,
			DelayNS: 51 * ms, AtNS: 1300 * ms}},
		fact(recording.Closed, "a", 1350, 200), fact(recording.Connected, "b", 1450, 0), fact(recording.ProxyStopped, "b", 1550, 100),
	}
	if diff := cmp.Diff(want, r.facts); diff != "" {
		t.Error(diff)
	}
	if got, want := r.ProxyEventCounts(),
		(ProxyEventCounts{Intervals: 6, ProxiesStarted: 1, Connects: 2, GoAways: 1, Closes: 1, Rejects: 1,
			OpenConnections: 1}); got != want {
		t.Errorf("%+v, want %+v", got, want)
	}
}

func TestTruncatedFleetOutputLeavesAGap(t *testing.T) {
	t.Parallel()
	s := new(outputBuilder).fleet().interval(0, proxyEvent(recording.ProxyStarted, "", 0))
	r := newReaderRig(1900)
	r.read(t, s.log(0))
	if err := r.Close(); !errors.Is(err, ErrInvalidOutput) {
		t.Errorf("error %v", err)
	}
	want := recording.Gap{Resource: recording.ConnectionsGapResource, FromNS: 1100 * ms, ToNS: 1900 * ms,
		Reason: "the proxy simulator's output ended early"}
	if last := r.facts[len(r.facts)-1].Gap; last == nil || *last != want {
		t.Errorf("%+v, want %+v", last, want)
	}
}

func TestInvalidFleetOutputIsRejected(t *testing.T) {
	t.Parallel()
	begun := func() *outputBuilder {
		return new(outputBuilder).fleet().interval(0, proxyEvent(recording.ProxyStarted, "", 0))
	}
	open := func() *outputBuilder { return begun().interval(1, proxyEvent(recording.Connected, "a", 0)) }
	left := func() *outputBuilder { return begun().interval(1, proxyEvent(recording.ProxyStopped, "", 0)) }
	moved := func(change func(*ConnectionBatch)) *outputBuilder {
		s := begun()
		change(s.lines[1].Connections)
		return s
	}
	totals := ProxyEventCounts{Intervals: 2, ProxiesStarted: 1}
	for _, tt := range []struct {
		name string
		s    *outputBuilder
		want string
	}{
		{"before hello", new(outputBuilder).interval(0), "before the client's hello"},
		{"of a client that sends requests", new(outputBuilder).hello().interval(0), "a client that does not simulate proxies"},
		{"requests of a fleet", new(outputBuilder).fleet().bin(0), "request counts arrived from the proxy simulator"},
		{"an interval is missing", new(outputBuilder).fleet().interval(1), "interval 1 follows interval -1"},
		{"a hole between intervals", moved(func(c *ConnectionBatch) { c.FromNS += ms }), "starts 1ms after the previous one ended"},
		{"an interval that ends before it begins", moved(func(c *ConnectionBatch) { c.ToNS = c.FromNS - 1 }), "interval 0 has the invalid duration -1ns"},
		{"an interval that ended earlier than scheduled", moved(func(c *ConnectionBatch) { c.LateNS = -1 }), "ended 1ns earlier than scheduled"},
		{"an event before the interval", moved(func(c *ConnectionBatch) { c.Events[0].AtNS = c.FromNS - 1 }), "out-of-order event"},
		{"an event after the interval", moved(func(c *ConnectionBatch) { c.Events[0].AtNS = c.ToNS + 1 }), "out-of-order event"},
		{"events in another order",
			new(outputBuilder).fleet().interval(0, recording.Connection{Event: recording.ProxyStarted, Proxy: "p", AtNS: at(1060)},
				proxyEvent(recording.Connected, "a", 0)), "out-of-order event"},
		{"a proxy without a name", new(outputBuilder).fleet().interval(0, recording.Connection{Event: recording.ProxyStarted}),
			"the proxy has no name"},
		{"a proxy that has not begun", new(outputBuilder).fleet().interval(0, proxyEvent(recording.Connected, "a", 0)), "the proxy has not started"},
		{"a proxy that begins twice", begun().interval(1, proxyEvent(recording.ProxyStarted, "", 0)), "the proxy has already started"},
		{"a proxy that comes back", left().interval(2, proxyEvent(recording.Connected, "a", 0)), "the proxy has already stopped"},
		{"a second connection", open().interval(2, proxyEvent(recording.Connected, "a", 0)), "the proxy is already connected"},
		{"a refusal of one that is connected", open().interval(2, proxyEvent(recording.Rejected, "", 0)), "the proxy is already connected"},
		{"an end without a connection", begun().interval(1, proxyEvent(recording.Closed, "", 0)), "the proxy is not connected"},
		{"a request to leave without a connection", begun().interval(1, proxyEvent(recording.GoAway, "", 0)), "the proxy is not connected"},
		{"two GOAWAY frames", open().interval(2, proxyEvent(recording.GoAway, "a", 100), proxyEvent(recording.GoAway, "a", 100)),
			"the proxy has already received a GOAWAY"},
		{"the end of another replica's connection", open().interval(2, proxyEvent(recording.Closed, "b", 100)),
			`the proxy is connected to "a", not to "b"`},
		{"an age that is not that of the connection", open().interval(2, proxyEvent(recording.Closed, "a", 99)), "connection age 99ms"},
		{"an age without a connection", begun().interval(1, proxyEvent(recording.Rejected, "", 1)), "connection age 1ms"},
		{"an attempt that was accepted after it was over",
			begun().interval(1, recording.Connection{Event: recording.Rejected, Proxy: "p", AtNS: at(1150),
				AttemptDurationNS: ms, AcceptedNS: 2 * ms}),
			"the attempt took 1ms, but was accepted after 2ms"},
		{"an event that there is none", begun().interval(1, proxyEvent("lost", "", 0)), "unknown event type"},
		{"other totals", left().fleetEnd(ProxyEventCounts{Intervals: 2, ProxiesStarted: 2}), "the client's totals"},
		{"totals of requests", left().add(OutputLine{Summary: &Summary{AtNS: at(1200), ScheduledRequests: 1, ProxyTotals: totals}}),
			"the client's totals"},
		{"a proxy that did not leave", begun().interval(1).fleetEnd(totals), `proxy "p" was still running`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			err := newReaderRig(1400).Read(strings.NewReader(tt.s.log(0)))
			if !errors.Is(err, ErrInvalidOutput) || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("error %v, want %q", err, tt.want)
			}
		})
	}
}

func TestFleetClockSkewIsDetected(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name  string
		nowMS int64
		late  int64
		want  string
	}{
		{"at once", 1100, 0, ""},
		{"before it ended", 1079, 0, "received 21ms before it ended"},
		{"after the delay of a log", 1100 + 5000, 0, ""},
		{"too late", 1100 + 5001, 0, "received 5.001s after it ended (limit: 5s"},
		{"as late as the fleet itself", 1100 + 5001, 1, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			r := newReaderRig(0)
			s := new(outputBuilder).fleet().interval(0)
			s.lines[1].Connections.LateNS = tt.late * ms
			lines := strings.SplitAfter(s.log(0), "\n")
			r.read(t, lines[0])
			r.nowMS = tt.nowMS // the clock moves between the lines
			_, err := r.line([]byte(strings.TrimSpace(lines[1])), -1)
			if tt.want == "" && err != nil || tt.want != "" && (err == nil || !strings.Contains(err.Error(), tt.want)) {
				t.Errorf("error %v, want %q", err, tt.want)
			}
		})
	}
}

func TestFleetLogCanBeResumed(t *testing.T) {
	t.Parallel()
	s := fullLifecycle()
	whole := s.log(0)
	for from := range s.lines {
		for cut := 0; cut < len(whole); cut += 7 {
			if strings.Count(whole[:cut], "\n") < from {
				continue // resumed too late
			}
			r := newReaderRig(1700)
			r.read(t, whole[:cut])
			r.read(t, s.log(from))
			if err := r.Close(); err != nil || len(r.facts) != 7 {
				t.Fatalf("cut at %d, resumed from line %d: %v, %d facts", cut, from, err, len(r.facts))
			}
		}
	}
}

// checkConnectionRecords checks that each proxy's events are in a possible order.
func checkConnectionRecords(facts []recording.Record) error {
	since := map[string]time.Duration{}
	for _, f := range facts {
		c := f.Connection
		if c == nil {
			continue
		}
		_, open := since[c.Proxy]
		switch c.Event {
		case recording.Connected, recording.Rejected:
			if open {
				return fmt.Errorf("%+v: the proxy is already connected", c)
			}
		case recording.GoAway, recording.Closed:
			if !open {
				return fmt.Errorf("%+v: the proxy is not connected", c)
			}
		}
		switch c.Event {
		case recording.Connected:
			since[c.Proxy] = time.Duration(c.AtNS)
		case recording.Closed, recording.ProxyStopped:
			delete(since, c.Proxy)
		}
	}
	return nil
}
