package toolchain

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

// tailLines is the number of final output lines that the error of a failed command includes. It is
// enough for the ten errors that the compiler prints for a package, with their headings.
const tailLines = 40

// goCommand runs the go command with one environment.
type goCommand struct {
	path    string
	env     []string
	release string // e.g. go1.26.8
	// toolchain is the user's GOTOOLCHAIN variable, which env overrides.
	toolchain string
}

// compilerGOGC makes the Go compiler collect garbage less often, which reduces compile time by
// about 10 %. The user's own GOGC overrides it.
const compilerGOGC = "GOGC=400"

// newGoCommand locates the go command and overrides the variables that affect build output. It
// keeps the user's registry, checksum and proxy settings.
func newGoCommand(path string, env []string) (*goCommand, error) {
	found, err := exec.LookPath(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoGo, err)
	}
	return &goCommand{path: found, toolchain: lookup(env, "GOTOOLCHAIN"), env: append(append([]string{compilerGOGC}, env...),
		"CGO_ENABLED=0",
		"GOOS="+runtime.GOOS,
		"GOARCH="+runtime.GOARCH,
		"GOTOOLCHAIN=local", // only requireGo switches toolchains
		"GOWORK=off",        // a workspace around a directory is not part of its key
		"GOFLAGS="+keptFlags(lookup(env, "GOFLAGS")),
	)}, nil
}

// keptFlags returns the GOFLAGS to use. It drops all of the user's flags except -modcacherw,
// because tags or -race would produce a different binary under the same key. The result is never
// empty, because Go would then read its configuration file.
func keptFlags(flags string) string {
	kept := "-mod=readonly"
	for f := range strings.FieldsSeq(flags) {
		if f == "-modcacherw" {
			kept += " " + f
		}
	}
	return kept
}

// lookup returns the value of an environment variable in env. As in os/exec, the last entry wins.
func lookup(env []string, name string) (value string) {
	for _, kv := range env {
		if v, ok := strings.CutPrefix(kv, name+"="); ok {
			value = v
		}
	}
	return value
}

// version returns the Go version, e.g. go1.26.8. It prefers GOROOT's VERSION file, which is faster
// than running the go command.
func (g *goCommand) version(ctx context.Context) (string, error) {
	root := lookup(g.env, "GOROOT")
	if real, err := filepath.EvalSymlinks(g.path); root == "" && err == nil {
		root = filepath.Dir(filepath.Dir(real))
	}
	if b, err := os.ReadFile(filepath.Join(root, "VERSION")); err == nil {
		line, _, _ := strings.Cut(string(b), "\n")
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "go1.") {
			return line, nil
		}
	}
	out, err := g.run(ctx, goRun{args: []string{"env", "GOVERSION"}})
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrNoGo, err)
	}
	return strings.TrimSpace(string(out)), nil
}

// outputEnv returns the variables in env that affect compiler output.
func outputEnv(env []string) []string {
	var out []string
	for _, name := range []string{"GOAMD64", "GOARM64", "GOEXPERIMENT", "GOFIPS140", "GODEBUG"} {
		if v := lookup(env, name); v != "" {
			out = append(out, name+"="+v)
		}
	}
	return out
}

// goRun describes one invocation of the go command.
type goRun struct {
	dir  string // working directory
	args []string
	env  []string          // added to goCommand.env
	line func(string) bool // called for each stderr line; true omits the line from errors
}

// run runs the go command and returns its stdout. It returns a *goError on failure, or the cause if
// ctx is canceled.
func (g *goCommand) run(ctx context.Context, r goRun) ([]byte, error) {
	var stdout bytes.Buffer
	stderr := &lineWriter{take: r.line}
	cmd := exec.CommandContext(ctx, g.path, r.args...)
	cmd.Dir, cmd.Env = r.dir, slices.Concat(g.env, r.env)
	cmd.Stdout, cmd.Stderr = &stdout, stderr
	err := runProcessGroup(cmd)
	if err == nil {
		return stdout.Bytes(), nil
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && !exit.Exited() {
		// A signal killed the go command but not its children.
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
	}
	return stdout.Bytes(), &goError{verb: r.args[0], tail: stderr.tail(), err: err}
}

// runProcessGroup runs cmd in its own process group, so that canceling its context also kills its
// children, such as compilers and linkers. If cmd.SysProcAttr is set, it must set Setpgid.
func runProcessGroup(cmd *exec.Cmd) error {
	cmd.SysProcAttr = cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{Setpgid: true})
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	cmd.WaitDelay = 5 * time.Second // a grandchild may hold the pipes open
	return cmd.Run()
}

// lineWriter splits what is written to it into lines and keeps the last ones.
type lineWriter struct {
	take    func(string) bool
	partial []byte
	kept    []string
}

func (w *lineWriter) Write(p []byte) (int, error) {
	for piece := range bytes.Lines(p) {
		w.partial = append(w.partial, piece...)
		if line, complete := bytes.CutSuffix(w.partial, []byte("\n")); complete {
			w.add(string(line))
			w.partial = w.partial[:0]
		}
	}
	return len(p), nil
}

func (w *lineWriter) add(line string) {
	if w.take != nil && w.take(line) {
		return
	}
	w.kept = append(w.kept, line)
	if len(w.kept) > tailLines {
		w.kept = w.kept[1:]
	}
}

func (w *lineWriter) tail() string {
	if len(w.partial) > 0 {
		w.add(string(w.partial))
		w.partial = nil
	}
	return strings.TrimSpace(strings.Join(w.kept, "\n"))
}
