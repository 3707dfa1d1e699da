package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
)

// Release c6171620 has stored testdata/stored-gate. Its cells have no roles, and its steps no typed moves.
func TestAStoredGateGetsItsVerdict(t *testing.T) {
	t.Parallel()
	const recorded = "gate argo-rollouts v1.9.2 v1.10.1 --case 21 -v --recorded"
	entries := []string{"analysis-status-cleared", "fewer-pod-lists"}
	for name, c := range map[string]struct {
		command         string
		swapsRecordings bool
		code            int
		want            []string
	}{
		"recorded":                         {recorded, false, exit.CodePass, entries},
		"resumed":                          {"gate --resume -v --results", false, exit.CodePass, entries},
		"a recording of the other version": {recorded, true, exit.CodeInvalid, []string{"the plan beside it"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			err := os.CopyFS(dir, os.DirFS("testdata/stored-gate"))
			if err == nil && c.swapsRecordings {
				files, _ := filepath.Glob(filepath.Join(dir, "runs", "*", engine.RecordingFile))
				err = os.Rename(files[1], files[0])
			}
			if err != nil {
				t.Fatal(err)
			}
			code, stdout, stderr := inProcess(t, append(strings.Fields(c.command), dir, "--cache", t.TempDir())...)
			for _, want := range c.want {
				if code != c.code || !strings.Contains(unwrap(stdout+stderr), want) {
					t.Fatalf("exit code %d, want %d and %q in:\n%s%s", code, c.code, want, stdout, stderr)
				}
			}
		})
	}
}
