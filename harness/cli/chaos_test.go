//go:build linux

package cli_test

import (
	"encoding/json"
	"strings"
	"syscall"
	"testing"

	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/exit"
)

func TestChaosResumesAfterAnInterrupt(t *testing.T) {
	t.Parallel()
	tier.Long.SkipUnlessEnabled(t)
	p := newSandbox(t)
	cmd := p.start("chaos", "-v", "--faults", "conflict", "--set", "script=[update]", "--set", "replicas=2", "--set", "routing=none",
		"--set", "steps=[50, pause forever]", "--results", p.results)
	cmd.await(": 1: conflict at")
	ports := p.ports()
	cmd.signal(syscall.SIGINT)
	cmd.expectExit(exit.CodeAborted)
	p.expectNoLeaks(ports)

	cmd = p.start("chaos", "-v", "--resume", "--results", p.results, "-o", "json")
	cmd.expectExit(exit.CodePass)
	var sweep chaos.Sweep
	if err := json.Unmarshal([]byte(cmd.stdout.String()), &sweep); err != nil {
		t.Fatal(err)
	}
	if sweep.Counts[chaos.Passed] == 0 || sweep.Counts[chaos.NotRun] > 0 || strings.Contains(cmd.stderrText(), "undisturbed: ") {
		t.Errorf("got %v, want every case to run, and no undisturbed run again:\n%s", sweep.Counts, cmd.stderrText())
	}
	t.Log(sweep.Counts)
	p.expectNoLeaks(nil)
}

func TestChaosRejectsBadFlags(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"chaos checkout.yaml":                                     "pass a manifest with --rollout",
		"chaos --budget -1s":                                      "--budget: invalid value",
		"chaos --parallel 1000":                                   "--parallel: invalid",
		"chaos --shard 3/2":                                       "--shard: invalid shard",
		"chaos --resume --seed 2":                                 "--resume cannot be combined with --seed",
		"chaos --resume --parallel 1000":                          "--parallel: invalid",
		"gate argo-rollouts v1.8.2 v1.8.3 --require-complete":     "--require-complete requires --chaos",
		"gate kubernetes v1.33.4 v1.34.3 --baselines --budget 1m": "--budget requires --chaos",
	} {
		code, _, stderr := inProcess(t, append(strings.Fields(args), "--results", t.TempDir())...)
		if code != exit.CodeUsage || !strings.Contains(stderr, want) {
			t.Errorf("%s: code %d, %s; want %q", args, code, stderr, want)
		}
	}
}
