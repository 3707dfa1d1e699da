package cli

import (
	"testing"

	"golang.org/x/mod/semver"
)

func TestDescribedVersionMatchesGo(t *testing.T) {
	t.Parallel()
	const at = "1782302400" // 2026-06-24 12:00:00 UTC
	for name, c := range map[string]struct{ revision, revisionTime, want string }{
		"no tag":              {"71ec8ba4f5a1", at, "v0.0.0-20260624120000-71ec8ba4f5a1"},
		"edited":              {"71ec8ba4f5a1-dirty", at, "v0.0.0-20260624120000-71ec8ba4f5a1+dirty"},
		"the tag itself":      {"v1.2.3-0-g71ec8ba4f5a1", at, "v1.2.3"},
		"after a tag":         {"v1.2.3-14-g71ec8ba4f5a1", at, "v1.2.4-0.20260624120000-71ec8ba4f5a1"},
		"after a candidate":   {"v1.3.0-rc.1-2-g71ec8ba4f5a1-dirty", at, "v1.3.0-rc.1.0.20260624120000-71ec8ba4f5a1+dirty"},
		"a tag of no version": {"very-good-0-g71ec8ba4f5a1", at, "v0.0.0-20260624120000-71ec8ba4f5a1"},
		"no repository":       {"", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if got := describedVersion(c.revision, c.revisionTime); got != c.want {
				t.Errorf("%q, want %q", got, c.want)
			}
		})
	}
}

func TestVersionsOrder(t *testing.T) {
	t.Parallel()
	before := unversioned
	for _, revision := range []string{"ffffffffffff", "v0.1.0-0-gaaaaaaaaaaaa", "v0.1.0-1-gbbbbbbbbbbbb", "v0.1.1-rc.1-0-gcccccccccccc"} {
		v := describedVersion(revision, "1782302400")
		if semver.Compare(before, v) >= 0 {
			t.Errorf("%s is not before %s", before, v)
		}
		before = v
	}
}
