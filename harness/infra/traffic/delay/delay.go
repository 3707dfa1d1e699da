// Package delay provides a sleep that can be cancelled. It is apart from package traffic, which must not
// use a clock, and from package poll, whose dependencies the traffic program does not have.
package delay

import (
	"context"
	"time"
)

// Sleep waits for d, or returns the error of ctx if that ends first.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
