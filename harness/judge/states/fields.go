package states

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/tree"
)

const (
	// anyTime replaces a time, unless it is a deadline or the start of a timer that lies hours away.
	anyTime      = "TIME"
	anyNamespace = "NAMESPACE"
)

// FieldsOf returns the compared fields of an object. The caller must not modify them.
func (r *Replay) FieldsOf(o *Object) Fields {
	if o.fields != nil && o.namesVersion == r.namesVersion {
		return o.fields
	}
	var body map[string]any
	decoder := json.NewDecoder(bytes.NewReader(o.Body))
	decoder.UseNumber()
	_ = decoder.Decode(&body) // the recording's reader has checked the syntax
	delete(body, "kind")
	o.fields, o.namesVersion = Fields{}, r.namesVersion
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
	case string:
		text := f.format(path, pattern, value)
		// A CRD without a schema keeps both 10 and "10". A selector with an empty value is not one without the key.
		if isLabel(pattern) && text == "" || !isLabel(pattern) && isOtherType(text) {
			text = strconv.Quote(text)
		}
		if text != "" {
			f.object.fields[path] = text
		}
	case bool:
		if value || !slices.Contains(omittedIfFalse, pattern) {
			f.object.fields[path] = strconv.FormatBool(value)
		}
	default:
		f.object.fields[path] = f.format(path, pattern, fmt.Sprint(value))
	}
}

// omittedIfFalse lists the fields that a user's patch sets to false, and that any later update then drops.
var omittedIfFalse = []string{"spec.paused", "status.abort"}

// isLabel reports whether a field is in a map that has only texts.
func isLabel(pattern string) bool {
	return slices.ContainsFunc([]string{"labels.", "Labels.", "annotations.", "selector."}, func(member string) bool {
		return strings.Contains(pattern, member)
	})
}

// isOtherType reports whether a text reads as a number or a boolean.
func isOtherType(text string) bool {
	return text == "true" || text == "false" || text != "" && strings.Trim(text, "0123456789") == ""
}

// workloadGenerationFields hold the generation of the Deployment that a Rollout refers to. Argo CD shows the
// Rollout as progressing until they are equal.
var workloadGenerationFields = []string{"status.workloadObservedGeneration",
	"metadata.annotations.rollout.argoproj.io/workload-generation"}

// withWorkloadGeneration returns the fields of an object, in which the generation of another is current or outdated.
func (r *Replay) withWorkloadGeneration(o *Object, objects Snapshot) Fields {
	fields, name := r.FieldsOf(o), o.decode().Spec.WorkloadRef.Name
	if name == "" {
		return fields
	}
	fields = maps.Clone(fields)
	deployment := objects[idOf(&recording.Object{Resource: recording.ResourceDeployments, Namespace: o.Namespace,
		Name: name})]
	for _, field := range workloadGenerationFields {
		switch value := strings.Trim(fields[field], `"`); {
		case value == "":
		case deployment == nil || r.scope == Disturbed:
			fields[field] = "set"
		default:
			fields[field] = describeGeneration(value, deployment)
		}
	}
	return fields
}

func describeGeneration(observed string, o *Object) string {
	if observed == strconv.Itoa(o.decode().Metadata.Generation) {
		return "current"
	}
	return "outdated"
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

// Whether a Deployment goes on to report the progress of its new ReplicaSet depends on the order of two writes. So does
// whether a Rollout goes on to report that of new pods.
var (
	newReplicaSet       = regexp.MustCompile(`^(Created|Found) new replica set (.*)`)
	newReplicaSetReason = regexp.MustCompile(`^(NewReplicaSetCreated|FoundNewReplicaSet)$`)
	awaitsPods          = regexp.MustCompile(
		`^(ReplicaSet(Updated|NotAvailable| ".*" is progressing\.)|Rollout does not have minimum availability)$`)
)

// format returns the compared form of a value.
func (f flattener) format(path, pattern, value string) string {
	if pattern == "status.observedGeneration" {
		return describeGeneration(value, f.object)
	}
	if f.object.Resource == recording.ResourceDeployments && strings.HasPrefix(pattern, "status.conditions") {
		value = newReplicaSet.ReplaceAllString(value, "ReplicaSet $2 is progressing.")
		value = newReplicaSetReason.ReplaceAllString(value, "ReplicaSetUpdated")
	}
	if strings.HasPrefix(path, "status.conditions[Progressing]") && f.object.Resource == recording.ResourceRollouts {
		value = awaitsPods.ReplaceAllString(value, "(waits for pods)")
	}
	if len(value) != len("2006-01-02T15:04:05Z") || value[len(value)-1] != 'Z' {
		return f.Normalize(value)
	}
	at, err := time.Parse(time.RFC3339, value)
	switch hours := at.Sub(f.object.receivedAt).Round(time.Hour).Hours(); {
	case err == nil && hours > 0:
		return fmt.Sprintf("in %.0f h", hours)
	case err == nil && hours < 0 && f.scope == Repeatable && startsTimer(path):
		return fmt.Sprintf("%.0f h ago", -hours)
	}
	return f.Normalize(value)
}

// startsTimer reports whether a controller may count from the time in a field. Among the conditions, it does so only
// from the latest progress.
func startsTimer(path string) bool {
	isCondition := strings.HasPrefix(path, "status.conditions")
	return strings.HasPrefix(path, "status.") && !isCondition || path == "status.conditions[Progressing].lastUpdateTime"
}
