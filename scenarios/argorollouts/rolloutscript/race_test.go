package rolloutscript_test

import (
	"strings"
	"testing"
)

// The last rollback scales v3 down. A reconcile that still sees v3's old status also removes v4, and
// one that sees the new status fails until the stable pod is back.
func TestARaceWithDifferentResultsEndsThePrediction(t *testing.T) {
	t.Parallel()
	const start = "{replicas: 5, routing: subsets, steps: [25, 50, 75, pause forever], rollbackWindow: 3, scaleDownDelaySeconds: 3600, " +
		"script: [update, promote full, roll back, update, lose 1 stable, update, abort, promote, until 75"
	if got := predict(t, start+"]}", "v1.8.2").Coverage; got != nil {
		t.Errorf("without the rollback, the coverage is %+v", got)
	}
	got := predict(t, start+", roll back]}", "v1.8.2").Coverage
	if got == nil || got.PredictedMoves != 9 || !strings.Contains(got.Reason, "before Kubernetes updates a ReplicaSet's status") {
		t.Errorf("coverage %+v, want 9 moves and the race as the reason", got)
	}
}
