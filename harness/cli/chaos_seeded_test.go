//go:build linux

package cli_test

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/chaos"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
)

func TestChaosFindsSeededCrashBugs(t *testing.T) {
	t.Parallel()
	tier.Wide.SkipUnlessEnabled(t)
	p := newSandbox(t)
	cmd := p.start("chaos", "--version", "argo-rollouts="+patchedSources(t, crashBugs...)+"@"+patchedVersion, "--faults", "crash",
		"--set", "script=[update, abort]", "--set", "replicas=2", "--set", "steps=[50, pause forever]", "--results", p.results, "-o", "json")
	cmd.expectExit(1)
	var sweep chaos.Sweep
	if err := json.Unmarshal([]byte(cmd.stdout.String()), &sweep); err != nil {
		t.Fatal(err)
	}
	var failed []string
	for _, c := range sweep.Cases {
		if c.Result == chaos.Failed {
			failed = append(failed, fmt.Sprintf("move %d, %s", c.Point.Move, c.Point.ID()))
		}
	}
	slices.Sort(failed)
	if want := []string{"move 1, create replicasets 1", "move 2, patch replicasets 1"}; !slices.Equal(failed, want) {
		t.Errorf("crashes after %q fail, want %q", failed, want)
	}
	if len(sweep.Causes) != 2 {
		t.Errorf("causes: %+v, want 2", sweep.Causes)
	}
	t.Logf("%d cases in %.0f s: %v", len(sweep.Cases), sweep.WallSeconds, sweep.Counts)
	p.expectNoLeaks(nil)
}

func TestChaosFindsNothingWithoutAFault(t *testing.T) {
	t.Parallel()
	tier.Wide.SkipUnlessEnabled(t)
	const references, cases = 2, 20
	p := newSandbox(t)
	// "clear faults" injects nothing, but routes the controller through the proxy.
	p.run("scenario:rollout", "--set", "script=[clear faults, update, abort, retry, roll back]", "--set", "fast=true",
		"--set", "replicas=4", "--set", "steps=[25, 50, pause forever]", "--set", "scaleDownDelaySeconds=1",
		"--set", "abortScaleDownDelaySeconds=1", "--repeat", fmt.Sprint(references+cases), "--parallel", "6").expectExit(0)
	var runs []chaos.Run
	for _, dir := range p.runDirs() {
		runs = append(runs, readChaosRun(t, dir))
	}
	if len(runs) != references+cases || len(runs[0].Writes) == 0 {
		t.Fatalf("got %d runs, want %d with recorded writes", len(runs), references+cases)
	}
	for _, run := range runs[references:] {
		run.Verdict.Faults = []judge.FaultResult{{Name: "none", EffectCount: 1}} // a run without a fault is not compared
		c := chaos.Case{Point: runs[0].Writes[0]}
		c.AddRun(runs[:references], run)
		if c.Result != chaos.Passed {
			t.Errorf("%s: %+v", c.Result, c.Runs)
		}
	}
	p.expectNoLeaks(nil)
}

func readChaosRun(t *testing.T, dir string) chaos.Run {
	t.Helper()
	f, err := os.Open(filepath.Join(dir, engine.RecordingFile))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	run, err := chaos.ReadRun(f, wantVerdict(t, dir, judge.Pass))
	if err != nil {
		t.Fatal(err)
	}
	return run
}

// crashBugs seeds two bugs. In each, the controller remembers only in memory that it has made the first
// of two writes, so only a crash between them does harm.
var crashBugs = []patch{
	{file: "rollout/context.go", old: "import (\n", new: "import (\n\t\"sync\"\n"},
	// The controller ignores a ReplicaSet that it does not remember creating, unless the Rollout already
	// has that revision. The update never starts.
	{
		file: "rollout/sync.go",
		old:  "\talreadyExists := false\n",
		new:  "\talreadyExists := false\n\tmemory.Store(\"created\", true)\n",
	},
	{
		file: "rollout/context.go",
		old:  "func (c *rolloutContext) reconcile() error {\n",
		new: `var memory sync.Map

func remembers(key string) bool { _, ok := memory.Load(key); return ok }

func (c *rolloutContext) reconcile() error {
	const revision = "rollout.argoproj.io/revision"
	if rs := c.newRS; rs != nil && rs.Generation == 1 && rs.Annotations[revision] != c.rollout.Annotations[revision] &&
		!remembers("created") {
		return nil
	}
`,
	},
	// The controller distrusts a scale-down deadline that it does not remember setting, unless the status
	// already has the time of the abort. The aborted canary keeps its pods.
	{
		file: "rollout/replicaset.go",
		old:  "\tif c.shouldDelayScaleDownOnAbort() {\n",
		new: `	if c.shouldDelayScaleDownOnAbort() {
		if !replicasetutil.HasScaleDownDeadline(c.newRS) {
			memory.Store("deadline", true)
		} else if remembers("distrust") || c.rollout.Status.AbortedAt == nil && !remembers("deadline") {
			memory.Store("distrust", true)
			return false, nil
		}
`,
	},
}
