package workload

import "context"

// An Action is one part of a script.
type Action func(ctx context.Context) error

// RunInOrder runs the actions in order and stops at the first error.
func RunInOrder(ctx context.Context, acts ...Action) error {
	for _, act := range acts {
		if err := act(ctx); err != nil {
			return err
		}
	}
	return nil
}

// Step wraps do in a named, recorded step.
func (s *DeploymentScript) Step(name string, do Action) Action {
	return func(ctx context.Context) error { return s.Driver.RunStep(ctx, name, do) }
}
