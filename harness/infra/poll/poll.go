// Package poll waits for conditions that cannot be watched. When the context ends, its functions
// return the context's cause, which explains more than "context canceled".
package poll

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// Until calls condition immediately and then once per interval, until it returns true or an error,
// or until ctx ends.
func Until(ctx context.Context, interval time.Duration, condition wait.ConditionWithContextFunc) error {
	return PreferContextCause(ctx, wait.PollUntilContextCancel(ctx, interval, true, condition))
}

// Sleep waits for the duration d. If ctx ends first, it returns the context's cause.
func Sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// TimeoutErrorf returns an error with the formatted text that matches context.DeadlineExceeded. A campaign
// repeats a run that such an error made invalid.
func TimeoutErrorf(format string, args ...any) error {
	return timeoutError(fmt.Sprintf(format, args...))
}

type timeoutError string

func (e timeoutError) Error() string      { return string(e) }
func (timeoutError) Is(target error) bool { return target == context.DeadlineExceeded }

// PreferContextCause replaces a non-nil err with the context's cause if ctx has ended.
func PreferContextCause(ctx context.Context, err error) error {
	if err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return err
}

// IsURLHealthy reports whether a GET request to url returns status 200.
func IsURLHealthy(ctx context.Context, client *http.Client, url string) bool {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return false
	}
	response, err := client.Do(request)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body) // drain the body so that the connection is reused
	return response.StatusCode == http.StatusOK
}
