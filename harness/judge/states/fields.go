package states

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/tree"
)

const (
	// anyTime replaces a time, unless it is a deadline that lies hours ahead.
	anyTime      = "TIME"
	anyNamespace = "NAMESPACE"
)

// FieldsOf returns the compared fields of an object. The caller must not modify them.
func (r *Replay) FieldsOf(o *Object) Fields {
	if o.fields != nil {
		return o.fields
	}
	var body map[string]any
	decoder := json.NewDecoder(bytes.NewReader(o.Body))
	decoder.UseNumber()
	_ = decoder.Decode(&body) // the recording's reader has checked the syntax
	delete(body, "kind")
	o.fields = Fields{}
	flattener{r, o}.addMap("", "", body)
	return o.fields
}

// A flattener adds the values of a decoded object to its fields. Its methods take the path of a value,
// and that path without the keys of list items.
type flattener struct {
	*Replay
	object *Object
}

func (f flattener) add(path, pattern string, value any) {
	if value == nil || f.scope.ignores(f.object.Resource, pattern) {
		return
	}
	switch value := value.(type) {
	case map[string]any:
		f.addMap(path+".", pattern+".", value)
	case []any:
		f.addList(path, pattern, value)
	default:
		if text := f.format(pattern, fmt.Sprint(value)); text != "" {
			f.object.fields[path] = text
		}
	}
}

func (f flattener) addMap(path, pattern string, members map[string]any) {
	for key, value := range members {
		f.add(path+f.Normalize(key), pattern+key, value)
	}
}

// addList names the items by their keys, so that an added item does not change the fields of the
// others. The order of the keys is a field of its own.
func (f flattener) addList(path, pattern string, items []any) {
	var keys []string
	hasKeys := false
	for i, item := range items {
		key := f.Normalize(keyOf(item))
		if key == "" || slices.Contains(keys, key) {
			key = strconv.Itoa(i)
		} else {
			hasKeys = true
		}
		keys = append(keys, key)
		f.add(path+"["+key+"]", pattern+"[]", item)
	}
	if hasKeys && len(keys) > 1 && !isUnordered(pattern) {
		f.object.fields[path] = strings.Join(keys, ", ")
	}
}

// keyOf returns what identifies an item of a list, or "".
func keyOf(item any) string {
	members, _ := item.(map[string]any)
	return cmp.Or(tree.StringAt(members, "name"), tree.StringAt(members, "type"), tree.StringAt(members, "service"),
		tree.StringAt(members, "destination", "subset"), tree.StringAt(members, "destination", "host"))
}

// Whether a Deployment goes on to report the progress of its new ReplicaSet depends on the order of two writes.
var (
	newReplicaSet       = regexp.MustCompile(`^(Created|Found) new replica set (.*)`)
	newReplicaSetReason = regexp.MustCompile(`^(NewReplicaSetCreated|FoundNewReplicaSet)$`)
)

// format returns the compared form of a value.
func (f flattener) format(pattern, value string) string {
	switch pattern {
	case "status.observedGeneration":
		if value == strconv.Itoa(f.object.view.Metadata.Generation) {
			return "current"
		}
		return "outdated"
	case "status.workloadObservedGeneration", "metadata.annotations.rollout.argoproj.io/workload-generation":
		return "set" // they count the writes to another object
	}
	if f.object.Resource == recording.ResourceDeployments && strings.HasPrefix(pattern, "status.conditions") {
		value = newReplicaSet.ReplaceAllString(value, "ReplicaSet $2 is progressing.")
		value = newReplicaSetReason.ReplaceAllString(value, "ReplicaSetUpdated")
	}
	if at, err := time.Parse(time.RFC3339, value); err == nil {
		if left := at.Sub(f.object.receivedAt).Round(time.Hour); left > 0 {
			return fmt.Sprintf("in %.0f h", left.Hours())
		}
	}
	return f.Normalize(value)
}
