package toolchain

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
)

// compilation is a go build of a component's programs, the same for modules
// and directories.
type compilation struct {
	component Component
	version   string
	shop      *workshop
	meter     *meter

	gocmd *goCommand // set by begin
	by    string     // set by compile
}

func (c *compilation) compiler() string { return c.by }

// begin finds the go command: only what compiles wants one.
func (c *compilation) begin(ctx context.Context) (err error) {
	c.gocmd, err = c.shop.golang(ctx)
	return err
}

// Kinds of origin whose programs we compile.
func compiled(kind string) bool {
	return kind == FromModule || kind == FromDirectory || kind == FromReckon
}

//go:embed gcflags
var gcflags string

// buildFlags make the binary independent of where and when it is built, and quick to build.
func buildFlags() []string {
	out := []string{"-mod=readonly", "-trimpath", "-buildvcs=false"}
	for line := range strings.Lines(gcflags) {
		if !strings.HasPrefix(line, "#") {
			out = append(out, "-gcflags="+strings.TrimSpace(line))
		}
	}
	return out
}

// compile builds packages (import paths, or ./ paths below dir) in the module
// at dir, with the flags that all builds have and the given ones. Only go
// build's own messages decide the error's kind.
func (c *compilation) compile(ctx context.Context, dir string, packages, flags []string, out, work string) error {
	flags = append(buildFlags(), flags...)
	env := []string{"GOTMPDIR=" + work} // what a killed build leaves goes with our scratch
	if c.component.CGO {
		env = append(env, "CGO_ENABLED=1")
	}
	if tags := c.component.Tags; len(tags) > 0 {
		flags = append(flags, "-tags="+strings.Join(tags, ","))
	}
	if err := c.list(ctx, dir, packages, flags, env); err != nil {
		return c.explain(err)
	}
	c.by = c.gocmd.release
	bin := filepath.Join(out, "bin")
	if err := os.MkdirAll(bin, 0o755); err != nil {
		return err
	}
	target := bin + string(filepath.Separator)
	if p := c.component.Programs; len(p) == 1 {
		target = filepath.Join(bin, p[0].Name) // the go command may name it otherwise
	}
	args := append(append([]string{"build", "-v", "-o", target}, flags...), packages...)
	_, err := c.gocmd.run(ctx, goRun{dir: dir, env: env, args: args, line: func(line string) bool {
		return c.meter.download(line) || c.meter.compile(line)
	}})
	return c.explain(err)
}

// download is what the go command says of a module that it fetched.
type download struct{ Dir, GoMod, Zip, Sum, Error string }

// fetch lets the go command fetch a module and check it. With -json a refusal by the
// registry is part of the output: it is Error, and no error.
func (c *compilation) fetch(ctx context.Context, dir, module string) (m download, err error) {
	err = c.shop.retry(ctx, c.meter, func() error {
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
	err = c.shop.retry(ctx, c.meter, func() (err error) {
		out, err = c.gocmd.run(ctx, r)
		return err
	})
	return out, err
}

// list finds the packages that are to be compiled. The go command's Stale
// looks into the compile cache: it is false for what go build would take from
// there. A main package whose only lack is the linked program counts as
// compiled.
func (c *compilation) list(ctx context.Context, dir string, packages, flags, env []string) error {
	args := append([]string{"list", "-deps", "-f", "{{.ImportPath}}\t{{.Stale}}\t{{.StaleReason}}"}, flags...)
	out, err := c.runOnline(ctx, goRun{dir: dir, env: env, args: append(args, packages...)})
	if err != nil {
		return err
	}
	c.meter.expect(parseStale(string(out)), c.component.packages())
	return nil
}

// parseStale reads list's lines: import path, staleness, reason.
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

// explain gives a failed go command its kind.
func (c *compilation) explain(err error) error {
	failed, ok := err.(*goError)
	if !ok {
		return err // nil, cancelled, or a file of ours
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
