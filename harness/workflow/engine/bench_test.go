package engine_test

import (
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/testutil/measure"
	"reckon.dev/reckon/harness/workflow/engine"
)

// BenchmarkJudge judges a typical recording of about 2 MB.
func BenchmarkJudge(b *testing.B) {
	const rounds = 50
	const dir = "../../../results/baselines/rollback-versions/rollback-window-argo-rollouts-v1.8.2-routing-services-1"
	var took, heap measure.Samples
	for b.Loop() {
		for range rounds {
			grown := measure.WatchHeap()
			took.AppendDurationOf(func() {
				run, err := engine.Judge(dir, engine.PredictFromHeader)
				if err != nil {
					b.Fatal(err)
				}
				if run.Verdict.Outcome != judge.Pass {
					b.Fatalf("the verdict is %s", run.Verdict.Outcome)
				}
			})
			heap = append(heap, grown())
		}
	}
	measure.HideNsPerOp(b)
	took.Scaled(1000).Report(b, "judge_ms")
	heap.Report(b, "heap_MB")
}
