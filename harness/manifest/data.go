package manifest

import (
	"encoding/base64"
	"strings"
)

// keyValueKinds are the kinds whose text is kept for Object.Data, although only their metadata is parsed.
var keyValueKinds = []string{"ConfigMap", "Secret"}

// Data returns the entries of a ConfigMap or a Secret. It returns false if they are encrypted with
// SOPS or malformed.
func (o Object) Data() (map[string]string, bool) {
	content := o.Object
	if content["data"] == nil && content["stringData"] == nil && o.unparsed != nil {
		whole, _, err := decode(*o.unparsed)
		if err != nil {
			return nil, false
		}
		content, _ = whole.(map[string]any)
	}
	out := map[string]string{}
	for _, field := range []string{"data", "stringData"} {
		for key, value := range MapAt(content, field) {
			text, ok := value.(string)
			if !ok && value != nil || strings.HasPrefix(text, "ENC[") {
				return nil, false
			}
			if field == "data" && o.GetKind() == "Secret" {
				decoded, err := base64.StdEncoding.DecodeString(text)
				if err != nil {
					return nil, false
				}
				text = string(decoded)
			}
			out[key] = text
		}
	}
	return out, true
}
