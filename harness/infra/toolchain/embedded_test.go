package toolchain

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
)

// checkout is this module's directory.
const checkout = "../../.."

// Images must be compiled with the same dependency versions that Reckon's tests use.
func TestEmbeddedPinMatchesGoMod(t *testing.T) {
	t.Parallel()
	raw, err := os.ReadFile(filepath.Join(checkout, "go.mod"))
	if err != nil {
		t.Fatal(err)
	}
	ours, err := modfile.Parse("go.mod", raw, nil)
	if err != nil {
		t.Fatal(err)
	}
	versions := map[string]string{}
	for _, r := range ours.Require {
		versions[r.Mod.Path] = r.Mod.Version
	}
	for _, c := range Catalogue() {
		if c.Sources == nil {
			continue
		}
		p, err := committedPin(c.Pin)
		if err != nil {
			t.Fatal(err)
		}
		f, err := modfile.Parse("go.mod.pin", p.mod, nil)
		if err != nil {
			t.Fatal(err)
		}
		if f.Module.Mod.Path != c.Module || f.Go.Version != ours.Go.Version {
			t.Errorf("%s: module %s of Go %s, want %s of %s", c.Name, f.Module.Mod.Path, f.Go.Version, c.Module, ours.Go.Version)
		}
		for _, r := range f.Require {
			if v := versions[r.Mod.Path]; v != r.Mod.Version && (v != "" || !r.Indirect) {
				t.Errorf("%s: the pin has %v, reckon has %q", c.Name, r.Mod, v)
			}
		}
	}
}

// TestEmbeddedSourcesAreComplete resolves each program's imports using only the embedded sources.
func TestEmbeddedSourcesAreComplete(t *testing.T) {
	t.Parallel()
	for _, c := range Catalogue() {
		if c.Sources == nil {
			continue
		}
		dir := t.TempDir()
		p, err := committedPin(c.Pin)
		if err != nil {
			t.Fatal(err)
		}
		if err := p.write(dir); err != nil {
			t.Fatal(err)
		}
		if err := os.CopyFS(dir, c.Sources); err != nil {
			t.Fatal(err)
		}
		sameAsInTheRepository(t, c)
		cmd := exec.CommandContext(t.Context(), "go", append([]string{"build", "-mod=readonly", "-o", os.DevNull}, c.packages()...)...)
		// Use the same environment as component builds, to reuse the build cache.
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "GOWORK=off", "CGO_ENABLED=0")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Errorf("%s: %v\n%s", c.Name, err, out)
		}
	}
}

// sameAsInTheRepository checks that embedded packages have all of the repository's files. A missing
// file would otherwise go unnoticed until something needs it.
func sameAsInTheRepository(t *testing.T, c Component) {
	t.Helper()
	err := fs.WalkDir(c.Sources, ".", func(name string, d fs.DirEntry, err error) error {
		if err != nil || !d.IsDir() || !strings.HasPrefix(name, "infra/traffic") {
			return err
		}
		files, err := filepath.Glob(filepath.Join(checkout, "harness", filepath.FromSlash(name), "*.go"))
		if err != nil {
			return err
		}
		for _, file := range files {
			if strings.HasSuffix(file, "_test.go") {
				continue
			}
			want, err := os.ReadFile(file)
			if err != nil {
				return err
			}
			got, err := fs.ReadFile(c.Sources, path.Join(name, filepath.Base(file)))
			if err != nil {
				t.Errorf("%s is not carried: %v", file, err)
			} else if !bytes.Equal(got, want) {
				t.Errorf("%s is carried otherwise", file)
			}
		}
		return nil
	})
	if err != nil {
		t.Error(err)
	}
}
