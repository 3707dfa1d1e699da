//go:build linux

package engine_test

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// slots limits the number of concurrent clusters regardless of -parallel, because an overloaded
// machine gives meaningless results.
var slots = make(chan struct{}, 2)

// rig is an engine with real binaries and temporary directories for clusters and results.
type rig struct {
	*engine.Engine
	t        *testing.T
	cell     plan.Cell
	parts    engine.Artifacts
	clusters string
	messages progress
}

// newRig skips the test unless cluster tests are enabled, because the binaries take minutes to
// build.
func newRig(t *testing.T, set ...string) *rig {
	t.Helper()
	return newRigOf(t, "rollback-window", append([]string{"replicas=2", "minPodsPerReplicaSet=1", "ramp=200ms", "quiet=1s"}, set...)...)
}

func newRigOf(t *testing.T, drill string, set ...string) *rig {
	t.Helper()
	tier.BinariesDir(t)
	r := &rig{t: t, clusters: filepath.Join(t.TempDir(), "clusters")}
	r.Engine = &engine.Engine{
		ResultsDir: t.TempDir(), Builder: &toolchain.Builder{}, Clock: clock.RealClock{}, ReckonVersion: "test", OnProgress: r.messages.add,
		ProviderFor: func(_ plan.Cell, parts engine.Artifacts) (cluster.Provider, error) {
			return providers.New(cluster.ProviderEmbedded, providers.Config{ClustersDir: r.clusters, Artifacts: parts})
		},
	}
	r.cell = cellOf(t, drill, set...)
	parts, err := r.BuildComponents(t.Context(), r.cell)
	if err != nil {
		t.Fatal(err)
	}
	r.parts = parts
	slots <- struct{}{}
	t.Cleanup(func() { <-slots })
	return r
}

func cellOf(t *testing.T, drill string, set ...string) plan.Cell {
	t.Helper()
	d, err := drills.Find(drill)
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.New(d, plan.Overrides{ParamAssignments: set}, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	return p.Cells[0]
}

// run runs the cell once and checks that nothing is left behind.
func (r *rig) run(ctx context.Context) (*engine.RunResult, error) {
	r.t.Helper()
	out, err := r.Run(ctx, r.cell, r.parts, 1)
	if err := r.Close(context.WithoutCancel(ctx)); err != nil {
		r.t.Error(err)
	}
	if out != nil && out.CleanupErr != nil {
		r.t.Errorf("clean-up: %v", out.CleanupErr)
	}
	r.nothingLeft()
	return out, err
}

// judged runs the cell once and fails the test if there is no verdict.
func (r *rig) judged() *engine.RunResult {
	r.t.Helper()
	out, err := r.run(r.t.Context())
	if err != nil {
		r.t.Fatalf("no verdict: %v", err)
	}
	r.t.Logf("%s, %d facts, %.1f s: %s", out.Run.Verdict.Outcome, out.Run.Verdict.RecordCount, out.Run.Verdict.DurationSec,
		strings.Join(out.Run.Verdict.Reasons, "; "))
	return out
}

func (r *rig) nothingLeft() {
	r.t.Helper()
	strays, err := process.FindMarked(func(m process.Mark) bool { return m.ClustersDir == r.clusters })
	if err != nil || len(strays) > 0 {
		r.t.Errorf("processes left: %v, %v", strays, err)
	}
	entries, err := os.ReadDir(r.clusters)
	if err != nil && !errors.Is(err, os.ErrNotExist) || len(entries) > 0 {
		r.t.Errorf("directories left: %v, %v", entries, err)
	}
}

// progress collects progress messages and passes them to an optional callback.
type progress struct {
	mu    sync.Mutex
	lines []string
	on    func(line string)
}

func (p *progress) add(line engine.Progress) {
	p.mu.Lock()
	p.lines = append(p.lines, line.Text)
	on := p.on
	p.mu.Unlock()
	if on != nil {
		on(line.Text)
	}
}

// kill returns a disturbance that sends SIGKILL to one of the cluster's processes.
func kill(name string) func(context.Context, cluster.Cluster) error {
	return func(_ context.Context, c cluster.Cluster) error { return sendTo(c, name, syscall.SIGKILL) }
}

func sendTo(c cluster.Cluster, name string, sig syscall.Signal) error {
	for _, p := range c.(cluster.ProcessHost).Supervisor().Running() {
		if p.Name() == name {
			return p.Signal(sig)
		}
	}
	return errors.New("no process " + name)
}

// readRecording reads a whole recording.
func readRecording(t *testing.T, dir engine.RunDir) (recording.Header, []recording.Record, recording.Trailer) {
	t.Helper()
	f, err := os.Open(dir.FilePath(engine.RecordingFile))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r, err := recording.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	var out []recording.Record
	for {
		fact, err := r.Next()
		if errors.Is(err, io.EOF) {
			return r.Header, out, *r.Trailer()
		}
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, fact)
	}
}

// rewritten creates a run directory with a recording of the given records.
func rewritten(t *testing.T, h recording.Header, facts []recording.Record, end int64) engine.RunDir {
	t.Helper()
	dir := engine.RunDir(t.TempDir())
	f, err := os.Create(dir.FilePath(engine.RecordingFile))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	w, err := recording.NewWriter(f, h)
	if err != nil {
		t.Fatal(err)
	}
	for _, fact := range facts {
		if err := w.Append(fact); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(end); err != nil {
		t.Fatal(err)
	}
	return dir
}

func readJSON(t *testing.T, path string, into any) {
	t.Helper()
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if err := json.Unmarshal(raw, into); err != nil {
		t.Fatal(err)
	}
}
