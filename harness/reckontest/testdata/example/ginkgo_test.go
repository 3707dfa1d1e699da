package example

import (
	"testing"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"reckon.dev/reckon/harness/reckontest"
)

// With the strategy Recreate, a restart causes an outage. This drill starts its own cluster.
var _ = reckontest.Drill{
	Name:   "scenario:single-replica-restart",
	Params: map[string]any{"strategy": "Recreate", "quiet": "1s"},
}.Describe(Not(reckontest.HoldGuard("gap")), reckontest.HoldClaim("final-ready"))

func TestSpecs(t *testing.T) {
	RegisterFailHandler(Fail)
	RunSpecs(t, "drills")
}
