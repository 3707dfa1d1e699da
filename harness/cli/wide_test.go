package cli_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
)

func readFromRepository(t *testing.T, path string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../..", path))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestEveryDrillAndTestTargetRunsOnceAWeek(t *testing.T) {
	t.Parallel()
	var shipped []string
	for _, name := range drills.BuiltInNames() {
		shipped = append(shipped, "drill "+name)
	}
	targets := regexp.MustCompile(`(?m)^(test[a-z-]*|bench|dist|fuzz|lint-macos|soak|gate-power):`)
	for _, match := range targets.FindAllStringSubmatch(readFromRepository(t, "Makefile"), -1) {
		shipped = append(shipped, "make "+match[1])
	}
	var scheduled []string
	days := map[string]bool{}
	for line := range strings.Lines(runCIScript(t, "../../.ci/wide --list", "PATH="+os.Getenv("PATH"))) {
		day, step, _ := strings.Cut(strings.TrimSpace(line), " ")
		days[day], scheduled = true, append(scheduled, step)
		if !slices.Contains(shipped, step) || !slices.Contains(strings.Fields("mon tue wed thu fri sat sun"), day) {
			t.Errorf(".ci/wide has an unknown day or step: %s", line)
		}
	}
	if len(days) != 7 {
		t.Errorf("only these days have steps: %v", days)
	}
	_, neverRun, _ := strings.Cut(readFromRepository(t, "docs/contributing.md"), "## What has never run\n")
	neverRun, _, _ = strings.Cut(neverRun, "\n## ")
	for _, step := range shipped {
		if !slices.Contains(scheduled, step) && !strings.Contains(neverRun, "`"+strings.TrimPrefix(step, "drill ")+"`") {
			t.Errorf("%s is neither in .ci/wide nor in the table of what has never run in docs/contributing.md", step)
		}
	}
}

func TestWideScriptFinishesTheNightAfterAFailure(t *testing.T) {
	t.Parallel()
	const logging = "#!/bin/sh\necho \"$*\" >>calls\ncase \"$*\" in $FAILS) exit \"$CODE\" ;; esac\n"
	for _, c := range []struct {
		day, fails, code string
		want             int
		text             string // in the output or the calls
	}{
		{"thu", "nothing", "0", 0, "| make test-kind | passed |"},
		{"thu", "test-kind", "2", 1, "| make test-kind | FAILED with exit code 2 |"},
		{"thu", "run kubernetes-upgrade *", "3", 1, "| drill kubernetes-upgrade | FAILED with exit code 3 |"},
		{"thu", "run kubernetes-upgrade *", "4", 0, "run --resume --results results/wide/kubernetes-upgrade"},
		{"thu", "run *", "4", 1, "| drill kubernetes-upgrade | FAILED with exit code 4 |"},
		{"thursday", "nothing", "0", 2, `unknown day "thursday"`},
	} {
		dir := t.TempDir()
		if err := writeTree(dir, map[string]string{".ci/wide": readFromRepository(t, ".ci/wide"), "bin/reckon": logging, "bin/make": logging}); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), "bash", "-c", "chmod +x bin/* && bash .ci/wide "+c.day)
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + dir + "/bin:" + os.Getenv("PATH"), "FAILS=" + c.fails, "CODE=" + c.code}
		out, _ := cmd.CombinedOutput()
		calls, _ := os.ReadFile(filepath.Join(dir, "calls"))
		ranLastStep := strings.Contains(string(calls), "run rollback-proxy")
		if code := cmd.ProcessState.ExitCode(); code != c.want || !strings.Contains(string(out)+string(calls), c.text) || ranLastStep != (code != 2) {
			t.Errorf("%+v: exit code %d\n%s\n%s", c, code, out, calls)
		}
	}
}

func TestWideScriptAcceptsOnlyTheReproducedPanic(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("jq"); err != nil {
		t.Skip("jq is not installed")
	}
	const reckon = `#!/bin/sh
[ "$2" = rollouts-reports ] || exit 0
mkdir -p "$4/runs/1" && echo "$VERDICT" >"$4/runs/1/verdict.json"
exit 1
`
	const verdict = `{"outcome": "fail", "claims": [{"status": %q}], "guards": [{"id": "controller-panic", "status": %q}]}`
	for _, c := range []struct {
		claim, panicGuard string
		want              int
	}{{"held", "broken", 0}, {"broken", "broken", 1}, {"held", "held", 1}} {
		dir := t.TempDir()
		files := map[string]string{".ci/wide": readFromRepository(t, ".ci/wide"), "bin/reckon": reckon, "bin/make": "#!/bin/sh\n"}
		if err := writeTree(dir, files); err != nil {
			t.Fatal(err)
		}
		cmd := exec.CommandContext(t.Context(), "bash", "-c", "chmod +x bin/* && bash .ci/wide sun")
		cmd.Dir, cmd.Env = dir, []string{"PATH=" + dir + "/bin:" + os.Getenv("PATH"), "VERDICT=" + fmt.Sprintf(verdict, c.claim, c.panicGuard)}
		out, _ := cmd.CombinedOutput()
		if code := cmd.ProcessState.ExitCode(); code != c.want {
			t.Errorf("%+v: exit code %d\n%s", c, code, out)
		}
	}
}
