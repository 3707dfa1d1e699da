package cli_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/exit"
)

// stuckAbortArgs returns the search arguments for a Rollout whose abort gets stuck from v1.9 on.
func stuckAbortArgs(more ...string) []string {
	return append([]string{"search", "--set", "dynamicStableScale=true", "--set", "steps=[20, 50, 80, pause forever]"}, more...)
}

func TestSearchPrintsFaults(t *testing.T) {
	t.Parallel()
	code, stdout, stderr := inProcess(t, stuckAbortArgs("--version", "argo-rollouts=v1.9.2", "--guard", "stuck", "--moves", "2")...)
	if code != exit.CodeFail || stderr != "" {
		t.Fatalf("code %d, %s", code, stderr)
	}
	for _, want := range []string{
		"UNSAFE  sample Rollout", "\nExit code 1: the search found 1 script with a problem.\n",
		"1  Stuck rollout after 2 moves: update, abort\n",
		"   Effect:    the abort does not fully restore v1; the canary weight stays at 50 % indefinitely\n",
		"   Releases:  affects v1.9, v1.10, but not v1.8.3-1.8.5, because of rollout/trafficrouting.go:360 (v1.9.2)",
		"   Avoid by:  setting routing=none, or dynamicStableScale=false, or abortScaleDownDelaySeconds=-1\n",
		"   Reproduce: reckon run scenario:rollout --set dynamicStableScale=true --set 'steps=[20, 50, 80, pause forever]' --set 'script=[update, abort]' --version argo-rollouts=v1.9.2\n",
	} {
		if !strings.Contains(stdout, want) {
			t.Errorf("%q is not in\n%s", want, stdout)
		}
	}
}

func TestSearchWithoutFaultsPrintsDepth(t *testing.T) {
	t.Parallel()
	code, stdout, _ := inProcess(t, stuckAbortArgs("--version", "argo-rollouts=v1.8.3", "--guard", "stuck", "--moves", "2")...)
	if code != exit.CodePass || !strings.Contains(stdout,
		"the search found no problem in scripts of up to 2 moves") {
		t.Errorf("code %d: %s", code, stdout)
	}
}

func TestSearchOnUnmodeledReleaseIsInconclusive(t *testing.T) {
	t.Parallel()
	code, stdout, _ := inProcess(t, "search", "--deployment", "../../manifests/examples/web.yaml", "--version", "kubernetes=v1.99.0")
	if code != exit.CodeInconclusive || !strings.Contains(stdout, "Exit code 3: Reckon has no model of v1.99.0") {
		t.Errorf("code %d: %s", code, stdout)
	}
}

// The drill file that a search writes must reproduce the faults from any directory.
func TestSearchDrillReproducesFaults(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "found.yaml")
	code, _, stderr := inProcess(t, "search", "--rollout", "../../manifests/examples/checkout.yaml", "--set",
		"rollbackWindow=3", "--from", "v1.8.3", "--to", "v1.9.2",
		"--moves", "3", "--drill", file, "-o", "json")
	if code != exit.CodePass || stderr != "" {
		t.Fatalf("code %d, %s", code, stderr)
	}
	if _, err := os.Stat(file); err == nil {
		t.Error("nothing was found, and there is a drill file")
	}
	code, stdout, stderr := inProcess(t, "search", "--rollout", "../../manifests/examples/checkout.yaml",
		"--set", "rollbackWindow=3", "--moves", "3", "--drill", file, "-o", "json")
	var out struct {
		Faults []struct {
			What   []string
			Script []string
		}
		More int
	}
	if err := json.Unmarshal([]byte(stdout), &out); err != nil || code != exit.CodeFail || stderr != "" || len(out.Faults) == 0 {
		t.Fatalf("code %d, %v, %s%s", code, err, stderr, stdout)
	}
	code, stdout, stderr = inProcess(t, "predict", file, "-o", "json")
	var keys []struct {
		Cell   string
		Guards []struct {
			ID              string
			Limit, Expected float64
		}
	}
	if err := json.Unmarshal([]byte(stdout), &keys); err != nil || code != exit.CodePass || len(keys) != len(out.Faults) {
		t.Fatalf("code %d, %v, %d cells of %d: %s", code, err, len(keys), len(out.Faults), stderr)
	}
	for i, key := range keys {
		for _, g := range key.Guards {
			if slices.Contains(out.Faults[i].What, g.ID) && g.Expected <= g.Limit {
				t.Errorf("%s: %s is %g", key.Cell, g.ID, g.Expected)
			}
		}
	}
}

func TestSearchRejectsInvalidFlags(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ args, want string }{
		{"--moves 0", "--moves must be between 1 and 20, got 0"},
		{"--most -1", "--most must be 1 or more"},
		{"--guard overlaod", `--guard overlaod: unknown guard (valid guards: missing, opposite, overload, stuck, to-nobody)`},
		{"--deployment web.yaml --guard overload", "valid guards: gap, short, stuck"},
		{"--guard overload=much", `--guard overload=much: the limit must be a number of 0 or more, such as overload=2`},
		{"--guard stuck=2", `--guard stuck=2: this guard does not take a limit`},
		{"--set script=[update]", "--set script cannot be used with search"},
		{"--set replicas=many", "--set replicas=many: replicas: expected a whole number"},
		{"--guard overload=NaN", "the limit must be a number"},
		{"--deployment web.yaml --guard gap=1", "does not take a limit"},
		{"--from= --to v1.9.2", "--from is empty"},
		{"--version kube-controller-manager=v1.35.0", "use --version kubernetes=VERSION"},
		{"--rollout - --drill found.yaml", "save the manifest to a file first"},
		{"--drill testdata --moves 1", "was not written by reckon search"},
		{"--from v1.8.3", "if any flags in the group [from to] are set they must all be set; missing [to]"},
		{"--from v1.8.3 --to newest", `--to: "newest" is not a valid version; expected a release such as v1.9.2`},
		{"--rollout no/such.yaml", "no/such.yaml"},
		{"--drill no/such/found.yaml --moves 2", "--drill no/such/found.yaml: stat no/such: no such file or directory"},
		{"more", `unknown command "more" for "reckon search"`},
	} {
		code, _, stderr := inProcess(t, append([]string{"search"}, strings.Fields(c.args)...)...)
		if code != exit.CodeUsage || !strings.Contains(stderr, c.want) || strings.Count(stderr, "\n") != 1 {
			t.Errorf("%s: code %d, %s", c.args, code, stderr)
		}
	}
}
