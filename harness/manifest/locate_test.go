package manifest_test

import (
	"os"
	"testing"

	"reckon.dev/reckon/harness/manifest"
)

func TestAFleetLiesBesideItsDrill(t *testing.T) {
	t.Chdir(t.TempDir())
	for _, dir := range []string{"drills/both", "both", "here"} {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct{ dir, path, want string }{
		"beside the drill":                 {"drills", "./both", "drills/both"},
		"in the working directory alone":   {"drills", "./here", "./here"},
		"nowhere":                          {"drills", "gone", "drills/gone"},
		"of a drill in that directory":     {".", "./both", "./both"},
		"of a flag":                        {"", "both", "both"},
		"standard input":                   {"drills", "-", "-"},
		"from the root of the file system": {"drills", "/both", "/both"},
		"a generated one":                  {"drills", "", ""},
	} {
		if got := manifest.ResolveDrillPath(c.dir, c.path); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}
