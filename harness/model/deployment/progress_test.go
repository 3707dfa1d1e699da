package deployment

import (
	"math"
	"testing"
	"time"
)

// Upstream: TestDeploymentTimedOut has 10 s and a condition 11 s and 9 s old.
func TestDeadlineIsExceededWithinASecondEitherWay(t *testing.T) {
	b, ok := DeadlineBounds(10)
	if !ok || b.NotBefore != 9*time.Second || b.By != 11*time.Second {
		t.Errorf("%+v %t", b, ok)
	}
	if _, ok := DeadlineBounds(math.MaxInt32); ok {
		t.Error("the largest int32 is no deadline")
	}
	if b, ok := DeadlineBounds(0); !ok || b.NotBefore != 0 {
		t.Errorf("%+v %t", b, ok)
	}
}

func TestAvailableIsUpToASecondEarly(t *testing.T) {
	for version, by := range map[string]time.Duration{"v1.33.4": 6 * time.Second, "v1.34.3": 5 * time.Second, "v1.37.2": 5 * time.Second} {
		rules, _ := RulesFor(version)
		if b := rules.AvailableBounds(5); b.NotBefore != 4*time.Second || b.By != by {
			t.Errorf("%s: %+v", version, b)
		}
		if b := rules.AvailableBounds(0); b != (Bounds{}) {
			t.Errorf("%s, without minReadySeconds: %+v", version, b)
		}
	}
}
