package recording

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/util/redact"
)

// ParamsWithoutNotes returns scenario parameters without the notes on the user's manifest. Use it to
// compare parameters: the notes are text for people, and their wording differs between releases.
func ParamsWithoutNotes(params json.RawMessage) json.RawMessage {
	params = withoutLaterAdditions(params)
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

// withoutLaterAdditions removes what earlier releases did differently for the same manifests. They did not add
// podstop.PreStopAnnotation, which only restates a pod's lifecycle hook, and they did not redact request headers.
func withoutLaterAdditions(params json.RawMessage) json.RawMessage {
	if !bytes.Contains(params, []byte(`"lifecycle"`)) && !bytes.Contains(params, []byte("eader")) {
		return params
	}
	decoder := json.NewDecoder(bytes.NewReader(params))
	decoder.UseNumber()
	var tree any
	if decoder.Decode(&tree) != nil {
		return params
	}
	redact.Requests(tree)
	out, _ := json.Marshal(pruneNotes(tree)) // valid JSON always encodes
	return out
}

func pruneNotes(value any) any {
	switch value := value.(type) {
	case []any:
		for i := range value {
			value[i] = pruneNotes(value[i])
		}
		return slices.DeleteFunc(value, func(item any) bool {
			substitution, _ := item.(map[string]any)
			field, _ := substitution["field"].(string)
			return strings.HasSuffix(field, "["+podstop.PreStopAnnotation+"]") || redact.IsHeaderField(field)
		})
	case map[string]any:
		delete(value, podstop.PreStopAnnotation)
		delete(value, "headersFrom")
		for key := range value {
			value[key] = pruneNotes(value[key])
			if inner, ok := value[key].(map[string]any); ok && len(inner) == 0 && (key == "annotations" || key == "metadata") {
				delete(value, key)
			}
		}
	}
	return value
}
