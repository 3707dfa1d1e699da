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
type Recording struct {
	Header recording.Header
	Facts  []recording.Record

	t   testing.TB
	end int64
}

// Load reads the recording of a run directory.
func Load(t testing.TB, dir string) *Recording {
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
	rec := &Recording{Header: r.Header, t: t}
	for {
		fact, err := r.Next()
		if errors.Is(err, io.EOF) {
			rec.end = r.Trailer().EndNS
			return rec
		}
		if err != nil {
			t.Fatal(err)
		}
		if fact.Object != nil {
			fact.Object.Body = slices.Clone(fact.Object.Body)
		}
		rec.Facts = append(rec.Facts, fact)
	}
}

// AssertTamperingBreaks runs a subtest that applies alter to a recording and expects claim to
// break.
func AssertTamperingBreaks(t *testing.T, name, dir string, alter func(*Recording), claim string) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		rec := Load(t, dir)
		alter(rec)
		rec.AssertBreaks(claim)
	})
}

// Sample returns every fourth recording, or all of them in the wide test tier. Consecutive
// recordings are one cell on five releases, so the sample covers every release. The Makefile sets
// RECKON_TEST_SAMPLE to the number of commits, so that consecutive commits judge different
// quarters.
func Sample(recordings []string) []string {
	if tier.Wide.Enabled() {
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
func AssertPass(t *testing.T, dirs ...string) {
	t.Helper()
	for _, dir := range dirs {
		if v := Load(t, dir).Verdict(); v.Outcome != judge.Pass {
			t.Errorf("%s: %s: %q", dir, v.Outcome, v.Reasons)
		}
	}
}

// Find returns the index of the nth (from 0) matching record of the resource. It fails the test if
// there is none.
func (rc *Recording) Find(resource string, nth int, match func(o *recording.Object, v *series.View) bool) int {
	rc.t.Helper()
	for i := range rc.Facts {
		o := rc.Facts[i].Object
		if o == nil || o.Resource != resource {
			continue
		}
		if !rc.Matches(i, match) {
			continue
		}
		if nth--; nth < 0 {
			return i
		}
	}
	rc.t.Fatalf("the recording has no such fact about %s", resource)
	return -1
}

// StepBegin returns the index of the record that starts the named step.
func (rc *Recording) StepBegin(name string) int {
	rc.t.Helper()
	i := slices.IndexFunc(rc.Facts, func(f recording.Record) bool {
		return f.Step != nil && f.Step.Name == name && f.Step.Phase == "begin"
	})
	if i < 0 {
		rc.t.Fatalf("the recording has no step %q", name)
	}
	return i
}

// Matches reports whether the object in record i satisfies match.
func (rc *Recording) Matches(i int, match func(o *recording.Object, v *series.View) bool) bool {
	rc.t.Helper()
	var v series.View
	if err := json.Unmarshal(rc.Facts[i].Object.Body, &v); err != nil {
		rc.t.Fatal(err)
	}
	return match(rc.Facts[i].Object, &v)
}

// MaxResourceVersion returns the highest resourceVersion in the records up to and including i.
func (rc *Recording) MaxResourceVersion(i int) uint64 {
	newest := uint64(0)
	for _, f := range rc.Facts[:i+1] {
		if f.Object != nil {
			newest = max(newest, f.Object.RV)
		}
	}
	return newest
}

// Set changes a field of the object in record i.
func (rc *Recording) Set(i int, value any, path ...string) {
	rc.t.Helper()
	var body map[string]any
	if err := json.Unmarshal(rc.Facts[i].Object.Body, &body); err != nil {
		rc.t.Fatal(err)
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
		rc.t.Fatal(err)
	}
	rc.Facts[i].Object.Body = raw
}

// Drop removes record i.
func (rc *Recording) Drop(i int) { rc.Facts = slices.Delete(rc.Facts, i, i+1) }

// Insert adds a modified copy of an existing object record after the given position, with the next
// resourceVersion. It returns the new record's index.
func (rc *Recording) Insert(at, i int, change func(o *recording.Object)) int {
	fact := rc.Facts[i]
	object := *fact.Object
	object.Body = slices.Clone(object.Body)
	fact.Object = &object
	fact.T = rc.Facts[at].T
	object.RV = rc.MaxResourceVersion(at) + 1 // a duplicate version counts as simultaneous
	change(&object)
	rc.Facts = slices.Insert(rc.Facts, at+1, fact)
	return at + 1
}

// Save writes the modified recording to dir.
func (rc *Recording) Save(dir engine.RunDir) {
	rc.t.Helper()
	if err := os.MkdirAll(string(dir), 0o755); err != nil {
		rc.t.Fatal(err)
	}
	f, err := os.Create(dir.File(engine.RecordingFile))
	if err != nil {
		rc.t.Fatal(err)
	}
	defer f.Close()
	w, err := recording.NewWriter(f, rc.Header)
	if err != nil {
		rc.t.Fatal(err)
	}
	for _, fact := range rc.Facts {
		if err := w.Append(fact); err != nil {
			rc.t.Fatal(err)
		}
	}
	if err := w.Close(rc.end); err != nil {
		rc.t.Fatal(err)
	}
}

// Verdict judges the modified recording.
func (rc *Recording) Verdict() judge.Verdict {
	rc.t.Helper()
	dir := engine.RunDir(rc.t.TempDir())
	rc.Save(dir)
	run, err := engine.Judge(dir, engine.PredictFromHeader)
	if err != nil {
		rc.t.Fatal(err)
	}
	return run.Verdict
}

// AssertBreaks fails the test unless the recording breaks the claim.
func (rc *Recording) AssertBreaks(claim string) {
	rc.t.Helper()
	for _, c := range rc.Verdict().Claims {
		if c.ID != claim {
			continue
		}
		if c.Status != judge.Broken {
			rc.t.Errorf("claim %s is %s: predicted %s, observed %s", claim, c.Status, c.Predicted, c.Observed)
		}
		return
	}
	rc.t.Errorf("there is no claim %s", claim)
}
