package cluster

import (
	"cmp"
	"errors"
	"fmt"
)

// CleanCommand is the command that removes what a failed teardown left behind.
const CleanCommand = "reckon clean"

// CleanupError reports that a teardown left resources behind. Providers return it alone or joined
// with other errors.
type CleanupError struct {
	Resources      string // what remains, such as "cluster c (its containers, and /dir)"
	CleanupCommand string // command that removes it; empty means CleanCommand
	Err            error  // why the teardown failed
}

func (e *CleanupError) Error() string {
	return fmt.Sprintf("cleanup failed and left %s behind (run `%s` to remove it): %v", e.Resources,
		cmp.Or(e.CleanupCommand, CleanCommand), e.Err)
}

func (e *CleanupError) Unwrap() error { return e.Err }

// WrapCleanupError wraps err in a CleanupError for the resources described by what. It returns err
// unchanged if err is nil or already contains one.
func WrapCleanupError(what string, err error) error {
	if err == nil || AsCleanupError(err) != nil {
		return err
	}
	return &CleanupError{Resources: what, Err: err}
}

// AsCleanupError returns the CleanupError in err's chain, or nil.
func AsCleanupError(err error) *CleanupError {
	left, _ := errors.AsType[*CleanupError](err)
	return left
}
