package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"reckon.dev/reckon/harness/cli"
	"reckon.dev/reckon/harness/util/parallel"
)

// A selection limits the commands, to save time.
type selection struct {
	pattern *regexp.Regexp
	every   int
}

// A command is the arguments of reckon, joined with spaces. An argument with * is a glob.
type command string

// outputExtension ends the name of a file with a command's output.
const outputExtension = ".out"

// fileName shortens a long command, and adds a hash to keep the name unique.
func (c command) fileName() string {
	return fmt.Sprintf("%.200s-%.4x%s", url.PathEscape(string(c)), sha256.Sum256([]byte(c)), outputExtension)
}

// scratchDir replaces $TMP in the command. Both builds use the same path, because outputs contain it.
func (c command) scratchDir() string {
	return filepath.Join(outputDir, "tmp", fmt.Sprintf("%.4x", sha256.Sum256([]byte(c))))
}

// record writes the output of each selected command to dir, unless it is there already.
func record(ctx context.Context, dir string, selected selection) error {
	log.SetOutput(io.Discard) // Helm writes there
	all, err := listCommands(ctx, selected.every)
	if err != nil {
		return err
	}
	all = slices.DeleteFunc(all, func(c command) bool { return !selected.pattern.MatchString(string(c)) })
	if len(all) == 0 {
		return fmt.Errorf("no command matches %s", selected.pattern)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	errs := make([]error, len(all))
	parallel.For(len(all), func(i int) {
		file := filepath.Join(dir, all[i].fileName())
		if _, err := os.Stat(file); err == nil || ctx.Err() != nil {
			return
		}
		output, err := all[i].output(ctx)
		if err == nil && ctx.Err() == nil {
			err = os.WriteFile(file, output, 0o644)
		}
		errs[i] = err
	})
	var index strings.Builder
	for _, c := range all {
		fmt.Fprintln(&index, c)
	}
	return errors.Join(ctx.Err(), errors.Join(errs...), os.WriteFile(filepath.Join(dir, indexFile), []byte(index.String()), 0o644))
}

// output runs a command, and returns what it printed, its exit code, and the files that it wrote to $TMP.
// It leaves out recordings, which are compressed.
func (c command) output(ctx context.Context) ([]byte, error) {
	dir := c.scratchDir()
	if err := errors.Join(os.RemoveAll(dir), os.MkdirAll(dir, 0o755)); err != nil {
		return nil, err
	}
	defer os.RemoveAll(dir)
	stdout, stderr, code := c.run(ctx)
	out := fmt.Appendf(stdout, "%s\nexit code %d\n", stderr, code)
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || filepath.Ext(path) == ".zst" {
			return err
		}
		text, err := os.ReadFile(path)
		out = fmt.Appendf(out, "\nfile %s\n%s", path, text)
		return err
	})
	return out, err
}

// run runs a command at a fixed time, without environment variables or cached components.
func (c command) run(ctx context.Context) (stdout, stderr []byte, code int) {
	args := []string{"--cache", filepath.Join(outputDir, "cache")}
	for arg := range strings.FieldsSeq(string(c)) {
		args = append(args, glob(strings.ReplaceAll(arg, "$TMP", c.scratchDir()))...)
	}
	var out, errOut bytes.Buffer
	code = cli.Main(ctx, args, cli.Environment{Out: &out, Err: &errOut, Getenv: func(string) string { return "" },
		Clock: clocktesting.NewFakeClock(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))})
	return out.Bytes(), errOut.Bytes(), code
}
