// Package backports decides which releases have a change.
package backports

import (
	"strings"

	"golang.org/x/mod/semver"
)

// Contain reports whether a version has a change. releases holds the first release with the change in each
// minor version that received it, oldest first. All later minor versions have it. The "v" is optional.
func Contain(releases []string, version string) bool {
	version = "v" + strings.TrimPrefix(version, "v")
	for i, release := range releases {
		release = "v" + strings.TrimPrefix(release, "v")
		isSameMinor := semver.MajorMinor(version) == semver.MajorMinor(release)
		if semver.Compare(version, release) >= 0 && (isSameMinor || i == len(releases)-1) {
			return true
		}
	}
	return false
}
