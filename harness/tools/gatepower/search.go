package main

import (
	"context"
	"log"
	"math"
	"slices"
	"sync"

	"reckon.dev/reckon/harness/util/lists"
)

// movesAfter is how many moves a mutation's first trial makes after the one that reaches it.
const movesAfter = 6

// A search finds a failing case for each mutation. A mutation counts as caught only if it fails alone.
type search struct {
	*bench
	mu sync.Mutex
	// caught holds why each mutation fails the gate.
	caught map[int]string
}

// search returns why each mutation that the gate catches fails it. The mutations that survive a short
// trial go through all cases together, and are split only where a case differs.
func (b *bench) search(ctx context.Context, mutations []int) (map[int]string, error) {
	s := &search{bench: b, caught: map[int]string{}}
	log.Printf("trying %d mutations alone", len(mutations))
	if err := each(ctx, b, mutations, s.tryAlone); err != nil {
		return nil, err
	}
	log.Printf("%d are caught; trying the others on all cases that reach them", len(s.caught))
	err := each(ctx, b, b.cases, func(ctx context.Context, c *testCase) error { return s.bisect(ctx, c, math.MaxInt, mutations) })
	return s.caught, err
}

// tryAlone tries a mutation on the start of the case that reaches it first.
func (s *search) tryAlone(ctx context.Context, mutation int) error {
	reaching := lists.Filter(s.cases, func(c *testCase) bool { return c.reachedAt[mutation] != 0 })
	if len(reaching) == 0 {
		return nil
	}
	c := slices.MinFunc(reaching, func(a, b *testCase) int { return a.reachedAt[mutation] - b.reachedAt[mutation] })
	return s.bisect(ctx, c, c.reachedAt[mutation]+movesAfter, []int{mutation})
}

func (s *search) bisect(ctx context.Context, c *testCase, moves int, mutations []int) error {
	s.mu.Lock()
	mutations = lists.Filter(mutations, func(m int) bool { return c.reachedAt[m] != 0 && s.caught[m] == "" })
	s.mu.Unlock()
	if len(mutations) == 0 {
		return nil
	}
	reason, err := s.try(ctx, c, moves, mutations)
	switch {
	case err != nil || reason == "":
		return err
	case len(mutations) == 1:
		s.mu.Lock()
		defer s.mu.Unlock()
		s.caught[mutations[0]] = reason
		return nil
	}
	half := len(mutations) / 2
	if err := s.bisect(ctx, c, moves, mutations[:half]); err != nil {
		return err
	}
	return s.bisect(ctx, c, moves, mutations[half:])
}
