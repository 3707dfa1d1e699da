package argorollouts_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

func TestIntentIsPredictedAlsoWithShortenedTimes(t *testing.T) {
	t.Parallel()
	const text = `{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: web}, spec: {replicas: 10,
  progressDeadlineSeconds: 90, progressDeadlineAbort: true, selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web, role: web}}, spec: {containers: [{name: a, image: a}]}},
  strategy: {canary: {%s steps: [{setWeight: 20}, {pause: {}}, {setWeight: 40}, {pause: {}}]}}}}
---
{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: web, role: web}, ports: [{port: 80}]}}
`
	const overwrites, stalls = "canaryMetadata: {labels: {role: canary}},", "update, lose 2 canary, promote, wait 25s"
	const safe, unsafe, notListed = "safe", "unsafe", "not listed"
	flaps := strings.Repeat(", regain 1 canary, lose 1 canary, wait 25s", 3)
	on := cluster.Capabilities{cluster.CapabilityScriptedReadiness}
	for _, c := range []struct{ metadata, script, guard, want string }{
		{overwrites, "update, promote full", outcome.GuardNoEndpoints, unsafe},
		{overwrites, "update", outcome.GuardNoEndpoints, safe},
		{overwrites, "update, abort", outcome.GuardNoEndpoints, safe},
		{overwrites, "update, promote full, scale 0", outcome.GuardNoEndpoints, safe},
		{overwrites + " stableMetadata: {labels: {role: web}},", "update, promote full", outcome.GuardNoEndpoints, safe},
		{"", "update, promote full", outcome.GuardNoEndpoints, notListed},
		{"", stalls + flaps, outcome.GuardMissedDeadline, unsafe},
		{"", stalls + ", wait 2m", outcome.GuardMissedDeadline, safe},
		{"", "update, lose 2 canary, wait 2m", outcome.GuardMissedDeadline, safe},
		{"", stalls, outcome.GuardMissedDeadline, notListed},
	} {
		file := filepath.Join(t.TempDir(), "web.yaml")
		if err := os.WriteFile(file, fmt.Appendf(nil, text, c.metadata), 0o644); err != nil {
			t.Fatal(err)
		}
		s, real := loadParams(t, "rollout", file, "{script: ["+c.script+"]}")
		for _, params := range []any{real, s.ShortenTimes(real, scenario.ShorteningInput{Capabilities: on})} {
			p, err := scenario.Predict(s, params, scenario.PredictionInput{Capabilities: on, ForRun: true,
				Versions: map[string]string{scenario.ArgoRollouts: "v1.8.2"}})
			if err != nil {
				t.Fatal(err)
			}
			got := notListed
			for _, g := range p.Guards {
				if g.ID == c.guard && g.PredictedWorst != nil {
					got = map[bool]string{false: safe, true: unsafe}[g.IsPredictedUnsafe()]
				}
			}
			if got != c.want {
				t.Errorf("%+v: got %s", c, got)
			}
		}
	}
}
