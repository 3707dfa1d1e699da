package toolchain

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestOverlay(t *testing.T) {
	edit := SourcePatch{File: "a.go", Old: `"0.0.0.0"`, New: `"127.0.0.1"`, Reason: "binds loopback"}
	for name, c := range map[string]struct{ source, want, err string }{
		"edits the one place":                {source: `x = "0.0.0.0"`, want: `x = "127.0.0.1"`},
		"leaves what is as wanted":           {source: `x = "127.0.0.1"`},
		"refuses a source with neither text": {source: `x = ":80"`, err: "binds loopback"},
		"refuses two places":                 {source: `x, y = "0.0.0.0", "0.0.0.0"`, err: "once"},
		"refuses a missing file":             {err: "a.go is missing"},
	} {
		t.Run(name, func(t *testing.T) {
			root, work := t.TempDir(), t.TempDir()
			if c.source != "" {
				if err := os.WriteFile(filepath.Join(root, "a.go"), []byte(c.source), 0o644); err != nil {
					t.Fatal(err)
				}
			}
			comp := compilation{component: Component{Name: "widget", Edits: []SourcePatch{edit}}, version: "v1.0.0"}
			flags, err := comp.overlayFlags(root, work)
			if c.err != "" {
				if err == nil || !strings.Contains(err.Error(), c.err) {
					t.Fatalf("got %v, want an error with %q", err, c.err)
				}
				return
			}
			if err != nil {
				t.Fatal(err)
			}
			if c.want == "" {
				if flags != nil {
					t.Fatalf("an overlay %s where none is needed", flags)
				}
				return
			}
			got, err := os.ReadFile(filepath.Join(work, "edit0.go"))
			if err != nil || string(got) != c.want {
				t.Fatalf("got %q, %v; want %q", got, err, c.want)
			}
		})
	}
}

// Pods run unpatched binaries, so each version must be available with and without edits, from both
// a module and a directory.
func TestSkipEditsUsesSeparateCacheEntry(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	c := widget()
	c.Edits = []SourcePatch{{File: "cmd/widget/main.go", Old: "println(gear", New: "println(\"edited\", gear", Reason: "says so"}}
	b.builder.Components = []Component{c}
	dir := t.TempDir()
	writeFiles(t, dir, widgetFiles("1.24"))
	for name, req := range map[string]Request{"module": {Component: "widget"},
		"directory": {Component: "widget", SourceDir: dir, Version: "v1.0.0"}} {
		keys := map[string]bool{}
		for _, unedited := range []bool{false, true, false} {
			req.SkipEdits = unedited
			a := b.build(req)
			keys[a.CacheKey] = true
			path, _ := a.BinaryPath("widgetd")
			if out := run(t, path); strings.HasPrefix(out, "edited ") == unedited || len(a.Origin.Edits) == 0 != unedited {
				t.Errorf("%s, unedited %t: the binary says %q, its origin %+v", name, unedited, out, a.Origin)
			}
		}
		if len(keys) != 2 {
			t.Errorf("%s: keys %v", name, keys)
		}
	}
}
