package rollout_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/argorollouts/rollout"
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
			c := rollout.NewSimulation(rules, p.ModelSpec())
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

func TestPauseIsRefusedOutsideTheModel(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ script, version, want string }{
		{"pause, update", "v1.8.2", "script[1]: update: this script action cannot be simulated while spec.paused is set"},
		{"update, pause, promote", "v1.8.2", "script[2]: promote: this script action cannot be simulated"},
		{"update, pause at once", "v1.8.2", "all pods ready"},
		{"update, abort, pause", "v1.8.2", "healthy or at an indefinite pause step"},
		{"stop controller, pause", "v1.8.2", "only while the controller runs"},
		{"pause", "v1.7.2", "for this release"},
	} {
		err := rollout.Scenario.Check(paramsWith(t, "{script: ["+c.script+"]}"), map[string]string{scenario.ArgoRollouts: c.version})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s on %s: error %v, want %s", c.script, c.version, err, c.want)
		}
	}
}
