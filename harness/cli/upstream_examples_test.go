//go:build linux

package cli_test

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

var invalidExample = regexp.MustCompile(`Argo Rollouts rejects this Rollout|a value that begins with \{\{ needs quotes`)

// Every Rollout in the examples of Argo Rollouts runs on the real controller, and behaves as predicted
// as far as it is predicted.
func TestUpstreamExamplesRun(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t)
	t.Parallel()
	var ran, predicted atomic.Int32
	t.Cleanup(func() { t.Logf("%d of %d examples that ran were fully predicted", predicted.Load(), ran.Load()) })
	for name, reference := range upstreamExamples(t) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newSandbox(t)
			cmd := p.run("scenario:rollout", "--rollout", reference, "--set", "script=[update, promote, abort, retry]",
				"--set", "quiet=5s", "--fail-on", "mispredicted")
			switch code := cmd.wait(); {
			case code == 2 && invalidExample.MatchString(cmd.stderrText()):
				t.Skipf("the example is invalid as published: %s", cmd.stderrText())
			case code != 0:
				t.Fatalf("exit code %d\nstdout:\n%s\nstderr:\n%s", code, cmd.stdout.String(), cmd.stderrText())
			}
			ran.Add(1)
			if c := wantVerdict(t, p.runDirs()[0], judge.Pass).Coverage; c != nil {
				t.Logf("%s: %s", c, c.Reason)
			} else {
				predicted.Add(1)
			}
		})
	}
}

// upstreamExamples returns a value of --rollout for each Rollout in the examples directory of the Argo
// Rollouts module.
func upstreamExamples(t *testing.T) map[string]string {
	t.Helper()
	module, err := exec.CommandContext(t.Context(), "go", "list", "-m", "-f", "{{.Dir}}", "github.com/argoproj/argo-rollouts").Output()
	if err != nil {
		t.Fatal(err)
	}
	root, out := filepath.Join(strings.TrimSpace(string(module)), "examples"), map[string]string{}
	err = filepath.WalkDir(root, func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		name := func(path string) string { return strings.ReplaceAll(strings.TrimPrefix(path, root+"/"), "/", "_") }
		if _, err := os.Stat(filepath.Join(dir, "Chart.yaml")); err == nil {
			out[name(dir)] = dir
			return filepath.SkipDir
		}
		rollouts, shared := readExampleDir(t, dir)
		for file, text := range rollouts {
			path := filepath.Join(t.TempDir(), filepath.Base(file))
			if err := os.WriteFile(path, bytes.Join(append([][]byte{text}, shared...), []byte("\n---\n")), 0o644); err != nil {
				return err
			}
			set, err := manifest.Read(path, "")
			if err != nil {
				return err
			}
			for _, ro := range set.Rollouts {
				out[name(file)+"_"+ro.GetName()] = path + "#" + ro.GetName()
			}
		}
		return nil
	})
	if err != nil || len(out) == 0 {
		t.Fatalf("no examples in %s: %v", root, err)
	}
	return out
}

var declaresRollout = regexp.MustCompile(`(?m)^kind: Rollout\s*$`)

// readExampleDir returns the files of a directory that have a Rollout, by path, and the other
// manifests, which hold the Services, routes and templates that those Rollouts refer to.
func readExampleDir(t *testing.T, dir string) (rollouts map[string][]byte, shared [][]byte) {
	t.Helper()
	rollouts = map[string][]byte{}
	files, _ := filepath.Glob(filepath.Join(dir, "*.yaml"))
	for _, file := range files {
		switch text, err := os.ReadFile(file); {
		case err != nil:
			t.Fatal(err)
		case declaresRollout.Match(text):
			rollouts[file] = text
		case filepath.Base(file) != "kustomization.yaml":
			shared = append(shared, text)
		}
	}
	return rollouts, shared
}
