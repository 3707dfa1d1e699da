package recording

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/podstop"
)

// ParamsWithoutNotes returns scenario parameters without the notes on the user's manifest. Use it to
// compare parameters: the notes are text for people, and their wording differs between releases.
func ParamsWithoutNotes(params json.RawMessage) json.RawMessage {
	params = withoutPreStopNotes(params)
	var fields, subject map[string]json.RawMessage
	if json.Unmarshal(params, &fields) != nil || json.Unmarshal(fields["subject"], &subject) != nil {
		return params
	}
	delete(subject, "notes")
	delete(subject, "replaced")
	fields["subject"], _ = json.Marshal(subject) // valid JSON always encodes
	out, _ := json.Marshal(fields)
	return out
}

// withoutPreStopNotes removes podstop.PreStopAnnotation and its substitution, which earlier releases did
// not add. They only restate a pod's lifecycle hook, and that is still compared.
func withoutPreStopNotes(params json.RawMessage) json.RawMessage {
	if !bytes.Contains(params, []byte(`"lifecycle"`)) {
		return params
	}
	decoder := json.NewDecoder(bytes.NewReader(params))
	decoder.UseNumber()
	var tree any
	if decoder.Decode(&tree) != nil {
		return params
	}
	out, _ := json.Marshal(prunePreStopNotes(tree)) // valid JSON always encodes
	return out
}

func prunePreStopNotes(value any) any {
	switch value := value.(type) {
	case []any:
		for i := range value {
			value[i] = prunePreStopNotes(value[i])
		}
		return slices.DeleteFunc(value, func(item any) bool {
			substitution, _ := item.(map[string]any)
			field, _ := substitution["field"].(string)
			return strings.HasSuffix(field, "["+podstop.PreStopAnnotation+"]")
		})
	case map[string]any:
		delete(value, podstop.PreStopAnnotation)
		for key := range value {
			value[key] = prunePreStopNotes(value[key])
			if inner, ok := value[key].(map[string]any); ok && len(inner) == 0 && (key == "annotations" || key == "metadata") {
				delete(value, key)
			}
		}
	}
	return value
}
