// Package known holds what the tables of known changes of all gates have in common, and the form of the ids by which
// users accept a change.
package known

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"golang.org/x/mod/semver"
)

// A Row describes a change in a component. Each gate adds the patterns that recognize it.
type Row struct {
	ID      string `json:"id"`
	Summary string `json:"summary"`
	// Releases holds the first release with the change in each minor version that received it, oldest first. All
	// later minor versions have it. The "v" is optional.
	Releases []string `json:"releases"`
	// Reference is the URL of the upstream pull request, issue or release note, if there is one.
	Reference string `json:"-"`
	// Restore names the settings that bring the earlier behavior back.
	Restore string `json:"restore"`
}

// IsIn reports whether a version has the change. A pre-release counts as its release.
func (r Row) IsIn(version string) bool {
	version = "v" + strings.TrimPrefix(version, "v")
	version = strings.TrimSuffix(version, semver.Prerelease(version))
	for i, release := range r.Releases {
		release = "v" + strings.TrimPrefix(release, "v")
		isSameMinor := semver.MajorMinor(version) == semver.MajorMinor(release)
		if semver.Compare(version, release) >= 0 && (isSameMinor || i == len(r.Releases)-1) {
			return true
		}
	}
	return false
}

// ReleaseList returns the releases as one text.
func (r Row) ReleaseList() string { return strings.Join(r.Releases, ", ") }

// NewID returns a prefix and a hash of the parts. The parts are all that an acceptance of the id covers.
func NewID(prefix string, parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return fmt.Sprintf("%s-%x", prefix, sum[:3])
}
