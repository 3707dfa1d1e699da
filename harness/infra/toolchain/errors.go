package toolchain

import (
	"errors"
	"fmt"
	"regexp"
	"strings"
	"syscall"
)

// Build errors, for use with errors.Is. Their messages are one line, unlike a CompileError's.
var (
	ErrUnknownComponent     = errors.New("unknown component")
	ErrVersionUnavailable   = errors.New("version is not available")
	ErrGoTooOld             = errors.New("a newer Go version is required")
	ErrNoGo                 = errors.New("no usable go command")
	ErrNoNetwork            = errors.New("cannot reach the Go module proxy")
	ErrChecksumMismatch     = errors.New("checksum does not match")
	ErrNoSpace              = errors.New("no space left")
	ErrUnbuildableDirectory = errors.New("cannot build the source directory")
	ErrCachedBinaryDamaged  = errors.New("cached binary is corrupt")
)

// VersionError explains why a version cannot be built and lists those that can. It matches
// ErrVersionUnavailable or ErrGoTooOld.
type VersionError struct {
	Kind      error
	Component string
	Version   string
	Reason    string
	Available []string // oldest first; may be empty
}

func (e *VersionError) Error() string {
	msg := fmt.Sprintf("%s %s: %v: %s", e.Component, e.Version, e.Kind, e.Reason)
	if len(e.Available) > 0 {
		msg += "; available: " + strings.Join(e.Available, " ")
	}
	return msg
}

func (e *VersionError) Unwrap() error { return e.Kind }

// CompileError reports a compiler or linker failure.
type CompileError struct {
	Component string
	Version   string
	Output    string // the last lines of the output, at most tailLines
	Err       error  // the go command's exit error
}

func (e *CompileError) Error() string {
	return fmt.Sprintf("building %s %s: %v\n%s", e.Component, e.Version, e.Err, e.Output)
}

func (e *CompileError) Unwrap() error { return e.Err }

// goError is a failed go command, with the end of its standard error.
type goError struct {
	verb string // "build", "list", ...
	tail string
	err  error
}

func (e *goError) Error() string {
	if e.tail == "" {
		return fmt.Sprintf("go %s: %v", e.verb, e.err)
	}
	return fmt.Sprintf("go %s: %v: %s", e.verb, e.err, oneLine(e.tail))
}

func (e *goError) Unwrap() error { return e.err }

var (
	needsGo = regexp.MustCompile(`requires go >= ([0-9][0-9a-z.]*)|go\.mod requires go >= ([0-9][0-9a-z.]*)`)
	offline = regexp.MustCompile(`(?i)dial tcp|no such host|connection refused|network is unreachable|i/o timeout|TLS handshake timeout|disabled by GOPROXY=off`)
)

// classify returns the error kind that a go command's output indicates, or nil. It matches text
// because the go command has no structured errors.
func classify(output string) error {
	switch {
	case strings.Contains(output, syscall.ENOSPC.Error()), strings.Contains(output, "disk quota exceeded"):
		return ErrNoSpace
	case strings.Contains(output, "checksum mismatch"), strings.Contains(output, "SECURITY ERROR"):
		return ErrChecksumMismatch
	case needsGo.MatchString(output):
		return ErrGoTooOld
	case offline.MatchString(output):
		return ErrNoNetwork
	}
	return nil
}

// oneLine collapses all whitespace, including newlines, to single spaces.
func oneLine(s string) string { return strings.Join(strings.Fields(s), " ") }

// explainDiskError wraps ENOSPC and EDQUOT in ErrNoSpace and returns other errors unchanged.
func explainDiskError(cache string, err error) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return fmt.Errorf("%w for the build cache %s: %w", ErrNoSpace, cache, err)
	}
	return err
}
