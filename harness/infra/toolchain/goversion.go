package toolchain

import (
	"context"
	"fmt"
	"go/version"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/mod/modfile"
)

const (
	// oldestGo is the minimum Go version for compiling components. It introduced the tool
	// directive, which the generated go.mod files use.
	oldestGo = "go1.24.0"
	// ownGo is the Go version in Reckon's go.mod. When a component needs a newer toolchain, Reckon
	// requests at least this version, because `make build` has already downloaded it.
	ownGo = "go1.26.0"
)

// requireGo makes c use a Go that can compile the module with the given go.mod. If the installed
// Go is too old, it switches toolchains as far as the user's GOTOOLCHAIN setting allows.
func (c *compilation) requireGo(ctx context.Context, gomod []byte) error {
	need := oldestGo
	if f, err := modfile.ParseLax("go.mod", gomod, nil); err == nil && f.Go != nil {
		need = laterGo(need, "go"+f.Go.Version)
	}
	if c.gocmd.satisfies(need) {
		return nil
	}
	number := strings.TrimPrefix(need, "go")
	c.meter.phase(PhaseResolve)
	var newer *goCommand
	err := c.session.retry(ctx, c.meter, func() (err error) {
		newer, err = c.gocmd.switchTo(ctx, laterGo(need, ownGo))
		return err
	})
	if err == nil && newer.satisfies(need) {
		c.gocmd = newer
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	reason := fmt.Sprintf("compiling it needs Go %s or newer, but %s is installed", number, c.gocmd.release)
	setting := c.gocmd.toolchainSetting(ctx)
	switch canSwitch := allowsSwitch(setting); {
	case err != nil && (canSwitch || strings.HasPrefix(setting, "go1.")):
		reason += fmt.Sprintf(", and switching toolchains failed (%v); install a newer Go", err)
	case canSwitch || setting == "":
		reason += "; install a newer Go"
	default:
		reason += fmt.Sprintf(", and GOTOOLCHAIN=%s forbids a newer toolchain; install a newer Go, "+
			"or set GOTOOLCHAIN=auto so that Go downloads one", setting)
	}
	return &VersionError{Kind: ErrGoTooOld, Component: c.component.Name, Version: c.version, Reason: reason}
}

func laterGo(a, b string) string { return slices.MaxFunc([]string{a, b}, version.Compare) }

// satisfies reports whether g is at least the given release. Development builds always are.
func (g *goCommand) satisfies(release string) bool {
	installed, _, _ := strings.Cut(g.release, " ") // experiments follow the version
	return !version.IsValid(installed) || version.Compare(installed, release) >= 0
}

// userToolchain returns the environment entry that restores the user's GOTOOLCHAIN for one command.
// An empty value makes Go read its configuration files.
func (g *goCommand) userToolchain() []string { return []string{"GOTOOLCHAIN=" + g.toolchain} }

// toolchainSetting returns the user's GOTOOLCHAIN, from the environment or from Go's configuration
// files. It returns "" for a Go before 1.21, which cannot switch toolchains.
func (g *goCommand) toolchainSetting(ctx context.Context) string {
	out, err := g.run(ctx, goRun{dir: "/", args: []string{"env", "GOTOOLCHAIN"}, env: g.userToolchain()})
	if err != nil {
		return g.toolchain
	}
	return strings.TrimSpace(string(out))
}

// allowsSwitch reports whether a value of GOTOOLCHAIN lets Go select a newer toolchain.
func allowsSwitch(setting string) bool {
	return strings.HasSuffix(setting, "auto") || strings.HasSuffix(setting, "path")
}

// switchTo returns the toolchain that Go selects for a module that requires the given release.
// Go downloads and verifies it if necessary.
func (g *goCommand) switchTo(ctx context.Context, release string) (*goCommand, error) {
	if version.Lang(release) == release {
		release += ".0" // "go1.27" names a language version, not a toolchain
	}
	dir, err := os.MkdirTemp("", "reckon-go")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	gomod := "module reckon.build/toolchain\n\ngo " + strings.TrimPrefix(release, "go") + "\n"
	if err := (pin{mod: []byte(gomod)}).write(dir); err != nil {
		return nil, err
	}
	out, err := g.run(ctx, goRun{dir: dir, args: []string{"env", "GOROOT", "GOVERSION"}, env: g.userToolchain()})
	if err != nil {
		return nil, err
	}
	root, selected, _ := strings.Cut(strings.TrimSpace(string(out)), "\n")
	if !strings.HasPrefix(selected, "go1.") {
		return nil, fmt.Errorf("go env printed no version: %q", out)
	}
	newer := *g
	newer.path, newer.release = filepath.Join(root, "bin", "go"), selected
	newer.env = append(slices.Clone(g.env), "GOROOT="+root)
	return &newer, nil
}
