package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/engine"
)

const (
	baselines = "../../../results/baselines"
	name      = "rollback-window-abort-abort-argo-rollouts-v1.8.2-1"
)

// A run replaces the committed one only if its results differ.
func TestRenewTakesWhatAnswersOtherwise(t *testing.T) {
	t.Parallel()
	const again = "rollback-window-abort-abort-argo-rollouts-v1.8.2-2" // the same cell on another day
	for what, c := range map[string]struct {
		committed string // the existing run with that name, if any
		old, new  string // an edit of its verdict
		taken     bool
	}{
		"the same answer":       {again, "", "", false},
		"no run":                {"", "", "", true},
		"another version":       {"rollback-window-abort-abort-argo-rollouts-v1.9.2-1", "", "", true},
		"another prediction":    {again, `"predicted": "0 → 1 → 0"`, `"predicted": "0 → 1"`, true},
		"a claim that broke":    {again, `"status": "held"`, `"status": "broken"`, true},
		"another measured time": {again, `"aboveSeconds": `, `"aboveSeconds": 1`, false},
	} {
		t.Run(what, func(t *testing.T) {
			t.Parallel()
			from, to := t.TempDir(), t.TempDir()
			run := engine.RunDir(filepath.Join(from, engine.RunsDir, "20261201T120000Z-rollback-controls-"+name))
			copyRun(t, name, run)
			committed := engine.RunDir(filepath.Join(to, "rollback-controls", name))
			if c.committed != "" {
				copyRun(t, c.committed, committed)
				edit(t, committed.FilePath(engine.VerdictFile), c.old, c.new)
			}
			before, _ := os.ReadFile(committed.FilePath(engine.RecordingFile))
			var out bytes.Buffer
			if err := renew(&out, from, to); err != nil {
				t.Fatal(err)
			}
			after, err := os.ReadFile(committed.FilePath(engine.RecordingFile))
			if err != nil {
				t.Fatal(err)
			}
			if taken := !bytes.Equal(before, after); taken != c.taken || strings.Contains(out.String(), name) != c.taken {
				t.Errorf("taken: %t, want %t; %s", taken, c.taken, out.String())
			}
		})
	}
}

func TestRenewIgnoresTheDefaultKubernetes(t *testing.T) {
	t.Parallel()
	answer, err := resultKey(engine.RunDir(filepath.Join(baselines, "rollback-controls", name)))
	if err != nil || bytes.Contains(answer, []byte(`"kubernetes"`)) || !bytes.Contains(answer, []byte(`"argo-rollouts"`)) {
		t.Errorf("runs are compared by %s, %v", answer, err)
	}
}

func TestRenewWantsRuns(t *testing.T) {
	t.Parallel()
	if err := renew(&bytes.Buffer{}, t.TempDir(), t.TempDir()); err == nil || !strings.HasPrefix(err.Error(), "no runs found in ") {
		t.Error(err)
	}
}

func copyRun(t *testing.T, name string, to engine.RunDir) {
	t.Helper()
	if err := os.CopyFS(string(to), os.DirFS(filepath.Join(baselines, "rollback-controls", name))); err != nil {
		t.Fatal(err)
	}
}

func edit(t *testing.T, file, old, text string) {
	t.Helper()
	was, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	is := strings.Replace(string(was), old, text, 1)
	if old != "" && is == string(was) {
		t.Fatalf("%s has no %s", file, old)
	}
	if err := os.WriteFile(file, []byte(is), 0o644); err != nil {
		t.Fatal(err)
	}
}
