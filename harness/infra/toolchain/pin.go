package toolchain

import (
	"bytes"
	"cmp"
	"embed"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"

	"golang.org/x/mod/modfile"
)

// pins holds the go.mod and go.sum for the default version of each component. The file names end in
// .pin, because embed rejects a directory that contains a go.mod.
//
//go:embed pins
var pins embed.FS

// pin is the go.mod and go.sum of a small wrapper module that requires a component and pins all its
// dependencies. kwok, CoreDNS and Prometheus are not under test, so their committed pins use
// Kubernetes' versions of shared modules, which are then compiled only once.
type pin struct{ mod, sum []byte }

// committedPin returns the embedded go.mod and go.sum for a component's default version.
func committedPin(name string) (pin, error) {
	return readPin(pins, path.Join("pins", name, "go.mod.pin"), path.Join("pins", name, "go.sum.pin"))
}

// readPin reads a go.mod and a go.sum from the named files.
func readPin(files fs.FS, modFile, sumFile string) (pin, error) {
	mod, err := fs.ReadFile(files, modFile)
	if err != nil {
		return pin{}, err
	}
	sum, err := fs.ReadFile(files, sumFile)
	return pin{mod: mod, sum: sum}, err
}

// write writes go.mod and go.sum to dir.
func (p pin) write(dir string) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	if err := os.WriteFile(filepath.Join(dir, "go.mod"), p.mod, 0o644); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(dir, "go.sum"), p.sum, 0o644)
}

// requiredVersion returns the version at which go.mod requires a module, or "" if it does not.
func (p pin) requiredVersion(module string) string {
	mod, err := modfile.ParseLax("go.mod", p.mod, nil)
	if err != nil {
		return ""
	}
	for _, r := range mod.Require {
		if r.Mod.Path == module {
			return r.Mod.Version
		}
	}
	return ""
}

// moduleSum returns a module's checksum ("h1:...") from go.sum, or "" if it is not listed.
func (p pin) moduleSum(module, version string) string {
	want := module + " " + version + " "
	for line := range bytes.Lines(p.sum) {
		if rest, ok := bytes.CutPrefix(line, []byte(want)); ok {
			return string(bytes.TrimSpace(rest))
		}
	}
	return ""
}

// buildModule returns the go.mod of a wrapper module for compiling a component. source is the
// component's own go.mod. It copies the directives that apply only in the main module (replace,
// exclude, godebug) and the go line, which sets the GODEBUG defaults.
func buildModule(name, module, version string, source []byte) ([]byte, error) {
	from, err := modfile.Parse(module+"@"+version+"/go.mod", source, nil)
	if err != nil {
		return nil, err
	}
	to := new(modfile.File)
	steps := []error{to.AddModuleStmt("reckon.build/" + name)}
	if from.Go != nil {
		steps = append(steps, to.AddGoStmt(from.Go.Version))
	}
	for _, g := range from.Godebug {
		steps = append(steps, to.AddGodebug(g.Key, g.Value))
	}
	steps = append(steps, to.AddRequire(module, version))
	for _, x := range from.Exclude {
		steps = append(steps, to.AddExclude(x.Mod.Path, x.Mod.Version))
	}
	for _, r := range from.Replace {
		if n, ok := replacement(r, version); ok {
			steps = append(steps, to.AddReplace(r.Old.Path, r.Old.Version, n.path, n.version))
		}
	}
	if err := cmp.Or(steps...); err != nil {
		return nil, fmt.Errorf("preparing the Go module that builds %s@%s: %w", module, version, err)
	}
	to.Cleanup()
	return to.Format()
}

type target struct{ path, version string }

// replacement rewrites a replace directive for use outside its module. Kubernetes replaces its
// libraries with staging directories that its archive omits, so these map to the published modules
// (v1.37.2 to v0.37.2). Other directory replacements are dropped, and the required version is used.
func replacement(r *modfile.Replace, version string) (target, bool) {
	if r.New.Version != "" {
		return target{r.New.Path, r.New.Version}, true
	}
	rest, v1 := strings.CutPrefix(version, "v1.")
	if lib, ok := strings.CutPrefix(r.New.Path, "./staging/src/"); ok && v1 && lib == r.Old.Path {
		return target{lib, "v0." + rest}, true
	}
	return target{}, false
}
