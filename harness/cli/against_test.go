package cli_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/exit"
)

// commitFiles commits files to the repository in dir, which it creates if needed.
func commitFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	if err := writeTree(dir, files); err != nil {
		t.Fatal(err)
	}
	for _, args := range []string{"init -q -b main", "add -A", "commit -qm files"} {
		runGit(t, dir, args)
	}
}

func TestABranchIsNotBlamedForBeingBehind(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	commitFiles(t, dir, map[string]string{"web.yaml": smallDeployment})
	runGit(t, dir, "branch topic")
	base := "main (merge base " + runGit(t, dir, "rev-parse HEAD")[:7] + ")"
	commitFiles(t, dir, map[string]string{"web.yaml": strings.ReplaceAll(smallDeployment, "app: web", "app: site")})
	runGit(t, dir, "checkout -q topic")
	commitFiles(t, dir, map[string]string{"README.md": "Shop\n"})
	for args, c := range map[string]struct {
		code int
		want string
	}{
		"check --against main":                         {exit.CodePass, "0 new errors since " + base},
		"check --against main...HEAD -o json":          {exit.CodePass, `"mergeBase"`},
		"check --against main..HEAD":                   {exit.CodeFail, "selector-changed"},
		"test --against main --results " + t.TempDir(): {exit.CodePass, "has changed since " + base},
	} {
		code, stdout, stderr := inProcess(t, append(strings.Fields(args), ".")...)
		if code != c.code || !strings.Contains(unwrap(stdout), c.want) {
			t.Errorf("%s: exit code %d, want %+v:\n%s%s", args, code, c, stdout, stderr)
		}
	}
}

func TestAnEditOfARemoteChartFailsOnlyWithStrict(t *testing.T) {
	const warning = "is not in this repository"
	application := func(chart, version string) string {
		return "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: forum, namespace: argocd}\n" +
			"spec: {destination: {namespace: forum}, source: {repoURL: 'https://charts.example.com', chart: " + chart +
			", targetRevision: " + version + "}}\n"
	}
	for name, c := range map[string]struct{ chart, workload string }{
		"beside a workload": {"forum", smallDeployment},
		"alone":             {chart: "forum"},
		"an add-on":         {chart: "cert-manager"},
	} {
		t.Run(name, func(t *testing.T) {
			dir, results := t.TempDir(), t.TempDir()
			t.Chdir(dir)
			commitFiles(t, dir, map[string]string{"web.yaml": "# web\n" + c.workload,
				"app.yaml": application(c.chart, "1.0.0")})
			expect := func(args string, wantCode int, warns bool) {
				t.Helper()
				code, stdout, stderr := inProcess(t, append(strings.Fields(args), ".", "--against", "HEAD")...)
				claimsFailure := strings.Contains(stdout, "The check fails") && code == exit.CodePass
				if code != wantCode || claimsFailure ||
					code == exit.CodePass && strings.Contains(unwrap(stdout), warning) != warns {
					t.Errorf("%s: exit code %d, want %d, and a warning: %t:\n%s%s", args, code, wantCode, warns, stdout,
						stderr)
				}
			}
			test := "test --results " + results
			for _, args := range []string{"check", "check --strict", test} {
				expect(args, exit.CodePass, false)
			}

			saveFile(t, "app.yaml", application(c.chart, "2.0.0"))
			for _, format := range []string{"text", "json", "markdown", "junit", "sarif", "github"} {
				expect("check -o "+format, exit.CodePass, true)
			}
			expect(test, exit.CodePass, true)
			for _, extension := range []string{"html", "json", "md", "xml"} {
				text, err := os.ReadFile(filepath.Join(results, "scorecard."+extension))
				if err != nil || !strings.Contains(string(text), warning) {
					t.Errorf("scorecard.%s has no warning: %v", extension, err)
				}
			}
			expect("check --strict", exit.CodeFail, false)
			expect(test+" --strict", exit.CodeFail, false)
		})
	}
}

func TestUnparsableValuesOfARemoteChartFail(t *testing.T) {
	const application = `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: forum, namespace: argocd}
spec:
  sources:
  - {repoURL: "https://example.com/deploy.git", ref: here}
  - repoURL: https://charts.example.com
    chart: forum
    helm: {valueFiles: [$here/forum.yaml], values: "size: 1"}
`
	for name, c := range map[string]struct {
		file, text string
		want       int
	}{
		"a valid file":          {"forum.yaml", "replicas: 3\n", exit.CodePass},
		"an invalid file":       {"forum.yaml", "replicas: [3\n", exit.CodeFail},
		"invalid inline values": {"app.yaml", strings.Replace(application, "size: 1", "size: [1", 1), exit.CodeFail},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			t.Chdir(dir)
			commitFiles(t, dir,
				map[string]string{"web.yaml": smallDeployment, "app.yaml": application, "forum.yaml": "replicas: 2\n"})
			saveFile(t, c.file, c.text)
			if code, stdout, stderr := inProcess(t, "check", ".", "--against", "HEAD"); code != c.want {
				t.Errorf("exit code %d, want %d:\n%s%s", code, c.want, stdout, stderr)
			}
		})
	}
}
