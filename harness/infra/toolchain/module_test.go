package toolchain

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Istio's tags have no "v", so a module proxy serves them only as pseudo-versions.
func TestAReleaseIsCompiledFromThePseudoVersionOfItsTag(t *testing.T) {
	t.Parallel()
	b := newFixture(t)
	b.builder.Components[0].Release = &ReleaseLocation{ModuleVersionQuery: "{number}"}
	b.builder.Components[0].Oldest = ""
	const pseudo = "v0.0.0-20260102030405-abcdefabcdef"
	b.publish(pseudo, widgetFiles("1.24"))
	writeFiles(t, b.proxy, map[string]string{widgetModule + "/@v/1.29.5.info": `{"Version": "` + pseudo + `"}`})

	check := func(version string) Artifact {
		t.Helper()
		a := b.build(Request{Component: "widget", Version: version})
		wantManifests(t, a)
		if program, err := a.BinaryPath("widgetd"); err != nil || !strings.HasPrefix(run(t, program), version+" ") {
			t.Errorf("the program does not report %s: %v", version, err)
		}
		return a
	}
	if err := os.RemoveAll(filepath.Dir(check("v1.29.5").AssetsDir)); err != nil {
		t.Fatal(err)
	}
	check("v1.29.5") // from the cached go.mod
	check(pseudo)
	if _, err := b.builder.Build(t.Context(), Request{Component: "widget", Version: "v1.29.6"}); !errors.Is(err, ErrVersionUnavailable) {
		t.Errorf("an unknown tag: %v", err)
	}
}
