package main

import (
	"cmp"
	"context"
	"log"
	"math"
	"slices"
	"sync"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/tools/gatepower/mutate"
	"reckon.dev/reckon/harness/util/lists"
)

const (
	// movesAfter is how many moves a mutation's first trial makes after the one that reaches it.
	movesAfter = 6
	// clusterCost is the number of moves that take as much CPU time as starting a cluster.
	clusterCost = 80
)

// A search finds a failing case for each mutation. A mutation counts as caught only if it fails alone.
type search struct {
	*bench
	points []mutate.Point
	mu     sync.Mutex
	// results holds the trials of the mutations that did not pass alone.
	results map[int]trial
}

// search returns the trials of the mutations that do not pass the gate. The mutations that pass a short
// trial go through all cases together, and are split only where a case differs.
func (b *bench) search(ctx context.Context, points []mutate.Point, mutations []int) (map[int]trial, error) {
	s := &search{bench: b, points: points, results: map[int]trial{}}
	log.Printf("trying %d mutations alone", len(mutations))
	if err := each(ctx, b, mutations, s.tryAlone); err != nil {
		return s.results, err
	}
	log.Printf("%d did not pass; trying the others on all cases that reach them", len(s.results))
	err := each(ctx, b, b.cases, func(ctx context.Context, c *testCase) error {
		defer log.Printf("%s is done", c.cell.Name)
		return s.tryTogether(ctx, c, mutations)
	})
	return s.results, err
}

// tryAlone tries a mutation on the start of the case that reaches it first.
func (s *search) tryAlone(ctx context.Context, mutation int) error {
	reaching := lists.Filter(s.cases, func(c *testCase) bool { return c.reachedAt[mutation] != 0 })
	if len(reaching) == 0 {
		return nil
	}
	cost := func(c *testCase) int {
		if !c.cell.SharesCluster {
			return c.reachedAt[mutation] + clusterCost
		}
		return c.reachedAt[mutation]
	}
	c := slices.MinFunc(reaching, func(a, b *testCase) int { return cost(a) - cost(b) })
	_, err := s.isolate(ctx, c, c.reachedAt[mutation]+movesAfter, []int{mutation})
	return err
}

// undecided returns the mutations without a result that the first moves of a case reach.
func (s *search) undecided(c *testCase, moves int, mutations []int) []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return lists.Filter(mutations, func(m int) bool { return c.reaches(moves)(m) && s.results[m].outcome == "" })
}

// maxMisses is how often a difference that no single mutation causes is searched for in one case.
const maxMisses = 2

// tryTogether tries mutations together on a case. While it differs, it finds one that causes the first
// difference, and tries the others again.
func (s *search) tryTogether(ctx context.Context, c *testCase, mutations []int) error {
	for misses := 0; misses < maxMisses; {
		mutations = s.undecided(c, math.MaxInt, mutations)
		if len(mutations) == 0 {
			return nil
		}
		t, err := s.try(ctx, c, math.MaxInt, mutations)
		if err != nil || t.outcome == judge.Pass {
			return err
		}
		until := cmp.Or(t.move, math.MaxInt)
		if len(s.undecided(c, until, mutations)) < len(lists.Filter(mutations, c.reaches(until))) {
			continue // another case has just caught a suspect
		}
		isFound, err := s.isolate(ctx, c, until, mutations)
		if err != nil {
			return err
		}
		if !isFound {
			misses++
		}
	}
	log.Printf("%s keeps differing for no single mutation, so it may catch more than is listed", c.cell.Name)
	return nil
}

// isolate looks for one of the mutations that does not pass the first moves of a case alone.
func (s *search) isolate(ctx context.Context, c *testCase, moves int, mutations []int) (isFound bool, err error) {
	suspects := s.undecided(c, moves, mutations)
	// A mutation most likely shows as soon as it is reached.
	slices.SortStableFunc(suspects, func(a, b int) int { return c.reachedAt[b] - c.reachedAt[a] })
	for len(suspects) > 1 {
		n := len(suspects) / 2
		if latest := lists.Count(suspects, func(m int) bool { return c.reachedAt[m] == moves }); latest > 0 {
			n = min(n, latest)
		}
		t, err := s.try(ctx, c, moves, suspects[:n])
		switch {
		case err != nil:
			return false, err
		case t.outcome == judge.Pass:
			suspects = suspects[n:]
		case n == 1:
			s.setResult(suspects[0], t)
			return true, nil
		default:
			suspects = suspects[:n]
		}
	}
	if len(suspects) == 0 {
		return false, nil
	}
	t, err := s.try(ctx, c, moves, suspects)
	if err != nil || t.outcome == judge.Pass {
		return false, err
	}
	s.setResult(suspects[0], t)
	return true, nil
}

func (s *search) setResult(mutation int, t trial) {
	log.Printf("%s: %s (%.200s)", s.points[mutation], t.outcome, t.reason)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.results[mutation].outcome != judge.Fail {
		s.results[mutation] = t
	}
}
