package check_test

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
)

// changedLines returns the added and removed lines of a diff, without their indentation.
func changedLines(diff string) string {
	var out []string
	for line := range strings.Lines(diff) {
		if strings.HasPrefix(line, "+ ") || strings.HasPrefix(line, "- ") {
			out = append(out, line[:1]+strings.Trim(line[1:], " -\n"))
		}
	}
	return strings.Join(out, ", ")
}

func TestTheLeastDrasticFixComesFirst(t *testing.T) {
	t.Parallel()
	const noWindow = "-" + window
	for name, c := range map[string]struct {
		analysis string
		steps    []string
		want     []string
	}{
		"a last weight of 100 is no stage": {"", []string{"setWeight: 5", "pause: {}", "setWeight: 100"}, []string{"-setWeight: 100", noWindow}},
		"the longest pause stays": {"",
			[]string{"setWeight: 5", "pause: {duration: 4m}", "setWeight: 25", "pause: {duration: 5m}", "setWeight: 50", "pause: {duration: 10m}"},
			[]string{noWindow, "-pause: {duration: 4m}, -setWeight: 25, -pause: {duration: 5m}, -setWeight: 50"}},
		"a manual promotion stays": {"", []string{"setWeight: 5", "pause: {}", "setWeight: 50", "pause: {duration: 1h}"},
			[]string{noWindow, "-setWeight: 50, -pause: {duration: 1h}"}},
		"the user's own row of pauses stays": {"", []string{"setWeight: 5", "pause: {duration: 1m}", "pause: {}", "setWeight: 50"},
			[]string{noWindow, "-setWeight: 50"}},
		"a background analysis still starts": {"analysis:\n  templates: [{templateName: t}]\n  startingStep: 2\n",
			[]string{"setWeight: 5", "pause: {}", "setWeight: 50", "pause: {duration: 1h}"},
			[]string{noWindow, "-startingStep: 2, +startingStep: 1, -setWeight: 50, -pause: {duration: 1h}"}},
	} {
		r := checkedFiles(t, inOneFile(manifest("web", 20, window, c.analysis+"steps:\n- "+strings.Join(c.steps, "\n- "))))
		got := lists.Map(findingOfRule(r, "rollback").Fixes, func(fix findings.Fix) string { return changedLines(fix.Diff) })
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestEveryCommandFailsOnUnsafe(t *testing.T) {
	t.Parallel()
	for rule, text := range map[string]string{
		"rollback":     manifest("web", 20, window, "steps: [{setWeight: 100}]"),
		"invalid-spec": manifest("web", 20, "", "steps: [{setWeight: 200}]"),
		"drain":        deploymentNamed("cart", "") + pdbManifest("a", "cart", "minAvailable: 1"),
		"restart":      deploymentNamed("cart", "strategy: {type: Recreate}, "),
		"apply":        deploymentNamed("cart", "replicas: 2, ") + hpaFor("cart", cartAsDeployment, 2, 8),
	} {
		if got := findingOfRule(checked(t, "v1.8.2", text), rule).Command(); !strings.HasSuffix(got, " --fail-on unsafe") {
			t.Errorf("%s: %q", rule, got)
		}
	}
}

func TestSimulationsDependOnBrokenReferences(t *testing.T) {
	t.Parallel()
	rollout := cartRollout("replicas: 8", cartPod, "canary: {canaryService: next, stableService: live, trafficRouting: {smi: {}}, "+
		"steps: [{setCanaryScale: {replicas: 1}}, {setWeight: 50}, {pause: {}}]}")
	for services, want := range map[string]bool{cartServices("live", "next"): false, cartServices("live"): true} {
		f := findingOfRule(checked(t, "v1.8.2", rollout+services), "update")
		if f.Rule == "" || strings.Contains(f.Summary, "once its references are fixed") != want {
			t.Errorf("got %q, want a condition: %t", f.Summary, want)
		}
	}
}
