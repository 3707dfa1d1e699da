package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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

// The inputs of the commands.
const (
	recordingsDir = "results/baselines"
	examplesDir   = "manifests/examples"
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

func (c command) fileName() string { return url.PathEscape(string(c)) + outputExtension }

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
		stdout, stderr, code := all[i].run(ctx)
		if ctx.Err() == nil {
			errs[i] = os.WriteFile(file, fmt.Appendf(stdout, "%s\nexit code %d\n", stderr, code), 0o644)
		}
	})
	var index strings.Builder
	for _, c := range all {
		fmt.Fprintln(&index, c)
	}
	return errors.Join(ctx.Err(), errors.Join(errs...), os.WriteFile(filepath.Join(dir, indexFile), []byte(index.String()), 0o644))
}

// run runs a command at a fixed time, without environment variables or cached components.
func (c command) run(ctx context.Context) (stdout, stderr []byte, code int) {
	args := []string{"--cache", filepath.Join(outputDir, "cache")}
	for arg := range strings.FieldsSeq(string(c)) {
		if matches, _ := filepath.Glob(arg); strings.Contains(arg, "*") {
			args = append(args, matches...)
		} else {
			args = append(args, arg)
		}
	}
	var out, errOut bytes.Buffer
	code = cli.Main(ctx, args, cli.Environment{Out: &out, Err: &errOut, Getenv: func(string) string { return "" },
		Clock: clocktesting.NewFakeClock(time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC))})
	return out.Bytes(), errOut.Bytes(), code
}

// listCommands returns all commands that need no cluster and no network.
func listCommands(ctx context.Context, every int) ([]command, error) {
	out := append(helpCommands(ctx, ""), "schema", "check --explain all", "drills", "scenarios")
	add := func(names []string, formats ...string) {
		for _, name := range names {
			for _, format := range formats {
				out = append(out, command(fmt.Sprintf(format, name)))
			}
		}
	}
	drills, errDrills := listNames(ctx, "drills")
	add(drills, "plan %s", "plan %s -o json", "predict %s --basis -v", "predict %s -o json")
	scenarios, errScenarios := listNames(ctx, "scenarios")
	add(scenarios, "scenarios %s", "scenarios %s -o json", "predict scenario:%s --basis --trace")

	examples, _ := filepath.Glob(examplesDir + "/*")
	add(examples, "check %s", "check %s -v", "check %s -o json", "check %s -o markdown", "check %s -o junit", "check %s -o sarif",
		"check %s -o github", "check %s --from v1.8.3 --to v1.9.2")
	add(examples, "plan rollout --rollout %s -o json", "plan rollback-window --rollout %s -o json", "predict rollout --rollout %s -v",
		"plan deployment --deployment %s -o json", "predict eviction --deployment %s -v", "plan statefulset --statefulset %s -o json")

	recordings, _ := filepath.Glob(recordingsDir + "/*/*/verdict.json")
	var campaigns, sample []string
	for i, file := range recordings {
		campaigns = append(campaigns, filepath.Dir(filepath.Dir(file)))
		if i%every == 0 {
			sample = append(sample, filepath.Dir(file))
		}
	}
	campaigns = slices.Compact(campaigns)
	add(campaigns, "judge %s/* -o json")
	if every == 1 {
		add(campaigns, "judge %s/*", "judge %s/* -o markdown", "judge %s/* -o junit")
	}
	add(sample, "report %s -v", "report %s -o json", "report %s -o markdown", "report %s -o html", "report %s -o junit")
	return out, errors.Join(errDrills, errScenarios)
}

// listNames returns the names that a listing command prints.
func listNames(ctx context.Context, listing command) ([]string, error) {
	stdout, stderr, _ := (listing + " -o json").run(ctx)
	var items []struct{ Name string }
	if err := json.Unmarshal(stdout, &items); err != nil {
		return nil, fmt.Errorf("reckon %s: %w: %s", listing, err, stderr)
	}
	var names []string
	for _, item := range items {
		names = append(names, item.Name)
	}
	return names, nil
}

// helpCommands returns the commands that print the help of a command and of all its subcommands.
func helpCommands(ctx context.Context, parent command) []command {
	out := []command{command(strings.TrimSpace(string(parent) + " --help"))}
	help, _, _ := out[0].run(ctx)
	_, sections, _ := strings.Cut(string(help), "\nUsage:")
	for _, found := range subcommandLine.FindAllStringSubmatch(sections, -1) {
		if found[1] != "help" {
			out = append(out, helpCommands(ctx, parent+" "+command(found[1]))...)
		}
	}
	return out
}

// subcommandLine matches a subcommand and the start of its summary in a help text.
var subcommandLine = regexp.MustCompile(`(?m)^  ([a-z][a-z-]+)  +[A-Z]`)
