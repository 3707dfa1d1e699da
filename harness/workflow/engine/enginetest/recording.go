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
	Header  recording.Header
	Records []recording.Record

	t   testing.TB
	end int64
}

// Load reads the recording of a run directory.
func Load(t testing.TB, dir string) *Recording {
	t.Helper()
	rec := &Recording{t: t}
	f, err := os.Open(engine.RunDir(dir).FilePath(engine.RecordingFile))
	rec.must(err)
	defer f.Close()
	r, err := recording.NewReader(f)
	rec.must(err)
	defer r.Close()
	rec.Header = r.Header
	for {
		fact, err := r.Next()
		if errors.Is(err, io.EOF) {
			rec.end = r.Trailer().EndNS
			return rec
		}
		rec.must(err)
		if fact.Object != nil {
			fact.Object.Body = slices.Clone(fact.Object.Body)
		}
		rec.Records = append(rec.Records, fact)
	}
}

// must fails the test if err is not nil.
func (rc *Recording) must(err error) {
	rc.t.Helper()
	if err != nil {
		rc.t.Fatal(err)
	}
}

// AssertTamperingBreaks runs a subtest that loads the recording in dir, modifies it with alter, and
// fails unless the judge then reports the given claim as broken. The quick tier runs a sample.
func AssertTamperingBreaks(t *testing.T, name, dir string, alter func(*Recording), claim string) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		tier.SkipUnlessSampled(t)
		t.Parallel()
		rec := Load(t, dir)
		alter(rec)
		rec.AssertBreaks(claim)
	})
}

// SampleRecordings returns every eighth recording in the quick test tier, every fourth in the long
// tier, and all in the wide tier. The sample covers every controller release, because each cell has
// five consecutive recordings, one per release. RECKON_TEST_SAMPLE selects which part is used. The
// Makefile sets it to the commit count.
func SampleRecordings(recordings []string) []string {
	if tier.Wide.Enabled() {
		return recordings
	}
	stride := 8
	if tier.Long.Enabled() {
		stride = 4
	}
	var out []string
	offset, _ := strconv.Atoi(os.Getenv("RECKON_TEST_SAMPLE")) // 0 if unset
	for i := offset % max(1, min(stride, len(recordings))); i < len(recordings); i += stride {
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

// IndexOfObject returns the index of the nth (from 0) matching record of the resource. It fails the test if
// there is none.
func (rc *Recording) IndexOfObject(resource string, nth int, match func(o *recording.Object, v *series.ObjectView) bool) int {
	rc.t.Helper()
	for i := range rc.Records {
		o := rc.Records[i].Object
		if o == nil || o.Resource != resource || !rc.ObjectMatches(i, match) {
			continue
		}
		nth--
		if nth < 0 {
			return i
		}
	}
	rc.t.Fatalf("the recording has no matching record for %s", resource)
	return -1
}

// IndexOfStepStart returns the index of the record that starts the named step.
func (rc *Recording) IndexOfStepStart(name string) int {
	rc.t.Helper()
	i := slices.IndexFunc(rc.Records, func(f recording.Record) bool {
		return f.Step != nil && f.Step.Name == name && f.Step.Phase == "begin"
	})
	if i < 0 {
		rc.t.Fatalf("the recording has no step %q", name)
	}
	return i
}

// ObjectMatches reports whether the object in record i satisfies match.
func (rc *Recording) ObjectMatches(i int, match func(o *recording.Object, v *series.ObjectView) bool) bool {
	rc.t.Helper()
	var v series.ObjectView
	rc.must(json.Unmarshal(rc.Records[i].Object.Body, &v))
	return match(rc.Records[i].Object, &v)
}

// MaxResourceVersion returns the highest resourceVersion in the records up to and including i.
func (rc *Recording) MaxResourceVersion(i int) uint64 {
	newest := uint64(0)
	for _, f := range rc.Records[:i+1] {
		if f.Object != nil {
			newest = max(newest, f.Object.ResourceVersion)
		}
	}
	return newest
}

// SetObjectField changes a field of the object in record i.
func (rc *Recording) SetObjectField(i int, value any, path ...string) {
	rc.t.Helper()
	var body map[string]any
	rc.must(json.Unmarshal(rc.Records[i].Object.Body, &body))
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
	rc.must(err)
	rc.Records[i].Object.Body = raw
}

// MakeAllPodsUnready changes the recording into that of an existing workload whose pods are never ready.
func (rc *Recording) MakeAllPodsUnready() {
	for i, f := range rc.Records {
		switch {
		case f.Object == nil:
		case f.Object.Resource == "pods":
			rc.SetObjectField(i, nil, "status", "conditions")
		case f.Object.Change == recording.Added: // a new workload needs no pods until it has had some
			f.Object.Change = recording.Modified
		}
	}
}

// DropRecord removes record i.
func (rc *Recording) DropRecord(i int) { rc.Records = slices.Delete(rc.Records, i, i+1) }

// InsertModifiedCopy adds a modified copy of an existing object record after the given position, with the next
// resourceVersion. It returns the new record's index.
func (rc *Recording) InsertModifiedCopy(at, i int, change func(o *recording.Object)) int {
	fact := rc.Records[i]
	object := *fact.Object
	object.Body = slices.Clone(object.Body)
	fact.Object = &object
	fact.ReceivedNS = rc.Records[at].ReceivedNS
	object.ResourceVersion = rc.MaxResourceVersion(at) + 1 // Records with the same resourceVersion would count as simultaneous.
	change(&object)
	rc.Records = slices.Insert(rc.Records, at+1, fact)
	return at + 1
}

// Save writes the modified recording to dir.
func (rc *Recording) Save(dir engine.RunDir) {
	rc.t.Helper()
	rc.must(os.MkdirAll(string(dir), 0o755))
	f, err := os.Create(dir.FilePath(engine.RecordingFile))
	rc.must(err)
	defer f.Close()
	w, err := recording.NewWriter(f, rc.Header)
	rc.must(err)
	for _, fact := range rc.Records {
		rc.must(w.Append(fact))
	}
	rc.must(w.Close(rc.end))
}

// Verdict judges the modified recording.
func (rc *Recording) Verdict() judge.Verdict {
	rc.t.Helper()
	return rc.judgeWith(engine.PredictFromHeader)
}

func (rc *Recording) judgeWith(predict engine.PredictFunc) judge.Verdict {
	rc.t.Helper()
	dir := engine.RunDir(rc.t.TempDir())
	rc.Save(dir)
	run, err := engine.Judge(dir, predict)
	rc.must(err)
	return run.Verdict
}

// AssertObserved fails the test unless the claims, by ID, report the given texts as observed.
func (rc *Recording) AssertObserved(want map[string]string) {
	rc.t.Helper()
	claims := rc.Verdict().Claims
	for id, text := range want {
		if i := slices.IndexFunc(claims, func(c judge.ClaimResult) bool { return c.ID == id }); i < 0 {
			rc.t.Errorf("no claim %s", id)
		} else if claims[i].Observed != text {
			rc.t.Errorf("claim %s observed %q, want %q", id, claims[i].Observed, text)
		}
	}
}

// predictOnly returns a PredictFunc whose predictions have one claim and no guards.
func predictOnly(claim string) engine.PredictFunc {
	return func(h recording.Header) (judge.Prediction, error) {
		p, err := engine.PredictFromHeader(h)
		p.Claims = slices.DeleteFunc(slices.Clone(p.Claims), func(c judge.Claim) bool { return c.ID != claim })
		p.Guards, p.Summarize = nil, nil
		return p, err
	}
}

// AssertBreaks fails the test unless the recording breaks the claim. Below the wide tier it
// evaluates only that claim, because a statistical one can take thousands of simulated runs.
func (rc *Recording) AssertBreaks(claim string) {
	rc.t.Helper()
	predict := predictOnly(claim)
	if tier.Wide.Enabled() {
		predict = engine.PredictFromHeader
	}
	for _, c := range rc.judgeWith(predict).Claims {
		if c.ID != claim {
			continue
		}
		if c.Status != judge.StatusBroken {
			rc.t.Errorf("claim %s is %s: predicted %s, observed %s", claim, c.Status, c.Predicted, c.Observed)
		}
		return
	}
	rc.t.Errorf("there is no claim %s", claim)
}
