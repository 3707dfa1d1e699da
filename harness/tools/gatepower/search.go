package main

import (
	"cmp"
	"context"
	"log"
	"math"
	"slices"
	"sync"

	"reckon.dev/reckon/harness/judge"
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
	mu sync.Mutex
	// results holds the trials of the mutations that did not pass alone.
	results map[int]trial
}

// search returns the trials of the mutations that do not pass the gate. The mutations that pass a short
// trial go through all cases together, and are split only where a case differs.
func (b *bench) search(ctx context.Context, mutations []int) (map[int]trial, error) {
	s := &search{bench: b, results: map[int]trial{}}
	log.Printf("trying %d mutations alone", len(mutations))
	if err := each(ctx, b, mutations, s.tryAlone); err != nil {
		return s.results, err
	}
	log.Printf("%d did not pass; trying the others on all cases that reach them", len(s.results))
	err := each(ctx, b, b.cases, func(ctx context.Context, c *testCase) error {
		defer log.Printf("%s is done", c.cell.Name)
		return s.bisect(ctx, c, math.MaxInt, mutations)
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
	return s.bisect(ctx, c, c.reachedAt[mutation]+movesAfter, []int{mutation})
}

// undecided returns the mutations without a result that the first moves of a case reach.
func (s *search) undecided(c *testCase, moves int, mutations []int) []int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return lists.Filter(mutations, func(m int) bool {
		return c.reachedAt[m] != 0 && c.reachedAt[m] <= moves && s.results[m].outcome == ""
	})
}

// bisect tries mutations together on the first moves of a case. If the case differs, it finds those that
// cause the first difference, and tries the others again.
func (s *search) bisect(ctx context.Context, c *testCase, moves int, mutations []int) error {
	mutations = s.undecided(c, moves, mutations)
	if len(mutations) == 0 {
		return nil
	}
	t, err := s.try(ctx, c, moves, mutations)
	switch {
	case err != nil || t.outcome == judge.Pass:
		return err
	case len(mutations) == 1:
		log.Printf("mutation %d: %s", mutations[0], t.outcome)
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.results[mutations[0]].outcome != judge.Fail {
			s.results[mutations[0]] = t
		}
		return nil
	}
	until := cmp.Or(t.move, moves)
	for half := range slices.Chunk(mutations, (len(mutations)+1)/2) {
		if err := s.bisect(ctx, c, until, half); err != nil {
			return err
		}
	}
	if until < moves && len(s.undecided(c, moves, mutations)) < len(mutations) {
		return s.bisect(ctx, c, moves, mutations)
	}
	return nil
}
