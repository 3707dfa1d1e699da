package livedrill

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/util/atomicfile"
	"reckon.dev/reckon/harness/util/bounded"
	"reckon.dev/reckon/harness/util/filelock"
)

// A Journal says what a drill found of a Rollout's spec, and what it put there. It is on
// the disk before anything is written to the cluster.
type Journal struct {
	// Cluster is the UID of its kube-system.
	Cluster   string `json:"cluster"`
	Context   string `json:"context"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	// UID is the Rollout's: one that was made anew is another.
	UID string `json:"uid"`
	// Version is the release of Argo Rollouts.
	Version string `json:"version"`
	// Hash is that of the template that was found.
	Hash   string  `json:"hash"`
	Fields []Field `json:"fields"`

	path string
	lock *filelock.Lock
}

// A Field is one of the spec. Values are as the API server has them.
type Field struct {
	Path []string `json:"path"`
	// Found is null where the field was not there.
	Found json.RawMessage `json:"found"`
	// Wrote are all values that we put there.
	Wrote []json.RawMessage `json:"wrote"`
}

// ErrBusy is returned for a Rollout that another process drills.
var ErrBusy = errors.New("another drill is at work on it")

// begin makes the journal of a Rollout.
func (j *Journal) begin(dir string) error {
	j.path = filepath.Join(dir, j.Cluster, j.Namespace+"."+j.Name+".json")
	if err := os.MkdirAll(filepath.Dir(j.path), 0o700); err != nil { // templates may hold what is nobody's business
		return err
	}
	return j.hold()
}

func (j *Journal) hold() error {
	lock, err := filelock.Try(j.path + ".lock")
	if err == nil && lock == nil {
		err = ErrBusy
	}
	j.lock = lock
	return err
}

func (j *Journal) save() error {
	raw, err := json.MarshalIndent(j, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.WriteFile(j.path, append(raw, '\n'))
}

// end removes the journal: nothing of ours is left.
func (j *Journal) end() error {
	err := os.Remove(j.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// maxJournalSize is far above the few API objects of at most 1.5 MiB that a journal holds.
const maxJournalSize = 64 * bounded.MiB

// Journals are those of a cluster that drills left.
func Journals(dir, cluster string) ([]*Journal, error) {
	files, err := filepath.Glob(filepath.Join(dir, cluster, "*.json"))
	if err != nil {
		return nil, err
	}
	var out []*Journal
	for _, path := range files {
		raw, err := bounded.ReadFile(path, maxJournalSize)
		if err != nil {
			return nil, err
		}
		j := &Journal{path: path}
		if err := json.Unmarshal(raw, j); err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		out = append(out, j)
	}
	return out, nil
}

// note takes down a value that is about to be written, and what was there before the first.
func (j *Journal) note(path []string, now, next any) error {
	i := j.field(path)
	if i < 0 {
		found, err := json.Marshal(now)
		if err != nil {
			return err
		}
		i = len(j.Fields)
		j.Fields = append(j.Fields, Field{Path: path, Found: found})
	}
	raw, err := json.Marshal(next)
	if err != nil {
		return err
	}
	j.Fields[i].Wrote = append(j.Fields[i].Wrote, raw)
	return j.save()
}

// field is the index of one, -1 before it was written.
func (j *Journal) field(path []string) int {
	return slices.IndexFunc(j.Fields, func(f Field) bool { return slices.Equal(f.Path, path) })
}

// template is the one that was found, as it was written there; nil for that of another hash.
func (j *Journal) template(hash string) any {
	i := j.field(templateField)
	if i < 0 || hash != j.Hash {
		return nil
	}
	var out any
	if err := json.Unmarshal(j.Fields[i].Found, &out); err != nil {
		panic(err) // it was JSON
	}
	return out
}

// fieldsOwnedBy returns the journal's fields whose current value in o has the given owner.
func (j *Journal) fieldsOwnedBy(who owner, o *unstructured.Unstructured) []Field {
	return slices.DeleteFunc(slices.Clone(j.Fields), func(f Field) bool {
		now, _, _ := unstructured.NestedFieldNoCopy(o.Object, f.Path...)
		return f.whose(now) != who
	})
}

// whose says whether a field has the value that was found, one of ours, or another.
func (f Field) whose(now any) owner {
	switch {
	case same(f.Found, now):
		return asFound
	case slices.ContainsFunc(f.Wrote, func(raw json.RawMessage) bool { return same(raw, now) }):
		return ours
	}
	return theirs
}

type owner int

const (
	asFound owner = iota
	ours
	theirs
)

func same(raw json.RawMessage, now any) bool {
	text, err := json.Marshal(now)
	var a, b any
	return err == nil && json.Unmarshal(raw, &a) == nil && json.Unmarshal(text, &b) == nil && reflect.DeepEqual(a, b)
}
