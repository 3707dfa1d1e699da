//go:build linux

package engine

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"net"
	"os"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/component/istio"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/infra/traffic/xdstest"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/testutil/await"
)

// fakeHost provides only a process supervisor and a log directory.
type fakeHost struct {
	sup *process.Supervisor
	dir string
}

func (h fakeHost) Supervisor() *process.Supervisor { return h.sup }
func (h fakeHost) LogDir() string                  { return h.dir }
func (fakeHost) ReservePorts(int) ([]int, error)   { return nil, errors.New("none") }

// proxyRig runs the test binary as the proxy process against two fake istiods.
type fleetRig struct {
	*proxies
	t     *testing.T
	fleet *fleetProcess
	a, b  *xdstest.Istiod
	at    []istio.Endpoint // endpoints of a and b

	mu     sync.Mutex
	failed error
}

func newFleetRig(t *testing.T) *fleetRig {
	t.Helper()
	g := &fleetRig{t: t, a: xdstest.NewIstiod("a", xdstest.Mesh{"x"}), b: xdstest.NewIstiod("b", xdstest.Mesh{"x"})}
	for _, i := range []*xdstest.Istiod{g.a, g.b} {
		on, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		i.Start(on, time.Hour, time.Second)
		t.Cleanup(i.Stop)
		g.at = append(g.at, istio.Endpoint{Name: []string{"a", "b"}[len(g.at)], Address: on.Addr().String()})
	}
	r := &run{engine: &Engine{Clock: clock.RealClock{}}, base: time.Now()}
	w, err := recording.NewWriter(&bytes.Buffer{}, recording.Header{})
	if err != nil {
		t.Fatal(err)
	}
	rec, err := recorder.New(recorder.Config{Writer: w, Base: r.base})
	if err != nil {
		t.Fatal(err)
	}
	sup := process.NewSupervisor(process.Options{})
	t.Cleanup(func() {
		if left := sup.Running(); len(left) > 0 {
			t.Errorf("processes left: %v", left)
		}
		if err := errors.Join(sup.Close(context.Background()), rec.Stop(context.Background())); err != nil {
			t.Error(err)
		}
	})
	g.proxies = r.newProxies(t.Context(), g.fail, rec)
	g.fleet = &fleetProcess{host: fakeHost{sup, t.TempDir()}, binary: os.Args[0], fail: g.fail}
	g.proxies.fleet = g.fleet
	return g
}

func (g *fleetRig) fail(err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.failed = errors.Join(g.failed, err)
}

func (g *fleetRig) failure() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.failed
}

// awaits polls until the condition is true.
func (g *fleetRig) awaits(what string, is func() bool) {
	g.t.Helper()
	await.Until(g.t, what, is)
}

func TestProxiesFollowWhoIsReady(t *testing.T) {
	t.Parallel()
	g := newFleetRig(t)
	ctx := t.Context()
	g.fleet.setReady(g.at)
	if err := g.Connect(ctx, driver.Fleet{Proxies: 20, Together: true}); err != nil {
		t.Fatal(err)
	}
	if g.a.Open() == 0 || g.b.Open() == 0 || g.a.Open()+g.b.Open() != 20 {
		t.Errorf("a has %d streams, b %d", g.a.Open(), g.b.Open())
	}
	if err := g.Connect(ctx, driver.Fleet{Proxies: 1, Together: true}); err == nil {
		t.Error("connected twice")
	}
	g.fleet.setReady(g.at[1:])
	g.a.Stop()
	if err := g.awaitConnected(ctx, []string{"b"}, time.Hour); err != nil {
		t.Fatal(err)
	}
	if g.b.Open() != 20 {
		t.Errorf("b has %d streams when all are connected to it", g.b.Open())
	}
	if err := g.awaitConnected(ctx, []string{"a"}, time.Millisecond); !errors.Is(err, driver.ErrNotReached) {
		t.Errorf("all are connected to a: %v", err)
	}
	if err := g.Grow(ctx, 5, 100*time.Millisecond); err != nil {
		t.Fatal(err)
	}
	g.awaits("five more are with b", func() bool { return g.b.Open() == 25 })
	if err := g.Disconnect(ctx); err != nil {
		t.Error(err)
	}
	if err := g.Disconnect(ctx); err == nil {
		t.Error("disconnected twice")
	}
	g.awaits("none is with b", func() bool { return g.b.Open() == 0 })
	if err := g.failure(); err != nil {
		t.Error(err)
	}
}

func TestProxiesDrawByTheSeedOfTheirRun(t *testing.T) {
	t.Parallel()
	chosen := func(seed int64) map[string]string {
		g := newFleetRig(t)
		g.run.seed = seed
		g.fleet.setReady(g.at)
		if err := g.Connect(t.Context(), driver.Fleet{Proxies: 20, Together: true}); err != nil {
			t.Fatal(err)
		}
		g.census.mu.Lock()
		out := maps.Clone(g.census.connected)
		g.census.mu.Unlock()
		if err := g.Disconnect(t.Context()); err != nil {
			t.Fatal(err)
		}
		return out
	}
	if first, again, other := chosen(1), chosen(1), chosen(2); !maps.Equal(first, again) || maps.Equal(first, other) {
		t.Errorf("seed 1: %v\nagain: %v\nseed 2: %v", first, again, other)
	}
}

func TestAFleetThatDiesIsAFault(t *testing.T) {
	t.Parallel()
	g := newFleetRig(t)
	g.fleet.setReady(g.at)
	if err := g.Connect(t.Context(), driver.Fleet{Proxies: 3, Together: true}); err != nil {
		t.Fatal(err)
	}
	if err := g.fleet.process.Signal(syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	g.awaits("a failure", func() bool { return g.failure() != nil })
	for _, want := range []string{"proxies: the fleet of proxies ended by itself", "signal: killed"} {
		if err := g.failure(); !strings.Contains(err.Error(), want) {
			t.Errorf("failure %v, want %q", err, want)
		}
	}
	g.fleet.setReady(nil) // a command to the dead process must not fail again
	g.abandon(t.Context())
}

func TestAFleetThatCannotBeIsConnectsError(t *testing.T) {
	t.Parallel()
	g := newFleetRig(t)
	g.fleet.setReady(g.at)
	err := g.Connect(t.Context(), driver.Fleet{Proxies: 3}) // invalid: needs Together or ConnectionAge
	if err == nil || !strings.Contains(err.Error(), "ended too early") || !strings.Contains(err.Error(), "-age is 0s") {
		t.Errorf("error %v", err)
	}
	g.abandon(t.Context())
}

// Proxies that the script leaves running are killed when the run ends.
func TestAFleetThatIsAbandonedEnds(t *testing.T) {
	t.Parallel()
	g := newFleetRig(t)
	g.fleet.setReady(g.at)
	if err := g.Connect(t.Context(), driver.Fleet{Proxies: 3, Together: true}); err != nil {
		t.Fatal(err)
	}
	g.abandon(t.Context())
	if g.fleet.process.Running() || g.failure() != nil {
		t.Errorf("running %t, failure %v", g.fleet.process.Running(), g.failure())
	}
}
