package driver

import "context"

// A Step is one action of a script.
type Step struct {
	// Name marks the step in the recording, where claims find their time windows by it. A step without
	// a name is not recorded, and any error of it ends the script.
	Name string
	Do   func(ctx context.Context) error
}

// Steps runs the steps in order, each named one as RunStep does. It stops at the first error.
func (s *Driver) Steps(ctx context.Context, steps []Step) error {
	for _, step := range steps {
		var err error
		if step.Name == "" {
			err = step.Do(ctx)
		} else {
			err = s.RunStep(ctx, step.Name, step.Do)
		}
		if err != nil {
			return err
		}
	}
	return nil
}
