// Package sandbox runs work on untrusted input in child processes with hard limits on CPU time
// and memory. Go can stop neither a goroutine nor an allocation, so only a process boundary holds
// against a template that never ends or that exhausts the heap or the stack.
//
// The children are copies of the running program. It does not restrict system calls: the work
// itself must not touch files or the network.
package sandbox

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/fxamacker/cbor/v2"
)

// MaxChildMemoryBytes is the memory limit of one child, in bytes.
const MaxChildMemoryBytes = 512 << 20

// maxChildren bounds the memory of a pool on machines with many processors.
const maxChildren = 4

// LimitError is the error for a call whose child process was terminated.
type LimitError struct {
	// CPUTimeExceeded reports that the call used up its CPU time.
	CPUTimeExceeded bool
	reason          string
}

func (e *LimitError) Error() string { return e.reason }

// Pool runs calls in child processes, which it starts on demand and reuses. It is safe for
// concurrent use.
type Pool[Request, Response any] struct {
	ctx  context.Context
	stop context.CancelFunc
	name string
	// idle has one entry for each child that may run; nil stands for one that is not started.
	idle    chan *child
	running sync.WaitGroup
}

// NewPool returns a pool whose calls go to the handler that Serve registered under name. The
// children end when ctx is done or the pool is closed.
func NewPool[Request, Response any](ctx context.Context, name string) *Pool[Request, Response] {
	p := &Pool[Request, Response]{name: name, idle: make(chan *child, min(runtime.GOMAXPROCS(0), maxChildren))}
	p.ctx, p.stop = context.WithCancel(ctx)
	for range cap(p.idle) {
		p.idle <- nil
	}
	return p
}

// Close ends the children and waits until they are gone.
func (p *Pool[Request, Response]) Close() {
	p.stop()
	p.running.Wait()
}

// Call runs one request and returns the response and the CPU time that it took. The limit counts
// CPU time and not wall time, so that a busy machine gives the same result as an idle one.
func (p *Pool[Request, Response]) Call(request Request, limit time.Duration) (Response, time.Duration, error) {
	c := <-p.idle
	defer func() { p.idle <- c }()
	var r reply[Response]
	var err error
	if c == nil {
		if c, err = startChild(p.ctx, p.name, &p.running); err != nil {
			return r.Response, 0, fmt.Errorf("cannot start a child process: %w", err)
		}
	}
	if err = c.requests.Encode(call[Request]{request, limit}); err == nil {
		err = c.replies.Decode(&r)
	}
	switch {
	case err != nil:
		err, c = c.failure(limit, err), nil
		if p.ctx.Err() != nil {
			err = context.Cause(p.ctx)
		}
	case r.Error != "":
		err = errors.New(r.Error)
	}
	return r.Response, r.CPU, err
}

// child is a running copy of the program.
type child struct {
	cmd      *exec.Cmd
	requests *cbor.Encoder
	replies  *cbor.Decoder
	stderr   head
	exited   chan struct{}
}

func startChild(ctx context.Context, name string, running *sync.WaitGroup) (*child, error) {
	self, err := os.Executable()
	if err != nil {
		return nil, err
	}
	c := &child{cmd: exec.CommandContext(ctx, self), exited: make(chan struct{})}
	// No secret of the caller's environment reaches the child. Two processors are enough for
	// one call and its watchdog.
	c.cmd.Env = []string{handlerVariable + "=" + name, "GOMAXPROCS=2"}
	// In its own process group the child does not get the terminal's Ctrl-C, which the caller
	// would mistake for a crash.
	c.cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	c.cmd.Stderr = &c.stderr
	in, err := c.cmd.StdinPipe()
	if err != nil {
		return nil, err
	}
	out, err := c.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if err := c.cmd.Start(); err != nil {
		return nil, err
	}
	c.requests, c.replies = cbor.NewEncoder(in), decoding.NewDecoder(out)
	running.Go(func() {
		_ = c.cmd.Wait() // failure reads the exit status
		close(c.exited)
	})
	return c, nil
}

// failure kills a child process that did not reply, and returns an error that names the limit it
// exceeded or the cause of its crash.
func (c *child) failure(limit time.Duration, cause error) error {
	_ = c.cmd.Process.Kill() // it has usually exited
	<-c.exited
	code, stderr := c.cmd.ProcessState.ExitCode(), string(c.stderr)
	switch {
	case code == exitTimeout:
		return &LimitError{CPUTimeExceeded: true, reason: fmt.Sprintf("it needs more than the limit of %s of CPU time", limit)}
	case code == exitMemory || strings.Contains(stderr, "out of memory"):
		return &LimitError{reason: fmt.Sprintf("it needs more than the limit of %d MiB of memory", MaxChildMemoryBytes>>20)}
	case strings.Contains(stderr, "stack exceeds"):
		return &LimitError{reason: fmt.Sprintf("it recurses beyond the limit of %d MiB of stack", maxStack>>20)}
	}
	if first, _, _ := bytes.Cut(c.stderr, []byte("\n")); len(first) > 0 {
		cause = errors.New(string(first))
	}
	return &LimitError{reason: fmt.Sprintf("its process ended (%s): %v", c.cmd.ProcessState, cause)}
}

// head is an io.Writer that keeps the first 1024 bytes. That is where Go prints the cause of a
// crash.
type head []byte

func (h *head) Write(p []byte) (int, error) {
	const size = 1024
	*h = append(*h, p[:min(len(p), size-len(*h))]...)
	return len(p), nil
}
