package cli_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/exit"
)

func TestCommandsReadTheSettings(t *testing.T) {
	inTree(t, map[string]string{"pay.yaml": unsafeRollout, "old/broken.yaml": "apiVersion: apps/v1\nkind: Deployment\nspec: [\n",
		".reckon.yaml": "exclude: [old]\nlimits: {overload: 100}\n", "other.txt": "exclud: [old]\n"})
	const effect = ".reckon.yaml: 1 path excluded, limit of overload is 100"
	for _, c := range []struct {
		command string
		code    int
		want    string
	}{
		{"check .", exit.CodePass, "settings: " + effect},
		{"check . -o markdown", exit.CodePass, "1 path excluded, limit of overload is 100"},
		{"check . -o json", exit.CodePass, `"settings": { "file": ".reckon.yaml", "excludedPaths": 1,`},
		{"check . --guard overload=2", exit.CodeFail, "limit of overload is 2"},
		{"check . --guard overload=nan", exit.CodeUsage, "expected a multiple of a pod's normal load"},
		{"check . --settings-file none", exit.CodeFail, "old/broken.yaml"},
		{"check . --settings-file other.txt", exit.CodeUsage, `other.txt:1: exclud: unknown field, did you mean "exclude"?`},
		{"plan gate argo-rollouts v1.8.3 v1.9.2 --manifests . --drill rollback-window -o json", exit.CodePass,
			`"fleet": ".?exclude=old"`},
		{"schema settings", exit.CodePass, `"title": "Reckon settings"`},
	} {
		code, stdout, stderr := inProcess(t, strings.Fields(c.command)...)
		if got := unwrap(stdout + stderr); code != c.code || !strings.Contains(got, c.want) {
			t.Errorf("%s: exit code %d, want %d and %q in:\n%.1500s", c.command, code, c.code, c.want, got)
		}
	}
}
