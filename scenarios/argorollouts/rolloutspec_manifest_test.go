package argorollouts_test

import (
	"fmt"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/harness/workflow/plan"
)

// describePrediction returns the parameters, notes and guards that a scenario derives from a
// manifest, or the error.
func describePrediction(name, manifest string) string {
	p, err := plan.New(drills.ForScenario(name), plan.Overrides{RolloutPath: manifest}, rolloutvalidation.Validator)
	if err != nil {
		return "  " + err.Error() + "\n"
	}
	s, params, err := p.Cells[0].LoadScenario()
	if err != nil {
		return err.Error()
	}
	key, err := s.Predict(params, scenario.PredictionInput{Versions: plan.ModelVersions(p.Cells[0].Versions),
		Capabilities: cluster.CapabilitiesOf(p.Cells[0].Provider)})
	if err != nil {
		return err.Error()
	}
	var b strings.Builder
	for _, text := range scenario.ChangedParams(s.Defaults(), params)[1:] {
		fmt.Fprintf(&b, "  %s\n", text)
	}
	for _, note := range key.Notes {
		fmt.Fprintf(&b, "  note: %s\n", note)
	}
	for _, g := range key.Guards {
		fmt.Fprintf(&b, "  guard %s: %.4g\n", g.ID, *g.PredictedWorst)
	}
	return b.String()
}

// TestManifestsArePredictedOrRejected runs realistic manifests, valid and invalid, through several
// scenarios.
func TestManifestsArePredictedOrRejected(t *testing.T) {
	t.Parallel()
	manifests := []string{
		"pauses.yaml", "subsets.yaml", "analysed.yaml", "nginx.yaml", "basic.yaml", "blue-green.yaml",
		"exported.yaml#cart", "exported.yaml#shop/pay",
		"exported.yaml", "exported.yaml#card", "no-router.yaml", "deployments-strategy.yaml", "quoted-weight.yaml",
		"patch.yaml", "template.yaml", "gone.yaml",
	}
	for _, name := range []string{"rollout", "rollback-window", "canary-abort", "canary-superseded", "canary-autoscaled", "blue-green"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var b strings.Builder
			for _, m := range manifests {
				fmt.Fprintf(&b, "%s\n%s", m, describePrediction(name, "testdata/"+m))
			}
			golden.Check(t, name+".golden", []byte(b.String()))
		})
	}
}

// TestExplicitParametersOverrideManifest also checks that the manifest's path is relative to the
// drill file.
func TestExplicitParametersOverrideManifest(t *testing.T) {
	t.Parallel()
	d, err := drills.Load("testdata/drill.yaml", []byte(`{apiVersion: reckon/v1, kind: Drill, metadata: {name: d},
  spec: {scenarios: [{name: rollback-window, params: {rollout: subsets.yaml, replicas: 20}, matrix: {minPodsPerReplicaSet: [3]}}]}}`))
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.New(d, plan.Overrides{ParamAssignments: []string{"rollbackWindow=1"}}, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{`"replicas":20`, `"minPodsPerReplicaSet":3`, `"rollbackWindow":1`, `"routing":"subsets"`} {
		if !strings.Contains(string(p.Cells[0].Params), want) {
			t.Errorf("%s is not in %s", want, p.Cells[0].Params)
		}
	}
}

// TestPreparedRolloutHasNoSecrets checks that environment values are dropped, because the
// parameters are stored in the recording.
func TestPreparedRolloutHasNoSecrets(t *testing.T) {
	t.Parallel()
	p, err := plan.New(drills.ForScenario("rollout"), plan.Overrides{RolloutPath: "testdata/exported.yaml#pay"}, rolloutvalidation.Validator)
	if err != nil || strings.Contains(string(p.Cells[0].Params), "hunter2") {
		t.Errorf("%v %s", err, p.Cells[0].Params)
	}
}
