package engine

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"k8s.io/client-go/rest"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
)

// fakeClusters records the starts and removals of fake clusters.
type fakeClusters struct {
	server *httptest.Server // a shared API server that rejects every request

	mu     sync.Mutex
	events []string
	up     int
	maxUp  int // most clusters running at once
	logs   int // calls of CollectLogs
	// upErr fails every start. downErr fails the next downFail removals.
	upErr    error
	downErr  error
	downFail int
	starting chan struct{} // if set, Up closes it and blocks until canceled
}

func newFakeClusters(t *testing.T) *fakeClusters {
	t.Helper()
	f := &fakeClusters{server: httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter,
		_ *http.Request) {
		http.Error(w, "no", http.StatusForbidden)
	}))}
	t.Cleanup(f.server.Close)
	return f
}

func (f *fakeClusters) note(format string, args ...any) {
	f.events = append(f.events, fmt.Sprintf(format, args...))
}

// fakeCluster is a cluster without any processes.
type fakeCluster struct {
	cluster.Cluster
	owner *fakeClusters
	name  string
	done  chan struct{}
}

// fakeProvider starts fake clusters of one Kubernetes version.
type fakeProvider struct {
	cluster.Provider
	owner   *fakeClusters
	version string
}

func (s *fakeProvider) Up(ctx context.Context, _ cluster.Options) (cluster.Cluster, error) {
	f := s.owner
	if f.starting != nil {
		close(f.starting)
		<-ctx.Done()
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.upErr != nil {
		return nil, f.upErr
	}
	f.up++
	f.maxUp = max(f.maxUp, f.up)
	f.note("up %s", s.version)
	return &fakeCluster{owner: f, name: s.version, done: make(chan struct{})}, nil
}

func (h *fakeCluster) Name() string                                { return h.name }
func (h *fakeCluster) Provider() string                            { return cluster.ProviderEmbedded }
func (h *fakeCluster) Fidelity() string                            { return "" }
func (h *fakeCluster) Metadata() cluster.Metadata                  { return nil }
func (h *fakeCluster) Kubeconfig() string                          { return "" }
func (h *fakeCluster) RESTConfig() *rest.Config                    { return &rest.Config{Host: h.owner.server.URL} }
func (h *fakeCluster) Done() <-chan struct{}                       { return h.done }
func (h *fakeCluster) Err() error                                  { return nil }
func (h *fakeCluster) LoadImages(context.Context, ...string) error { return nil }
func (h *fakeCluster) CollectLogs(context.Context, string) error {
	h.owner.mu.Lock()
	defer h.owner.mu.Unlock()
	h.owner.logs++
	return nil
}
func (h *fakeCluster) Down(context.Context) error {
	h.owner.mu.Lock()
	defer h.owner.mu.Unlock()
	if h.owner.downFail > 0 {
		h.owner.downFail--
		h.owner.note("cannot remove %s", h.name)
		return h.owner.downErr
	}
	h.owner.up--
	h.owner.note("down %s", h.name)
	return nil
}

func (f *fakeClusters) engine(t *testing.T) *Engine {
	t.Helper()
	return &Engine{
		ResultsDir: t.TempDir(), Clock: clock.RealClock{}, OnProgress: func(Progress) {},
		ProviderFor: func(c plan.Cell, _ Artifacts) (cluster.Provider, error) {
			return &fakeProvider{owner: f, version: c.Versions[scenario.Kubernetes]}, nil
		},
	}
}

// cellsOf returns one cluster-sharing cell for each Kubernetes version.
func cellsOf(t *testing.T, drill string, o plan.Overrides, versions ...string) []plan.Cell {
	t.Helper()
	var out []plan.Cell
	for _, v := range versions {
		o.KubernetesVersion = v
		p, err := plan.New(drills.ForScenario(drill), o, rolloutvalidation.Validator)
		if err != nil {
			t.Fatal(err)
		}
		c := p.Cells[0]
		if !c.SharesCluster {
			t.Fatalf("%s has a cluster of its own", c.Name)
		}
		c.Name += fmt.Sprintf("#%d", len(out))
		out = append(out, c)
	}
	return out
}

func TestClusterIsRemovedAfterLastRun(t *testing.T) {
	t.Parallel()
	const v1, v2 = "v1.34.2", "v1.37.2"
	for name, c := range map[string]struct {
		announced bool
		versions  []string
		want      []string // before Close
		most      int
	}{
		"one version after the other":        {true, []string{v1, v1, v2, v2}, []string{"up " + v1, "down " + v1, "up " + v2, "down " + v2}, 1},
		"a later cell keeps it":              {true, []string{v1, v2, v1}, []string{"up " + v1, "up " + v2, "down " + v2, "down " + v1}, 2},
		"not announced, it makes way":        {false, []string{v1, v1, v2}, []string{"up " + v1, "down " + v1, "up " + v2}, 1},
		"not announced, the same stays":      {false, []string{v1, v1}, []string{"up " + v1}, 1},
		"one cell, whose repetitions use it": {true, []string{v1}, []string{"up " + v1, "down " + v1}, 1},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			f := newFakeClusters(t)
			e := f.engine(t)
			cells := cellsOf(t, "rolling-update", plan.Overrides{Repetitions: 2}, c.versions...)
			if c.announced {
				e.RegisterUpcomingCells(cells)
			}
			for _, cell := range cells {
				for n := range cell.Repetitions {
					if _, err := e.Run(t.Context(), cell, nil, n+1); err != nil {
						t.Fatal(err)
					}
				}
			}
			if !slices.Equal(f.events, c.want) || f.maxUp != c.most {
				t.Errorf("%d at a time, %q\nwant %d, %q", f.maxUp, f.events, c.most, c.want)
			}
			if err := e.Close(t.Context()); err != nil || f.up != 0 {
				t.Errorf("%d are left, %v", f.up, err)
			}
		})
	}
}

func TestConcurrentRunsKeepTheirCluster(t *testing.T) {
	t.Parallel()
	f := newFakeClusters(t)
	e := f.engine(t)
	cells := cellsOf(t, "rolling-update", plan.Overrides{Repetitions: 2}, "v1.34.2", "v1.34.2", "v1.37.2", "v1.37.2")
	e.RegisterUpcomingCells(cells)
	var runs sync.WaitGroup
	for _, cell := range cells {
		for n := range cell.Repetitions {
			runs.Go(func() {
				if _, err := e.Run(t.Context(), cell, nil, n+1); err != nil {
					t.Error(err)
				}
			})
		}
	}
	runs.Wait()
	slices.Sort(f.events)
	if want := []string{"down v1.34.2", "down v1.37.2", "up v1.34.2", "up v1.37.2"}; !slices.Equal(f.events, want) {
		t.Errorf("%q, want each up and down once", f.events)
	}
}

func TestTeardownLeftoversAreReported(t *testing.T) {
	t.Parallel()
	left := &cluster.CleanupError{Resources: "cluster c", Err: errors.New("docker rm: no answer")}
	t.Run("when the start fails", func(t *testing.T) {
		t.Parallel()
		f := newFakeClusters(t)
		f.upErr = errors.Join(errors.New("not ready"), left)
		out, err := f.engine(t).Run(t.Context(), cellsOf(t, "rolling-update", plan.Overrides{}, "v1.37.2")[0], nil, 1)
		if err != nil || out.CleanupErr == nil || out.Run.Verdict.Outcome != judge.Invalid {
			t.Errorf("left %v, error %v, verdict %s", out.CleanupErr, err, out.Run.Verdict.Outcome)
		}
	})
	t.Run("when the start is interrupted", func(t *testing.T) {
		t.Parallel()
		f := newFakeClusters(t)
		f.upErr, f.starting = errors.Join(errors.New("not ready"), left), make(chan struct{})
		ctx, cancel := context.WithCancel(t.Context())
		go func() { <-f.starting; cancel() }()
		out, err := f.engine(t).Run(ctx, cellsOf(t, "rolling-update", plan.Overrides{}, "v1.37.2")[0], nil, 1)
		if _, aborted := errors.AsType[*AbortError](err); !aborted || out.CleanupErr == nil {
			t.Errorf("left %v, error %v; want both", out.CleanupErr, err)
		}
	})
	t.Run("by Close alone, if a removal fails twice", func(t *testing.T) {
		t.Parallel()
		f := newFakeClusters(t)
		f.downErr, f.downFail = errors.New("no answer"), 2
		e := f.engine(t)
		cells := cellsOf(t, "rolling-update", plan.Overrides{}, "v1.37.2")
		e.RegisterUpcomingCells(cells)
		if out, err := e.Run(t.Context(), cells[0], nil, 1); err != nil || out.CleanupErr != nil {
			t.Errorf("left %v, error %v", out.CleanupErr, err)
		}
		if err := e.Close(t.Context()); cluster.AsCleanupError(err) == nil ||
			!strings.Contains(err.Error(), "left cluster v1.37.2 behind (run `reckon clean` to remove it): no answer") {
			t.Errorf("Close: %v", err)
		}
		if err := e.Close(t.Context()); err != nil {
			t.Errorf("Close again, when it can: %v", err)
		}
	})
}

// If a namespace cannot be deleted, for example because of a finalizer, the cluster is replaced and
// no error is reported.
func TestClusterIsRetiredAfterFailedCleanup(t *testing.T) {
	t.Parallel()
	f := newFakeClusters(t)
	e := f.engine(t)
	cells := cellsOf(t, "single-replica-restart", plan.Overrides{Provider: cluster.ProviderKind, Repetitions: 2}, "v1.37.2")
	e.RegisterUpcomingCells(cells)
	for n := range 2 {
		if out, err := e.Run(t.Context(), cells[0], nil, n+1); err != nil || out.CleanupErr != nil {
			t.Errorf("left %v, error %v", out.CleanupErr, err)
		}
	}
	if want := []string{"up v1.37.2", "down v1.37.2", "up v1.37.2", "down v1.37.2"}; !slices.Equal(f.events, want) || f.logs != 2 {
		t.Errorf("%q, want %q; logs of nodes %d times, want 2", f.events, want, f.logs)
	}
	if err := e.Close(t.Context()); err != nil {
		t.Error(err)
	}
}

func TestAnInterruptedRunRemovesItsClusterWithoutEmptyingIt(t *testing.T) {
	t.Parallel()
	f := newFakeClusters(t)
	e := f.engine(t)
	ctx, cancel := context.WithCancel(t.Context())
	var messages []string
	e.OnProgress = func(p Progress) {
		messages = append(messages, p.Text)
		cancel() // at the first progress message
	}
	cells := cellsOf(t, "single-replica-restart", plan.Overrides{Provider: cluster.ProviderKind, Repetitions: 2}, "v1.37.2")
	e.RegisterUpcomingCells(cells)
	if _, err := e.Run(ctx, cells[0], nil, 1); err == nil {
		t.Error("it was interrupted, and says nothing")
	}
	if !slices.Contains(messages, "removing the cluster") || f.up != 0 || f.logs != 0 {
		t.Errorf("%d are up, logs were collected %d times; said %q", f.up, f.logs, messages)
	}
	for _, line := range messages {
		if strings.Contains(line, "will not be reused") {
			t.Errorf("it was emptied all the same: %q", messages)
		}
	}
}
