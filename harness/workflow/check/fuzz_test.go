package check_test

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/exit"
)

// FuzzRepository reaches everything that a check parses inside of a manifest: steps, selectors, hooks,
// conditions, monitors, recording rules and accepted findings. Any file gives a report or a usage error.
func FuzzRepository(f *testing.F) {
	const relabeled = "[{interval: 15s, relabelings: [{action: labelmap, regex: '__meta_kubernetes_pod_label_(.+)'}]}]"
	for _, seed := range []string{
		monitoredCart(hashedRatio, acceptsNone, "rollouts-pod-template-hash", ""),
		analysedCart(prometheus(successRatio), "successCondition: result[0] >= {{args.min}}") + "\n---\n" +
			blockObject("monitoring.coreos.com/v1", "PodMonitor", "cart", "selector: {}, podMetricsEndpoints: "+relabeled),
		cartRollout("replicas: 10", podWithPreStop("exec: {command: [sh, -c, 'sleep 5; echo done']}"),
			albCanary+"steps: [{setWeight: 20}, {pause: {duration: 1m}}]}") + cartServices("stable", "canary"),
		cartRollout("replicas: 4 # reckon.dev/accept: drain, abort: by design", cartPod, "canary: {maxSurge: 25%}") +
			blockObject("policy/v1", "PodDisruptionBudget", "cart", "maxUnavailable: 0, selector: {matchLabels: {app: cart}}") +
			blockObject("autoscaling/v2", "HorizontalPodAutoscaler", "cart",
				"minReplicas: 2, maxReplicas: 9, scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: cart}"),
	} {
		f.Add([]byte(seed))
	}
	dir := f.TempDir()
	f.Fuzz(func(t *testing.T, text []byte) {
		if err := os.WriteFile(filepath.Join(dir, "cart.yaml"), text, 0o600); err != nil {
			t.Fatal(err)
		}
		r, err := check.Repository(t.Context(), check.Request{Paths: []string{"."}, Render: render.Options{BaseDir: dir}, Version: "v1.10.1"})
		if e, ok := errors.AsType[*exit.Error](err); ok && e.Code == exit.CodeUsage {
			return
		}
		if err != nil {
			t.Fatal(err)
		}
		if _, err := json.Marshal(r); err != nil {
			t.Error(err)
		}
	})
}
