package main

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/tools/gatepower/mutate"
	"reckon.dev/reckon/harness/util/lists"
)

// concurrentClusters is the number of mutations of a shared target that are tried at once.
const concurrentClusters = 3

// searchOnOwnClusters is search for a shared target. Each mutation gets a cluster, on which the cases with its
// controller run until one fails.
func (b *bench) searchOnOwnClusters(ctx context.Context, points []mutate.Point,
	mutations []int) (map[int]trial, error) {
	s := &search{bench: b, points: points, results: map[int]trial{}}
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(concurrentClusters)
	for _, mutation := range lists.Filter(mutations, b.isReached) {
		cases := lists.Filter(b.cases, func(c *testCase) bool { return c.hasControllerOf(points[mutation]) })
		group.Go(func() error {
			own := *b
			own.mutated, own.parallel = b.newEngine(), max(b.parallel/concurrentClusters, 1)
			t, err := own.tryUntilCaught(ctx, cases, mutation)
			if t.outcome != judge.Pass {
				s.setResult(mutation, t)
			}
			return errors.Join(err, own.mutated.Close(context.WithoutCancel(ctx)))
		})
	}
	return s.results, group.Wait()
}

// tryUntilCaught returns the worst trial of a mutation.
func (b *bench) tryUntilCaught(ctx context.Context, cases []*testCase, mutation int) (trial, error) {
	var mu sync.Mutex
	worst := trial{outcome: judge.Pass}
	uncaught, stop := context.WithCancel(ctx)
	defer stop()
	err := each(uncaught, b, cases, func(ctx context.Context, c *testCase) error {
		if ctx.Err() != nil {
			return nil
		}
		t, err := b.try(ctx, c, math.MaxInt, []int{mutation})
		mu.Lock()
		defer mu.Unlock()
		if ctx.Err() == nil && err == nil && t.outcome != judge.Pass {
			worst = t
		}
		if worst.outcome == judge.Fail {
			stop()
			return nil
		}
		return err
	})
	return worst, errors.Join(err, ctx.Err())
}

// hasControllerOf reports whether a case has an object for the controller that a point is in.
func (c *testCase) hasControllerOf(p mutate.Point) bool {
	hasKind := func(kind string, scenarios ...string) bool {
		return bytes.Contains(c.cell.Params, []byte(`"kind":"`+kind+`"`)) || slices.Contains(scenarios, c.cell.Scenario)
	}
	isStateful := hasKind("StatefulSet", "statefulset", "statefulset-partition")
	switch {
	case strings.HasPrefix(p.File, statefulSetDir):
		return isStateful
	case strings.HasPrefix(p.File, disruptionDir):
		return hasKind("PodDisruptionBudget", "eviction", "shared-budget")
	}
	return !isStateful
}
