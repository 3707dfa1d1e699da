package kubernetes_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
)

// In this recording the script scaled the Deployment while the controllers still worked on the update.
func TestScalingBeforeTheUpdateIsHeldIsInconclusive(t *testing.T) {
	t.Parallel()
	v := enginetest.Load(t, "deployments/testdata/scaled-up-on-a-busy-machine").Verdict()
	if v.Outcome != judge.OutcomeInconclusive || !strings.Contains(v.Reasons[0], `the step "hold" ended before`) {
		t.Errorf("%s: %q", v.Outcome, v.Reasons)
	}
}
