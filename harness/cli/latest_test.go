package cli_test

import (
	"bytes"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/cli"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/plan"
)

// useModuleProxy makes a local module proxy the only source. It lists the given releases of Argo Rollouts,
// and counts the requests.
func useModuleProxy(t *testing.T, rollouts string) (*httptest.Server, *atomic.Int32) {
	t.Helper()
	var requests atomic.Int32
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		switch r.URL.Path {
		case "/github.com/argoproj/argo-rollouts/@v/list":
			_, _ = io.WriteString(w, strings.ReplaceAll(rollouts, " ", "\n"))
		case "/k8s.io/kubernetes/@v/list":
			_, _ = io.WriteString(w, "v1.33.4\nv1.34.3\n")
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(s.Close)
	t.Setenv("GOPROXY", s.URL)
	t.Setenv("RECKON_SOURCE", "module")
	t.Setenv("RECKON_MIRRORS", "")
	t.Setenv("RECKON_RESOLVED", "")
	return s, &requests
}

// withEnvironment runs a command that sees the test's environment variables, and returns all its output.
func withEnvironment(t *testing.T, args ...string) (code int, output string) {
	t.Helper()
	var out bytes.Buffer
	code = cli.Main(t.Context(), args, cli.Environment{Out: &out, Err: &out, Getenv: os.Getenv, Clock: clock.RealClock{}})
	return code, strings.Join(strings.Fields(out.String()), " ")
}

// pinnedController returns a manifest that installs a version of Argo Rollouts.
func pinnedController(version string) string {
	return "{apiVersion: apps/v1, kind: Deployment, metadata: {name: argo-rollouts, namespace: argo-rollouts}, spec: {" +
		"selector: {matchLabels: {app: c}}, template: {metadata: {labels: {app: c}}, " +
		"spec: {containers: [{name: c, image: 'quay.io/argoproj/argo-rollouts:" + version + "'}]}}}}\n"
}

func TestTheVersionsOfAnUpgrade(t *testing.T) {
	useModuleProxy(t, "v1.8.3 v1.9.2")
	const drill = " --question update --print-drill"
	for _, c := range []struct {
		pinned, args string
		code         int
		want         string
	}{
		{"v1.8.3", "test --to latest" + drill, exit.CodePass, "from: v1.8.3 to: v1.9.2"},
		{"v1.8.3", "test --from v1.8.2 --to latest" + drill, exit.CodePass, "from: v1.8.2 to: v1.9.2"},
		{"v1.9.2", "test --to v1.8.x" + drill, exit.CodePass, "from: v1.9.2 to: v1.8.3"},
		{"v1.9.2", "test --to latest", exit.CodePass, "UP TO DATE"},
		{"v1.8.3", "check --to latest", exit.CodePass, "since v1.8.3"},
		{"v1.10.1", "test --to latest" + drill, exit.CodeUsage, "--to latest is v1.9.2, which is older than v1.10.1"},
		{"", "check --from v1.9.3 --to v1.9.x", exit.CodeUsage, "--to v1.9.x is v1.9.2, which is older than v1.9.3"},
		{"", "test --from v1.10.0-rc1 --to latest", exit.CodePass, "UP TO DATE"},
		{"", "test --to latest" + drill, exit.CodeUsage, "pass the one that you run as --from"},
		{"v1.8.3", "test --from= --to latest" + drill, exit.CodeUsage, "one of the two versions is missing"},
		{"v1.8.3", "test --to=" + drill, exit.CodeUsage, "one of the two versions is missing"},
		{"v1.8.3", "test --from v1.8.3" + drill, exit.CodeUsage, "one of the two versions is missing"},
		{"v1.8.3", "test --to latest --against HEAD" + drill, exit.CodeUsage, "[against to]"},
		{"v1.8.3", "test --to latest --version v1.8.3" + drill, exit.CodeUsage, "remove --version v1.8.3"},
	} {
		t.Run(c.pinned+" "+c.args, func(t *testing.T) {
			t.Chdir(t.TempDir())
			saveFile(t, "web.yaml", strings.NewReplacer("apps/v1", "argoproj.io/v1alpha1", "Deployment", "Rollout",
				"rollingUpdate", "canary").Replace(smallDeployment))
			if c.pinned != "" {
				saveFile(t, "controller.yaml", pinnedController(c.pinned))
			}
			code, out := withEnvironment(t, append(strings.Fields(c.args), ".")...)
			if code != c.code || !strings.Contains(out, c.want) {
				t.Errorf("exit code %d, want %d and %q:\n%s", code, c.code, c.want, out)
			}
		})
	}
}

func TestPrintDrillFailsIfAnInputIsUnreadable(t *testing.T) {
	t.Parallel()
	file := saveFile(t, filepath.Join(t.TempDir(), "web.yaml"), smallDeployment+"---\napiVersion: apps/v1\nkind: Deployment\nspec: [\n")
	code, stdout, stderr := inProcess(t, "test", file, "--all", "--question", "update", "--print-drill")
	if code != exit.CodeFail || !strings.Contains(stdout, "shop/web update") || !strings.Contains(stderr, "1 input could not be read") {
		t.Errorf("exit code %d\n%s%s", code, stdout, stderr)
	}
}

func TestVersionQueries(t *testing.T) {
	_, requests := useModuleProxy(t, "v1.7.2 v1.8.3 v1.9.0 v1.9.2 v1.10.1 v1.11.0-rc1")
	results := t.TempDir()
	const recorded = " --recorded " + defaultBaselines
	for line, c := range map[string]struct {
		code     int
		requests int32
		want     string
	}{
		"plan rollback-window --version argo-rollouts=latest":                                          {0, 1, "rollback-window[argo-rollouts=latest] argo-rollouts v1.10.1,"},
		"plan rollback-versions --kubernetes v1.33.x -o json":                                          {0, 1, `"query": "v1.33.x", "version": "v1.33.4"`},
		"plan upgrade-noop --set from=v1.9.x --set to=latest":                                          {0, 2, "argo-rollouts v1.9.2 → v1.10.1"},
		"plan rollout --set script=[controller\tlatest]":                                               {0, 1, "argo-rollouts v1.8.2 → v1.10.1"},
		"plan scenario:kubernetes-upgrade --set from=v1.33.x --set to=latest":                          {0, 2, "kubernetes v1.33.4 → v1.34.3"},
		"plan default --version argo-rollouts=latest -o env":                                           {0, 1, "RECKON_RESOLVED=argo-rollouts@latest=v1.10.1"},
		"plan default --kubernetes 1.33.4":                                                             {0, 0, "kubernetes v1.33.4"},
		"plan gate argo-rollouts 1.8.3 1.9.2":                                                          {0, 0, "argo-rollouts v1.9.2"},
		"plan default --version argo-rollouts=v1.11.x":                                                 {2, 1, "cannot resolve argo-rollouts v1.11.x"},
		"plan default --version argo-rollouts=../fork@latest":                                          {2, 0, `invalid version "latest"`},
		"plan default --version argo-rollouts=1.9.x":                                                   {0, 1, "argo-rollouts v1.9.2"},
		"predict rollback-window --version argo-rollouts=v1.9.x":                                       {0, 1, "argo-rollouts v1.9.x is v1.9.2"},
		"check ../../manifests/examples/shop --from v1.9.x --to latest":                                {0, 2, "argo-rollouts latest is v1.10.1"},
		"search --moves 1 --from v1.9.x --to latest":                                                   {0, 2, "no new problem on v1.10.1"},
		"build traffic@latest":                                                                         {2, 0, "the releases of traffic cannot be listed"},
		"run default --version argo-rollouts=latest --shard 1/1":                                       {2, 0, "--shard cannot resolve argo-rollouts latest"},
		"plan gate argo-rollouts v1.9.2 latest --kubernetes latest":                                    {0, 2, "argo-rollouts v1.9.2 → v1.10.1"},
		"gate argo-rollouts v1.9.x latest" + recorded:                                                  {0, 2, "PASSED argo-rollouts v1.9.2 → v1.10.1"},
		"gate argo-rollouts v1.9.2 v1.8.x" + recorded:                                                  {1, 1, "Note: argo-rollouts v1.8.x is v1.8.3."},
		"gate argo-rollouts v1.10.1 latest":                                                            {0, 1, "UP TO DATE argo-rollouts v1.10.1: there is no newer release"},
		"gate argo-rollouts v19.2.0 latest":                                                            {2, 1, "latest is v1.10.1, which is older than v19.2.0"},
		"gate argo-rollouts v1.9.3 v1.9.x":                                                             {2, 1, "v1.9.x is v1.9.2, which is older than v1.9.3"},
		"gate argo-rollouts v1.11.0-rc1 latest":                                                        {0, 1, "UP TO DATE"},
		"gate argo-rollouts v1.9.2 v1.9.x -o json":                                                     {0, 1, `"nothingNewer": true`},
		"gate argo-rollouts v1.10.1 latest -o junit":                                                   {0, 1, `failures="0" errors="0"`},
		"gate argo-rollouts v1.10.1 latest -o html":                                                    {0, 1, "no newer release"},
		"gate argo-rollouts v1.10.1 latest --drill nope":                                               {2, 1, `is named "nope"`},
		"bisect scenario:rollback-window --set routing=subsets --good v1.7.x --bad latest --baselines": {0, 2, "from v1.7.2 to v1.10.1"},
	} {
		t.Run(line, func(t *testing.T) {
			tier.SkipUnlessSampled(t)
			requests.Store(0)
			if strings.HasPrefix(line, "gate") {
				line += " --results " + results
			}
			code, out := withEnvironment(t, strings.Split(strings.ReplaceAll(strings.ReplaceAll(line, " ", "\n"), "\t", " "), "\n")...)
			if code != c.code || requests.Load() != c.requests || !strings.Contains(out, c.want) {
				t.Errorf("code %d after %d requests, want %+v:\n%s", code, requests.Load(), c, out)
			}
		})
	}
}

func TestGateWithNothingNewerLeavesACampaign(t *testing.T) {
	useModuleProxy(t, "v1.9.2")
	results := t.TempDir()
	for _, c := range []struct{ line, want string }{
		{"gate argo-rollouts v1.9.2 latest --results", "UP TO DATE"},
		{"gate --resume --results", "UP TO DATE"},
		{"campaigns --results", "rollouts-generated"},
		{"history -o json", `"changed": false`},
		{"history -o html", "NO CHANGE"},
	} {
		if code, out := withEnvironment(t, append(strings.Fields(c.line), results)...); code != 0 || !strings.Contains(out, c.want) {
			t.Errorf("%s: code %d, want 0 and %q in:\n%s", c.line, code, c.want, out)
		}
	}
}

func TestUnreachableSourceIsOneError(t *testing.T) {
	proxy, _ := useModuleProxy(t, "")
	proxy.Close()
	code, stdout, stderr := inProcess(t, "gate", "argo-rollouts", "v1.9.2", "latest")
	want := "reckon: cannot resolve argo-rollouts latest: cannot list the releases of source module: cannot download " + proxy.URL
	if code != exit.CodeUsage || stdout != "" || !strings.HasPrefix(stderr, want) || strings.Count(stderr, "\n") != 1 {
		t.Errorf("code %d, stdout %q, stderr %q", code, stdout, stderr)
	}
}

func TestResolvedVariableReplacesTheSources(t *testing.T) {
	_, requests := useModuleProxy(t, "v1.10.1")
	for value, want := range map[string]string{
		"kubernetes@latest=v1.34.3,argo-rollouts@v1.9.x=v1.9.0":   "argo-rollouts v1.9.x is v1.9.0",
		"argo-rollouts@v1.9.x=v1.8.3":                             "RECKON_RESOLVED: invalid entry",
		"v1.9.0":                                                  "RECKON_RESOLVED: invalid entry",
		"argo-rollouts@v1.9.x=v1.9.0,argo-rollouts@v1.9.x=v1.9.1": "two different releases",
	} {
		t.Setenv("RECKON_RESOLVED", value)
		// The wrong hash ends the command after planning.
		_, out := withEnvironment(t, "run", "default", "--version", "argo-rollouts=v1.9.x", "--shard", "1/1", "--plan", "0")
		if !strings.Contains(out, want) || requests.Load() != 0 {
			t.Errorf("%s: %d requests, want none and %q in:\n%s", value, requests.Load(), want, out)
		}
	}
}

func TestResumeKeepsTheResolvedRelease(t *testing.T) {
	_, requests := useModuleProxy(t, "")
	text, err := os.ReadFile("../../drills/rollback-versions.yaml")
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "drill.yaml")
	if err := os.WriteFile(file, bytes.Replace(text, []byte("provider: embedded"), []byte("kubernetes: latest"), 1), 0o644); err != nil {
		t.Fatal(err)
	}
	d, err := drills.Find(file)
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.New(d, plan.Overrides{Resolver: func(_, _ string) (string, error) { return "v1.37.2", nil }}, rolloutvalidation.Validator)
	if err != nil || len(p.Resolved) != 1 {
		t.Fatalf("%+v, %v", p, err)
	}
	code, out := withEnvironment(t, "run", "--resume", "--results", campaignFromBaselines(t, campaign.Manifest{Drill: file, Plan: p}))
	if code != exit.CodePass || requests.Load() != 0 {
		t.Errorf("code %d after %d requests:\n%s", code, requests.Load(), out)
	}
}

func TestGateOnAnUnmodelledReleaseSaysSo(t *testing.T) {
	useModuleProxy(t, "v1.10.1 v1.99.0")
	code, out := withEnvironment(t, "plan", "gate", "argo-rollouts", "v1.10.1", "latest")
	if code != exit.CodePass || !strings.Contains(out, "Argo Rollouts v1.99.0 has not been compared with the model") {
		t.Errorf("code %d:\n%s", code, out)
	}
}
