//go:build linux

package engine

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/plan"
)

// meshScenario runs a script with istiod and proxies. It has no predictions.
func meshScenario(script func(ctx context.Context, st *driver.Driver) error) scenario.Scenario {
	return scenario.Definition[*struct{}]{
		Name:                 "mesh",
		Defaults:             func() *struct{} { return &struct{}{} },
		RequiredCapabilities: scenario.ConstantFunc[*struct{}](cluster.Capabilities{cluster.CapabilityScriptedMesh}),
		Components:           scenario.ConstantFunc[cluster.Capabilities]([]string{scenario.Istiod}),
		Predict:              func(*struct{}, scenario.PredictionInput) (p judge.Prediction, _ error) { return p, nil },
		Script:               func(_ *struct{}, ctx context.Context, st *driver.Driver) error { return script(ctx, st) },
		ExpectedDuration:     scenario.ConstantFunc[*struct{}](time.Minute),
	}.AsScenario()
}

// meshRun is one run of a script that is recorded but not judged.
type meshRun struct {
	*run
	t        *testing.T
	clusters string
	records  []recording.Record
}

func newMeshRun(t *testing.T, provider string, script func(ctx context.Context, st *driver.Driver) error) *meshRun {
	t.Helper()
	m := &meshRun{t: t, clusters: filepath.Join(t.TempDir(), "clusters")}
	cell := plan.Cell{Name: "mesh", Drill: "mesh", Scenario: "mesh", Params: []byte("{}"), Provider: provider,
		Versions: map[string]string{}, Repetitions: 1}
	for _, c := range toolchain.Catalogue() {
		if c.Name == scenario.Kubernetes || c.Name == scenario.Istiod {
			cell.Versions[c.Name] = c.Default
		}
	}
	e := &Engine{ResultsDir: t.TempDir(), Builder: &toolchain.Builder{}, Clock: clock.RealClock{}, ReckonVersion: "test",
		OnProgress: func(p Progress) { t.Log(p.Text) }}
	e.ProviderFor = func(_ plan.Cell, parts Artifacts) (cluster.Provider, error) {
		return providers.New(provider, providers.Config{ClustersDir: m.clusters, Artifacts: parts, Builder: e.Builder,
			NodeImage: "build", OnProgress: func(step string) { t.Log(step) }})
	}
	parts, err := e.BuildComponents(t.Context(), cell)
	if err != nil {
		t.Fatal(err)
	}
	dir, err := NewRunDir(e.ResultsDir, RunPlan{Repetition: 1, Cell: cell}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	m.run = &run{engine: e, cell: cell, parts: parts, scenario: meshScenario(script), params: &struct{}{},
		dir: dir, repetition: 1, on: cluster.CapabilitiesOf(provider)}
	m.runtime = m.newRuntime()
	return m
}

// record runs the script, checks that no process is left, and reads the recording.
func (m *meshRun) record(ctx context.Context) error {
	m.t.Helper()
	err := m.runOnCluster(ctx)
	strays, listErr := process.FindMarked(func(mark process.Mark) bool { return mark.ClustersDir == m.clusters })
	if listErr != nil || len(strays) > 0 {
		m.t.Errorf("processes left: %v, %v", strays, listErr)
	}
	f, openErr := os.Open(m.dir.FilePath(RecordingFile))
	if openErr != nil {
		m.t.Fatal(errors.Join(err, openErr))
	}
	defer f.Close()
	r, openErr := recording.NewReader(f)
	if openErr != nil {
		m.t.Fatal(errors.Join(err, openErr))
	}
	defer r.Close()
	for {
		fact, readErr := r.Next()
		if errors.Is(readErr, io.EOF) {
			return err
		}
		if readErr != nil {
			m.t.Fatal(errors.Join(err, readErr))
		}
		m.records = append(m.records, fact)
	}
}

// replicaEvents returns each replica's events in order.
func (m *meshRun) replicaEvents() map[string][]string {
	out := map[string][]string{}
	for _, f := range m.records {
		if f.Replica != nil {
			out[f.Replica.Name] = append(out[f.Replica.Name], strings.TrimSpace(string(f.Replica.Event)+" "+f.Replica.RemovalMethod))
			m.t.Logf("%8.3f s %s %s %s", time.Duration(f.Replica.AtNS).Seconds(), f.Replica.Name, f.Replica.Event, f.Replica.RemovalMethod)
		}
	}
	return out
}

// peak returns the highest sum of a series across replicas, and the number of replicas that report
// it.
func (m *meshRun) peak(series string) (peak float64, replicas int) {
	last, names := map[string]float64{}, map[string]bool{}
	for _, f := range m.records {
		switch {
		case f.Sample != nil && f.Sample.Series == series:
			names[f.Sample.Labels["replica"]] = true
			last[f.Sample.Labels["replica"]+fmt.Sprint(f.Sample.Labels)] = f.Sample.Value
		case f.Replica != nil && f.Replica.Event == recording.ReplicaGone:
			for key := range last {
				if strings.HasPrefix(key, f.Replica.Name+"map[") {
					delete(last, key)
				}
			}
		}
		sum := 0.0
		for _, v := range last {
			sum += v
		}
		peak = max(peak, sum)
	}
	return peak, len(names)
}

func needsIstiod(t *testing.T) {
	t.Helper()
	tier.Long.SkipUnlessEnabled(t)
	tier.BinariesDir(t)
}

const (
	istiodReplicas = 3
	manyProxies    = 30
	moreProxies    = 10
)

// loseOne returns a script that evicts one replica and then adds proxies.
func loseOne(how component.Eviction) func(ctx context.Context, st *driver.Driver) error {
	return func(ctx context.Context, st *driver.Driver) error {
		mesh := st.ControlPlane
		if err := mesh.Deploy(ctx, component.IstiodSpec{Replicas: istiodReplicas, MaxConnectionAge: 30 * time.Second,
			MaxStreamsPerSecond: 100}); err != nil {
			return err
		}
		if err := mesh.Connect(ctx,
			driver.ProxyConfig{Proxies: manyProxies, ConnectionAge: 30 * time.Second, GracePeriod: 11 * time.Second}); err != nil {
			return err
		}
		if err := st.Sleep(ctx, 2*time.Second); err != nil { // allow some scrapes
			return err
		}
		first := mesh.Replicas()[0]
		if refused, err := mesh.Evict(ctx, []string{first}, how); err != nil || len(refused) > 0 {
			return fmt.Errorf("refused %v: %w", refused, err)
		}
		if err := mesh.AwaitReady(ctx, istiodReplicas, time.Hour); err != nil {
			return err
		}
		if err := mesh.Grow(ctx, moreProxies, time.Second); err != nil {
			return err
		}
		if err := st.Sleep(ctx, 3*time.Second); err != nil { // let the last proxies connect and be scraped
			return err
		}
		if slices.Contains(mesh.Replicas(), first) || len(mesh.Replicas()) != istiodReplicas {
			return fmt.Errorf("replicas %v after %s was evicted", mesh.Replicas(), first)
		}
		return mesh.Disconnect(ctx)
	}
}

// wantConnections checks that every proxy ends up connected to a known replica, and that proxies of
// the lost replica reconnected elsewhere. An empty lost means any replica.
func (m *meshRun) wantConnections(lives map[string][]string, lost string) {
	connected, again := map[string]string{}, 0
	for _, f := range m.records {
		if f.Fault != nil {
			m.t.Errorf("a fault: %+v", f.Fault)
		}
		if c := f.Connection; c != nil && c.Event == recording.Connected {
			if lives[c.Replica] == nil {
				m.t.Errorf("%s is connected to %q, which is no replica", c.Proxy, c.Replica)
			}
			if before, ok := connected[c.Proxy]; ok && (lost == "" || before == lost) {
				again++
			}
			connected[c.Proxy] = c.Replica
		}
	}
	if len(connected) != manyProxies+moreProxies || again == 0 {
		m.t.Errorf("%d proxies were connected, %d of them again", len(connected), again)
	}
	for proxy, replica := range connected {
		if replica == lost && lost != "" {
			m.t.Errorf("%s stayed with %s, which is gone", proxy, lost)
		}
	}
}

func (m *meshRun) wantSamples() {
	peak, replicas := m.peak("pilot_xds")
	if peak < manyProxies || replicas < istiodReplicas+1 {
		m.t.Errorf("pilot_xds reached %v in %d replicas", peak, replicas)
	}
	for _, series := range []string{"pilot_xds_pushes", "pilot_xds_push_time_bucket", "process_resident_memory_bytes",
		"go_sched_gomaxprocs_threads"} {
		if sum, n := m.peak(series); sum == 0 || n < istiodReplicas {
			m.t.Errorf("%s reached %v in %d replicas", series, sum, n)
		}
	}
	rss := map[string]float64{}
	for _, f := range m.records {
		if f.Sample != nil && f.Sample.Series == "process_resident_memory_bytes" {
			rss[f.Sample.Labels["replica"]] = f.Sample.Value / 1e6
		}
	}
	m.t.Logf("resident at last, in MB: %v", rss)
}

func TestIstiodAsProcessesLosesAReplica(t *testing.T) {
	needsIstiod(t)
	for by, events := range map[string][]string{
		"SIGKILL": {"started", "ready", "unready SIGKILL", "gone SIGKILL"},
		"SIGSTOP": {"started", "ready", "unready SIGSTOP", "gone SIGSTOP"},
	} {
		t.Run(by, func(t *testing.T) {
			if by == "SIGSTOP" {
				tier.Wide.SkipUnlessEnabled(t) // differs only in how connections end
			}
			m := newMeshRun(t, cluster.ProviderEmbedded, loseOne(component.Eviction{Method: by, ReplacementDelay: time.Second}))
			if err := m.record(t.Context()); err != nil {
				t.Fatal(err)
			}
			lives := m.replicaEvents()
			if !slices.Equal(lives["istiod-0"], events) {
				t.Errorf("istiod-0: %v, want %v", lives["istiod-0"], events)
			}
			if want := []string{"started", "ready", "unready end of run", "gone end of run"}; !slices.Equal(lives["istiod-3"], want) ||
				len(lives) != istiodReplicas+1 {
				t.Errorf("istiod-3: %v of %v, want %v", lives["istiod-3"], lives, want)
			}
			m.wantSamples()
			if by == "SIGKILL" { // a stopped process keeps its connections until keepalives fail
				m.wantConnections(lives, "istiod-0")
			}
		})
	}
}

// measureTwo measures the memory of one istiod, and of a second that takes over all its proxies.
func measureTwo(ctx context.Context, st *driver.Driver) error {
	mesh := st.ControlPlane
	settle := func() error { return mesh.AwaitQuiet(ctx, 2*time.Second, time.Hour) }
	if err := mesh.Deploy(ctx, component.IstiodSpec{Replicas: 1, MaxStreamsPerSecond: 100, MemoryLimitBytes: 1 << 30}); err != nil {
		return err
	}
	if err := mesh.Connect(ctx, driver.ProxyConfig{Proxies: manyProxies, StartTogether: true, RampUp: time.Second}); err != nil {
		return err
	}
	if err := errors.Join(settle(), mesh.CollectGarbage(ctx, "istiod-0", "before"), mesh.Scale(ctx, 2)); err != nil {
		return err
	}
	if err := mesh.AwaitReady(ctx, 2, time.Hour); err != nil {
		return err
	}
	if _, err := mesh.Evict(ctx, []string{"istiod-0"}, component.Eviction{Method: "SIGKILL", ReplacementDelay: -1}); err != nil {
		return err
	}
	if err := mesh.AwaitConnected(ctx, time.Hour); err != nil {
		return err
	}
	return errors.Join(settle(), mesh.CollectGarbage(ctx, "istiod-1", "after"), mesh.Disconnect(ctx))
}

func TestTheMemoryOfIstiodIsMeasured(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t)
	needsIstiod(t)
	m := newMeshRun(t, cluster.ProviderEmbedded, measureTwo)
	if err := m.record(t.Context()); err != nil {
		t.Fatal(err)
	}
	at := map[string]string{}
	for _, f := range m.records {
		if s := f.Sample; s != nil && s.Series == recording.LiveHeapMetric && s.Value > 1e6 {
			at[s.Labels["replica"]] = s.Labels["at"]
		}
	}
	if at["istiod-0"] != "before" || at["istiod-1"] != "after" {
		t.Errorf("live heaps of %v", at)
	}
	for _, series := range []string{recording.ResidentMemoryMetric, recording.PeakMemoryMetric, recording.AnonymousMemoryMetric} {
		if sum, replicas := m.peak(series); replicas != 2 || sum < 30e6 {
			t.Errorf("%s reached %g in %d replicas", series, sum, replicas)
		}
	}
	to := map[string]string{}
	for _, f := range m.records {
		if s := f.Sample; s != nil && s.Series == "go_gc_gomemlimit_bytes" && s.Value != 1<<30/10*9 {
			t.Errorf("%s has a GOMEMLIMIT of %g", s.Labels["replica"], s.Value)
		}
		if c := f.Connection; c != nil && c.Event == recording.Connected {
			to[c.Proxy] = c.Replica
		}
	}
	for proxy, replica := range to {
		if replica != "istiod-1" {
			t.Errorf("%s is connected to %s in the end", proxy, replica)
		}
	}
	if len(to) != manyProxies {
		t.Errorf("%d proxies were connected", len(to))
	}
}

// An interrupted script must not leave processes behind.
func TestAnInterruptEndsIstiodAndTheProxies(t *testing.T) {
	needsIstiod(t)
	why := errors.New("ctrl-c")
	ctx, cancel := context.WithCancelCause(t.Context())
	m := newMeshRun(t, cluster.ProviderEmbedded, func(ctx context.Context, st *driver.Driver) error {
		if err := st.ControlPlane.Deploy(ctx, component.IstiodSpec{Replicas: 2}); err != nil {
			return err
		}
		if err := st.ControlPlane.Connect(ctx, driver.ProxyConfig{Proxies: manyProxies, StartTogether: true}); err != nil {
			return err
		}
		cancel(why)
		<-ctx.Done()
		return context.Cause(ctx)
	})
	if err := m.record(ctx); !errors.Is(err, ErrInvalidRun) || !errors.Is(m.aborted, why) {
		t.Errorf("error %v, aborted %v", err, m.aborted)
	}
}

func TestProxyCrashMakesRunInvalid(t *testing.T) {
	needsIstiod(t)
	var m *meshRun
	m = newMeshRun(t, cluster.ProviderEmbedded, func(ctx context.Context, st *driver.Driver) error {
		if err := st.ControlPlane.Deploy(ctx, component.IstiodSpec{Replicas: 1}); err != nil {
			return err
		}
		if err := st.ControlPlane.Connect(ctx, driver.ProxyConfig{Proxies: 3, StartTogether: true}); err != nil {
			return err
		}
		for _, p := range m.cluster.(cluster.ProcessHost).Supervisor().Running() {
			if p.Name() == "proxies" {
				if err := p.Signal(9); err != nil {
					return err
				}
			}
		}
		<-ctx.Done()
		return context.Cause(ctx)
	})
	if err := m.record(t.Context()); !errors.Is(err, ErrInvalidRun) ||
		!strings.Contains(err.Error(), "the proxy simulator exited unexpectedly") || !strings.Contains(err.Error(), "signal: killed") {
		t.Errorf("error %v", err)
	}
}

// losePods evicts one replica, tries to evict all (the PDB refuses one), restarts them and adds
// proxies.
func losePods(ctx context.Context, st *driver.Driver) error {
	mesh, spec := st.ControlPlane, component.IstiodSpec{Replicas: istiodReplicas, MaxConnectionAge: 30 * time.Second,
		MaxStreamsPerSecond: 100}
	if err := mesh.Deploy(ctx, spec); err != nil {
		return err
	}
	if err := mesh.Connect(ctx, driver.ProxyConfig{Proxies: manyProxies, ConnectionAge: 30 * time.Second,
		GracePeriod: 11 * time.Second}); err != nil {
		return err
	}
	if err := st.Sleep(ctx, 3*time.Second); err != nil { // allow some scrapes
		return err
	}
	byAPI := component.Eviction{Method: "eviction"}
	if refused, err := mesh.Evict(ctx, mesh.Replicas()[:1], byAPI); err != nil || len(refused) > 0 {
		return fmt.Errorf("one: refused %v: %w", refused, err)
	}
	if err := mesh.AwaitReady(ctx, istiodReplicas, time.Hour); err != nil {
		return err
	}
	if refused, err := mesh.Evict(ctx, mesh.Replicas(), byAPI); err != nil || len(refused) != 1 {
		return fmt.Errorf("all: refused %v, expected one: %w", refused, err)
	}
	if err := mesh.AwaitReady(ctx, istiodReplicas, time.Hour); err != nil {
		return err
	}
	before := mesh.Replicas()
	if err := mesh.Restart(ctx, spec, istiodReplicas); err != nil {
		return err
	}
	if err := mesh.AwaitReady(ctx, istiodReplicas, time.Hour); err != nil {
		return err
	}
	if slices.ContainsFunc(mesh.Replicas(), func(name string) bool { return slices.Contains(before, name) }) {
		return fmt.Errorf("replicas %v after those of %v were restarted", mesh.Replicas(), before)
	}
	if err := mesh.Grow(ctx, moreProxies, time.Second); err != nil {
		return err
	}
	if err := st.Sleep(ctx, 5*time.Second); err != nil { // let the last proxies connect and be scraped
		return err
	}
	return mesh.Disconnect(ctx)
}

func TestIstiodAsPodsIsEvictedAndRolled(t *testing.T) {
	tier.ReckonPathForKind(t)
	m := newMeshRun(t, cluster.ProviderKind, losePods)
	if err := m.record(t.Context()); err != nil {
		t.Fatal(err)
	}
	evicted := 0
	lives := m.replicaEvents()
	for _, events := range lives {
		if slices.Contains(events, "unready eviction") {
			evicted++
		}
	}
	if evicted != 1+istiodReplicas-1 {
		t.Errorf("%d replicas were evicted: %v", evicted, lives)
	}
	m.wantConnections(lives, "")
	m.wantSamples()
	if periods, _ := m.peak("container_cpu_cfs_periods_total"); periods == 0 {
		t.Error("nothing is known of istiod's cgroups")
	}
}
