//go:build linux

package engine_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// wantWeightsIn fails the test unless the run was fully predicted, and one of the recorded objects of a
// resource has the weight.
func wantWeightsIn(t *testing.T, out *engine.RunResult, resource, weight string) {
	t.Helper()
	v := out.Run.Verdict
	if v.Outcome != judge.Pass || !slices.ContainsFunc(v.Claims, func(c judge.ClaimResult) bool { return c.ID == "weights" }) {
		t.Errorf("got %s (%v) with %d claims, want the predicted weights", v.Outcome, v.Reasons, len(v.Claims))
	}
	_, records, _ := readRecording(t, out.Dir)
	if !slices.ContainsFunc(records, func(r recording.Record) bool {
		return r.Object != nil && r.Object.Resource == resource && bytes.Contains(r.Object.Body, []byte(weight))
	}) {
		t.Errorf("none of the recorded %s has %s", resource, weight)
	}
}

func TestTraefikGetsTheWeights(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	r := newRigOf(t, "scenario:rollout", "rollout=testdata/routers/traefik.yaml", "script=[update, promote]")
	wantWeightsIn(t, r.judged(), recording.ResourceTraefikServices, `"weight":25`)
}

// The second promotion swaps the Services back.
func TestALBWithPingPongIsPredicted(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	r := newRigOf(t, "scenario:rollout", "rollout=testdata/routers/alb-ping-pong.yaml", "script=[update, promote, roll back, update, abort]")
	wantWeightsIn(t, r.judged(), recording.ResourceIngresses, `\"Weight\":25`)
}

func TestSamplePluginGetsTheWeights(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	r := newRigOf(t, "scenario:rollout")
	program := filepath.Join(t.TempDir(), "sample plugin")
	build := exec.CommandContext(t.Context(), "go", "build", "-o", program, "github.com/argoproj/argo-rollouts/test/cmd/trafficrouter-plugin-sample")
	if output, err := build.CombinedOutput(); err != nil { // GOFLAGS makes it share this test's compiled packages
		t.Fatalf("%v: %s", err, output)
	}
	p, err := plan.New(drills.ForScenario("rollout"), plan.Overrides{RolloutPath: "testdata/routers/plugin.yaml",
		ParamAssignments: []string{"script=[update, restart controller, promote]"}, Plugins: []string{"argoproj/sample-nginx=" + program}}, rolloutvalidation.Validator)

	if err != nil {
		t.Fatal(err)
	}
	r.cell = p.Cells[0]
	if r.parts, err = r.BuildComponents(t.Context(), r.cell); err != nil {
		t.Fatal(err)
	}
	out := r.judged()
	wantWeightsIn(t, out, recording.ResourceIngresses, `canary-weight":"25"`)
	sum, err := argorollouts.PluginChecksum(program)
	if subs := fmt.Sprint(out.Run.Verdict.Substitutions); err != nil || !strings.Contains(subs, sum) || strings.Contains(subs, "stand-in") {
		t.Errorf("got the substitutions %s and %v, want the checksum %s and no stand-in", subs, err, sum)
	}

	if err := os.WriteFile(program, []byte("another program"), 0o755); err != nil {
		t.Fatal(err)
	}
	if _, err := r.BuildComponents(t.Context(), r.cell); err == nil || !strings.Contains(err.Error(), "has changed") {
		t.Errorf("got %v for a replaced program, want a refusal", err)
	}
}
