//go:build linux

package cli_test

import (
	"encoding/json"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge/changes"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/judge/states"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/exit"
)

func TestWhichCasesAGatePlans(t *testing.T) {
	t.Parallel()
	const plan, run = "plan gate argo-rollouts v1.8.3 v1.9.2 ", "gate argo-rollouts v1.8.3 v1.9.2 "
	for args, want := range map[string]string{
		plan + "--budget 80s":                "drill rollouts-generated: 7 cells",
		plan + "--case 3,1,3 --seed -4":      "drill rollouts-generated: 4 cells",
		plan + "--drill rollouts-upgrade":    "drill rollouts-upgrade: 23 cells",
		plan + "--budget 80s --skip-upgrade": "drill rollouts-generated: 6 cells",
		plan + "--set replicas=4":            "drill rollouts-upgrade",
		plan + "--baselines":                 "drill rollouts-upgrade",

		plan + "--case 0":                   "--case: invalid number 0",
		plan + "--manifests testdata/none":  "--manifests testdata/none: ",
		run + "--baselines --accept a:b":    "--accept and --accept-file work only with generated cases",
		run + "--accept-file missing.txt":   "--accept-file: ",
		plan + "--case 1 --baselines":       "--case selects generated cases, but with --baselines",
		plan + "--seed 2 --provider kind":   "--seed requires --chaos or generated cases",
		plan + "--budget -1s":               "--budget: invalid value",
		run + "--shard 1/2 --drill default": "--shard selects generated cases",
		run + "--shard 1/9 --budget 80s":    "at most one for each of the 3 cases",
		run + "--shard 3/2":                 "--shard: invalid shard",
		"gate --resume --seed 2":            "--resume cannot be combined with --seed",

		"plan gate kubernetes v1.34.2 v1.34.3 --case 1,2":                  "drill workloads-generated: 4 cells",
		"plan gate kubernetes v1.34.2 v1.34.3 --case 1 --manifests .":      "cannot be combined with --manifests",
		plan + "--case 1 --rollout ../../manifests/examples/checkout.yaml": "drill rollouts-generated: 4 cells",
	} {
		code, stdout, stderr := inProcess(t, strings.Fields(args)...)
		if isPlan := strings.HasPrefix(want, "drill"); !strings.Contains(stdout+stderr, want) || isPlan != (code == 0) {
			t.Errorf("%s: code %d, %.200s%s; want %q", args, code, stdout, stderr, want)
		}
	}
}

// skipsPauses makes the controller end every pause step at once.
var skipsPauses = patch{
	file: "rollout/canary.go",
	old:  "return c.pauseContext.CompletedCanaryPauseStep(*currentStep.Pause)",
	new:  "return true",
}

func decisionOf(c *command, code int) (d gate.Decision) {
	c.t.Helper()
	c.expectExit(code)
	if err := json.Unmarshal([]byte(c.stdout.String()), &d); err != nil {
		c.t.Fatal(err)
	}
	return d
}

// shortCases are two quick cases of seed 1.
var shortCases = []string{"10", "18"}

func TestTheGateFailsAMutatedController(t *testing.T) {
	t.Parallel()
	tier.Long.SkipUnlessEnabled(t)
	p := newSandbox(t)
	fork := patchedSources(t, skipsPauses) + "@" + patchedVersion
	orders, _ := filepath.Abs("../../manifests/examples/orders")
	args := []string{"gate", "argo-rollouts", patchedVersion, fork, "--case", shortCases[0], "--manifests", orders,
		"-o", "json"}
	for _, more := range [][]string{{"--results", p.results}, {"--recorded", p.results}} {
		d := decisionOf(p.start(append(args, more...)...), exit.CodeFail)
		if len(d.Changes) == 0 || !d.Changes[0].Fails() || d.Changes[0].Example.Runs != states.ConfirmingRuns {
			t.Errorf("%s: got %+v, want a confirmed change", more[0], d.Changes)
		}
		if len(d.Workloads) != 1 || len(d.Workloads[0].Changes) == 0 {
			t.Errorf("%s: got %+v, want one affected Rollout", more[0], d.Workloads)
		}
	}
	p.expectNoLeaks(nil)
}

func TestTheGateNamesWhatARealReleaseChanges(t *testing.T) {
	t.Parallel()
	tier.Long.SkipUnlessEnabled(t)
	p := newSandbox(t)
	manifests, _ := filepath.Abs("testdata/release-gate")
	d := decisionOf(p.start("gate", "argo-rollouts", "v1.8.2", "v1.9.2", "--case", shortCases[1],
		"--manifests", manifests, "--results", p.results, "-o", "json"), exit.CodeFail)
	for _, want := range []struct {
		rollout   string
		effect    changes.Effect
		guarantee states.Guarantee
	}{
		{"shop/cart", changes.LessSafe, states.AbortRestores},
		{"shop/search", changes.LessSafe, states.AbortHolds},
		{"shop/mailer", changes.Safer, ""},
	} {
		worst, _ := lists.Find(d.Changes, func(e changes.Entry) bool {
			return slices.Contains(e.Workloads, want.rollout)
		})
		if worst.Effect != want.effect || worst.Guarantee != want.guarantee || worst.Known == nil {
			t.Errorf("got %s (%s): %s; want the known change %v", worst.ID, worst.Effect, worst.Summary, want)
		}
	}
	p.expectNoLeaks(nil)
}

func TestTheGatePassesAnUnchangedControllerInShards(t *testing.T) {
	t.Parallel()
	tier.Wide.SkipUnlessEnabled(t)
	p := newSandbox(t)
	first, second := filepath.Join(p.results, "1"), filepath.Join(p.results, "2")
	shard := func(number, results string) *command {
		return p.start("gate", "argo-rollouts", patchedVersion, patchedVersion, "--case", strings.Join(shortCases, ","),
			"--shard", number+"/2", "--results", results)
	}
	whole, interrupted := shard("1", first), shard("2", second)
	interrupted.await("campaign")
	interrupted.signal(syscall.SIGINT)
	interrupted.expectExit(exit.CodeAborted)
	p.start("gate", "--resume", "--results", second).expectExit(exit.CodePass)
	whole.expectExit(exit.CodePass)

	decisionOf(p.start("merge", first, "--results", t.TempDir(), "-o", "json"), exit.CodeInconclusive)
	d := decisionOf(p.start("merge", first, second, "--results", t.TempDir(), "-o", "json"), exit.CodePass)
	if len(d.Cells) != 2 || d.Exercised.Moves < 20 {
		t.Errorf("got %d cases and %+v", len(d.Cells), d.Exercised)
	}
	p.expectNoLeaks(nil)
}

func TestKubernetesPassesItsOwnGate(t *testing.T) {
	t.Parallel()
	tier.Wide.SkipUnlessEnabled(t)
	p := newSandbox(t)
	version := toolchain.ComponentByName(scenario.Kubernetes).Default
	d := decisionOf(p.start("gate", "kubernetes", version, version, "--case", "4,8", "--results", p.results,
		"-o", "json"), exit.CodePass)
	if len(d.Cells) != 2 || d.Exercised.Moves < 20 {
		t.Errorf("got %d cases and %+v", len(d.Cells), d.Exercised)
	}
	p.expectNoLeaks(nil)
}
