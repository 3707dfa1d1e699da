// Package interrupt stops waiting for work that does not take a context.
package interrupt

import "context"

// Call returns the result of do, or ctx's error as soon as ctx ends. In that case do keeps running
// in the background, so it must only read and compute.
func Call[T any](ctx context.Context, do func() (T, error)) (T, error) {
	type result struct {
		value T
		err   error
	}
	var none T
	if err := ctx.Err(); err != nil {
		return none, err
	}
	done := make(chan result, 1)
	go func() {
		value, err := do()
		done <- result{value, err}
	}()
	select {
	case r := <-done:
		return r.value, r.err
	case <-ctx.Done():
		return none, ctx.Err()
	}
}
