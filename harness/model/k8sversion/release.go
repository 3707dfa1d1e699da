// Package k8sversion says which releases of Kubernetes were read for the models of its own
// controllers, and which group of releases with the same behaviour a version is in.
//
// To add a release, compare it with the nearest one in read, function by function:
// pkg/controller/{deployment,replicaset,statefulset,history,disruption,podautoscaler},
// pkg/controller/controller_utils.go, pkg/registry/core/pod/storage/eviction.go,
// pkg/registry/apps/statefulset/strategy.go, pkg/api/v1/pod/util.go, and in
// pkg/features/kube_features.go the defaults of the gates that rules name. Where no answer
// of a model changes, one entry is all it takes. Where one does, that model gets a group
// that begins with the release.
package k8sversion

import (
	"strings"

	"golang.org/x/mod/semver"
)

// read lists the releases whose sources were read, or compared with one that was.
var read = map[string]bool{
	"v1.29.4": true, "v1.29.6": true,
	"v1.30.3": true, "v1.30.4": true, "v1.30.14": true,
	"v1.31.0": true, "v1.31.4": true, "v1.31.14": true,
	"v1.32.2": true, "v1.32.3": true, "v1.32.13": true,
	"v1.33.2": true, "v1.33.4": true, "v1.33.6": true, "v1.33.13": true,
	"v1.34.0": true, "v1.34.1": true, "v1.34.2": true, "v1.34.3": true, "v1.34.4": true, "v1.34.5": true,
	"v1.35.0": true, "v1.35.4": true,
	"v1.36.0": true, "v1.36.1": true, "v1.36.3": true,
	"v1.37.0": true, "v1.37.2": true,
	"v1.38.0-rc.0": true,
}

// Unconfirmed is the note on every prediction for which IsConfirmed is false.
const Unconfirmed = "the rules for Kubernetes 1.38 come from the source of v1.38.0-rc.0 and are not yet confirmed by a run"

// IsConfirmed reports whether real runs have confirmed the rules that a version gets.
func IsConfirmed(version string) bool {
	group, _ := Find(version, "v1.38.0")
	return group == 0
}

// Find says in which group a version such as "v1.37.2" is, and whether it was read. The
// groups after the first begin with these releases, the oldest first; a release candidate
// is in the group of its release. What is no version, such as a directory, is in the last.
func Find(version string, begins ...string) (group int, known bool) {
	v := "v" + strings.TrimPrefix(version, "v")
	if !semver.IsValid(v) {
		return len(begins), false
	}
	release, _, _ := strings.Cut(semver.Canonical(v), "-")
	for group < len(begins) && semver.Compare(release, begins[group]) >= 0 {
		group++
	}
	return group, read[v]
}
