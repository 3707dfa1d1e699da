package recording

import "encoding/json"

// ParamsWithoutNotes returns scenario parameters without the notes on the user's manifest. Use it to
// compare parameters: the notes are text for people, and their wording differs between releases.
func ParamsWithoutNotes(params json.RawMessage) json.RawMessage {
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
