package infer

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// A Live follows a Rollout while things happen. States of several kinds may come in any order,
// as watches bring them. It is safe for concurrent use.
type Live struct {
	Namespace, Name string

	mu     sync.Mutex
	states []received
}

// Put takes in a state.
func (l *Live) Put(at time.Duration, o recording.Object) {
	if !NewReader(l.Namespace, l.Name).Mine(o) {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	i, there := slices.BinarySearchFunc(l.states, o, func(r received, o recording.Object) int {
		return cmp.Or(cmp.Compare(r.RV, o.RV), cmp.Compare(r.Resource, o.Resource), cmp.Compare(r.Name, o.Name))
	})
	if !there {
		l.states = slices.Insert(l.states, i, received{at, o})
	}
}

// Len is how many states there are.
func (l *Live) Len() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.states)
}

// Reader has read all that was taken in.
func (l *Live) Reader() (*Reader, error) {
	l.mu.Lock()
	states := slices.Clone(l.states)
	l.mu.Unlock()
	r := NewReader(l.Namespace, l.Name)
	for _, s := range states {
		if err := r.See(s.at, s.Object); err != nil {
			return nil, err
		}
	}
	return r, nil
}
