package cluster

import (
	"context"
	"errors"
	"maps"
	"path/filepath"
	"slices"

	"reckon.dev/reckon/harness/util/filelock"
)

// LockForCleanup takes the lock that allows only one clean-up at a time in root.
func LockForCleanup(ctx context.Context, root string) (*filelock.Lock, error) {
	return filelock.Acquire(ctx, filepath.Join(root, ".lock"), func() {})
}

// RemoveCrashed calls remove for each cluster under root that has crashed, and returns the names of
// those that were removed. It writes nothing if there is none, and ignores unreadable state files.
func RemoveCrashed(ctx context.Context, root string, remove func(name string, s *State) error) ([]string, error) {
	if len(crashedUnder(root)) == 0 {
		return nil, nil
	}
	lock, err := LockForCleanup(ctx, root)
	if err != nil {
		return nil, err
	}
	defer lock.Release()
	crashed := crashedUnder(root) // another command may have removed one, and reused its name
	var removed []string
	var errs []error
	for _, name := range slices.Sorted(maps.Keys(crashed)) {
		if err := remove(name, crashed[name]); err != nil {
			errs = append(errs, err)
			continue
		}
		removed = append(removed, name)
	}
	return removed, errors.Join(errs...)
}

func crashedUnder(root string) map[string]*State {
	states, _ := ReadStates[State](root)
	maps.DeleteFunc(states, func(_ string, s *State) bool { return !s.HasCrashed() })
	return states
}
