package compare_test

import (
	"slices"
	"testing"
	"time"

	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// eventDifferences returns the differences in values and order, which make a gate report "no confirmed change".
func eventDifferences(c compare.CellPair) []compare.Difference {
	return lists.Filter(c.UnconfirmedDifferences, func(d compare.Difference) bool { return d.Shift == nil })
}

// testdata/twice has the noisiest cells of the Kubernetes gate, each recorded on one version on an idle
// and on a busy machine.
func TestRacesBetweenPodsAreNoDifferences(t *testing.T) {
	t.Parallel()
	got, err := compare.Runs("idle", recorded(t, "testdata/twice/*-1"), "busy", recorded(t, "testdata/twice/*-2"), compare.Options{})
	if err != nil || !got.Complete() || len(got.Cells) < 10 || got.DifferenceCount() > 0 {
		t.Fatalf("%d cells, %d differences: %v", len(got.Cells), got.DifferenceCount(), err)
	}
	noisy := lists.Filter(got.Cells, func(c compare.CellPair) bool { return len(eventDifferences(c)) > 0 })
	if len(noisy)*100 > 5*len(got.Cells) {
		t.Errorf("%d of %d cells may differ; the first is %s:\n%s", len(noisy), len(got.Cells), noisy[0].Cell, brief(noisy[0]))
	}
}

// The controller scales the new ReplicaSet up before it scales the old one down.
func TestRealChangeOfOrderIsFoundAmongRaces(t *testing.T) {
	t.Parallel()
	const cell = "testdata/twice/stalled-update-some-ready"
	usual, swapped := recorded(t, cell+"-1"), recorded(t, cell+"-2")
	firstPointWith := func(name string, value float64) *series.Point {
		s, err := swapped[0].SeriesSet.Get(name)
		if err != nil {
			t.Fatal(err)
		}
		return &s.Points[slices.IndexFunc(s.Points, func(p series.Point) bool { return p.Value.Num == value })]
	}
	up, down := firstPointWith("wanted.v2", 3), firstPointWith("wanted.v1", 8)
	up.ResourceVersion, down.ResourceVersion = down.ResourceVersion, up.ResourceVersion
	up.Time = down.Time + 200*time.Millisecond

	got, err := compare.Runs("A", usual, "B", swapped, compare.Options{})
	if err != nil {
		t.Fatal(err)
	}
	const others = "revision of the Deployment = 2, spec.replicas of the ReplicaSets of v1 = 8"
	const want = `Order of spec.replicas of the ReplicaSets of v2 = 3 changed from "before ` + others + `" to "after ` + others + `"`
	if found := lists.Map(eventDifferences(got.Cells[0]), compare.Difference.Describe); !slices.Equal(found, []string{want}) {
		t.Errorf("got %q, want only %q", found, want)
	}
}
