package scripted_test

import (
	"testing"

	"reckon.dev/reckon/harness/doctored"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/series"
	"reckon.dev/reckon/scenarios/workload"
)

const short, stuck = "testdata/deployment-short", "testdata/statefulset-stuck"

func TestWhatASearchFoundIsReal(t *testing.T) {
	t.Parallel()
	doctored.Pass(t, short, stuck, "testdata/statefulset-gap", "testdata/statefulset-short")
}

func TestAlteredRecordingsBreakTheirClaims(t *testing.T) {
	t.Parallel()
	podsStand := func(from string) func(*doctored.Tape) {
		return func(tp *doctored.Tape) {
			begin := tp.StepBegin(from)
			tp.Keep(func(i int, f *recording.Fact) bool {
				return i < begin || f.Object == nil || f.Object.Resource != workload.Pods
			})
		}
	}
	doctored.AlterBreaks(t, "the scaling takes no pod", short, podsStand("5 scale 10"), "5-scale-10-answer")
	doctored.AlterBreaks(t, "the good pod is there", stuck, podsStand("1 bad update"), "2-roll-back-rest")
	doctored.AlterBreaks(t, "another surge", short, func(tp *doctored.Tape) {
		tp.Set(tp.Find(workload.ReplicaSets, 0, func(_ *recording.Object, v *series.View) bool { return *v.Spec.Replicas == 5 }), 9, "spec", "replicas")
	}, "moves")
}
