package statescript

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/uuid"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// objects returns the latest recorded version of all objects.
func (s *session) objects() (out []recording.Object) {
	for _, resource := range s.resources {
		for _, o := range s.Recorder.Objects(resource, "") {
			out = append(out, o.Object)
		}
	}
	return out
}

// checkpoint returns the current state, as the start of a move.
func (s *session) checkpoint(move recording.Move) recording.Checkpoint {
	s.Address = s.endpoint.address
	s.Result, move.Calls = s.endpoint.state()
	move.Memory, _ = json.Marshal(s.memory) // its patches were decoded from JSON
	objects := s.objects()
	for _, thawed := range s.frozen {
		objects[slices.IndexFunc(objects, thawed.isVersionOf)].Body = thawed.body()
	}
	return recording.Checkpoint{Move: move, At: s.Clock.Now(), Namespace: s.Namespace, Objects: objects}
}

// remember takes over what another run's script remembered before a move.
func (s *session) remember(move recording.Move, t *translation) error {
	s.memory = memory{}
	if err := json.Unmarshal(t.apply(move.Memory), &s.memory); err != nil {
		return fmt.Errorf("the memory of the script: %w", err)
	}
	calls := map[string]string{}
	for call, arguments := range move.Calls {
		calls[call] = string(t.apply([]byte(arguments)))
	}
	s.endpoint.setState(s.Result, calls)
	return nil
}

// A translation turns the texts that one run has generated into those of another: its namespace, the address of
// its endpoint, hashes, UIDs and times.
type translation struct {
	pairs    []string
	replacer *strings.Replacer
	// shift is added to each time, unless fixed contains it.
	shift time.Duration
	fixed []byte
}

func (t *translation) add(from, to string) {
	if from != "" && from != to {
		t.pairs, t.replacer = append(t.pairs, from, to), nil
	}
}

var timePattern = regexp.MustCompile(`\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ`)

func (t *translation) apply(text []byte) []byte {
	return timePattern.ReplaceAllFunc([]byte(t.replace(string(text))), func(written []byte) []byte {
		at, err := time.Parse(time.RFC3339, string(written))
		if err != nil || bytes.Contains(t.fixed, written) {
			return written
		}
		return at.Add(t.shift).AppendFormat(nil, time.RFC3339)
	})
}

func (t *translation) replace(text string) string {
	if t.replacer == nil {
		t.replacer = strings.NewReplacer(t.pairs...)
	}
	return t.replacer.Replace(text)
}

// translationOf returns the translation of a checkpoint into this run, without the identities of its objects.
func (s *session) translationOf(c recording.Checkpoint, hashes map[string]string) *translation {
	t := &translation{shift: s.Clock.Since(c.At).Truncate(time.Second)}
	t.fixed, _ = json.Marshal(s.params) // they were decoded from JSON
	var other memory
	_ = json.Unmarshal(c.Move.Memory, &other) // remember reports the error
	t.add(other.Address, s.endpoint.address)
	t.add(c.Namespace, s.Namespace)
	for from, to := range hashes {
		t.add(from, to)
	}
	return t
}

// restoreOrder lists the kinds that own others, each before those that it can own. "" stands for all
// other kinds.
var restoreOrder = []string{KindRollout, KindDeployment, KindStatefulSet, kindExperiment, kindAnalysisRun, "", kindPod}

func restoreRank(o recording.Object) int {
	isItsKind := func(kind string) bool { return kind != "" && resourceOf(kind) == o.Resource }
	rank := slices.IndexFunc(restoreOrder, isItsKind)
	if rank < 0 {
		return slices.Index(restoreOrder, "")
	}
	return rank
}

// renamePods gives the pods of ReplicaSets names that no pod has had, because kwok can delete a pod by its name a
// second after it is gone. A suffix keeps the order of the names, in which the controller restarts pods.
func (t *translation) renamePods(saved []recording.Object, suffix string) {
	isReplicaSet := func(owner metav1.OwnerReference) bool { return owner.Kind == kindReplicaSet }
	for _, o := range saved {
		if slices.ContainsFunc(metadataOf(o).OwnerReferences, isReplicaSet) {
			t.add(`"`+o.Name+`"`, `"`+o.Name+suffix+`"`)
		}
	}
}

// addIdentities gives each saved object the UID of the live one with its name. The remaining objects get new UIDs,
// because other runs on the cluster may restore the same checkpoint. saved is sorted by restoreRank, since a name
// can hold its owner's UID.
func (t *translation) addIdentities(saved, live []recording.Object) {
	for _, o := range saved {
		name := strings.Trim(t.replace(`"`+o.Name+`"`), `"`)
		twin, _ := lists.Find(live, func(l recording.Object) bool { return l.Resource == o.Resource && l.Name == name })
		t.add(string(metadataOf(o).UID), string(cmp.Or(metadataOf(twin).UID, uuid.NewUUID())))
	}
}

func metadataOf(o recording.Object) metav1.ObjectMeta {
	var meta metav1.PartialObjectMetadata
	_ = json.Unmarshal(o.Body, &meta) // without a body, it has none
	return meta.ObjectMeta
}
