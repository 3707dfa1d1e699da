package plan

import "reckon.dev/reckon/harness/scenario"

// SplitVersion takes apart "directory@base"; a plain version has no directory.
func SplitVersion(v string) (dir, version string) { return scenario.SplitVersion(v) }

// ModelVersions are the versions that models are asked for: those of releases,
// and of a directory the release that it is said to be based on.
func ModelVersions(versions map[string]string) map[string]string {
	out := map[string]string{}
	for component, v := range versions {
		out[component] = scenario.ModelVersion(v)
	}
	return out
}
