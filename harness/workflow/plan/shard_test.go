package plan_test

import (
	"slices"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/workflow/plan"
)

func TestShardsAreCountedFromOne(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]plan.Shard{
		"1/1": {Number: 1, Total: 1}, "2/8": {Number: 2, Total: 8}, "8/8": {Number: 8, Total: 8},
		"0/8": {}, "9/8": {}, "": {}, "3": {}, "1/": {}, "/8": {}, "a/b": {}, "-1/8": {}, "1/8/2": {}, "1/0": {},
	} {
		got, err := plan.ParseShard(text)
		if got != want || (err == nil) != (want.Total > 0) {
			t.Errorf("%q: %v, %v", text, got, err)
		}
	}
}

// drawCells generates cells with two Kubernetes versions, some of which share clusters.
func drawCells(t *rapid.T) []plan.Cell {
	cells := make([]plan.Cell, rapid.IntRange(1, 40).Draw(t, "cells"))
	for i := range cells {
		cells[i] = plan.Cell{
			Name: strconv.Itoa(i), Provider: cluster.ProviderEmbedded, Repetitions: rapid.IntRange(1, 3).Draw(t, "repeat"),
			ExpectedDurationSec: float64(rapid.IntRange(1, 300).Draw(t, "seconds")), SharesCluster: rapid.Bool().Draw(t, "shares"),
			Versions: map[string]string{"kubernetes": rapid.SampledFrom([]string{"v1.33.4", "v1.34.3"}).Draw(t, "kubernetes")},
		}
	}
	return cells
}

func TestEachCellIsInOneShard(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		cells := drawCells(t)
		n := rapid.IntRange(1, len(cells)).Draw(t, "shards")
		split, err := plan.SplitIntoShards(cells, n)
		if err != nil || len(split) != n {
			t.Fatalf("%d shards of %d, %v", len(split), n, err)
		}
		var names []string
		var total, longest, cell time.Duration
		for _, shard := range split {
			if len(shard) == 0 {
				t.Fatal("a shard has no cell")
			}
			longest, total = max(longest, plan.TotalDuration(shard)), total+plan.TotalDuration(shard)
			for _, c := range shard {
				names, cell = append(names, c.Name), max(cell, plan.TotalDuration([]plan.Cell{c}))
			}
		}
		slices.Sort(names)
		if len(slices.Compact(names)) != len(cells) {
			t.Fatalf("%d cells were dealt as %q", len(cells), names)
		}
		// Cells are indivisible, so a shard may exceed the mean by up to one cell.
		if mean := total / time.Duration(n); longest > mean+cell {
			t.Fatalf("the longest shard takes %s, with a mean of %s and a longest cell of %s", longest, mean, cell)
		}
	})
}

func TestThereAreNoEmptyShards(t *testing.T) {
	t.Parallel()
	cells := []plan.Cell{{Name: "a", Repetitions: 1}, {Name: "b", Repetitions: 1}}
	for _, n := range []int{-1, 0, 3} {
		if _, err := plan.SplitIntoShards(cells, n); err == nil {
			t.Errorf("2 cells were dealt to %d shards", n)
		}
	}
}

func TestCellsThatShareAClusterStayTogether(t *testing.T) {
	t.Parallel()
	var cells []plan.Cell
	for i := range 6 {
		cells = append(cells, plan.Cell{
			Name: strconv.Itoa(i), Provider: cluster.ProviderEmbedded, Repetitions: 1, ExpectedDurationSec: 10, SharesCluster: true,
			Versions: map[string]string{"kubernetes": []string{"v1.33.4", "v1.34.3"}[i%2]},
		})
	}
	split, err := plan.SplitIntoShards(cells, 2)
	if err != nil {
		t.Fatal(err)
	}
	for _, shard := range split {
		if len(shard) != 3 || slices.ContainsFunc(shard, func(c plan.Cell) bool { return !shard[0].CanShareClusterWith(c) }) {
			t.Errorf("a shard has %v", shard)
		}
	}
}
