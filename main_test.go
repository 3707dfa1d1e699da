package main

import (
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/tier"
)

// runMainEnv is the environment variable that makes this test binary run as reckon.
const runMainEnv = "RECKON_TEST_MAIN"

func TestMain(m *testing.M) {
	if os.Getenv(runMainEnv) != "" {
		main()
	}
	os.Exit(m.Run())
}

// TestPromisedCommands runs the commands that must keep working since the first release. They run
// in order, in one directory, on real clusters.
func TestPromisedCommands(t *testing.T) {
	t.Parallel()
	reckon := tier.ReckonPath(t)
	dir := t.TempDir()
	for _, c := range transcripts(t, "harness/cli/testdata/promised.md", 8) {
		run(t, dir, c.command, pathWith(filepath.Dir(reckon)))
	}
}

func TestMakeDrill(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t) // .ci/run already runs make drill first
	out := run(t, ".", "make drill")
	for _, want := range []string{"UNSAFE  ", "sent 100 % of traffic to as few as 1 of 20 pods", "an aborted rollback", "8 → 1 → 8 pods",
		"Time to reconverge", "all as predicted", "Exit code 0: "} {
		if !strings.Contains(out, want) {
			t.Errorf("make drill does not print %q:\n%s", want, out)
		}
	}
}

// TestTranscripts runs the console blocks of the README and the docs, except for the tutorial. The
// quick tier runs a sample of the commands that start no cluster.
func TestTranscripts(t *testing.T) {
	t.Parallel()
	pages, err := filepath.Glob("docs/*.md")
	if err != nil {
		t.Fatal(err)
	}
	pages = slices.DeleteFunc(pages, func(page string) bool { return page == tutorialPage })
	dir := newDocsWorkdir(t)
	for _, page := range append(pages, "README.md") {
		for _, c := range transcripts(t, page, 0) {
			t.Run(filepath.Base(page)+"/"+c.command, func(t *testing.T) {
				tier.SkipUnlessSampled(t)
				t.Parallel()
				command := c.command
				if slices.Contains([]string{"compare", "check", "search", "test"}, strings.Fields(command + " x")[1]) {
					command += " || test $? = 1" // exit code 1 reports a finding and is expected
				}
				c.expectOutput(t, run(t, dir, command, envFor(t, command)...))
			})
		}
	}
}

const tutorialPage = "docs/tutorial.md"

// TestTutorial runs the tutorial's commands in order, starting in a copy of the clone. Commands that
// start a cluster run only in the long tier, and the last section only on kind. A command must exit with 0, unless the page follows it
// with `echo $?` and another code.
func TestTutorial(t *testing.T) {
	t.Parallel()
	simulated, _ := tutorialSteps(t)
	followTutorial(t, simulated, envFor)
}

func TestTutorialOnRealPods(t *testing.T) {
	env := []string{pathWith(filepath.Dir(tier.ReckonPathForKind(t)))}
	simulated, real := tutorialSteps(t)
	setUp := simulated[:slices.IndexFunc(simulated, func(step transcript) bool { return strings.HasPrefix(step.command, "reckon ") })]
	followTutorial(t, slices.Concat(setUp, real), func(*testing.T, string) []string { return env })
}

// tutorialSteps splits the tutorial's commands at the one that builds the example application.
func tutorialSteps(t *testing.T) (simulated, real []transcript) {
	t.Helper()
	steps := transcripts(t, tutorialPage, 8)
	i := slices.IndexFunc(steps, func(step transcript) bool { return strings.Contains(step.command, "go build") })
	return steps[:i], steps[i:]
}

func followTutorial(t *testing.T, steps []transcript, envFor func(*testing.T, string) []string) {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "clone")
	if err := os.CopyFS(filepath.Join(dir, "manifests"), os.DirFS("manifests")); err != nil {
		t.Fatal(err)
	}
	if strings.Contains(read(t, tutorialPage), "```sh") {
		t.Error("the tutorial has an sh block; use a console block, so that this test runs it")
	}
	gitEnv := []string{"GIT_CONFIG_GLOBAL=" + os.DevNull, "GIT_AUTHOR_NAME=Reader", "GIT_COMMITTER_NAME=Reader",
		"EMAIL=reader@example.com"}
	const printExitCode = "echo $?"
	for i, step := range steps {
		if target, ok := strings.CutPrefix(step.command, "cd "); ok {
			dir = filepath.Join(dir, target)
			continue
		}
		if step.command == printExitCode {
			continue
		}
		passed := t.Run(step.command, func(t *testing.T) {
			env := slices.Concat(envFor(t, step.command), gitEnv)
			code := 0
			if i+1 < len(steps) && steps[i+1].command == printExitCode {
				var err error
				if code, err = strconv.Atoi(strings.Join(steps[i+1].output, "")); err != nil {
					t.Fatal(err)
				}
			}
			out := runExpectingExit(t, dir, step.command, code, env...)
			t.Log(out)
			step.expectOutput(t, out)
		})
		if !passed {
			return
		}
	}
}

// envFor returns the environment of a documented command. If the command starts a cluster, it skips
// the test outside the long tier.
func envFor(t *testing.T, command string) []string {
	t.Helper()
	if !regexp.MustCompile(`^reckon (run|test|gate) `).MatchString(command) {
		return envWithTestBinary(t)
	}
	tier.Long.SkipUnlessEnabled(t)
	return []string{pathWith(filepath.Dir(tier.ReckonPath(t)))}
}

// envWithTestBinary returns environment variables with which the command reckon runs this test binary.
func envWithTestBinary(t *testing.T) []string {
	t.Helper()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	bin := t.TempDir()
	link(t, self, filepath.Join(bin, "reckon"))
	return []string{runMainEnv + "=1", pathWith(bin)}
}

// pathWith returns a PATH variable that starts with dir.
func pathWith(dir string) string {
	return "PATH=" + dir + string(os.PathListSeparator) + os.Getenv("PATH")
}

// newDocsWorkdir returns a directory with the files that the docs assume: baselines, manifests, and
// the first drill file in drills.md.
func newDocsWorkdir(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "results"), 0o755); err != nil {
		t.Fatal(err)
	}
	link(t, "results/baselines", filepath.Join(dir, "results/baselines"))
	link(t, "manifests", filepath.Join(dir, "manifests"))
	link(t, "manifests/fleet/base", filepath.Join(dir, "base"))
	link(t, "manifests/fleet/services", filepath.Join(dir, "services"))
	drill := regexp.MustCompile("(?s)```yaml\n(.*?)```").FindStringSubmatch(read(t, "docs/drills.md"))
	if drill == nil {
		t.Fatal("docs/drills.md has no drill file")
	}
	if err := os.WriteFile(filepath.Join(dir, "my-drill.yaml"), []byte(drill[1]), 0o644); err != nil {
		t.Fatal(err)
	}
	return dir
}

func link(t *testing.T, to, from string) {
	t.Helper()
	to, err := filepath.Abs(to)
	if err == nil {
		err = os.Symlink(to, from)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// The README must quote the catalogue's count of runs that went as predicted.
func TestReadmeMatchesCatalogueCounts(t *testing.T) {
	t.Parallel()
	counts := regexp.MustCompile(`Recorded: (\d+); as predicted: (\d+);`).FindStringSubmatch(read(t, "results/catalogue.md"))
	if counts == nil {
		t.Fatal("the catalogue has no count of runs")
	}
	want := "Of " + counts[1] + " runs in the Argo Rollouts [catalogue](results/catalogue.md), " + counts[2] + " matched the prediction"
	if !strings.Contains(strings.Join(strings.Fields(read(t, "README.md")), " "), want) {
		t.Errorf("the README does not say %q", want)
	}
}

// TestLinks checks that every relative link in a Markdown file points to an existing file and
// heading.
func TestLinks(t *testing.T) {
	t.Parallel()
	code := regexp.MustCompile("(?ms)^ *```.*?^ *```|`[^`\n]+`")
	target := regexp.MustCompile(`\]\(([^)\s]+)\)`)
	links := 0
	err := filepath.WalkDir(".", func(page string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && entry.Name() == "testdata" {
			return fs.SkipDir
		}
		if err != nil || filepath.Ext(page) != ".md" {
			return err
		}
		for _, m := range target.FindAllStringSubmatch(code.ReplaceAllString(read(t, page), ""), -1) {
			if strings.Contains(m[1], "://") {
				continue
			}
			links++
			file, heading, _ := strings.Cut(m[1], "#")
			file = filepath.Join(filepath.Dir(page), file)
			if strings.HasPrefix(m[1], "#") {
				file = page
			}
			if _, err := os.Stat(file); err != nil {
				t.Errorf("%s: %v", page, err)
			} else if heading != "" && !slices.Contains(headings(read(t, file)), heading) {
				t.Errorf("%s: %s has no heading #%s", page, file, heading)
			}
		}
		return nil
	})
	if err != nil || links < 100 {
		t.Fatalf("%d links: %v", links, err)
	}
}

// headings returns the anchor names of a page's headings.
func headings(page string) []string {
	var out []string
	for _, m := range regexp.MustCompile(`(?m)^#+ (.*)$`).FindAllStringSubmatch(page, -1) {
		name := regexp.MustCompile(`[^\p{L}\p{N} _-]`).ReplaceAllString(strings.ToLower(m[1]), "")
		out = append(out, strings.ReplaceAll(strings.TrimSpace(name), " ", "-"))
	}
	return out
}

// TestShippedDrills runs the drills for the built-in Kubernetes controllers. Every claim must hold
// on the real controllers.
func TestShippedDrills(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t)
	reckon := tier.ReckonPath(t)
	for _, name := range []string{"single-replica-restart", "deployments", "revisions", "statefulsets", "evictions"} {
		t.Run(name, func(t *testing.T) {
			run(t, t.TempDir(), reckon+" run "+name+" --quiet")
		})
	}
}

// TestKindDrillOnRealPods runs the same drill as `make drill-kind`. Every claim must hold with real
// pods and requests, and no cluster may remain.
func TestKindDrillOnRealPods(t *testing.T) {
	reckon := tier.ReckonPathForKind(t)
	before := run(t, ".", reckon+" cluster list")
	out := run(t, t.TempDir(), reckon+" run kind --quiet")
	for _, want := range []string{"5 runs: ", "; 1 not predicted, or only in part", "Canary weight mismatches", "busiest pods (client grpc)"} {
		if !strings.Contains(out, want) {
			t.Errorf("the drill does not print %q:\n%s", want, out)
		}
	}
	if after := run(t, ".", reckon+" cluster list"); after != before {
		t.Errorf("clusters before:\n%s\nand after:\n%s", before, after)
	}
}

// transcript is a command and lines that it prints.
type transcript struct {
	command string
	output  []string
}

// expectOutput checks that out has the transcript's lines, in order. Runs of spaces count as one, and
// three dots match the rest of a line.
func (c transcript) expectOutput(t *testing.T, out string) {
	t.Helper()
	normalize := func(line string) string { return strings.Join(strings.Fields(line), " ") }
	rest := strings.Split(out, "\n")
	for _, want := range c.output {
		prefix, isPrefix := strings.CutSuffix(want, "...")
		i := slices.IndexFunc(rest, func(line string) bool {
			return normalize(line) == normalize(want) || isPrefix && strings.HasPrefix(normalize(line), normalize(prefix))
		})
		if i < 0 {
			t.Fatalf("%s: the line %q is missing or out of order:\n%s", c.command, want, out)
		}
		rest = rest[i+1:]
	}
}

// commandOrLine matches a command with its here-document, or else one line.
var commandOrLine = regexp.MustCompile(`(?m)^\$ .*<<'EOF'\n(?s:.*?)^EOF$|^.+$`)

// transcripts parses a page's console blocks. It fails if they have fewer than minCount commands.
func transcripts(t *testing.T, page string, minCount int) []transcript {
	t.Helper()
	var out []transcript
	for _, block := range regexp.MustCompile("(?s)```console\n(.*?)```").FindAllStringSubmatch(read(t, page), -1) {
		for _, line := range commandOrLine.FindAllString(block[1], -1) {
			line = strings.TrimSpace(line)
			if command, ok := strings.CutPrefix(line, "$ "); ok {
				out = append(out, transcript{command: command})
			} else if line != "" && line != "..." {
				last := &out[len(out)-1]
				last.output = append(last.output, line)
			}
		}
	}
	if len(out) < minCount {
		t.Fatalf("%s has %d commands in console blocks, expected %d", page, len(out), minCount)
	}
	return out
}

func read(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func run(t *testing.T, dir, command string, env ...string) string {
	t.Helper()
	return runExpectingExit(t, dir, command, 0, env...)
}

// runExpectingExit runs a shell command, checks its exit code and returns its standard output.
func runExpectingExit(t *testing.T, dir, command string, code int, env ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "sh", "-c", command)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if got := cmd.ProcessState.ExitCode(); got != code {
		t.Fatalf("%s: exit code %d, want %d: %v\n%s%s", command, got, code, err, out, stderr.String())
	}
	return string(out)
}
