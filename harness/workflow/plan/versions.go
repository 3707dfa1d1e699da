package plan

import "reckon.dev/reckon/harness/scenario"

// ModelVersions returns the release to predict for each component. A source directory maps to the
// release that it is based on.
func ModelVersions(versions map[string]string) map[string]string {
	out := map[string]string{}
	for component, v := range versions {
		out[component] = scenario.ModelVersion(v)
	}
	return out
}
