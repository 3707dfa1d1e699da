// Command snapshot compares the offline output of the working tree with that of another commit, to
// show that a refactoring changed nothing. Run it with `make snapshot BASE=COMMIT`.
//
// It runs the commands in its own process, because starting the program thousands of times would take
// longer than the commands. For the other commit, it copies its own source there and builds it. So it may
// import only packages that every commit has.
package main

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
)

const (
	sourceDir = "harness/tools/snapshot"
	outputDir = "bin/snapshot"
)

// errDiffers makes the exit code 1. Other errors make it 2.
var errDiffers = errors.New("the outputs differ")

func main() {
	base := flag.String("base", "", "the commit to compare the working tree with")
	only := flag.String("only", "", "run only the commands that match this regular expression")
	every := flag.Int("every", 1, "run reckon report for only every Nth recording, and reckon judge only as JSON; 0 skips both")
	into := flag.String("record", "", "write this build's missing outputs to a directory, and compare nothing")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	pattern, err := regexp.Compile(*only)
	switch selected := (selection{pattern, *every}); {
	case err != nil:
	case *every < 0:
		err = errors.New("EVERY must not be negative")
	case *into != "":
		err = record(ctx, *into, selected)
	case *base == "":
		err = errors.New("usage: make snapshot BASE=COMMIT [ONLY=REGEXP] [EVERY=N]")
	default:
		err = compareWith(ctx, *base, selected)
	}
	if errors.Is(err, errDiffers) {
		os.Exit(1)
	} else if err != nil {
		fmt.Fprintln(os.Stderr, "snapshot:", err)
		os.Exit(2)
	}
}

// compareWith records the outputs of both builds for the inputs of the working tree, and prints how
// they differ. It keeps those of the base for the next call.
func compareWith(ctx context.Context, base string, selected selection) error {
	commit, err := git(ctx, "rev-parse", "--verify", "--short=12", base+"^{commit}")
	if err != nil {
		return err
	}
	inputs, err := digestOfInputs(ctx)
	if err != nil {
		return err
	}
	before, after := filepath.Join(outputDir, commit+"-"+inputs), filepath.Join(outputDir, "new")
	program, err := buildAt(ctx, commit, before)
	if err != nil {
		return fmt.Errorf("building %s: %w", base, err)
	}
	err = run(exec.CommandContext(ctx, program, "-record", before, "-only", selected.pattern.String(), "-every", fmt.Sprint(selected.every)))
	if err != nil {
		return fmt.Errorf("running %s: %w", base, err)
	}
	if err := os.RemoveAll(after); err != nil {
		return err
	}
	if err := record(ctx, after, selected); err != nil {
		return err
	}
	return compare(os.Stdout, before, after)
}

// digestOfInputs changes with the files that the commands read, and with this program.
func digestOfInputs(ctx context.Context) (string, error) {
	names, err := git(ctx, "ls-files", "--cached", "--others", "--exclude-standard", "--", recordingsDir+"/*/*", manifestsDir, sourceDir)
	if err != nil {
		return "", err
	}
	sum := sha256.New()
	for name := range strings.SplitSeq(names, "\n") {
		text, _ := os.ReadFile(name) // a deleted file counts as empty
		fmt.Fprintf(sum, "%s %d %s", name, len(text), text)
	}
	return fmt.Sprintf("%.4x", sum.Sum(nil)), nil
}

// buildAt builds this program against another commit, unless dir has it already, and returns its path.
func buildAt(ctx context.Context, commit, dir string) (string, error) {
	program, err := filepath.Abs(filepath.Join(dir, "snapshot"))
	if err != nil {
		return "", err
	}
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	tree, err := os.MkdirTemp("", "reckon-snapshot-")
	if err != nil {
		return "", err
	}
	defer os.RemoveAll(tree)
	const extract = `git archive "$1" | tar -x -C "$2" && rm -rf "$2/$3" && mkdir -p "$2/$3" && cp "$3"/*.go "$2/$3"`
	if err := run(exec.CommandContext(ctx, "sh", "-c", extract, "sh", commit, tree, sourceDir)); err != nil {
		return "", err
	}
	build := exec.CommandContext(ctx, "go", "build", "-ldflags", "-s -w", "-o", program, "./"+sourceDir)
	build.Dir = tree
	return program, run(build)
}

func git(ctx context.Context, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "git", args...)
	cmd.Stderr = os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("git %s: %w", strings.Join(args, " "), err)
	}
	return strings.TrimSpace(string(out)), nil
}

func run(cmd *exec.Cmd) error {
	cmd.Stdout, cmd.Stderr = os.Stderr, os.Stderr
	return cmd.Run()
}
