package cluster

import (
	"cmp"
	"errors"
	"fmt"
)

// CleanCommand is the command that removes what a failed teardown left behind.
const Clean = "reckon clean"

// CleanupError reports that a teardown left resources behind. Providers return it alone or joined
// with other errors.
type LeftError struct {
	What   string // what remains, such as "cluster c (its containers, and /dir)"
	Remedy string // command that removes it; empty means CleanCommand
	Err    error  // why the teardown failed
}

func (e *LeftError) Error() string {
	return fmt.Sprintf("clean-up incomplete, left: %s, to be removed with `%s`: %v", e.What, cmp.Or(e.Remedy, Clean), e.Err)
}

func (e *LeftError) Unwrap() error { return e.Err }

// WrapCleanupError wraps err in a CleanupError for the resources described by what. It returns err
// unchanged if err is nil or already contains one.
func Left(what string, err error) error {
	if err == nil || LeftOf(err) != nil {
		return err
	}
	return &LeftError{What: what, Err: err}
}

// AsCleanupError returns the CleanupError in err's chain, or nil.
func LeftOf(err error) *LeftError {
	left, _ := errors.AsType[*LeftError](err)
	return left
}
