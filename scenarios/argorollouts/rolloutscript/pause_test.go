package rolloutscript_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
)

// A paused Rollout does not scale until it is resumed: argo-rollouts#4261.
func TestPausedRolloutScalesOnlyAfterResume(t *testing.T) {
	t.Parallel()
	for _, version := range versions[1:] {
		for script, want := range map[string]struct {
			pods  int
			phase string
		}{
			"pause, scale 8":                 {4, rollouts.PhasePaused},
			"pause, scale 2, wait 20m":       {4, rollouts.PhasePaused},
			"pause, scale 8, resume":         {8, rollouts.PhaseHealthy},
			"update, pause, scale 8":         {4, rollouts.PhasePaused},
			"update, pause, scale 8, resume": {8, rollouts.PhasePaused}, // still at the pause step
		} {
			params := "{replicas: 4, script: [" + script + "]}"
			predict(t, params, version)
			p := paramsWith(t, params)
			rules, _ := rollouts.RulesFor(version)
			c := rolloutscript.NewSimulation(rules, p.ModelSpec())
			for _, move := range p.Script {
				c.ApplyMove(move)
				c.AdvanceUntilInputNeeded(nil)
			}
			rs, _ := c.Machine().ReplicaSet("v1")
			if phase := c.Machine().World().Phase; rs.SpecReplicas != want.pods || phase != want.phase {
				t.Errorf("%s on %s: %d pods, %s, want %+v", script, version, rs.SpecReplicas, phase, want)
			}
		}
	}
}

func TestPredictionEndsWhereTheModelDoes(t *testing.T) {
	t.Parallel()
	const all = -1
	for _, c := range []struct {
		script    string
		predicted int
		reason    string
	}{
		{"pause, update", 1, "while spec.paused is set"},
		{"update, pause, promote", 2, "while spec.paused is set"},
		{"stop controller, pause, restart controller", 1, "only while the controller runs"},
		{"update, abort, retry at once", 1, "the scale-down delay ends after 5 s"},
		{"create, update", 0, "does not cover this move"},
		{"update, restart pods", 1, "only while one version runs"},
		{"load 150, load 150", 1, "only the first"},
		{"update, {patch: {spec: {minReadySeconds: 3}}}", 1, "spec.minReadySeconds"},
		{"{patch: {kind: Service, metadata: {name: drill-stable}, spec: {type: NodePort}}}", 0, "Service drill-stable"},
		{"{patch: {spec: {replicas: 2, template: {metadata: {annotations: {a: b}}}}}}, promote", all, ""},
		{"{patch: {spec: {paused: true, replicas: 2}}}, {patch: {spec: {paused: null}}}", all, ""},
		{"update, {patch: {spec: {strategy: {canary: {steps: [{setWeight: 5}, {pause: {}}]}}}}}, scale 150%", all, ""},
	} {
		got := predict(t, "{steps: [50, pause forever], script: ["+c.script+"]}", "v1.8.2").Coverage
		if (got == nil) != (c.predicted == all) || got != nil && (got.PredictedMoves != c.predicted || !strings.Contains(got.Reason, c.reason)) {
			t.Errorf("%s: coverage %+v, want %d moves and %q", c.script, got, c.predicted, c.reason)
		}
	}
}
