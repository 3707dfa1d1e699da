package rolloutscript

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
)

func TestAnalysisOutcomes(t *testing.T) {
	canary := func(steps ...rollouts.CanaryStep) rollouts.Spec {
		return rollouts.Spec{Replicas: 4, Steps: steps, BackgroundAnalysisFromStep: new(0)}
	}
	timed := canary(rollouts.SetWeight(50), rollouts.PauseFor(30))
	stepped := canary(rollouts.SetWeight(50), rollouts.AnalysisStep(), rollouts.PauseForever())
	experiment := canary(rollouts.CanaryStep{Experiment: &rollouts.Experiment{Seconds: 20,
		Templates: []rollouts.ExperimentTemplate{{Replicas: 1, Weight: 40}}}})
	blueGreen := rollouts.Spec{Replicas: 2, BlueGreen: &rollouts.BlueGreen{HasPrePromotionAnalysis: true, HasPostPromotionAnalysis: true}}
	for _, c := range []struct {
		spec                  rollouts.Spec
		version, script, want string
	}{
		{timed, "v1.8.1", "update, until 50, analysis inconclusive", "promoted"},
		{timed, "v1.8.2", "update, until 50, analysis inconclusive", "paused"},
		{timed, "v1.7.2", "update, until 50, analysis errors", "aborted"},
		{stepped, "v1.8.2", "update, promote", "promoted"},
		{stepped, "v1.8.2", "update, analysis inconclusive, promote, promote", "promoted"},
		{stepped, "v1.8.2", "update, background analysis fails, retry", "paused"},
		{stepped, "v1.10.1", "update, background analysis fails, retry", "paused"},
		{experiment, "v1.8.2", "update", "promoted"},
		{experiment, "v1.8.2", "update, analysis fails", "aborted"},
		{blueGreen, "v1.8.2", "update", "promoted, active v2"},
		{blueGreen, "v1.8.2", "update, analysis inconclusive", "paused, active v1"},
		{blueGreen, "v1.8.2", "update, analysis fails, retry", "aborted, active v1"},
		{blueGreen, "v1.10.1", "update, analysis fails, retry", "promoted, active v2"},
		{blueGreen, "v1.8.2", "update, post-promotion analysis inconclusive", "paused, active v2"},
		{blueGreen, "v1.8.2", "update, post-promotion analysis fails", "aborted, active v1"},
		{blueGreen, "v1.8.2", "update, lose 1 canary, post-promotion analysis fails", "promoted, active v2"},
		{blueGreen, "v1.9.2", "update, lose 1 canary, post-promotion analysis fails", "aborted, active v2"},
	} {
		t.Run(c.version+" "+c.script, func(t *testing.T) {
			var script Script
			if err := json.Unmarshal([]byte(`["`+strings.ReplaceAll(c.script, ", ", `","`)+`"]`), &script); err != nil {
				t.Fatal(err)
			}
			rules, _ := rollouts.RulesFor(c.version)
			sim := NewSimulation(rules, c.spec)
			sim.analyses = &rolloutspec.Analyses{}
			sim.runPhases(script.Phases(nil))
			got, status := "progressing", sim.Machine().Status()
			switch {
			case status.Abort:
				got = "aborted"
			case status.Paused:
				got = "paused"
			case status.StableVersion == rollouts.V2:
				got = "promoted"
			}
			if c.spec.BlueGreen != nil {
				got = fmt.Sprintf("%s, active %s", got, status.ActiveSelector)
			}
			if got != c.want {
				t.Errorf("the Rollout ends %s, want %s", got, c.want)
			}
		})
	}
}
