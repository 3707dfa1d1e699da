package xdsfleet

import (
	"context"
	"fmt"
	"io"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/traffic"
	"reckon.dev/reckon/harness/infra/traffic/xdstest"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/await"
)

// longTimeout is longer than any test runs, even on a slow machine.
const longTimeout = time.Hour

// rig is a running fleet whose output is being recorded.
type rig struct {
	t       testing.TB
	tap     *traffic.OutputReader
	control *io.PipeWriter
	stop    context.CancelFunc
	done    chan struct{}
	err     error // valid after done

	mu     sync.Mutex
	facts  []recording.Record
	change chan struct{} // closed on the next record
}

func startFleet(t testing.TB, cfg Config, control ...string) *rig {
	t.Helper()
	if cfg.ClientName == "" {
		cfg.ClientName = "fleet"
	}
	cfg.ProxyVersion, cfg.Namespace = "cohort-1", "mesh"
	r := &rig{t: t, done: make(chan struct{}), change: make(chan struct{})}
	r.tap = traffic.NewOutputReader(traffic.OutputReaderConfig{Client: cfg.ClientName, RecordingStart: time.Now(),
		Now: time.Now, MaxDelay: longTimeout},
		r.take)
	var ctx context.Context
	ctx, r.stop = context.WithCancel(t.Context())
	orders, controlWriter := io.Pipe()
	r.control = controlWriter
	out, lines := io.Pipe()
	var both sync.WaitGroup
	both.Go(func() {
		r.err = Run(ctx, cfg, orders, lines)
		_ = lines.Close()
	})
	both.Go(func() {
		if err := r.tap.Read(out); err != nil {
			t.Error(err)
			out.CloseWithError(err)
		}
	})
	go func() {
		both.Wait()
		close(r.done)
	}()
	t.Cleanup(func() {
		r.stop()
		_ = controlWriter.Close()
		<-r.done
	})
	for _, line := range control {
		r.sendCommand(line)
	}
	return r
}

func (r *rig) sendCommand(line string) {
	r.t.Helper()
	if _, err := io.WriteString(r.control, line+"\n"); err != nil {
		r.t.Error(err)
	}
}

func (r *rig) take(f recording.Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.facts = append(r.facts, f)
	close(r.change)
	r.change = make(chan struct{})
}

// events returns the events so far of the given kinds, or all if none are given.
func (r *rig) events(kinds ...recording.ConnectionEvent) []recording.Connection {
	r.mu.Lock()
	defer r.mu.Unlock()
	return eventsIn(r.facts, kinds)
}

func eventsIn(facts []recording.Record, kinds []recording.ConnectionEvent) []recording.Connection {
	var out []recording.Connection
	for _, f := range facts {
		if f.Connection == nil {
			continue
		}
		for _, kind := range kinds {
			if f.Connection.Event == kind {
				out = append(out, *f.Connection)
			}
		}
		if len(kinds) == 0 {
			out = append(out, *f.Connection)
		}
	}
	return out
}

// await waits until there are n events of a kind and returns them.
func (r *rig) await(n int, kind recording.ConnectionEvent) []recording.Connection {
	r.t.Helper()
	late := await.Context(r.t).Done()
	for {
		r.mu.Lock()
		got, change := eventsIn(r.facts, []recording.ConnectionEvent{kind}), r.change
		r.mu.Unlock()
		if len(got) >= n {
			return got
		}
		select {
		case <-change:
		case <-late:
			r.t.Fatalf("%d events %s, want %d", len(got), kind, n)
		}
	}
}

// end stops the fleet and returns its totals.
func (r *rig) end() traffic.ProxyEventCounts {
	r.t.Helper()
	r.stop()
	<-r.done
	if r.err != nil {
		r.t.Error(r.err)
	}
	if err := r.tap.Close(); err != nil {
		r.t.Error(err)
	}
	return r.tap.ProxyEventCounts()
}

// replicas starts n fake istiods and returns them with the control line that marks them Ready.
func replicas(t testing.TB, n int, age, grace time.Duration, mesh ...string) ([]*xdstest.Istiod, string) {
	t.Helper()
	var all []*xdstest.Istiod
	var list []string
	for i := range n {
		on, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		x := xdstest.NewIstiod(fmt.Sprintf("istiod-%d", i), mesh)
		x.Start(on, age, grace)
		t.Cleanup(x.Stop)
		all = append(all, x)
		list = append(list, fmt.Sprintf("%q", fmt.Sprintf("istiod-%d=%s", i, on.Addr())))
	}
	return all, `{"ready":[` + strings.Join(list, ",") + `]}`
}
