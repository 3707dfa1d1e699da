package plan

import "reckon.dev/reckon/harness/scenario"

// SplitVersion splits "directory@base". For a plain version, dir is empty.
func SplitVersion(v string) (dir, version string) { return scenario.SplitVersion(v) }

// ModelVersions returns the release to predict for each component. A source directory maps to the
// release that it is based on.
func ModelVersions(versions map[string]string) map[string]string {
	out := map[string]string{}
	for component, v := range versions {
		out[component] = scenario.ModelVersion(v)
	}
	return out
}
