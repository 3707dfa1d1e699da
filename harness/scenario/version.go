package scenario

import (
	"cmp"
	"regexp"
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

// Latest is the version query for a component's newest release.
const Latest = "latest"

var versionQuery = regexp.MustCompile(`^(?:` + Latest + `|(v\d+\.\d+)\.x)$`)

// IsVersionQuery reports whether v is Latest, or the newest patch of a minor version, such as "v1.9.x".
// A plan replaces each query with a release, so scenarios never see one.
func IsVersionQuery(v string) bool { return versionQuery.MatchString(v) }

// QueriedLine returns the minor version that a query is limited to, such as "v1.9", or "" for Latest.
func QueriedLine(query string) string { return versionQuery.ReplaceAllString(query, "$1") }

// VersionHolder is implemented by parameters that name versions of a component.
type VersionHolder interface {
	// VersionFields returns the fields that may hold a version query.
	VersionFields() (component string, fields []*string)
}
