package toolchain

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// compilation holds the state of one download or build of a component. Every source embeds it.
type compilation struct {
	component Component
	version   string
	session   *session
	meter     *progressReporter

	gocmd     *goCommand // set by findGo
	goVersion string     // set by compile
}

func (c *compilation) compiler() string { return c.goVersion }

// findGo locates the go command. Only sources that need Go call it.
func (c *compilation) findGo(ctx context.Context) (err error) {
	c.gocmd, err = c.session.findGo(ctx)
	return err
}

// isCompiled reports whether a kind of source is compiled locally.
func isCompiled(kind string) bool {
	return kind == FromModule || kind == FromDirectory || kind == FromReckon
}

//go:embed gcflags
var gcflags string

// buildFlags returns the go build flags that make builds reproducible and fast.
func buildFlags() []string {
	out := []string{"-mod=readonly", "-trimpath", "-buildvcs=false"}
	for line := range strings.Lines(gcflags) {
		if !strings.HasPrefix(line, "#") {
			out = append(out, "-gcflags="+strings.TrimSpace(line))
		}
	}
	return out
}

// compile builds packages (import paths or ./ paths) in the module at dir, adding flags to the
// common build flags. Errors are classified by the go command's output.
func (c *compilation) compile(ctx context.Context, dir string, packages, flags []string, out, work string) error {
	flags = append(buildFlags(), flags...)
	env := []string{"GOTMPDIR=" + work} // so that a killed build leaves files only in work
	if c.component.CGO {
		env = append(env, "CGO_ENABLED=1")
	}
	if tags := slices.Concat(c.component.Tags, c.component.TrimTags); len(tags) > 0 {
		flags = append(flags, "-tags="+strings.Join(tags, ","))
	}
	if err := c.list(ctx, dir, packages, flags, env); err != nil {
		return c.explain(err)
	}
	c.goVersion = c.gocmd.release
	bin := filepath.Join(out, "bin")
	if err := os.MkdirAll(bin, 0o755); err != nil {
		return err
	}
	target := bin + string(filepath.Separator)
	if p := c.component.Programs; len(p) == 1 {
		target = filepath.Join(bin, p[0].Name) // the go command might choose another name
	}
	args := append(append([]string{"build", "-v", "-o", target}, flags...), packages...)
	_, err := c.gocmd.run(ctx, goRun{dir: dir, env: env, args: args, line: func(line string) bool {
		return c.meter.download(line) || c.meter.compile(line)
	}})
	return c.explain(err)
}

// download is the output of `go mod download -json`.
type download struct{ Version, Dir, GoMod, Zip, Sum, Error string }

// fetch downloads and verifies a module with the go command. A registry error is returned in
// m.Error, not as err.
func (c *compilation) fetch(ctx context.Context, dir, module string) (m download, err error) {
	err = c.session.retry(ctx, c.meter, func() error {
		m = download{}
		out, err := c.gocmd.run(ctx, goRun{dir: dir, args: []string{"mod", "download", "-json", module}, line: c.meter.download})
		if jsonErr := json.Unmarshal(out, &m); jsonErr != nil || m.Error == "" {
			return cmp.Or(err, jsonErr)
		}
		return &goError{verb: "mod download", tail: m.Error, err: err}
	})
	if m.Error != "" && ctx.Err() == nil {
		return m, nil
	}
	return m, c.explain(err)
}

// runOnline runs a go command that downloads modules, and retries it after transient failures.
func (c *compilation) runOnline(ctx context.Context, r goRun) (out []byte, err error) {
	r.line = c.meter.download
	err = c.session.retry(ctx, c.meter, func() (err error) {
		out, err = c.gocmd.run(ctx, r)
		return err
	})
	return out, err
}

// list asks `go list` which packages need compiling, so that progress can be reported as a
// fraction. Packages in the build cache are not counted, nor is a main package that only needs
// linking.
func (c *compilation) list(ctx context.Context, dir string, packages, flags, env []string) error {
	args := append([]string{"list", "-deps", "-f", "{{.ImportPath}}\t{{.Stale}}\t{{.StaleReason}}"}, flags...)
	out, err := c.runOnline(ctx, goRun{dir: dir, env: env, args: append(args, packages...)})
	if err != nil {
		return err
	}
	c.meter.expect(parseStale(string(out)), c.component.packages())
	return nil
}

// parseStale reports for each package whether it needs compiling. It parses `go list` output in
// which each line has the import path, Stale and StaleReason.
func parseStale(out string) map[string]bool {
	stale := map[string]bool{}
	for line := range strings.Lines(out) {
		f := strings.SplitN(strings.TrimRight(line, "\n"), "\t", 3)
		if len(f) == 3 && f[0] != "" {
			stale[f[0]] = f[1] == "true" && !strings.Contains(f[2], "available in build cache")
		}
	}
	return stale
}

// explain converts the error of a failed go command to a CompileError, a VersionError or one of the
// Err variables, depending on the command's output.
func (c *compilation) explain(err error) error {
	failed, ok := err.(*goError)
	if !ok {
		return err // nil, a cancellation or a file error
	}
	name := c.component.Name + " " + c.version
	switch kind := classify(failed.tail); kind {
	case nil:
		return &CompileError{Component: c.component.Name, Version: c.version, Output: failed.tail,
			Err: fmt.Errorf("go %s: %w", failed.verb, failed.err)}
	case ErrGoTooOld:
		return &VersionError{Kind: kind, Component: c.component.Name, Version: c.version, Reason: oneLine(failed.tail)}
	default:
		return fmt.Errorf("building %s: %w: %w", name, kind, failed)
	}
}
