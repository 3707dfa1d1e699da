package check_test

import (
	"strings"
	"testing"
)

func TestOlderPatchesGetACaveatWhereItApplies(t *testing.T) {
	t.Parallel()
	canary := cartRollout("", cartPod, "canary: {steps: [{setWeight: 50}]}")
	blueGreen := cartRollout("", cartPod, "blueGreen: {activeService: stable}")
	deployment := blockObject("apps/v1", "Deployment", "cart",
		"selector: {matchLabels: {app: cart}}, template: {metadata: {labels: {app: cart}}, spec: {"+cartPod+"}}")
	for name, c := range map[string]struct {
		version, manifests string
		want               bool
	}{
		"v1.7.1, blue-green":    {"v1.7.1", blueGreen, true},
		"v1.7.1, canary":        {"v1.7.1", canary, false},
		"v1.7.1, no Rollout":    {"v1.7.1", deployment, false},
		"v1.8.0, canary":        {"v1.8.0", canary, true},
		"v1.8.0, no Rollout":    {"v1.8.0", deployment, false},
		"a later patch, canary": {"v1.7.3", canary, true},
		"an older line, canary": {"v1.6.6", canary, true},
	} {
		notes := strings.Join(checked(t, c.version, c.manifests).Notes, "\n")
		if got := strings.Contains(notes, c.version+" has not been compared"); got != c.want {
			t.Errorf("%s: got %q, want a caveat: %t", name, notes, c.want)
		}
	}
}
