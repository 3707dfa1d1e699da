package upgradeidle

import (
	"encoding/json"
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/util/tree"
)

// storedSpecs returns the recorded spec of each Rollout by "namespace/name".
func (s *upgradeScript) storedSpecs() map[string]map[string]any {
	out := map[string]map[string]any{}
	for _, o := range s.st.Recorder.Objects(rolloutResource, "") {
		var body map[string]any
		if json.Unmarshal(o.Body, &body) == nil {
			out[o.Namespace+"/"+o.Name] = tree.MapAt(body, "spec")
		}
	}
	return out
}

// logPrunedFields records the spec fields that disappeared when the CRDs changed. A pruned field is
// hidden from every reader, and the next write removes it permanently.
func (s *upgradeScript) logPrunedFields(l upgrade, before map[string]map[string]any) {
	after := s.storedSpecs()
	for _, m := range s.members {
		for _, path := range missingPaths("spec", before[m.Key()], after[m.Key()]) {
			s.st.Recorder.LogLineRecorder(logLost)(fmt.Sprintf("%s (%s): %s, with the CRDs of %s", m.Key(), m.Location, path, l.to))
		}
	}
}

// missingPaths returns the paths that exist in before but not in after.
func missingPaths(path string, before, after any) (out []string) {
	switch was := before.(type) {
	case map[string]any:
		is, ok := after.(map[string]any)
		if !ok {
			return []string{path}
		}
		for name, value := range was {
			if now, there := is[name]; there {
				out = append(out, missingPaths(path+"."+name, value, now)...)
			} else {
				out = append(out, path+"."+name)
			}
		}
		slices.Sort(out)
	case []any:
		is, ok := after.([]any)
		if !ok || len(is) != len(was) {
			return []string{path}
		}
		for i := range was {
			out = append(out, missingPaths(fmt.Sprintf("%s[%d]", path, i), was[i], is[i])...)
		}
	}
	return out
}
