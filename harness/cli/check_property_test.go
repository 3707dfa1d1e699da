package cli_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/exit"
)

// The numbers of repositories for each layout. Each rendering starts a process, so plain manifests
// are much cheaper than the other layouts. The quick test tier takes a fifth of each.
const (
	plainRepositories    = 40
	renderedRepositories = 5
)

// TestCheckCommandsAndFixesWork checks generated repositories. The command of each finding must predict
// the finding's harm. Each diff must apply, remove the finding and make the same command safe.
func TestCheckCommandsAndFixesWork(t *testing.T) {
	for i, layout := range slices.Sorted(maps.Keys(repositoryLayouts)) {
		repositories := rapid.Custom(func(t *rapid.T) map[string]string { return repositoryLayouts[layout](t, drawWorkload(t)) })
		diffs, checked, count := 0, 0, renderedRepositories
		if layout == "plain" {
			count = plainRepositories
		}
		if !tier.Long.Enabled() {
			count /= 5
		}
		for seed := range count {
			t.Run(fmt.Sprint(layout, "/", seed), func(t *testing.T) {
				files := repositories.Example(i*plainRepositories + seed)
				t.Chdir(t.TempDir())
				defer func() {
					for _, name := range slices.Sorted(maps.Keys(files)) {
						if t.Failed() {
							t.Logf("%s:\n%s", name, files[name])
						}
					}
				}()
				checked++
				diffs += verifyFindings(t, files)
			})
		}
		t.Logf("%s: %d diffs", layout, diffs)
		if diffs < checked/2 {
			t.Errorf("%s: only %d diffs were offered", layout, diffs)
		}
	}
}

// verifyFindings checks files in the working directory, and returns the number of diffs it has tried.
func verifyFindings(t *testing.T, files map[string]string) int {
	restore := func() {
		if err := writeTree(".", files); err != nil {
			t.Fatal(err)
		}
	}
	restore()
	before, byDiff := checkWorkingDir(t), map[string][]findings.Finding{}
	for _, f := range before {
		if f.Rule == findings.RuleIDUnchecked || f.Severity == findings.SeverityError && (len(f.ReproduceArgs) == 0 || len(f.Fixes) == 0) {
			t.Errorf("%s has no command or no fix: %s", f.Rule, f.Summary)
		}
		harms, exceeded := predictedHarms(t, f)
		if len(f.ReproduceArgs) > 0 && (len(harms) < len(f.Violations) || len(exceeded) == 0) {
			t.Errorf("%s predicts only %v of %v, and exceeds %v", f.Command(), harms, f.Violations, exceeded)
		}
		for _, fix := range f.Fixes {
			if fix.Diff != "" {
				byDiff[fix.Diff] = append(byDiff[fix.Diff], f)
			} else if !fix.Unverified {
				t.Errorf("%s: the fix %q has no diff", f.Rule, fix.Description)
			}
		}
	}
	for diff, fixed := range byDiff {
		git := exec.CommandContext(t.Context(), "git", "apply")
		if files["chart/Chart.yaml"] != "" { // a report shows no Helm value as context
			git.Args = append(git.Args, "--unidiff-zero", "-C0")
		}
		git.Stdin, git.Env = strings.NewReader(diff), append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
		if output, err := git.CombinedOutput(); err != nil {
			t.Fatalf("git apply: %s\n%s", output, diff)
		}
		for _, f := range checkWorkingDir(t) {
			sameRule := func(other findings.Finding) bool { return other.Rule == f.Rule }
			isSame := func(other findings.Finding) bool {
				return sameRule(other) && (other.Severity == f.Severity || other.Replicas == f.Replicas)
			}
			if slices.ContainsFunc(fixed, isSame) || f.Severity == findings.SeverityError && !slices.ContainsFunc(before, sameRule) {
				t.Errorf("%s is reported after this fix:\n%s", f.Rule, diff)
			}
		}
		for _, f := range fixed {
			if harms, exceeded := predictedHarms(t, f); len(harms)+len(exceeded) > 0 {
				t.Errorf("%s still predicts %v and exceeds %v after this fix:\n%s", f.Command(), harms, exceeded, diff)
			}
		}
		restore()
	}
	return len(byDiff)
}

// checkWorkingDir returns the findings of all severities.
func checkWorkingDir(t *testing.T) []findings.Finding {
	t.Helper()
	var r findings.Report
	if _, stdout, stderr := inProcess(t, "check", ".", "-o", "json"); json.Unmarshal([]byte(stdout), &r) != nil {
		t.Fatalf("check: %s%s", stdout, stderr)
	}
	return slices.Concat(r.Findings, r.Advisories)
}

// predictedHarms runs a finding's command with "predict" in place of "run", and returns the
// violations of the finding that it predicts, and all guards that it exceeds.
func predictedHarms(t *testing.T, f findings.Finding) (violations []findings.Violation, exceeded []string) {
	t.Helper()
	if len(f.ReproduceArgs) == 0 {
		return nil, nil
	}
	var cells []struct {
		Claims []struct{ ID, Predicted string }
		Guards []struct {
			ID              string
			Limit, Expected float64
		}
	}
	code, stdout, stderr := inProcess(t, slices.Concat([]string{"predict"}, f.ReproduceArgs[1:], []string{"-o", "json"})...)
	if code != exit.CodePass || json.Unmarshal([]byte(stdout), &cells) != nil || len(cells) != 1 {
		t.Errorf("%s: exit code %d: %s%s", f.Command(), code, stdout, stderr)
		return nil, nil
	}
	harms := map[string]bool{}
	for _, g := range cells[0].Guards {
		harms[g.ID] = judge.Exceeds(g.Expected, g.Limit)
		if harms[g.ID] {
			exceeded = append(exceeded, fmt.Sprint(g.ID, "=", g.Expected))
		}
	}
	for _, c := range cells[0].Claims {
		values := strings.Split(c.Predicted, " → ")
		harms[c.ID+" is "+values[len(values)-1]] = true
	}
	return lists.Filter(f.Violations, func(v findings.Violation) bool { return harms[v.Guard+v.OutcomeClaim] }), exceeded
}
