package recorder

import (
	"bytes"
	"context"
	"errors"
	"io"
	"sync"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/await"
)

// rig is a recorder of the fake API server with its recording in memory.
type rig struct {
	*Recorder
	t    *testing.T
	ctx  context.Context
	api  *fakeAPI
	file *buffer
	w    *recording.Writer
}

func newRig(t *testing.T, change ...func(*Config)) *rig {
	t.Helper()
	g := &rig{t: t, ctx: await.Context(t), api: newFakeAPI(t), file: &buffer{}}
	cfg := Config{REST: g.api.config(), Resources: []Resource{{GVR: configMaps, Namespace: "drill"}}, StartTime: time.Now()}
	for _, c := range change {
		c(&cfg)
	}
	var err error
	if cfg.Writer == nil {
		if cfg.Writer, err = recording.NewWriter(g.file, recording.Header{StartTime: cfg.StartTime}); err != nil {
			t.Fatal(err)
		}
	}
	g.w = cfg.Writer
	if g.Recorder, err = New(cfg); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = g.Stop(context.Background()) })
	return g
}

func startedRig(t *testing.T, change ...func(*Config)) *rig {
	t.Helper()
	g := newRig(t, change...)
	if err := g.Start(g.ctx); err != nil {
		t.Fatal(err)
	}
	return g
}

// finish syncs, stops and reads the recording back.
func (g *rig) finish() records {
	g.t.Helper()
	if err := g.Sync(g.ctx); err != nil {
		g.t.Fatal(err)
	}
	return g.close()
}

func (g *rig) close() records {
	g.t.Helper()
	if err := g.Stop(g.ctx); err != nil {
		g.t.Fatal(err)
	}
	if err := g.w.Close(int64(g.Elapsed())); err != nil {
		g.t.Fatal(err)
	}
	return readRecords(g.t, g.file.bytes())
}

type records []recording.Record

func readRecords(t testing.TB, file []byte) records {
	t.Helper()
	r, err := recording.NewReader(bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	var out records
	for {
		f, err := r.Next()
		if errors.Is(err, io.EOF) {
			return out
		}
		if err != nil {
			t.Fatal(err)
		}
		if n := len(out); n > 0 && out[n-1].ReceivedNS > f.ReceivedNS {
			t.Fatalf("fact %d at %d follows one at %d", n, f.ReceivedNS, out[n-1].ReceivedNS)
		}
		out = append(out, f)
	}
}

// versions returns the resourceVersions of the records with the given change types, in order.
func (f records) versions(changes ...recording.WatchEventType) (out []int) {
	for _, fact := range f {
		for _, c := range changes {
			if fact.Object != nil && fact.Object.Change == c {
				out = append(out, int(fact.Object.ResourceVersion))
			}
		}
	}
	return out
}

func (f records) gaps() (out []recording.Gap) {
	for _, fact := range f {
		if fact.Gap != nil {
			out = append(out, *fact.Gap)
		}
	}
	return out
}

func (f records) of(pick func(recording.Record) bool) (out records) {
	for _, fact := range f {
		if pick(fact) {
			out = append(out, fact)
		}
	}
	return out
}

// onlyGap fails the test unless there is exactly one gap.
func (f records) onlyGap(t *testing.T) recording.Gap {
	t.Helper()
	if len(f.gaps()) != 1 {
		t.Fatalf("gaps: %+v, want one", f.gaps())
	}
	return f.gaps()[0]
}

// eventually polls until condition is true.
func eventually(ctx context.Context, t testing.TB, condition func() bool) {
	t.Helper()
	tick := time.NewTicker(time.Millisecond)
	defer tick.Stop()
	for !condition() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			t.Fatal("what the test waits for did not happen")
		}
	}
}

// buffer is a file in memory that fills up after limit bytes, if that is set.
type buffer struct {
	mu    sync.Mutex
	buf   bytes.Buffer
	limit int
}

var errFull = errors.New("no space left on device")

func (b *buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.limit > 0 && b.buf.Len()+len(p) > b.limit {
		return 0, errFull
	}
	return b.buf.Write(p)
}

func (b *buffer) bytes() []byte {
	b.mu.Lock()
	defer b.mu.Unlock()
	return bytes.Clone(b.buf.Bytes())
}

func gvr(resource string) schema.GroupVersionResource {
	return schema.GroupVersionResource{Version: "v1", Resource: resource}
}
