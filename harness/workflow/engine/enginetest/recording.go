// Package enginetest lets tests tamper with a real recording and judge the result. This proves that
// each claim can fail.
package enginetest

import (
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"strconv"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
)

// Recording is an in-memory recording that a test can modify.
type Tape struct {
	Header recording.Header
	Facts  []recording.Fact

	t   testing.TB
	end int64
}

// Load reads the recording of a run directory.
func Load(t testing.TB, dir string) *Tape {
	t.Helper()
	f, err := os.Open(engine.RunDir(dir).File(engine.RecordingFile))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	r, err := recording.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	tape := &Tape{Header: r.Header, t: t}
	for {
		fact, err := r.Next()
		if errors.Is(err, io.EOF) {
			tape.end = r.Trailer().EndNS
			return tape
		}
		if err != nil {
			t.Fatal(err)
		}
		if fact.Object != nil {
			fact.Object.Body = slices.Clone(fact.Object.Body)
		}
		tape.Facts = append(tape.Facts, fact)
	}
}

// AssertTamperingBreaks runs a subtest that applies alter to a recording and expects claim to
// break.
func AlterBreaks(t *testing.T, name, dir string, alter func(*Tape), claim string) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		tape := Load(t, dir)
		alter(tape)
		tape.Breaks(claim)
	})
}

// Sample returns every fourth recording, or all of them in the wide tier. Neighbours are one cell
// on five releases, so the sample covers every release. The Makefile sets RECKON_TEST_SAMPLE to the
// number of commits, so that consecutive commits judge different quarters.
func Sample(recordings []string) []string {
	if tier.Wide.Wanted() {
		return recordings
	}
	var out []string
	offset, _ := strconv.Atoi(os.Getenv("RECKON_TEST_SAMPLE")) // 0 if unset
	for i := offset % max(1, min(4, len(recordings))); i < len(recordings); i += 4 {
		out = append(out, recordings[i])
	}
	return out
}

// AssertPass fails the test unless every unmodified recording passes.
func Pass(t *testing.T, dirs ...string) {
	t.Helper()
	for _, dir := range dirs {
		if v := Load(t, dir).Verdict(); v.Outcome != judge.Pass {
			t.Errorf("%s: %s: %q", dir, v.Outcome, v.Reasons)
		}
	}
}

// Find returns the index of the nth (from 0) matching record of the resource. It fails the test if
// there is none.
func (tp *Tape) Find(resource string, nth int, match func(o *recording.Object, v *series.View) bool) int {
	tp.t.Helper()
	for i := range tp.Facts {
		o := tp.Facts[i].Object
		if o == nil || o.Resource != resource {
			continue
		}
		if !tp.Is(i, match) {
			continue
		}
		if nth--; nth < 0 {
			return i
		}
	}
	tp.t.Fatalf("the recording has no such fact about %s", resource)
	return -1
}

// StepBegin returns the index of the record that starts the named step.
func (tp *Tape) StepBegin(name string) int {
	tp.t.Helper()
	i := slices.IndexFunc(tp.Facts, func(f recording.Fact) bool { return f.Step != nil && f.Step.Name == name && f.Step.Phase == "begin" })
	if i < 0 {
		tp.t.Fatalf("the recording has no step %q", name)
	}
	return i
}

// Matches reports whether the object in record i satisfies match.
func (tp *Tape) Is(i int, match func(o *recording.Object, v *series.View) bool) bool {
	tp.t.Helper()
	var v series.View
	if err := json.Unmarshal(tp.Facts[i].Object.Body, &v); err != nil {
		tp.t.Fatal(err)
	}
	return match(tp.Facts[i].Object, &v)
}

// MaxResourceVersion returns the highest resourceVersion in the records up to and including i.
func (tp *Tape) Version(i int) uint64 {
	newest := uint64(0)
	for _, f := range tp.Facts[:i+1] {
		if f.Object != nil {
			newest = max(newest, f.Object.RV)
		}
	}
	return newest
}

// Set changes a field of the object in record i.
func (tp *Tape) Set(i int, value any, path ...string) {
	tp.t.Helper()
	var body map[string]any
	if err := json.Unmarshal(tp.Facts[i].Object.Body, &body); err != nil {
		tp.t.Fatal(err)
	}
	at := body
	for _, key := range path[:len(path)-1] {
		next, ok := at[key].(map[string]any)
		if !ok {
			next = map[string]any{}
			at[key] = next
		}
		at = next
	}
	at[path[len(path)-1]] = value
	raw, err := json.Marshal(body)
	if err != nil {
		tp.t.Fatal(err)
	}
	tp.Facts[i].Object.Body = raw
}

// Drop removes record i.
func (tp *Tape) Drop(i int) { tp.Facts = slices.Delete(tp.Facts, i, i+1) }

// Insert adds a modified copy of record i after record at, with the next resourceVersion. It
// returns the new record's index.
func (tp *Tape) Insert(at, i int, change func(o *recording.Object)) int {
	fact := tp.Facts[i]
	object := *fact.Object
	object.Body = slices.Clone(object.Body)
	fact.Object = &object
	fact.T = tp.Facts[at].T
	object.RV = tp.Version(at) + 1 // a duplicate version counts as simultaneous
	change(&object)
	tp.Facts = slices.Insert(tp.Facts, at+1, fact)
	return at + 1
}

// Save writes the modified recording to dir.
func (tp *Tape) Save(dir engine.RunDir) {
	tp.t.Helper()
	if err := os.MkdirAll(string(dir), 0o755); err != nil {
		tp.t.Fatal(err)
	}
	f, err := os.Create(dir.File(engine.RecordingFile))
	if err != nil {
		tp.t.Fatal(err)
	}
	defer f.Close()
	w, err := recording.NewWriter(f, tp.Header)
	if err != nil {
		tp.t.Fatal(err)
	}
	for _, fact := range tp.Facts {
		if err := w.Append(fact); err != nil {
			tp.t.Fatal(err)
		}
	}
	if err := w.Close(tp.end); err != nil {
		tp.t.Fatal(err)
	}
}

// Verdict judges the modified recording.
func (tp *Tape) Verdict() judge.Verdict {
	tp.t.Helper()
	dir := engine.RunDir(tp.t.TempDir())
	tp.Save(dir)
	run, err := engine.Judge(dir, engine.Prediction)
	if err != nil {
		tp.t.Fatal(err)
	}
	return run.Verdict
}

// AssertBreaks fails the test unless the recording breaks the claim.
func (tp *Tape) Breaks(claim string) {
	tp.t.Helper()
	for _, c := range tp.Verdict().Claims {
		if c.ID != claim {
			continue
		}
		if c.Status != judge.Broken {
			tp.t.Errorf("claim %s is %s: predicted %s, observed %s", claim, c.Status, c.Predicted, c.Observed)
		}
		return
	}
	tp.t.Errorf("there is no claim %s", claim)
}
