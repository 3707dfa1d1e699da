// Package filelock provides advisory file locks between processes.
package filelock

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"
)

// pollInterval is how often Acquire retries. It polls because a context cannot cancel a blocking
// flock.
const pollInterval = 100 * time.Millisecond

// Lock is a held file lock. The kernel releases it when the process exits. The file is never
// removed, because two processes could then lock different files with the same name.
type Lock struct{ file *os.File }

// TryLock takes an exclusive lock without waiting. It returns nil and no error if the file is
// already locked.
func TryLock(path string) (*Lock, error) { return lock(path, unix.LOCK_EX|unix.LOCK_NB) }

// LockShared takes a shared lock. It blocks while another process holds an exclusive one.
func LockShared(path string) (*Lock, error) { return lock(path, unix.LOCK_SH) }

func lock(path string, how int) (*Lock, error) {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return nil, err
	}
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return nil, err
	}
	for {
		err = unix.Flock(int(f.Fd()), how)
		if !errors.Is(err, unix.EINTR) {
			break
		}
	}
	if err == nil {
		return &Lock{file: f}, nil
	}
	f.Close()
	if errors.Is(err, unix.EWOULDBLOCK) {
		return nil, nil
	}
	return nil, fmt.Errorf("locking %s: %w", path, err)
}

// Acquire takes an exclusive lock. If it has to wait, it first calls waiting once.
func Acquire(ctx context.Context, path string, waiting func()) (*Lock, error) {
	for first := true; ; first = false {
		l, err := TryLock(path)
		if l != nil || err != nil {
			return l, err
		}
		if first {
			waiting()
		}
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-time.After(pollInterval):
		}
	}
}

// WriteContent replaces the lock file's content, for example with the holder's identity.
func (l *Lock) WriteContent(text string) error {
	if err := l.file.Truncate(0); err != nil {
		return err
	}
	_, err := l.file.WriteAt([]byte(text), 0)
	return err
}

// Release unlocks and closes the file. It unlocks explicitly, because a child between fork and exec
// shares the descriptor and would keep the lock.
func (l *Lock) Release() {
	_ = unix.Flock(int(l.file.Fd()), unix.LOCK_UN)
	l.file.Close()
}
