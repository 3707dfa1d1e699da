package process

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"syscall"

	"k8s.io/utils/clock"
)

// Options configure a supervisor.
type Options struct {
	// Mark is added to the environment of every child, so that clean-up can find it after a crash.
	Mark Mark
	// Clock times the wait between SIGTERM and SIGKILL in Process.Stop. Nil means the real clock.
	Clock clock.Clock
}

// Supervisor starts and tracks child processes.
type Supervisor struct {
	opts    Options
	baseEnv []string
	spawner *spawner

	mu        sync.Mutex
	closed    bool
	processes []*Process
}

// NewSupervisor returns a Supervisor. It holds an operating system thread until
// it is closed.
func NewSupervisor(opts Options) *Supervisor {
	if opts.Clock == nil {
		opts.Clock = clock.RealClock{}
	}
	return &Supervisor{opts: opts, baseEnv: baseEnv(), spawner: newSpawner()}
}

// baseEnv returns the only variables that children inherit from this process. A program that was built
// with -cover writes its counters to GOCOVERDIR.
func baseEnv() []string {
	env := []string{"PATH=" + os.Getenv("PATH")}
	for _, name := range []string{"TMPDIR", "GOCOVERDIR"} {
		if dir := os.Getenv(name); dir != "" {
			env = append(env, name+"="+dir)
		}
	}
	return env
}

// Start starts a child process. Canceling ctx afterwards does not stop it: it runs until it exits,
// is stopped, or the supervisor is closed.
func (s *Supervisor) Start(ctx context.Context, spec Spec) (*Process, error) {
	if err := spec.validate(); err != nil {
		return nil, err
	}
	if !supported {
		return nil, fmt.Errorf("process %s: %w", spec.Name, ErrUnsupported)
	}
	if ctx.Err() != nil {
		return nil, fmt.Errorf("process %s: %w", spec.Name, context.Cause(ctx))
	}
	// Hold the lock during the launch, so that a concurrent Close cannot miss the child.
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, fmt.Errorf("process %s: %w", spec.Name, ErrClosed)
	}
	p, err := s.launch(spec)
	if err != nil {
		return nil, fmt.Errorf("process %s: %w", spec.Name, err)
	}
	// Drop exited children, so that the list does not grow when a controller is restarted many times.
	s.processes = append(slices.DeleteFunc(s.processes, hasExited), p)
	return p, nil
}

func hasExited(p *Process) bool { return !p.Running() }

// Running returns the children that have not ended.
func (s *Supervisor) Running() []*Process {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(s.processes), hasExited)
}

// Kill kills every child, including detached ones, and waits for them to exit.
func (s *Supervisor) Kill(ctx context.Context) error {
	return killAll(ctx, s.Running())
}

// Close kills all children except detached ones and releases the thread. Start fails afterwards.
func (s *Supervisor) Close(ctx context.Context) error {
	s.mu.Lock()
	s.closed = true
	s.mu.Unlock()
	defer s.spawner.close()
	return killAll(ctx, slices.DeleteFunc(s.Running(), func(p *Process) bool { return p.spec.Detached }))
}

func killAll(ctx context.Context, processes []*Process) error {
	for _, p := range processes {
		_ = p.RequestStop(syscall.SIGKILL) // the wait below reports a child that survives
	}
	var errs []error
	for _, p := range processes {
		select {
		case <-p.Done():
		case <-ctx.Done():
			errs = append(errs, fmt.Errorf("process %s (pid %d) did not exit: %w", p.Name(), p.PID(), ctx.Err()))
		}
	}
	return errors.Join(errs...)
}
