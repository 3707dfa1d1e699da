package cli_test

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/plan"
)

// replayingReckon is the real Reckon, except that "run" and "test" copy a recorded campaign and start
// no cluster. Tests of an upgrade are real, and find no newer release.
const replayingReckon = `#!/bin/sh
case "$*" in
# The upgrade's campaign would be dated today, and not in the replayed night.
gate*|test*--to*) exec "$REAL_RECKON" "$@" --results "$TMPDIR/upgrade" ;;
run*|test*) ;;
*) exec "$REAL_RECKON" "$@" ;;
esac
mkdir -p "$RESULTS" && cp -R "$RECORDED/." "$RESULTS" && echo '# drill'
exit "$DRILL_EXIT"
`

const replayingMakefile = `build:
	echo built >>"$$BUILDS"
	install -d bin && install -m 755 "$$SOURCE/reckon.sh" bin/reckon
install: build
	install -d $(PREFIX)/bin && install bin/reckon $(PREFIX)/bin
`

// A ciJob executes one night of a CI file on an empty machine. Only its caches outlive it.
type ciJob struct {
	t *testing.T
	// dir is the checkout, and also the home directory.
	dir    string
	env    []string
	caches map[string]string // directories by cache key
	// newest is the key under which each path was last saved.
	newest map[string]string
	night  int
	failed bool
}

func (j *ciJob) run(script string, env map[string]string) {
	cmd := exec.CommandContext(j.t.Context(), "bash", "-ec", script)
	cmd.Dir, cmd.Env = j.dir, j.env
	for name, value := range env {
		cmd.Env = append([]string{name + "=" + value}, cmd.Env...) // the test's own values win
	}
	out, err := cmd.CombinedOutput()
	j.t.Logf("night %d: %s\n%s%v", j.night, script, out, err)
	j.failed = j.failed || err != nil
}

// copyPath copies a file or directory of a cache, and reports whether it exists.
func copyPath(path, from, to string) bool {
	path = strings.TrimPrefix(path, "~/")
	return exec.Command("sh", "-c", `mkdir -p "$2" && cp -R "$1" "$2"`, "sh", filepath.Join(from, path),
		filepath.Join(to, filepath.Dir(path))).Run() == nil
}

func (j *ciJob) save(key, path string) {
	if dir := j.t.TempDir(); copyPath(path, j.dir, dir) {
		j.caches[key], j.newest[path] = dir, key
	}
}

func (j *ciJob) restore(key, path string) bool {
	return j.caches[key] != "" && copyPath(path, j.caches[key], j.dir)
}

// runGitHub executes the job "drill" of a workflow, and returns the paths that it uploads.
func (j *ciJob) runGitHub(text []byte) (uploaded []string) {
	var w struct {
		Env  map[string]string
		Jobs map[string]struct {
			Steps []struct {
				ID, If, Uses, Run string
				Env               map[string]string
				With              map[string]any
			}
		}
	}
	if err := yaml.Unmarshal(text, &w); err != nil {
		j.t.Fatal(err)
	}
	for name, value := range w.Env {
		j.env = append([]string{name + "=" + value}, j.env...)
	}
	hits := map[string]bool{}
	for _, step := range w.Jobs["drill"].Steps {
		miss := regexp.MustCompile(`steps\.(\w+)\.outputs\.cache-hit != 'true'`).FindStringSubmatch(step.If)
		if j.failed && !strings.Contains(step.If, "always()") && !strings.Contains(step.If, "!cancelled()") || miss != nil && hits[miss[1]] {
			continue
		}
		with := func(name string) string {
			value, _ := step.With[name].(string)
			return strings.ReplaceAll(value, "${{ github.run_id }}", fmt.Sprint(j.night))
		}
		switch action, _, _ := strings.Cut(step.Uses, "@"); {
		case regexp.MustCompile(`^sudo |reckon (doctor|clean)`).MatchString(step.Run): // these concern the whole machine
		case action == "":
			j.run(step.Run, step.Env)
		case action == "actions/cache/save" && j.caches[with("key")] == "":
			j.save(with("key"), with("path"))
		case action == "actions/cache/restore":
			hits[step.ID] = j.restore(with("key"), with("path"))
			if prefix, key := with("restore-keys"), j.newest[with("path")]; !hits[step.ID] && prefix != "" && strings.HasPrefix(key, prefix) {
				j.restore(key, with("path"))
			}
		case action == "actions/upload-artifact":
			uploaded = strings.Fields(with("path"))
		}
	}
	if summary, _ := os.ReadFile(filepath.Join(j.dir, "summary")); strings.Count("\n"+string(summary), "\n# ") != 3 {
		j.t.Errorf("night %d: expected the drill, the gate and the changes in the job summary:\n%s", j.night, summary)
	}
	return uploaded
}

// runGitLab is like runGitHub for a GitLab pipeline.
func (j *ciJob) runGitLab(text []byte) (uploaded []string) {
	type files struct {
		Key, When string
		Paths     []string
	}
	var jobs map[string]struct {
		Variables map[string]string
		Cache     []files
		Script    []string
		Artifacts files
	}
	if err := yaml.Unmarshal(text, &jobs); err != nil {
		j.t.Fatal(err)
	}
	job := jobs["drill"]
	for _, c := range job.Cache {
		j.restore(c.Key, c.Paths[0])
	}
	j.run(strings.Join(job.Script, "\n"), job.Variables)
	for _, c := range job.Cache {
		if !j.failed || c.When == "always" {
			j.save(c.Key, c.Paths[0])
		}
	}
	if j.failed && job.Artifacts.When != "always" {
		return nil
	}
	return job.Artifacts.Paths
}

// recordedNight returns a results directory with a finished campaign on one release of Argo Rollouts.
func recordedNight(t *testing.T, night int, release string) string {
	t.Helper()
	m := campaign.Manifest{StartTime: time.Date(2026, 3, night, 3, 17, 0, 0, time.UTC), Drill: "rollback-versions",
		Overrides: plan.Overrides{DefaultKubernetes: "v1.37.2", Versions: []string{"argo-rollouts=" + release}}}
	d, err := drills.Find(m.Drill)
	if err == nil {
		m.Plan, err = plan.New(d, m.Overrides, rolloutvalidation.Validator)
	}
	if err != nil {
		t.Fatal(err)
	}
	results := campaignFromBaselines(t, m)
	if code, _, stderr := inProcess(t, "run", "--resume", "--results", results); code != 0 { // writes the campaign's page
		t.Fatal(stderr)
	}
	return results
}

// The second night changes and fails. The third is the same, so it is silent only if the history kept the second.
func TestNightlyJobsNotifyOnlyOfChanges(t *testing.T) {
	reckon := tier.ReckonPath(t)
	for _, tool := range []string{"jq", "curl", "make", "git"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skip(err)
		}
	}
	useModuleProxy(t, "v1.8.3")
	messages := make(chan string, 10)
	webhook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var body struct{ Text string }
		if err := json.NewDecoder(r.Body).Decode(&body); err != nil {
			t.Error(err)
		}
		messages <- body.Text
	}))
	t.Cleanup(webhook.Close)
	read := func(path string) string {
		text, err := os.ReadFile(filepath.Join("../..", path))
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	source := t.TempDir()
	// The base is the proxy's latest release, so that the gate has nothing to run.
	script := regexp.MustCompile(`base=v\S+`).ReplaceAllString(read(".ci/nightly"), "base=v1.8.3")
	if err := writeTree(source, map[string]string{"reckon.sh": replayingReckon, "Makefile": replayingMakefile,
		"rollout.yaml": read("manifests/examples/checkout.yaml"), ".ci/nightly": script, "controller.yaml": pinnedController("v1.8.3")}); err != nil {
		t.Fatal(err)
	}
	(&ciJob{t: t, dir: source}).run("chmod +x .ci/nightly; git init -q; git add .; "+
		"git -c user.name=x -c user.email=x@example.com commit -qm x; git tag COMMIT", map[string]string{"PATH": os.Getenv("PATH")})
	nights := []struct {
		recorded string
		exit     int
		message  string
	}{{recordedNight(t, 1, "v1.8.2"), 0, ""}, {recordedNight(t, 2, "v1.8.3"), 1, "v1.8.3"}, {recordedNight(t, 3, "v1.8.3"), 0, ""}}

	for file, c := range map[string]struct {
		run     func(*ciJob, []byte) []string
		results string
	}{
		"docs/ci/github.yml":            {run: (*ciJob).runGitHub},
		"docs/ci/gitlab.yml":            {run: (*ciJob).runGitLab},
		".github/workflows/nightly.yml": {(*ciJob).runGitHub, "results/nightly"},
	} {
		t.Run(file, func(t *testing.T) {
			tier.SkipUnlessSampled(t)
			builds, results := filepath.Join(t.TempDir(), "builds"), cmp.Or(c.results, "results")
			caches, newest := map[string]string{}, map[string]string{}
			for i, night := range nights {
				j := &ciJob{t: t, dir: t.TempDir(), caches: caches, newest: newest, night: i + 1}
				j.env = []string{"PATH=" + os.Getenv("PATH"), "GOPROXY=" + os.Getenv("GOPROXY"), "RECKON_SOURCE=module", "HOME=" + j.dir,
					"XDG_CACHE_HOME=" + j.dir + "/.cache", "RUNNER_TEMP=" + t.TempDir(), "TMPDIR=" + t.TempDir(),
					"GITHUB_STEP_SUMMARY=" + j.dir + "/summary", "RECKON_GIT=" + source, "WEBHOOK_URL=" + webhook.URL,
					"REAL_RECKON=" + reckon, "SOURCE=" + source, "BUILDS=" + builds, "RESULTS=" + results, "RECORDED=" + night.recorded,
					fmt.Sprint("DRILL_EXIT=", night.exit)}
				j.run(`git clone -q "$SOURCE" .`, nil)
				artifact := t.TempDir()
				for _, path := range c.run(j, []byte(read(file))) {
					copyPath(path, j.dir, artifact)
				}
				for _, page := range []string{"history.html", "campaigns/*/index.html"} {
					if found, _ := filepath.Glob(filepath.Join(artifact, results, page)); len(found) != 1 {
						t.Errorf("night %d: %s was not uploaded", j.night, page)
					}
				}
				var got []string
				for len(messages) > 0 {
					got = append(got, <-messages)
				}
				if j.failed != (night.exit != 0) || len(got) != min(1, len(night.message)) || !strings.Contains(fmt.Sprint(got), night.message) {
					t.Errorf("night %d: failed is %t, messages %q; want %+v", j.night, j.failed, got, night)
				}
			}
			if log, _ := os.ReadFile(builds); string(log) != "built\n" {
				t.Errorf("Reckon must be built once, got %q", log)
			}
		})
	}
}
