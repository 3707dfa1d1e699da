package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
)

// A drill that names a manifest is shortened on a new cluster, but never on an existing one.
func TestTimeIsNotShortenedOnAnExistingCluster(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"drill.yaml": `{apiVersion: reckon/v1, kind: Drill, metadata: {name: d},
  spec: {scenarios: [{name: rollout, params: {rollout: rollout.yaml, script: [update, wait 5m]}}]}}`,
		"rollout.yaml": `{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: web}, spec: {selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}, strategy: {canary: {}}}}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("---\n"+text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	drill := filepath.Join(dir, "drill.yaml")
	if p, err := resolve.PlanDrill(t.Context(), drill, plan.Overrides{}); err != nil || len(p.ShorteningNotes()) == 0 {
		t.Fatalf("the drill is not shortened on a new cluster: %v", err)
	}
	a := &app{cache: dir}
	live, err := a.newLiveDrill(t.Context(), drill, plan.Overrides{RolloutPath: "shop/web"})
	if err != nil {
		t.Fatal(err)
	}
	if got, want := fmt.Sprint(live.Script), "[update wait 5m0s]"; got != want {
		t.Errorf("got the script %s, want %s", got, want)
	}
}
