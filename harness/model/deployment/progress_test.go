package deployment

import (
	"math"
	"testing"
	"time"
)

// Upstream: TestDeploymentTimedOut has 10 s and a condition 11 s and 9 s old.
func TestDeadlineIsExceededWithinASecondEitherWay(t *testing.T) {
	b, ok := ProgressDeadlineBounds(10)
	if !ok || b.NotBefore != 9*time.Second || b.NotAfter != 11*time.Second {
		t.Errorf("%+v %t", b, ok)
	}
	if _, ok := ProgressDeadlineBounds(math.MaxInt32); ok {
		t.Error("the maximum int32 must disable the deadline")
	}
	if b, ok := ProgressDeadlineBounds(0); !ok || b.NotBefore != 0 {
		t.Errorf("%+v %t", b, ok)
	}
}

func TestAvailableIsUpToASecondEarly(t *testing.T) {
	for version, by := range map[string]time.Duration{"v1.33.4": 6 * time.Second, "v1.34.3": 5 * time.Second, "v1.37.2": 5 * time.Second} {
		rules, _ := RulesFor(version)
		if b := rules.AvailabilityDelayBounds(5); b.NotBefore != 4*time.Second || b.NotAfter != by {
			t.Errorf("%s: %+v", version, b)
		}
		if b := rules.AvailabilityDelayBounds(0); b != (DelayBounds{}) {
			t.Errorf("%s, without minReadySeconds: %+v", version, b)
		}
	}
}
