package analysis

import "fmt"

// An UntestableError reports, when a run is planned, that Reckon cannot test the analyses of a
// Rollout. It does not imply that they are wrong.
type UntestableError struct {
	// Reason is a clause such as "the Rollout has no analysis". It may end with a remedy.
	Reason string
	// located is the same error with the parameter and the Rollout's location.
	located error
}

func (e *UntestableError) Error() string { return e.located.Error() }
func (e *UntestableError) Unwrap() error { return e.located }

// untestable returns an UntestableError with a formatted reason.
func (p *Params) untestable(format string, args ...any) error {
	return &UntestableError{Reason: fmt.Sprintf(format, args...), located: p.manifestError(format, args...)}
}
