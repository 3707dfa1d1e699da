//go:build linux

package istio

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/http/pprof"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/cgroup"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/component/incluster"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/await"
)

// TestMain makes the test binary act as pilot-discovery when its first argument is "discovery".
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "discovery" {
		os.Exit(fakeDiscovery(os.Args[2:]))
	}
	os.Exit(m.Run())
}

// fakeDiscovery imitates pilot-discovery. It is Ready immediately and exits shortly after SIGTERM,
// unless the spec's extra arguments select other behaviour.
func fakeDiscovery(args []string) int {
	f := flag.NewFlagSet("discovery", flag.ContinueOnError)
	at, metrics := f.String("httpAddr", "", ""), f.String("monitoringAddr", "", "")
	for _, ignored := range []string{"kubeconfig", "meshConfig", "namespace", "grpcAddr", "secureGRPCAddr",
		"httpsAddr", "ctrlz_port", "keepaliveMaxServerConnectionAge"} {
		f.String(ignored, "", "")
	}
	play := f.String("play", "", "")
	if err := f.Parse(args); err != nil {
		return 2
	}
	fmt.Println("this is", os.Getenv("POD_NAME"))
	switch *play {
	case "die":
		fmt.Println("panic: no idea")
		return 3
	case "never":
		time.Sleep(time.Hour) // an empty select would trip the deadlock detector
	}
	term := make(chan os.Signal, 1)
	signal.Notify(term, syscall.SIGTERM)
	go func() {
		<-term
		time.Sleep(50 * time.Millisecond)
		os.Exit(0)
	}()
	debug, err := net.Listen("tcp", *metrics)
	if err != nil {
		fmt.Println(err)
		return 1
	}
	go func() { fmt.Println(http.Serve(debug, http.HandlerFunc(pprof.Index))) }()
	fmt.Println(http.ListenAndServe(*at, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})))
	return 1
}

// processFixture is a ProcessSet of fake replicas, with the events that it reported.
type processFixture struct {
	*ProcessSet
	t   *testing.T
	sup *process.Supervisor

	mu      sync.Mutex
	samples []recording.Sample
	events  []recording.Replica
	ready   []string
	failed  chan error
}

func newProcessFixture(t *testing.T, change ...func(*ProcessConfig)) *processFixture {
	t.Helper()
	r := &processFixture{t: t, sup: process.NewSupervisor(process.Options{}), failed: make(chan error, 1)}
	base := time.Now()
	cfg := ProcessConfig{
		Supervisor: r.sup, ReservePorts: freePorts, LogDir: t.TempDir(), Kubeconfig: "none", Clock: clock.RealClock{},
		BinaryForVersion: func(context.Context, string) (string, error) { return os.Args[0], nil },
		Observer: Observer{
			Elapsed: func() time.Duration { return time.Since(base) }, OnEvent: r.event, OnReadyReplicasChange: r.setReady,
			OnSample: r.sampled, OnStart: func(context.Context, string, incluster.Endpoint, int) {},
			OnCPULimit: func(context.Context, string, func() (cgroup.CPUStat, error)) {}, AbortRun: func(err error) { r.failed <- err },
		},
	}
	for _, c := range change {
		c(&cfg)
	}
	r.ProcessSet = NewProcessSet(cfg)
	t.Cleanup(r.end)
	return r
}

// end closes the set and checks that all processes are gone and their events are in order.
func (r *processFixture) end() {
	if err := r.Close(context.Background()); err != nil {
		r.t.Error(err)
	}
	if left := r.sup.Running(); len(left) > 0 {
		r.t.Errorf("processes left: %v", left)
	}
	if err := r.sup.Close(context.Background()); err != nil {
		r.t.Error(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	state := map[string]recording.ReplicaEvent{}
	for _, e := range r.events {
		before := state[e.Name]
		if e.Event == recording.ReplicaStarted && before != "" || e.Event != recording.ReplicaStarted && before == "" ||
			before == recording.ReplicaGone || before == e.Event {
			r.t.Errorf("%s is %s after it was %q: %+v", e.Name, e.Event, before, r.events)
		}
		state[e.Name] = e.Event
	}
	for name, last := range state {
		if last != recording.ReplicaGone {
			r.t.Errorf("%s is %s in the end", name, last)
		}
	}
	if len(r.ready) > 0 {
		r.t.Errorf("Ready in the end: %v", r.ready)
	}
}

func (r *processFixture) event(e recording.Replica) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, e)
}

func (r *processFixture) sampled(s recording.Sample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.samples = append(r.samples, s)
}

func (r *processFixture) setReady(all []Endpoint) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.ready = nil
	for _, e := range all {
		r.ready = append(r.ready, e.Name)
	}
}

func (r *processFixture) choices() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.ready)
}

// eventsOf returns a replica's events, with the removal method where there is one.
func (r *processFixture) eventsOf(name string) (out []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, e := range r.events {
		if e.Name == name {
			out = append(out, strings.TrimSpace(string(e.Event)+" "+e.RemovalMethod))
		}
	}
	return out
}

func (r *processFixture) deploy(replicas int) {
	r.t.Helper()
	if err := r.Deploy(r.t.Context(), component.IstiodSpec{Replicas: replicas}); err != nil {
		r.t.Fatal(err)
	}
}

// awaitReplicas waits until exactly the named replicas exist and are Ready.
func (r *processFixture) awaitReplicas(want ...string) {
	r.t.Helper()
	if err := r.AwaitReady(r.t.Context(), len(want), limit); err != nil {
		r.t.Fatal(err)
	}
	if got := r.Replicas(); !slices.Equal(got, want) {
		r.t.Fatalf("replicas %v, want %v", got, want)
	}
	if got := r.choices(); !slices.Equal(got, want) {
		r.t.Fatalf("Ready %v, want %v", got, want)
	}
}

// awaitEvents waits until a replica's events equal want.
func (r *processFixture) awaitEvents(name string, want ...string) {
	r.t.Helper()
	await.Until(r.t, fmt.Sprintf("%s does %v", name, want), func() bool { return slices.Equal(r.eventsOf(name), want) })
}

func (r *processFixture) evict(how component.Eviction, names ...string) {
	r.t.Helper()
	if refused, err := r.Evict(r.t.Context(), names, how); err != nil || len(refused) > 0 {
		r.t.Fatalf("refused %v, %v", refused, err)
	}
	for _, name := range names {
		if slices.Contains(r.choices(), name) {
			r.t.Errorf("%s can still be chosen", name)
		}
	}
}

// freePorts returns free ports below the ephemeral range, which other connections and tests use.
func freePorts(n int) ([]int, error) {
	const first, last = 12000, 32000
	var out []int
	for len(out) < n {
		port := first + rand.IntN(last-first)
		if l, err := net.Listen("tcp", loopback(port)); err == nil {
			out = append(out, port)
			if err := l.Close(); err != nil {
				return nil, err
			}
		}
	}
	return out, nil
}

func TestReplicasAreReadyWhenDeployReturns(t *testing.T) {
	t.Parallel()
	r := newProcessFixture(t)
	r.deploy(3)
	r.awaitReplicas("istiod-0", "istiod-1", "istiod-2")
	r.awaitEvents("istiod-1", "started", "ready")
	text, err := os.ReadFile(filepath.Join(r.cfg.LogDir, "istiod-1.log"))
	if err != nil || string(text) != "this is istiod-1\n" {
		t.Errorf("its log: %q, %v", text, err)
	}
}

func TestEvictedReplicasAreReplaced(t *testing.T) {
	for by, events := range map[string][]string{
		"SIGKILL": {"started", "ready", "unready SIGKILL", "gone SIGKILL"},
		"SIGTERM": {"started", "ready", "unready SIGTERM", "gone SIGTERM"},
		"SIGSTOP": {"started", "ready", "unready SIGSTOP"},
	} {
		t.Run(by, func(t *testing.T) {
			t.Parallel()
			r := newProcessFixture(t)
			r.deploy(3)
			r.evict(component.Eviction{Method: by, ReplacementDelay: 50 * time.Millisecond}, "istiod-0", "istiod-2")
			r.awaitReplicas("istiod-1", "istiod-3", "istiod-4")
			r.awaitEvents("istiod-0", events...)
			r.awaitEvents("istiod-2", events...)
		})
	}
}

func TestEvictedReplicasStayAway(t *testing.T) {
	t.Parallel()
	r := newProcessFixture(t)
	r.deploy(2)
	r.evict(component.Eviction{Method: "SIGKILL", ReplacementDelay: -1}, "istiod-0")
	r.awaitEvents("istiod-0", "started", "ready", "unready SIGKILL", "gone SIGKILL")
	r.awaitReplicas("istiod-1")
	if err := r.AwaitReady(t.Context(), 2, 300*time.Millisecond); !errors.Is(err, component.ErrStateNotReached) ||
		!strings.Contains(err.Error(), "2 Ready istiod replicas") {
		t.Errorf("error %v", err)
	}
}

func TestReplicasAreScaled(t *testing.T) {
	t.Parallel()
	r := newProcessFixture(t)
	r.deploy(1)
	if err := r.Scale(t.Context(), 3); err != nil {
		t.Fatal(err)
	}
	r.awaitReplicas("istiod-0", "istiod-1", "istiod-2")
	if err := r.Scale(t.Context(), 1); err != nil {
		t.Fatal(err)
	}
	r.awaitReplicas("istiod-0")
	r.awaitEvents("istiod-2", "started", "ready", "unready SIGTERM", "gone SIGTERM")
}

func TestScaleDownDropsPendingReplacementFirst(t *testing.T) {
	t.Parallel()
	r := newProcessFixture(t)
	r.deploy(3)
	r.evict(component.Eviction{Method: "SIGKILL", ReplacementDelay: 100 * time.Millisecond}, "istiod-0")
	if err := r.Scale(t.Context(), 2); err != nil {
		t.Fatal(err)
	}
	r.awaitReplicas("istiod-1", "istiod-2")
	time.Sleep(200 * time.Millisecond) // a replacement would have been started by now
	r.awaitReplicas("istiod-1", "istiod-2")
}

// During a restart, the Ready count must not drop below the desired number, and the total must not
// exceed it by more than maxSurge.
func TestRestartRespectsMaxSurge(t *testing.T) {
	for name, c := range map[string]struct{ replicas, surge int }{"one at a time": {3, 1}, "all at once": {3, 3},
		"more than there are": {2, 5}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := newProcessFixture(t)
			r.deploy(c.replicas)
			if err := r.Restart(t.Context(), component.IstiodSpec{Replicas: c.replicas}, c.surge); err != nil {
				t.Fatal(err)
			}
			var want []string
			for i := range c.replicas {
				r.awaitEvents(fmt.Sprint("istiod-", i), "started", "ready", "unready SIGTERM", "gone SIGTERM")
				want = append(want, fmt.Sprint("istiod-", c.replicas+i))
			}
			r.awaitReplicas(want...)
			r.mu.Lock()
			defer r.mu.Unlock()
			there, ready := 0, 0
			for i, e := range r.events {
				switch e.Event {
				case recording.ReplicaStarted:
					there++
				case recording.ReplicaReady:
					ready++
				case recording.ReplicaUnready:
					there-- // a Deployment does not count terminating replicas
					ready--
				}
				if there > c.replicas+c.surge || i >= 2*c.replicas && ready < c.replicas {
					t.Fatalf("%d there, %d Ready after %+v", there, ready, r.events[:i+1])
				}
			}
		})
	}
}

func TestReplicaExitFailsRun(t *testing.T) {
	t.Parallel()
	r := newProcessFixture(t)
	r.deploy(2)
	for _, p := range r.sup.Running() {
		if p.Name() == "istiod-1" {
			if err := p.Signal(syscall.SIGKILL); err != nil {
				t.Fatal(err)
			}
		}
	}
	err := <-r.failed
	if !strings.Contains(err.Error(), "istiod-1") || !strings.Contains(err.Error(), "exited unexpectedly: signal: killed") ||
		!strings.Contains(err.Error(), "this is istiod-1") {
		t.Errorf("error %v", err)
	}
	r.awaitEvents("istiod-1", "started", "ready", "unready", "gone")
	if again := r.AwaitReady(t.Context(), 1, limit); !errors.Is(again, err) {
		t.Errorf("and then: %v", again)
	}
}

func TestDeployFailsIfReplicaExits(t *testing.T) {
	t.Parallel()
	r := newProcessFixture(t)
	err := r.Deploy(t.Context(), component.IstiodSpec{Replicas: 1, Args: []string{"--play=die"}})
	if err == nil || !strings.Contains(err.Error(), "exit status 3") || !strings.Contains(err.Error(), "panic: no idea") ||
		!errors.Is(<-r.failed, err) {
		t.Errorf("error %v", err)
	}
}

// expiringClock is a clock whose timers fire as soon as a replica has written to its log.
type expiringClock struct {
	clock.RealClock
	log string
}

func (h *expiringClock) NewTimer(time.Duration) clock.Timer {
	t := manualTimer(make(chan time.Time, 1))
	go func() {
		for {
			if text, err := os.ReadFile(h.log); err == nil && strings.HasSuffix(string(text), "\n") {
				t <- time.Now()
				return
			}
			time.Sleep(2 * time.Millisecond)
		}
	}()
	return t
}

// manualTimer is a timer that fires when the test triggers it.
type manualTimer chan time.Time

func (o manualTimer) C() <-chan time.Time    { return o }
func (manualTimer) Stop() bool               { return false }
func (manualTimer) Reset(time.Duration) bool { return false }

func TestDeployTimeoutQuotesLog(t *testing.T) {
	t.Parallel()
	r := newProcessFixture(t, func(c *ProcessConfig) { c.Clock = &expiringClock{log: filepath.Join(c.LogDir, "istiod-0.log")} })
	err := r.Deploy(t.Context(), component.IstiodSpec{Replicas: 1, Args: []string{"--play=never"}})
	if err == nil || !strings.Contains(err.Error(), "istiod-0 was not Ready within") || !strings.Contains(err.Error(), "this is istiod-0") {
		t.Errorf("error %v", err)
	}
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("the error is not a timeout, so a campaign would not repeat the run: %v", err)
	}
}

func TestInvalidProcessOperations(t *testing.T) {
	t.Parallel()
	r := newProcessFixture(t)
	r.deploy(2)
	ctx, now := t.Context(), component.Eviction{Method: "SIGKILL"}
	for name, c := range map[string]struct {
		do   func() error
		want string
	}{
		"a second deployment":     {func() error { return r.Deploy(ctx, component.IstiodSpec{Replicas: 1}) }, "already deployed"},
		"no replicas":             {func() error { return r.Restart(ctx, component.IstiodSpec{}, 1) }, "replica count 0"},
		"a restart without surge": {func() error { return r.Restart(ctx, component.IstiodSpec{Replicas: 1}, 0) }, "invalid surge 0"},
		"a negative scale":        {func() error { return r.Scale(ctx, -1) }, "replica count -1"},
		"a limit that is none": {func() error {
			return r.Restart(ctx, component.IstiodSpec{Replicas: 1, MaxStreamsPerSecond: -1}, 1)
		}, "request limit"},
		"less memory than none": {func() error {
			return r.Restart(ctx, component.IstiodSpec{Replicas: 1, MemoryLimitBytes: -1}, 1)
		}, "memory limit of -1"},
		"the heap of none": {func() error { return r.CollectGarbage(ctx, "istiod-7", "now") }, "istiod-0, istiod-1"},
		"less CPU than none": {func() error {
			return r.Restart(ctx, component.IstiodSpec{Replicas: 1, CPULimitMillicores: -1}, 1)
		}, "CPU limit of -1"},
		"a way for pods":        {func() error { _, err := r.Evict(ctx, nil, component.Eviction{Method: "eviction"}); return err }, "SIGSTOP"},
		"one that is not there": {func() error { _, err := r.Evict(ctx, []string{"istiod-7"}, now); return err }, "istiod-0, istiod-1"},
		"the same one named twice": {func() error {
			_, err := r.Evict(ctx, []string{"istiod-0", "istiod-0"}, now)
			return err
		}, `"istiod-0"`},
	} {
		t.Run(name, func(t *testing.T) {
			if err := c.do(); err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("error %v", err)
			}
		})
	}
	r.awaitReplicas("istiod-0", "istiod-1")
}

func TestCollectSamplesLiveHeap(t *testing.T) {
	t.Parallel()
	r := newProcessFixture(t)
	r.deploy(1)
	if err := r.CollectGarbage(t.Context(), "istiod-0", "idle"); err != nil {
		t.Fatal(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.samples) != 1 {
		t.Fatalf("samples %+v, want one", r.samples)
	}
	s := r.samples[0]
	if s.Series != recording.LiveHeapMetric || s.Labels["replica"] != "istiod-0" || s.Labels["at"] != "idle" ||
		s.Value < 1e4 || s.Value > 1e9 {
		t.Errorf("%+v", s)
	}
}

func TestInvalidHeapProfile(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		profile string
		want    float64
		err     string
	}{
		"as Go writes it": {"heap profile: 1: 2\n# runtime.MemStats\n# Alloc = 7\n# HeapAlloc = 4096\n# HeapIdle = 9\n", 4096, ""},
		"an empty one":    {"", 0, "has no \"# HeapAlloc\" line"},
		"no number":       {"# HeapAlloc = many\n", 0, "not a valid byte count"},
	} {
		got, err := heapAlloc(strings.NewReader(c.profile))
		if got != c.want || (err == nil) != (c.err == "") || err != nil && !strings.Contains(err.Error(), c.err) {
			t.Errorf("%s: %g, error %v", name, got, err)
		}
	}
}

// A replica with a CPU limit runs in its own cgroup, which is removed with it.
func TestCPULimitIsEnforcedAndReported(t *testing.T) {
	t.Parallel()
	type reported struct {
		replica string
		stat    cgroup.CPUStat
		err     error
	}
	limited := make(chan reported, 2)
	r := newProcessFixture(t, func(c *ProcessConfig) {
		c.OnCPULimit = func(_ context.Context, replica string, read func() (cgroup.CPUStat, error)) {
			s, err := read()
			limited <- reported{replica, s, err}
		}
	})
	err := r.Deploy(t.Context(), component.IstiodSpec{Replicas: 1, CPULimitMillicores: 600})
	if errors.Is(err, cgroup.ErrUnsupported) {
		<-r.failed
		if !strings.Contains(err.Error(), "a CPU limit of 600m for istiod-0") || !strings.Contains(err.Error(), "run as root") {
			t.Errorf("error %v", err)
		}
		t.Skip(err)
	}
	if err != nil {
		t.Fatal(err)
	}
	if got := <-limited; got.replica != "istiod-0" || got.err != nil {
		t.Errorf("told of %+v", got)
	}
	r.mu.Lock()
	events := len(r.events)
	r.mu.Unlock()
	if err := r.Close(t.Context()); err != nil || events != 2 {
		t.Errorf("%d events: %v", events, err)
	}
	if left, err := filepath.Glob("/sys/fs/cgroup/*/reckon-" + fmt.Sprint(os.Getpid()) + "-*"); err != nil || len(left) > 0 {
		t.Errorf("groups left: %q, %v", left, err)
	}
}

func TestCommandMatchesSpec(t *testing.T) {
	t.Parallel()
	p := NewProcessSet(ProcessConfig{LogDir: "/logs", Kubeconfig: "/kube"})
	defer p.Close(context.Background())
	at := ports{http: 1, xds: 2, metrics: 3}
	p.spec = component.IstiodSpec{MaxConnectionAge: time.Minute, MaxStreamsPerSecond: 2.5, CPUs: 2, MemoryLimitBytes: 1000,
		Args: []string{"--shutdownDuration=1s"}}
	got := p.command("istiod-4", at)
	for _, want := range []string{"--httpAddr=127.0.0.1:1", "--grpcAddr=127.0.0.1:2", "--monitoringAddr=127.0.0.1:3",
		"--keepaliveMaxServerConnectionAge=1m0s", "--shutdownDuration=1s", "--meshConfig=/logs/istiod-mesh.yaml"} {
		if !slices.Contains(got.Args, want) {
			t.Errorf("no argument %s among %q", want, got.Args)
		}
	}
	for _, want := range []string{"POD_NAME=istiod-4", "GOMAXPROCS=2", "PILOT_MAX_REQUESTS_PER_SECOND=2.5", "GOMEMLIMIT=900"} {
		if !slices.Contains(got.Env, want) {
			t.Errorf("no variable %s among %q", want, got.Env)
		}
	}
	p.spec = component.IstiodSpec{CPULimitMillicores: 1600}
	if got := p.command("istiod-4", at); !slices.Contains(got.Env, "GOMAXPROCS=2") {
		t.Errorf("a limit of 1600m: %q", got.Env)
	}
	p.spec.DefaultGOMAXPROCS = true
	if got := p.command("istiod-4", at); strings.Contains(fmt.Sprint(got.Env), "GOMAXPROCS") {
		t.Errorf("left to Go's runtime: %q", got.Env)
	}
	p.spec = component.IstiodSpec{}
	if got := p.command("istiod-4", at); !slices.Contains(got.Env, "GOMAXPROCS=1") || strings.Contains(fmt.Sprint(got), "keepalive") ||
		strings.Contains(fmt.Sprint(got), requestLimit) || strings.Contains(fmt.Sprint(got), "GOMEMLIMIT") {
		t.Errorf("istiod's own: %v", got)
	}
}
