// Package mergepatch applies JSON merge patches (RFC 7386) to decoded objects.
package mergepatch

import "maps"

// Apply returns target with the patch applied: objects are merged, null removes a key, and all other
// values replace the old one. It modifies neither argument.
func Apply(target, patch map[string]any) map[string]any {
	out := make(map[string]any, len(target)+len(patch))
	maps.Copy(out, target)
	for key, value := range patch {
		switch value := value.(type) {
		case nil:
			delete(out, key)
		case map[string]any:
			old, _ := out[key].(map[string]any)
			out[key] = Apply(old, value)
		default:
			out[key] = value
		}
	}
	return out
}
