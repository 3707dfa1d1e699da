//go:build linux

package cli_test

import (
	"bytes"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

const patchedVersion = "v1.8.2"

// A patch replaces one piece of the controller's source code.
type patch struct{ file, old, new string }

// fairWeight limits the canary weight to the fraction of available pods. The unpatched controller
// uses the last step's weight while a rollback's pods become ready.
var fairWeight = patch{
	file: "rollout/trafficrouting.go",
	old:  "desiredWeight = *step.SetWeight\n",
	new:  "desiredWeight = min(*step.SetWeight, 100*c.newRS.Status.AvailableReplicas / *c.rollout.Spec.Replicas)\n",
}

// A controller that deviates from its release's model must break a claim. The test is slow, because
// it compiles a controller unless one is cached.
func TestPatchedControllerBreaksClaims(t *testing.T) {
	t.Parallel()
	tier.Wide.SkipUnlessEnabled(t)
	p := newSandbox(t)
	dir := patchedSources(t, fairWeight)
	// The ramp is slow enough for the controller to reconcile between the two pods.
	cmd := p.run(shortRunArgs("--set", "ramp=3s", "--version", "argo-rollouts="+dir+"@"+patchedVersion)...)
	cmd.expectExit(1)
	v := wantVerdict(t, p.runDirs()[0], judge.Fail)
	for _, c := range v.Claims {
		if c.ID != "weights" {
			continue
		}
		if c.Status != judge.StatusBroken || !strings.HasPrefix(c.Observed, "0 → 50") || len(c.Objects) == 0 ||
			!strings.Contains(c.Objects[0], "virtualservices.networking.istio.io/drill@") {
			t.Fatalf("claim weights: %+v", c)
		}
		for _, want := range []string{c.Name(), c.Observed, c.Objects[0], "WRONG"} {
			if !strings.Contains(cmd.stdout.String(), want) {
				t.Errorf("no %q in the report:\n%s", want, cmd.stdout.String())
			}
		}
	}
	for _, c := range v.Components {
		if c.Name == "argo-rollouts" && (c.Source != "directory" || c.BaseRelease != patchedVersion) {
			t.Errorf("component: %+v", c)
		}
	}
	p.expectNoLeaks(nil)
}

// For each fork, a gate must report an unpredicted change in exactly the scenario that the patch
// affects.
func TestGateFindsPatchedControllers(t *testing.T) {
	t.Parallel()
	tier.Wide.SkipUnlessEnabled(t)
	p := newSandbox(t)
	const drill = "testdata/forks.yaml"
	p.run(drill, "--version", "argo-rollouts="+patchedVersion).expectExit(0)
	scenarios := []string{"rollback-window", "canary-abort", "canary-sizes"}
	for _, fork := range []struct {
		name string
		patch
		changes string
	}{
		{name: "no more weight than pods", patch: fairWeight, changes: "rollback-window"},
		{
			name: "the stable version's missing pods do not matter",
			patch: patch{
				file: "rollout/trafficrouting.go",
				old:  "if !c.checkReplicasAvailable(c.stableRS, weightutil.MaxTrafficWeight(c.rollout)-desiredWeight) {",
				new:  "if desiredWeight > weightutil.MaxTrafficWeight(c.rollout) {",
			},
			changes: "canary-abort",
		},
		{
			name: "the least number of pods does not matter",
			patch: patch{
				file: "utils/replicaset/canary.go",
				old:  "return max(count, *rollout.Spec.Strategy.Canary.MinPodsPerReplicaSet)",
				new:  "return count",
			},
			changes: "canary-sizes",
		},
	} {
		t.Run(fork.name, func(t *testing.T) {
			gate := p.start("gate", "argo-rollouts", patchedVersion, patchedSources(t, fork.patch)+"@"+patchedVersion, "--drill", drill,
				"--baselines="+filepath.Join(p.results, "runs"), "--results", t.TempDir())
			gate.expectExit(1)
			out := gate.stdout.String()
			for _, scenario := range scenarios {
				found := strings.Contains(out, "UNEXPECTED CHANGE  "+scenario+"[")
				if found != (scenario == fork.changes) {
					t.Errorf("%s found: %v\n%s", scenario, found, out)
				}
			}
			for _, want := range []string{"FAILED", "changed unexpectedly in 1 of 4 test cases"} {
				if !strings.Contains(out, want) {
					t.Errorf("no %q in\n%s", want, out)
				}
			}
		})
	}
	p.expectNoLeaks(nil)
}

// A controller that crashes on start during an upgrade breaks a claim. It does not make the run
// invalid.
func TestAVersionThatDoesNotStartBreaksAClaim(t *testing.T) {
	t.Parallel()
	tier.Wide.SkipUnlessEnabled(t)
	p := newSandbox(t)
	dir := patchedSources(t, patch{
		file: "cmd/rollouts-controller/main.go",
		old:  "log.WithField(\"version\", version.GetVersion()).Info(\"Argo Rollouts starting\")",
		new:  "log.Fatal(\"the fork does not like its configuration\")",
	})
	cmd := p.run("scenario:upgrade-noop", "--set", "from="+patchedVersion, "--set", "to="+dir+"@"+patchedVersion)
	cmd.expectExit(1)
	v := wantVerdict(t, p.runDirs()[0], judge.Fail)
	for _, c := range v.Claims {
		starts := strings.HasPrefix(c.ID, "starts ")
		if starts != (c.Status == judge.StatusBroken) && !strings.HasPrefix(c.ID, "lives ") {
			t.Errorf("claim %s: %s, observed %s", c.ID, c.Status, c.Observed)
		}
		if starts && !strings.Contains(c.Why, "does not like its configuration") {
			t.Errorf("the log of the version is not told: %+v", c)
		}
	}
	p.expectNoLeaks(nil)
}

// patchedSources copies the release's sources, applies the patches, and returns the directory.
func patchedSources(t *testing.T, patches ...patch) string {
	t.Helper()
	const module = "github.com/argoproj/argo-rollouts"
	out, err := exec.CommandContext(t.Context(), "go", "env", "GOMODCACHE").Output()
	if err != nil {
		t.Fatal(err)
	}
	source := filepath.Join(strings.TrimSpace(string(out)), module+"@"+patchedVersion)
	if _, err := os.Stat(source); err != nil {
		t.Skipf("the sources of Argo Rollouts %s are not in the module cache: %v", patchedVersion, err)
	}
	dir := t.TempDir()
	err = filepath.WalkDir(source, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, err := filepath.Rel(source, path)
		to := filepath.Join(dir, rel)
		if err != nil || d.IsDir() {
			return os.MkdirAll(to, 0o755)
		}
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(to, text, 0o644)
	})
	if err != nil {
		t.Fatal(err)
	}
	for _, alter := range patches {
		alter.applyIn(t, dir)
	}
	return dir
}

func (p patch) applyIn(t *testing.T, dir string) {
	t.Helper()
	file := filepath.Join(dir, filepath.FromSlash(p.file))
	text, err := os.ReadFile(file)
	if err != nil || bytes.Count(text, []byte(p.old)) != 1 {
		t.Fatalf("%s does not contain %q exactly once: %v", p.file, p.old, err)
	}
	if err := os.WriteFile(file, bytes.Replace(text, []byte(p.old), []byte(p.new), 1), 0o644); err != nil {
		t.Fatal(err)
	}
}
