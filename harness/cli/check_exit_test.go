package cli_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/exit"
)

func TestCheckExitCodesAndCoverage(t *testing.T) {
	const remote = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: cache}\n" +
		"spec: {source: {repoURL: 'https://charts.example.com', chart: cache, targetRevision: 1.0.0}}\n"
	const singleton = `apiVersion: apps/v1
kind: Deployment
metadata: {name: db}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec: {containers: [{name: db, image: x, lifecycle: {preStop: {exec: {command: [sh, -c, flush && sleep 30]}}}}]}
`
	top := t.TempDir()
	if err := writeTree(top, map[string]string{
		".git/HEAD": "ref: refs/heads/main\n", "apps/ok.yaml": safeRollout, "apps/remote.yaml": remote, "apps/broken.yaml": "kind: Rollout\na: [\n",
		"apps/db.yaml": singleton, "apps/accepted.yaml": "# reckon.dev/accept: restart: one writer; stop: it flushes\n" + singleton,
		"real/unsafe.yaml": unsafeRollout, "apps/link": "-> ../real",
	}); err != nil {
		t.Fatal(err)
	}
	t.Chdir(top + "/apps")
	for args, c := range map[string]struct {
		code int
		want string
	}{
		"ok.yaml remote.yaml":             {exit.CodePass, "; 1 source not checked.\n"},
		"ok.yaml remote.yaml --strict":    {exit.CodeFail, "error  unchecked  Application"},
		"ok.yaml broken.yaml":             {exit.CodeFail, "; 1 source not checked, which fails the check.\n"},
		"":                                {exit.CodeFail, "broken.yaml"}, // the current directory
		"remote.yaml":                     {exit.CodeUsage, "no Rollout, Deployment or StatefulSet was checked"},
		"remote.yaml -o junit":            {exit.CodeUsage, `errors="1"`},
		"db.yaml":                         {exit.CodePass, "1 more note"},
		"db.yaml --fail-on warning":       {exit.CodeFail, "0 errors, 1 warning"},
		"accepted.yaml --fail-on warning": {exit.CodePass, "0 errors, 2 accepted"},
		"accepted.yaml":                   {exit.CodePass, "0 errors, 2 accepted"},
		"db.yaml --fail-on warn":          {exit.CodeUsage, "expected one of error, warning"},
		"db.yaml -o github":               {exit.CodePass, "::warning file=apps/db.yaml,"},
		"link/unsafe.yaml -o sarif":       {exit.CodeFail, `"uri": "real/unsafe.yaml"`},
		"--explain drain":                 {exit.CodePass, "How to fix it:"},
		"--explain all":                   {exit.CodePass, "\ndrain: "},
		"--explain drian":                 {exit.CodeUsage, `did you mean "drain"?`},
	} {
		code, stdout, stderr := inProcess(t, append([]string{"check"}, strings.Fields(args)...)...)
		if code != c.code || !strings.Contains(stdout+stderr, c.want) {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s%s", args, code, c.code, c.want, stdout, stderr)
		}
	}
}
