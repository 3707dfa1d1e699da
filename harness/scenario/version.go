package scenario

import (
	"cmp"
	"strings"

	"golang.org/x/mod/semver"
)

// SplitVersion splits "directory@base" into its parts. For a plain version, dir is empty.
func SplitVersion(v string) (dir, version string) {
	if !strings.HasPrefix(v, ".") && !strings.Contains(v, "/") {
		return "", v
	}
	dir, version, _ = strings.Cut(v, "@")
	return dir, version
}

// ModelVersion returns the release to use for predictions: v itself, or the base release of a
// "directory@base" build.
func ModelVersion(v string) string {
	dir, version := SplitVersion(v)
	return cmp.Or(version, dir)
}

// CheckRelease returns a FieldError unless version is a semantic version or "directory@version".
func CheckRelease(field, version string) error {
	if semver.IsValid(ModelVersion(version)) {
		return nil
	}
	return NewFieldError(field, "invalid version %q, expected a release such as v1.9.2, or DIRECTORY@v1.9.2", version)
}

// RolloutsUpgradePath lists the Argo Rollouts versions that an upgrade installs, in the form of
// Definition.Releases. If from equals to, as in a restart, the version is listed once.
func RolloutsUpgradePath(from, to string) map[string][]string {
	releases := []string{from}
	if to != from {
		releases = append(releases, to)
	}
	return map[string][]string{ArgoRollouts: releases}
}

// IsNewerRelease reports whether version a is a later release than version b.
func IsNewerRelease(a, b string) bool {
	return semver.Compare(ModelVersion(a), ModelVersion(b)) > 0
}
