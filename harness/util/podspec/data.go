package podspec

import (
	"encoding/base64"
	"strings"

	"reckon.dev/reckon/harness/util/tree"
)

// An Entry is the value of a key in a ConfigMap or Secret.
type Entry struct {
	// Value is what a pod gets. For an entry that is not readable, it is the text as it is written.
	Value string
	// IsReadable is unset for a value that is encrypted with SOPS or malformed.
	IsReadable bool
	// IsBinary is set for a key in binaryData, which a pod can mount but not use as a variable.
	IsBinary bool
}

// Data returns the decoded entries of a ConfigMap or Secret. stringData overrides data, as on the API server.
func Data(kind string, object map[string]any) map[string]Entry {
	out := map[string]Entry{}
	for _, field := range []string{"binaryData", "data", "stringData"} {
		for key, value := range tree.MapAt(object, field) {
			text, isText := value.(string)
			entry := Entry{Value: text, IsBinary: field == "binaryData"}
			entry.IsReadable = (isText || value == nil) && !IsEncrypted(text)
			if entry.IsBinary || field == "data" && kind == KindSecret {
				if decoded, err := base64.StdEncoding.DecodeString(text); err == nil {
					entry.Value = string(decoded)
				} else {
					entry.IsReadable = false
				}
			}
			out[key] = entry
		}
	}
	return out
}

// IsEncrypted reports whether SOPS has encrypted a value.
func IsEncrypted(value string) bool { return strings.HasPrefix(value, "ENC[") }
