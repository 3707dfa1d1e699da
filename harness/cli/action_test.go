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
	newer := git(t, origin, "commit-tree", tree, "-m", "newer", "-p", base)
	git(t, origin, "update-ref", "refs/heads/newer", newer)
	git(t, origin, "update-ref", "refs/heads/main", git(t, origin, "commit-tree", tree, "-m", "merge", "-p", base, "-p", head))

	for name, c := range map[string]struct {
		env  []string
		want string
	}{
		"a push":                        {nil, "summary.md><--><.><>"},
		"a shallow pull request":        {[]string{"PULL_REQUEST_BASE=" + staleBase, "PULL_REQUEST_HEAD=" + head}, "<--against=" + base + "><-->"},
		"no merge commit":               {[]string{"PULL_REQUEST_BASE=" + staleBase, "PULL_REQUEST_HEAD=0"}, "<--against=" + staleBase + "><-->"},
		"a push with a previous commit": {[]string{"INPUT_AGAINST=" + base, "STUB_NEEDS=" + base}, "<--against=" + base + "><-->"},
		"a merge queue": {[]string{"MERGE_GROUP_BASE=" + base, "STUB_NEEDS=" + base},
			"<--against=" + base + "><-->"},
		"a forced push": {[]string{"INPUT_AGAINST=" + head, "PUSH_BEFORE=" + head},
			"<--against=" + head + "..HEAD><-->"},
		"a base that has moved on": {[]string{"PULL_REQUEST_BASE=" + newer, "PULL_REQUEST_HEAD=0",
			"STUB_NEEDS=" + newer + "^"},
			"<--against=" + newer + "><-->"},
		"the first push": {[]string{"INPUT_AGAINST=" + strings.Repeat("0", 40)}, "summary.md><-->"},
		"all findings":   {[]string{"PULL_REQUEST_BASE=" + base, "INPUT_AGAINST="}, "summary.md><-->"},
		"shell syntax stays text": {
			[]string{"INPUT_AGAINST=$(echo a)", "INPUT_SARIF_FILE=a; b", "INPUT_ARGS=--values=*\n\n  --strict\n", "INPUT_PATHS=a b\n-v\n`echo c`"},
			"<--against=$(echo a)><--output=sarif=a; b><--values=*><--strict><--><a b><-v><`echo c`>"},
		"a stricter result":   {[]string{"INPUT_FAIL_ON=warning"}, "<--fail-on=warning><-->"},
		"a link to the rules": {[]string{"ACTION_REPOSITORY=o/r", "ACTION_REF=v1"}, "<https://example.com/o/r/blob/v1/docs/rules.md>"},
	} {
		t.Run(name, func(t *testing.T) {
			temp := t.TempDir()
			git(t, temp, "clone", "-q", "--depth=1", "file://"+origin, "repo")
			got := runAction(t, temp, stubReckon, c.env...)
			if got.code != 1 || !strings.Contains(got.log, c.want) || !strings.HasSuffix(got.log, "::error::stub\n") || got.summary != "# stub\n" {
				t.Errorf("want %q in %+v", c.want, got)
			}
		})
	}
}

// stubTest is like stubReckon for "reckon test". It also caches the component STUB_FETCHES.
const stubTest = `#!/bin/sh
printf '<%s>' "$@"
[ -z "$STUB_FAILS" ] || exit 2
[ -z "$STUB_FETCHES" ] || { mkdir -p "$HOME/.cache/reckon/bin" && touch "$HOME/.cache/reckon/bin/$STUB_FETCHES"; }
echo '# scorecard' >"${2#--output=markdown=}"
exit 1
`

func TestActionTestStep(t *testing.T) {
	for name, c := range map[string]struct {
		env          []string
		code         int
		log, summary string
		savesCache   bool
	}{
		"the scorecard is the job summary": {code: 1, log: "<test><--output=markdown=", summary: "# scorecard\n"},
		"a change": {env: []string{"INPUT_AGAINST=main", "INPUT_ARGS=--question=drain"}, code: 1,
			log: "summary.md><--against=main><--question=drain><--><.>", summary: "# scorecard\n"},
		"a new component": {env: []string{"STUB_FETCHES=etcd"}, code: 1, summary: "# scorecard\n", savesCache: true},
		"no result": {env: []string{"STUB_FAILS=1"}, code: 2,
			summary: "`reckon test` exited with code 2 before it had a result. See the log.\n"},
		"real images":             {env: []string{"INPUT_REAL_IMAGES=true"}, code: 1, log: "<--real-images>", summary: "# scorecard\n"},
		"real images, misspelled": {env: []string{"INPUT_REAL_IMAGES=yes"}, code: 2, log: "The input real-images must be"},
		"an unknown mode":         {env: []string{"INPUT_MODE=clean"}, code: 2, log: `must be "check" or "test"`},
		"SARIF":                   {env: []string{"INPUT_SARIF_FILE=a"}, code: 2, log: "writes no SARIF"},
	} {
		t.Run(name, func(t *testing.T) {
			got := runAction(t, t.TempDir(), stubTest, append([]string{"INPUT_MODE=test"}, c.env...)...)
			if got.code != c.code || !strings.Contains(got.log, c.log) || got.summary != c.summary ||
				strings.HasPrefix(got.outputs, "new-components=") != c.savesCache {
				t.Errorf("got %+v, want %+v", got, c)
			}
		})
	}
}

func TestActionKeepsTheScorecardOfAnEarlierStep(t *testing.T) {
	temp := t.TempDir()
	for _, c := range []struct{ args, want string }{
		{"", "summary.md><--><.>"},
		{"", "summary.md><--results=results/test-2><--><.>"},
		{"--results=own", "<--results=results/test-3><--results=own>"}, // the last one counts
	} {
		if got := runAction(t, temp, stubTest, "INPUT_MODE=test", "INPUT_ARGS="+c.args); !strings.Contains(got.log, c.want) {
			t.Errorf("got %q, want %q", got.log, c.want)
		}
	}
}

type actionResult struct {
	code                  int
	log, summary, outputs string
}

// runAction executes the action's main step in temp/repo, with the script stub in place of Reckon.
func runAction(t *testing.T, temp, stub string, env ...string) actionResult {
	t.Helper()
	const binary = "reckon-action/bin/reckon"
	script, err := filepath.Abs("../../.ci/action")
	err = errors.Join(err, writeTree(temp, map[string]string{binary: stub}), os.Chmod(filepath.Join(temp, binary), 0o755),
		os.MkdirAll(filepath.Join(temp, "repo"), 0o755))
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), "bash", script, "run")
	cmd.Dir = filepath.Join(temp, "repo")
	cmd.Env = append([]string{"PATH=" + os.Getenv("PATH"), "HOME=" + temp, "RUNNER_TEMP=" + temp, "GITHUB_STEP_SUMMARY=" + temp + "/summary",
		"GITHUB_OUTPUT=" + temp + "/outputs", "GITHUB_SERVER_URL=https://example.com", "INPUT_MODE=check", "INPUT_PATHS=.",
		"INPUT_AGAINST=auto", "INPUT_FAIL_ON=", "INPUT_ARGS=", "INPUT_SARIF_FILE=", "PULL_REQUEST_BASE=", "PULL_REQUEST_HEAD=", "ACTION_REPOSITORY=",
		"ACTION_REF="}, env...)
	log, _ := cmd.CombinedOutput() // the caller checks the exit code
	summary, _ := os.ReadFile(temp + "/summary")
	outputs, _ := os.ReadFile(temp + "/outputs")
	return actionResult{cmd.ProcessState.ExitCode(), string(log), string(summary), string(outputs)}
}
