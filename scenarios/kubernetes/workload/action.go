package workload

import "context"

// An Action is one part of a script.
type Act func(ctx context.Context) error

// RunInOrder runs the actions in order and stops at the first error.
func InOrder(ctx context.Context, acts ...Act) error {
	for _, act := range acts {
		if err := act(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Step wraps do in a named, recorded step.
func (s *Script) Step(name string, do Act) Act {
	return func(ctx context.Context) error { return s.Stage.Step(ctx, name, do) }
}
