package process

import (
	"errors"
	"fmt"
	"os"
	"syscall"
)

// ErrUnsupported is returned on operating systems other than Linux.
var ErrUnsupported = errors.New("process supervision needs Linux (parent death signal, /proc); this OS is not supported")

// ErrClosed is returned by Start after the supervisor was closed.
var ErrClosed = errors.New("process supervisor is closed")

// Spec describes a child process to start.
type Spec struct {
	// Name identifies the child in messages and logs, e.g. "kube-apiserver".
	Name string
	// Path is the binary, Args its arguments without the program name.
	Path string
	Args []string
	// Env is added to the supervisor's minimal base environment. A child never inherits the
	// caller's environment, because ETCD_*, KUBE_FEATURE_* and HTTP_PROXY would silently change its
	// behaviour.
	Env []string
	// Dir is the working directory.
	Dir string
	// LogPath is the file for standard output and standard error. Output is appended, so a restart
	// keeps earlier logs.
	LogPath string
	// Detached lets the child outlive this program: it gets its own session and no parent death
	// signal.
	Detached bool
	// HighPriority gives a timing-sensitive child a higher CPU priority.
	HighPriority bool
	// OnLogLine, if set, is called with each line of the child's log, in order, from one goroutine. A
	// blocking call eventually blocks the child. It cannot be combined with Detached, because the
	// pipe closes when this program exits.
	OnLogLine func(line string)
	// Stdin and Stdout are duplicated as the child's standard input and output. By default there is
	// no input, and output goes to the log.
	Stdin, Stdout *os.File
	// ExtraFiles are inherited as file descriptors 3 and up. They stay open while the child lives, so
	// they can hold port reservations.
	ExtraFiles []*os.File
	// WrapStart, if set, wraps the fork, for example to put the child in a cgroup. It must call
	// start, which forks the child with the given attributes on the calling thread.
	WrapStart func(attributes *syscall.SysProcAttr, start func() error) error
}

func (s Spec) validate() error {
	switch {
	case s.Name == "":
		return errors.New("process: the name is not set")
	case s.Path == "":
		return fmt.Errorf("process %s: the binary is not set", s.Name)
	case s.LogPath == "":
		return fmt.Errorf("process %s: the log path is not set", s.Name)
	case s.Detached && s.OnLogLine != nil:
		return fmt.Errorf("process %s: cannot copy the log of a detached process to a second writer", s.Name)
	}
	return nil
}
