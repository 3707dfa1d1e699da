package cli_test

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/engine"
)

type workflowStep struct {
	Uses, Run string
	Env       map[string]string
	With      struct{ Against, Path string }
}

type githubWorkflow struct {
	Jobs map[string]struct{ Steps []workflowStep }
}

type gitlabPipeline map[string]struct {
	Variables struct{ GOTOOLCHAIN string }
	Script    []string
	Artifacts struct{ Paths, Exclude []string }
}

func readCIFile[T any](t *testing.T, path string) (file T) {
	t.Helper()
	text, err := os.ReadFile(filepath.Join("../..", path))
	if err == nil {
		err = yaml.Unmarshal(text, &file)
	}
	if err != nil {
		t.Fatal(err)
	}
	return file
}

func runCIScript(t *testing.T, script string, env ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "bash", "-ec", script)
	cmd.Env = env
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
	return string(out)
}

func TestGitLabCheckComparesWithTheCommitThatThePipelineBuildsOn(t *testing.T) {
	t.Parallel()
	script := readCIFile[gitlabPipeline](t, "docs/ci/check-gitlab.yml")["rollouts"].Script
	check := strings.Replace(script[len(script)-1], ".reckon/bin/reckon", "echo", 1)
	for targetTip, want := range map[string]string{"": "--against base ", "tip": "--against tip "} {
		got := runCIScript(t, check, "CI_MERGE_REQUEST_DIFF_BASE_SHA=base", "CI_MERGE_REQUEST_TARGET_BRANCH_SHA="+targetTip)
		if !strings.Contains(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// Without a revision, one old finding fails every push. Pull request events have a field "before" too.
func TestGitHubCheckComparesAPushWithThePreviousCommit(t *testing.T) {
	t.Parallel()
	steps := readCIFile[githubWorkflow](t, "docs/ci/check-github.yml").Jobs["check"].Steps
	if got := steps[len(steps)-1].With.Against; !strings.Contains(got, "github.event_name == 'push' && github.event.before") {
		t.Errorf("against is %q", got)
	}
}

func TestActionRestoresWhatSetupGoChanges(t *testing.T) {
	t.Parallel()
	steps := readCIFile[struct {
		Runs struct{ Steps []workflowStep }
	}](t, "action.yml").Runs.Steps
	index := func(text string) int {
		return slices.IndexFunc(steps, func(s workflowStep) bool { return strings.Contains(s.Uses+s.Run, text) })
	}
	order := []int{0, index(`action" identify`), index("setup-go"), index(`action" build`), index(`action" run`), index(`action" restore`)}
	if !slices.IsSorted(order) {
		t.Fatalf("the steps are missing or out of order: %v", order)
	}
	script, err := filepath.Abs("../../.ci/action")
	if err != nil {
		t.Fatal(err)
	}
	for _, toolchain := range []string{"", "go1.25.1+auto"} {
		temp, path := t.TempDir(), os.Getenv("PATH")
		got := runCIScript(t, `bash "$SCRIPT" identify; PATH=/new/go:$PATH GOTOOLCHAIN=local bash "$SCRIPT" restore; cat "$GITHUB_PATH" "$GITHUB_ENV"`,
			"SCRIPT="+script, "PATH="+path, "GOTOOLCHAIN="+toolchain, "RUNNER_TEMP="+temp, "GITHUB_ACTION_PATH="+filepath.Dir(script),
			"GITHUB_OUTPUT="+temp+"/output", "GITHUB_PATH="+temp+"/path", "GITHUB_ENV="+temp+"/env")
		if want := path + "\nGOTOOLCHAIN=" + toolchain + "\n"; !strings.HasSuffix(got, want) || strings.Contains(got, "/new/go") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// setup-go and the golang image set GOTOOLCHAIN=local, with which the latest release may not compile.
func TestNightlyJobsMayDownloadANewerGo(t *testing.T) {
	t.Parallel()
	compiles := regexp.MustCompile(`reckon (run|test|gate|plan) |\.ci/(nightly|wide)`)
	commands := 0
	check := func(file, script, toolchain string) {
		if !compiles.MatchString(script) {
			return
		}
		commands++
		if toolchain != "auto" {
			t.Errorf("%s: GOTOOLCHAIN is %q for %s", file, toolchain, script)
		}
	}
	for _, file := range []string{"docs/ci/github.yml", "docs/ci/github-shards.yml", ".github/workflows/nightly.yml",
		".github/workflows/wide.yml"} {
		for _, job := range readCIFile[githubWorkflow](t, file).Jobs {
			for _, step := range job.Steps {
				check(file, step.Run, step.Env["GOTOOLCHAIN"])
			}
		}
	}
	for _, file := range []string{"docs/ci/gitlab.yml", "docs/ci/gitlab-shards.yml"} {
		for _, job := range readCIFile[gitlabPipeline](t, file) {
			check(file, strings.Join(job.Script, "\n"), job.Variables.GOTOOLCHAIN)
		}
	}
	if commands < 7 {
		t.Errorf("found only %d commands", commands)
	}
}

// The logs of a user's containers can hold anything.
func TestNoJobUploadsContainerLogs(t *testing.T) {
	t.Parallel()
	examples, _ := filepath.Glob("../../docs/ci/*.yml") // the patterns are valid
	workflows, _ := filepath.Glob("../../.github/workflows/*.yml")
	uploads := 0
	expect := func(file string, paths, excluded []string, suffix string) {
		for _, path := range paths {
			top, _, _ := strings.Cut(path, "/")
			if strings.HasPrefix(path, "!") || top == "reckon-history" || path == ".reckon/bin" {
				continue
			}
			uploads++
			if want := top + "/**/logs/application" + suffix; !slices.Contains(excluded, want) &&
				!slices.Contains(paths, "!"+want) {
				t.Errorf("%s uploads %s, and does not exclude %s", file, path, want)
			}
		}
	}
	for _, path := range append(examples, workflows...) {
		file := strings.TrimPrefix(path, "../../")
		if strings.Contains(file, "gitlab") {
			for _, job := range readCIFile[gitlabPipeline](t, file) {
				expect(file, job.Artifacts.Paths, job.Artifacts.Exclude, "/**/*")
			}
			continue
		}
		for _, job := range readCIFile[githubWorkflow](t, file).Jobs {
			for _, step := range job.Steps {
				if strings.Contains(step.Uses, "upload-artifact") {
					expect(file, strings.Fields(step.With.Path), nil, "")
				}
			}
		}
	}
	if uploads < 8 {
		t.Errorf("found only %d uploads", uploads)
	}
}

// The first test of the night is unsafe, and the second is safe.
func TestNightlyJobsUploadTheScorecardOfEachTest(t *testing.T) {
	t.Parallel()
	type job struct{ script, uploads []string }
	var github job
	for _, step := range readCIFile[githubWorkflow](t, "docs/ci/github.yml").Jobs["drill"].Steps {
		github.script = append(github.script, step.Run)
		if strings.Contains(step.Uses, "upload-artifact") {
			github.uploads = strings.Fields(step.With.Path)
		}
	}
	gitlab := readCIFile[gitlabPipeline](t, "docs/ci/gitlab.yml")["drill"]
	for name, j := range map[string]job{"GitHub": github, "GitLab": {gitlab.Script, gitlab.Artifacts.Paths}} {
		checkout, artifact := t.TempDir(), t.TempDir()
		var dirs []string
		for i, command := range regexp.MustCompile(`reckon test (?:.*--results (\S+))?`).FindAllStringSubmatch(strings.Join(j.script, "\n"), -1) {
			sheet := rollbackSheet(nil)
			sheet.Rows = sheet.Rows[i : i+1]
			dirs = append(dirs, cmp.Or(command[1], "results"))
			results := filepath.Join(checkout, dirs[i])
			recorded := editTest(t, recordedTest(t, sheet, 0), func(m *campaign.Manifest) { m.StartTime = m.StartTime.Add(time.Duration(i)) })
			if err := os.CopyFS(results, os.DirFS(recorded)); err != nil {
				t.Fatalf("%s: two tests share %s: %v", name, dirs[i], err)
			}
			inProcess(t, "test", "--resume", "--results", results)
		}
		for _, path := range j.uploads {
			copyPath(path, checkout, artifact)
		}
		for i, want := range []string{"1 problem in 1 of 1 workload", "no problem in 1 workload"} {
			page, _ := os.ReadFile(filepath.Join(artifact, dirs[i], "scorecard.html"))
			link := regexp.MustCompile(`href="([^"]*` + engine.HTMLFile + `)`).FindSubmatch(page)
			if !strings.Contains(strings.ToLower(string(page)), want) || link == nil {
				t.Fatalf("%s: the scorecard in %s lacks %q or a link", name, dirs[i], want)
			}
			if _, err := os.Stat(filepath.Join(artifact, dirs[i], string(link[1]))); err != nil {
				t.Errorf("%s: broken link: %v", name, err)
			}
		}
		_, history, _ := inProcess(t, "history", filepath.Join(checkout, "results"))
		if !strings.Contains(history, "shop/checkout rollback") || !strings.Contains(history, "shop/orders rollback") {
			t.Errorf("%s: the history lacks a test:\n%s", name, history)
		}
	}
}
