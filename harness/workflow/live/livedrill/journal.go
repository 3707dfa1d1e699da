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
	"reckon.dev/reckon/harness/util/tree"
)

// Journal is the undo log for a Rollout's spec: the original value of each changed field and the
// values that the drill wrote. It is saved to disk before every write to the cluster.
type Journal struct {
	// ClusterUID is the UID of the kube-system namespace.
	ClusterUID  string `json:"cluster"`
	KubeContext string `json:"context"`
	Namespace   string `json:"namespace"`
	RolloutName string `json:"name"`
	// RolloutUID is the Rollout's UID, which reveals whether it was recreated.
	RolloutUID string `json:"uid"`
	// ArgoRolloutsVersion is the release of Argo Rollouts.
	ArgoRolloutsVersion string `json:"version"`
	// OriginalTemplateHash is the original pod template hash.
	OriginalTemplateHash string         `json:"hash"`
	ChangedFields        []JournalField `json:"fields"`

	path string
	lock *filelock.Lock
}

// JournalField is a changed field of the spec. Its values are in the API server's JSON form.
type JournalField struct {
	Path []string `json:"path"`
	// OriginalValue is null if the field was not set.
	OriginalValue json.RawMessage `json:"found"`
	// WrittenValues lists every value that the drill wrote.
	WrittenValues []json.RawMessage `json:"wrote"`
}

// ErrDrillInProgress means that another process is running a drill on the Rollout.
var ErrDrillInProgress = errors.New("another drill is running on this Rollout")

// begin creates the journal's directory and locks the journal.
func (j *Journal) begin(dir string) error {
	j.path = filepath.Join(dir, j.ClusterUID, j.Namespace+"."+j.RolloutName+".json")
	if err := os.MkdirAll(filepath.Dir(j.path), 0o700); err != nil { // pod templates may contain secrets
		return err
	}
	return j.acquireLock()
}

func (j *Journal) acquireLock() error {
	lock, err := filelock.TryLock(j.path + ".lock")
	if err == nil && lock == nil {
		err = ErrDrillInProgress
	}
	j.lock = lock
	return err
}

// end deletes the journal. Call it once all changes are undone.
func (j *Journal) end() error {
	err := os.Remove(j.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// maxJournalSize is far above the few API objects of at most 1.5 MiB that a journal holds.
const maxJournalSize = 64 * bounded.MiB

// LoadJournals reads the journals of a cluster's unfinished drills.
func LoadJournals(dir, cluster string) ([]*Journal, error) {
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

// recordWrite saves a value that is about to be written. On a field's first write it also saves the
// original value.
func (j *Journal) recordWrite(path []string, now, next any) error {
	i := j.field(path)
	if i < 0 {
		found, err := json.Marshal(now)
		if err != nil {
			return err
		}
		i = len(j.ChangedFields)
		j.ChangedFields = append(j.ChangedFields, JournalField{Path: path, OriginalValue: found})
	}
	raw, err := json.Marshal(next)
	if err != nil {
		return err
	}
	j.ChangedFields[i].WrittenValues = append(j.ChangedFields[i].WrittenValues, raw)
	return atomicfile.WriteJSON(j.path, j)
}

// field returns the index of the field at path, or -1 if it has not been written.
func (j *Journal) field(path []string) int {
	return slices.IndexFunc(j.ChangedFields, func(f JournalField) bool { return slices.Equal(f.Path, path) })
}

// template returns the Rollout's original pod template if the drill has changed the template and hash
// is the original template's hash. Otherwise it returns nil.
func (j *Journal) template(hash string) any {
	i := j.field(templateField)
	if i < 0 || hash != j.OriginalTemplateHash {
		return nil
	}
	var out any
	if err := json.Unmarshal(j.ChangedFields[i].OriginalValue, &out); err != nil {
		panic(err) // recordWrite produced this JSON, so it is valid.
	}
	return out
}

// fieldsOwnedBy returns those of the changed fields whose current value in the Rollout o came from
// who: the original spec, Reckon or another client.
func (j *Journal) fieldsOwnedBy(who owner, o *unstructured.Unstructured) []JournalField {
	return slices.DeleteFunc(slices.Clone(j.ChangedFields), func(f JournalField) bool {
		return f.ownerOf(tree.Field(o.Object, f.Path...)) != who
	})
}

// ownerOf classifies a field's current value as original, written by Reckon or written by another
// client.
func (f JournalField) ownerOf(now any) owner {
	switch {
	case same(f.OriginalValue, now):
		return ownerOriginal
	case slices.ContainsFunc(f.WrittenValues, func(raw json.RawMessage) bool { return same(raw, now) }):
		return ownerReckon
	}
	return ownerOther
}

type owner int

const (
	ownerOriginal owner = iota
	ownerReckon
	ownerOther
)

func same(raw json.RawMessage, now any) bool {
	text, err := json.Marshal(now)
	var a, b any
	return err == nil && json.Unmarshal(raw, &a) == nil && json.Unmarshal(text, &b) == nil && reflect.DeepEqual(a, b)
}
