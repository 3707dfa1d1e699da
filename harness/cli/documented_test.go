package cli

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/goccy/go-yaml"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/drills"
)

// root is the path of the repository root, relative to this package.
const root = "../.."

// Every command in the CI workflows, their scripts, the docs and the track record must be a valid
// reckon command line or an existing Makefile target.
func TestDocumentedCommandsAreValid(t *testing.T) {
	t.Parallel()
	nightlyScript := strings.NewReplacer("$seed", "1", "\\\n", "").Replace(readRepoFile(t, ".ci/nightly"))
	for name, c := range map[string]struct {
		lines []string
		// least is the minimum number of commands, so that the test fails if the parser finds none.
		least int
	}{
		"the nightly workflow": {workflowCommands(t, ".github/workflows/nightly.yml"), 5},
		"pull requests":        {workflowCommands(t, ".github/workflows/pull-request.yml"), 2},
		"the nightly script":   {strings.Split(nightlyScript, "\n"), 3},
		"the README and pages": {codeBlockLines(allDocs(t), "```(?:sh|console)\n"), 60},
		"what was promised":    {codeBlockLines(readRepoFile(t, "harness/cli/testdata/promised.md"), "```(?:sh|console)\n"), 40},
		"the track record":     {codeBlockLines(readRepoFile(t, "results/track-record.md"), "```sh\n"), 10},
		"a job for GitHub":     {workflowCommands(t, "docs/ci/github.yml"), 3},
		"a job for GitLab":     {gitlabCommands(t, "docs/ci/gitlab.yml"), 3},
		"a check for GitLab":   {gitlabCommands(t, "docs/ci/check-gitlab.yml"), 2},
		"shards on GitHub":     {workflowCommands(t, "docs/ci/github-shards.yml"), 3},
		"shards on GitLab":     {gitlabCommands(t, "docs/ci/gitlab-shards.yml"), 3},
		"the page on CI":       {withExampleDrill(codeBlockLines(readRepoFile(t, "docs/ci.md"), "`(?:reckon |make )")), 5},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			commands := extractCommands(c.lines)
			if len(commands) < c.least {
				t.Fatalf("only %d commands: %q", len(commands), commands)
			}
			for _, words := range commands {
				if err := validateCommand(words); err != nil {
					t.Errorf("%s: %v", strings.Join(words, " "), err)
				}
			}
		})
	}
}

func TestInvalidDocumentedCommandIsDetected(t *testing.T) {
	t.Parallel()
	for line, want := range map[string]string{
		"make drill":             "",
		"make tset":              "the Makefile has no target tset",
		"bin/reckon run nigthly": `no drill file, built-in drill or scenario is named "nigthly"`,
		"bin/reckon run --resume --results x -o markdown":        "",
		"bin/reckon run --resmue":                                "unknown flag: --resmue",
		"bin/reckon claen || true":                               `unknown command "claen"`,
		`reckon plan rollback-versions --set 'steps=[5, pause]'`: "",
		".ci/nightly results":                                    "",
		".ci/nigthly":                                            "no such file",
	} {
		commands := extractCommands([]string{strings.TrimPrefix(line, "- ")})
		if len(commands) != 1 {
			t.Fatalf("%s: %q", line, commands)
		}
		err := validateCommand(commands[0])
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: %v, want %q", line, err, want)
		}
	}
}

// withExampleDrill replaces the path ci/drill.yaml with that of the example in docs/ci.
func withExampleDrill(lines []string) []string {
	out := slices.Clone(lines)
	for i := range out {
		out[i] = strings.ReplaceAll(out[i], "ci/drill.yaml", root+"/docs/ci/drill.yaml")
	}
	return out
}

// allDocs returns the text of the README and all docs, with example drills and --repo directories
// replaced by paths that exist.
func allDocs(t *testing.T) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(root, "docs", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	out := readRepoFile(t, "README.md")
	for _, file := range files {
		out += readRepoFile(t, filepath.Join("docs", filepath.Base(file)))
	}
	out = regexp.MustCompile(`(--repo \S+=)\.\./\w+`).ReplaceAllString(out, "${1}.")
	return regexp.MustCompile(`\b(ci/drill|my-drill)\.yaml`).ReplaceAllString(out, root+"/docs/ci/drill.yaml")
}

func readRepoFile(t *testing.T, path string) string {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(root, path))
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

// workflowCommands returns the shell lines of all steps of a GitHub workflow.
func workflowCommands(t *testing.T, path string) []string {
	t.Helper()
	var w struct {
		On   map[string]any
		Jobs map[string]struct {
			RunsOn string `yaml:"runs-on"`
			Steps  []struct {
				Uses, Run string
			}
		}
	}
	if err := yaml.Unmarshal([]byte(readRepoFile(t, path)), &w); err != nil {
		t.Fatal(err)
	}
	if len(w.On) == 0 || len(w.Jobs) == 0 {
		t.Fatalf("%s runs nothing: %+v", path, w)
	}
	var out []string
	for _, job := range w.Jobs {
		for _, step := range job.Steps {
			if (step.Uses == "") == (step.Run == "") {
				t.Errorf("%s: a step has to use or to run something: %+v", path, step)
			}
			out = append(out, strings.Split(step.Run, "\n")...)
		}
	}
	return out
}

// gitlabCommands returns the lines of a GitLab pipeline, without the dashes before script lines.
func gitlabCommands(t *testing.T, path string) []string {
	t.Helper()
	return strings.Split(strings.ReplaceAll(readRepoFile(t, path), "\n  - ", "\n"), "\n")
}

// codeBlockLines returns the lines of each code block or span whose start matches the regular
// expression begin. It includes the matched text after the backticks.
func codeBlockLines(text, begin string) []string {
	var out []string
	for _, at := range regexp.MustCompile(begin).FindAllStringIndex(text, -1) {
		mark := text[at[0]:at[1]]
		fence := mark[:len(mark)-len(strings.TrimLeft(mark, "`"))]
		code := text[at[0]+len(fence):]
		if end := strings.Index(code, fence); end >= 0 {
			out = append(out, strings.Split(code[:end], "\n")...)
		}
	}
	return out
}

// separators matches the shell operators between commands, and trailing comments.
var separators = regexp.MustCompile(`\|\||&&|[;|]| # .*$`)

// shellWord matches one shell word. Quoted parts may contain spaces, and variables are not
// expanded.
var shellWord = regexp.MustCompile(`(?:'[^']*'|"[^"]*"|[^\s'"])+`)

// extractCommands returns the words of each call of reckon, make or a script in .ci.
func extractCommands(lines []string) [][]string {
	var out [][]string
	for _, line := range lines {
		for _, command := range separators.Split(line, -1) {
			words := splitWords(command)
			if len(words) > 0 && (slices.Contains([]string{"reckon", "make"}, filepath.Base(words[0])) ||
				strings.HasPrefix(words[0], ".ci/")) {
				out = append(out, words)
			}
		}
	}
	return out
}

// splitWords splits a command into words and removes quotes and redirections.
func splitWords(command string) []string {
	command = strings.TrimPrefix(strings.TrimSpace(command), "$ ")
	var out []string
	for _, w := range shellWord.FindAllString(command, -1) {
		if strings.HasPrefix(strings.TrimPrefix(w, "2"), ">") {
			break
		}
		out = append(out, strings.NewReplacer("'", "", `"`, "").Replace(w))
	}
	return out
}

// validateCommand returns an error if a command would be rejected. It does not run the command.
func validateCommand(words []string) error {
	switch {
	case words[0] == "make":
		return checkMakeTargets(words[1:])
	case strings.HasPrefix(words[0], ".ci/"):
		info, err := os.Stat(filepath.Join(root, words[0]))
		if err == nil && info.Mode()&0o111 == 0 {
			err = fmt.Errorf("%s cannot be executed", words[0])
		}
		return err
	}
	top := newRoot(&app{Environment: Environment{Out: io.Discard, Err: io.Discard, Getenv: os.Getenv, Clock: clock.RealClock{}}})
	cmd, rest, err := top.Find(words[1:])
	if err != nil {
		return err
	}
	if err := cmd.ParseFlags(rest); err != nil {
		return err
	}
	args := cmd.Flags().Args()
	if err := cmd.ValidateArgs(args); err != nil {
		return err
	}
	if named := slices.Contains([]string{"run", "plan", "predict"}, cmd.Name()); named && !cmd.Flags().Changed(resumeFlag) &&
		args[0] != "-" {
		_, err = drills.Find(args[0])
	}
	return err
}

func checkMakeTargets(names []string) error {
	raw, err := os.ReadFile(filepath.Join(root, "Makefile"))
	if err != nil {
		return err
	}
	for i, name := range names {
		ofMake := strings.HasPrefix(name, "-") || i > 0 && names[i-1] == "-C" || strings.Contains(name, "=")
		// One pattern rule makes the prerequisites of baselines.
		rule := regexp.MustCompile(fmt.Sprintf(`(?m)^%s:|^baselines:[^#]* %[1]s `, regexp.QuoteMeta(name)))
		if !ofMake && !rule.Match(raw) {
			return fmt.Errorf("the Makefile has no target %s", name)
		}
	}
	return nil
}
