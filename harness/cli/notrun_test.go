//go:build linux

package cli_test

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/exit"
)

func TestGateIsNotRunIfGoIsTooOld(t *testing.T) {
	t.Parallel()
	p := newSandbox(t)
	fork := t.TempDir()
	if err := writeTree(fork, map[string]string{"go.mod": "module github.com/argoproj/argo-rollouts\n\ngo 1.999.0\n",
		"cmd/rollouts-controller/main.go": "package main\n"}); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		toolchain, flags string
		code             int
		message          string
	}{
		{"local", "", exit.CodeUsage, "GOTOOLCHAIN=local forbids"},
		{"local", "--allow-not-run", exit.CodeNotRun, "GOTOOLCHAIN=local forbids"},
		{"auto", "--allow-not-run", exit.CodeNotRun, "switching toolchains failed"},
		{"local", "--allow-not-run --drill missing", exit.CodeUsage, `"missing"`},
	} {
		p.env = []string{"GOPROXY=off", "GOTOOLCHAIN=" + c.toolchain}
		gate := p.start(append([]string{"gate", "argo-rollouts", "v1.8.2", fork + "@v1.8.2", "--results", t.TempDir()},
			strings.Fields(c.flags)...)...)
		if code := gate.wait(); code != c.code || !strings.Contains(gate.stderrText(), c.message) {
			t.Errorf("%+v: exit code %d\n%s", c, code, gate.stderrText())
		}
	}
}

// scriptedReckon logs its subcommand and exits with the code in the variable exit_SUBCOMMAND. Like
// Reckon, it prints no result if it could not start.
const scriptedReckon = `#!/bin/bash
step=$1
if [[ $2 == --resume ]]; then step=resume; fi
if [[ $1 == gate && $* != *--allow-not-run* ]]; then exit 2; fi
echo "$step" >>calls
variable=exit_$step
code=${!variable:-0}
echo "log of $step" >&2
if ((code != 2 && code != 8)); then echo "# result of $step"; fi
exit "$code"
`

func TestNightlyScriptExitCodes(t *testing.T) {
	t.Parallel()
	script := readFromRepository(t, ".ci/nightly")
	for codes, want := range map[string]struct {
		code           int
		calls, summary string
	}{
		"gate=0":           {0, "run gate history", "# result of gate"},
		"gate=8":           {0, "run gate history", "needs a newer Go, so it was not tested\n\n    log of gate"},
		"gate=8 run=1":     {1, "run gate history", "# NOT RUN"},
		"gate=8 history=2": {2, "run gate history", "# NOT RUN"},
		"gate=2":           {2, "run gate history", "# No result (gate)"},
		"gate=1":           {1, "run gate history", "# result of gate"},
		"gate=1 run=3":     {3, "run gate history", "# result of run"},
		"run=4":            {0, "run resume gate history", "# result of resume"},
		"run=4 resume=4":   {4, "run resume gate history", "# result of resume"},
	} {
		dir := t.TempDir()
		if err := writeTree(dir, map[string]string{".ci/nightly": script, "bin/reckon": scriptedReckon}); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), "bash", "-c", "chmod +x bin/reckon && bash .ci/nightly out")
		cmd.Dir, cmd.Env = dir, append(strings.Fields(strings.ReplaceAll(" "+codes, " ", " exit_")), "RECKON_BUILT=true", "PATH="+os.Getenv("PATH"))
		out, _ := cmd.CombinedOutput()
		calls, _ := os.ReadFile(filepath.Join(dir, "calls"))
		summary, _ := os.ReadFile(filepath.Join(dir, "out", "summary.md"))
		if code := cmd.ProcessState.ExitCode(); code != want.code || strings.Join(strings.Fields(string(calls)), " ") != want.calls ||
			!strings.Contains(string(summary), want.summary) {
			t.Errorf("%s: exit code %d, calls %q, want %+v\n%s\n%s", codes, code, calls, want, out, summary)
		}
	}
}
