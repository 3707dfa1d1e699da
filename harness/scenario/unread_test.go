package scenario

import (
	"strings"
	"testing"
)

func TestUnreadPatchReleasesGetANote(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]string{
		"v1.7.1":     "describes v1.7.2; older releases size a blue-green",
		"v1.7.3":     "describes v1.7.2.",
		"v1.8.0":     "describes v1.8.2.",
		"v1.8.1":     "describes v1.8.2.",
		"v1.9.0-rc1": "describes v1.9.2.",
		"v1.10.99":   "describes v1.10.1.",
		"v1.7.2":     "",
		"v1.8.5":     "",
	} {
		notes := VersionSet{ArgoRollouts: {version}}.CoverageNotes()
		if (len(notes) == 0) != (want == "") || !strings.Contains(strings.Join(notes, "")+".", want) {
			t.Errorf("%s: got %q, want %q", version, notes, want)
		}
	}
}
