package cli_test

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"
)

// An expression in a script is pasted into the shell's text, so an input could run commands.
func TestActionScriptsHaveNoExpressions(t *testing.T) {
	t.Parallel()
	var action struct {
		Runs struct{ Steps []struct{ Run string } }
	}
	text, err := os.ReadFile("../../action.yml")
	if err := errors.Join(err, yaml.Unmarshal(text, &action)); err != nil || len(action.Runs.Steps) == 0 {
		t.Fatalf("no steps: %v", err)
	}
	for _, step := range action.Runs.Steps {
		if strings.Contains(step.Run, "${{") {
			t.Errorf("expression in %q", step.Run)
		}
	}
}

// stubReckon prints its arguments, writes its output files and fails.
const stubReckon = `#!/bin/sh
git cat-file -e "${STUB_NEEDS:-HEAD}" || exit 2
printf '<%s>' "$@" "$RECKON_RULES_URL"
echo '::error::stub' >"${2#--output=github=}"
echo '# stub' >"${3#--output=markdown=}"
exit 1
`

// The test is not parallel, because a fork elsewhere would keep the stub open for writing.
func TestActionCheckStep(t *testing.T) {
	script, err := filepath.Abs("../../.ci/action")
	if err != nil {
		t.Fatal(err)
	}
	origin := t.TempDir()
	git := func(t *testing.T, dir string, args ...string) string {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), "git",
			append([]string{"-C", dir, "-c", "user.name=x", "-c", "user.email=x@example.com"}, args...)...)
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("git %q: %v: %s", args, err, out)
		}
		return strings.TrimSpace(string(out))
	}
	git(t, origin, "init", "-qb", "main")
	tree := git(t, origin, "write-tree")
	staleBase := git(t, origin, "commit-tree", tree, "-m", "old")
	base := git(t, origin, "commit-tree", tree, "-m", "base", "-p", staleBase)
	head := git(t, origin, "commit-tree", tree, "-m", "head", "-p", staleBase)
	git(t, origin, "update-ref", "refs/heads/main", git(t, origin, "commit-tree", tree, "-m", "merge", "-p", base, "-p", head))

	for name, c := range map[string]struct {
		env  []string
		want string
	}{
		"a push":                        {nil, "summary.md><--><.><>"},
		"a shallow pull request":        {[]string{"PULL_REQUEST_BASE=" + staleBase, "PULL_REQUEST_HEAD=" + head}, "<--against=" + base + "><-->"},
		"no merge commit":               {[]string{"PULL_REQUEST_BASE=" + staleBase, "PULL_REQUEST_HEAD=0"}, "<--against=" + staleBase + "><-->"},
		"a push with a previous commit": {[]string{"CHECK_AGAINST=" + base, "STUB_NEEDS=" + base}, "<--against=" + base + "><-->"},
		"the first push":                {[]string{"CHECK_AGAINST=" + strings.Repeat("0", 40)}, "summary.md><-->"},
		"all findings":                  {[]string{"PULL_REQUEST_BASE=" + base, "CHECK_AGAINST="}, "summary.md><-->"},
		"shell syntax stays text": {
			[]string{"CHECK_AGAINST=$(echo a)", "CHECK_SARIF_FILE=a; b", "CHECK_ARGS=--values=*\n\n  --strict\n", "CHECK_PATHS=a b\n-v\n`echo c`"},
			"<--against=$(echo a)><--output=sarif=a; b><--values=*><--strict><--><a b><-v><`echo c`>"},
		"a link to the rules": {[]string{"ACTION_REPOSITORY=o/r", "ACTION_REF=v1"}, "<https://example.com/o/r/blob/v1/docs/rules.md>"},
	} {
		t.Run(name, func(t *testing.T) {
			temp := t.TempDir()
			git(t, temp, "clone", "-q", "--depth=1", "file://"+origin, "repo")
			const binary = "reckon-action/bin/reckon"
			if err := errors.Join(writeTree(temp, map[string]string{binary: stubReckon}), os.Chmod(filepath.Join(temp, binary), 0o755)); err != nil {
				t.Fatal(err)
			}
			cmd := exec.CommandContext(t.Context(), "bash", script, "check")
			cmd.Dir = filepath.Join(temp, "repo")
			cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "RUNNER_TEMP=" + temp, "GITHUB_STEP_SUMMARY=" + temp + "/summary",
				"GITHUB_SERVER_URL=https://example.com", "CHECK_PATHS=.", "CHECK_AGAINST=auto", "CHECK_ARGS=", "CHECK_SARIF_FILE=",
				"PULL_REQUEST_BASE=", "PULL_REQUEST_HEAD=", "ACTION_REPOSITORY=", "ACTION_REF="}, c.env...)
			out, _ := cmd.CombinedOutput() // the exit code is checked below
			summary, _ := os.ReadFile(temp + "/summary")
			if cmd.ProcessState.ExitCode() != 1 || !strings.Contains(string(out), c.want) || !strings.HasSuffix(string(out), "::error::stub\n") ||
				string(summary) != "# stub\n" {
				t.Errorf("%v, summary %q, want %q in:\n%s", cmd.ProcessState, summary, c.want, out)
			}
		})
	}
}
