package process

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

const supported = true

// attributes returns the fork attributes that detach a child or tie it to this process.
func attributes(spec Spec) *syscall.SysProcAttr {
	if spec.Detached {
		return &syscall.SysProcAttr{Setsid: true}
	}
	// A separate session gets its own CPU share, equal to that of this whole session, unless a
	// cgroup overrides it (sched(7), "The autogroup feature"). This needs no privileges.
	return &syscall.SysProcAttr{Setsid: spec.HighPriority, Setpgid: !spec.HighPriority, Pdeathsig: syscall.SIGKILL}
}

// prefer raises the scheduling priority of all of a child's threads, if permitted.
func prefer(pid int) { _ = syscall.Setpriority(syscall.PRIO_PGRP, pid, -10) }

// awaitExit returns when the child is dead, without reaping it.
func awaitExit(pid int) {
	for {
		err := unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil)
		if !errors.Is(err, unix.EINTR) {
			return
		}
	}
}

// signalGroup signals a child and its process group.
func signalGroup(pid int, sig syscall.Signal) error { return syscall.Kill(-pid, sig) }

// CurrentIdentity returns the identity of this process.
func CurrentIdentity() (Identity, error) { return IdentityOf(os.Getpid()) }

// IdentityOf returns the identity of the process that currently has the given PID.
func IdentityOf(pid int) (Identity, error) {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return Identity{}, err
	}
	fields, err := readStat(pid)
	if err != nil {
		return Identity{}, err
	}
	return Identity{PID: pid, StartTicks: fields.start, BootID: strings.TrimSpace(string(boot))}, nil
}

type statFields struct {
	state  byte
	parent int
	start  uint64
}

// readStat parses /proc/PID/stat. The command name may contain spaces and parentheses, so the
// fields are read after the last ")" (proc_pid_stat(5)).
func readStat(pid int) (statFields, error) {
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	if err != nil {
		return statFields{}, err
	}
	fields := bytes.Fields(data[bytes.LastIndexByte(data, ')')+1:])
	const state, parent, start = 0, 1, 19 // fields 3, 4 and 22 in the man page
	if len(fields) <= start {
		return statFields{}, fmt.Errorf("/proc/%d/stat: only %d fields", pid, len(fields))
	}
	var f statFields
	f.state = fields[state][0]
	if f.parent, err = strconv.Atoi(string(fields[parent])); err != nil {
		return statFields{}, err
	}
	f.start, err = strconv.ParseUint(string(fields[start]), 10, 64)
	return f, err
}

// Alive reports whether the identified process is running. A zombie is not.
func (i Identity) Alive() bool {
	now, err := IdentityOf(i.PID)
	if err != nil || now != i {
		return false
	}
	stat, err := readStat(i.PID)
	return err == nil && stat.state != 'Z' && stat.state != 'X'
}

// Kill kills the identified process and waits for it to exit. It does nothing if the process is
// gone or its PID was reused.
func (i Identity) Kill(ctx context.Context) error {
	if i.PID <= 1 || !i.Alive() {
		return nil
	}
	fd, err := unix.PidfdOpen(i.PID, 0)
	if errors.Is(err, unix.ESRCH) {
		return nil
	}
	if err != nil {
		return fmt.Errorf("kill %s: %w", i, err)
	}
	defer unix.Close(fd)
	// Check again: the pidfd now pins one process, so this check cannot race with PID reuse.
	if !i.Alive() {
		return nil
	}
	if err := unix.PidfdSendSignal(fd, unix.SIGKILL, nil, 0); err != nil && !errors.Is(err, unix.ESRCH) {
		return fmt.Errorf("kill %s: %w", i, err)
	}
	return awaitPidfd(ctx, fd, i)
}

// awaitPidfd waits until the process exits, which makes its pidfd readable. The poll timeout only
// serves to check ctx.
func awaitPidfd(ctx context.Context, fd int, i Identity) error {
	const wakeMillis = 50
	for {
		n, err := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, wakeMillis)
		if n > 0 {
			return nil
		}
		if err != nil && !errors.Is(err, unix.EINTR) {
			return fmt.Errorf("wait for %s: %w", i, err)
		}
		if ctx.Err() != nil {
			return fmt.Errorf("process %s did not exit: %w", i, ctx.Err())
		}
	}
}

// FindMarked returns the running processes that Reckon started and whose Mark satisfies match. It
// excludes this process and its ancestors.
func FindMarked(match func(Mark) bool) ([]MarkedProcess, error) {
	pids, err := otherPIDs()
	var out []MarkedProcess
	for _, pid := range pids {
		if stray, ok := inspect(pid); ok && match(stray.Mark) {
			out = append(out, stray)
		}
	}
	return out, err
}

// FindByCommandLine returns the running processes whose command line contains text, excluding this process
// and its ancestors.
func FindByCommandLine(text string) ([]Identity, error) {
	pids, err := otherPIDs()
	var out []Identity
	for _, pid := range pids {
		command, readErr := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		if readErr != nil || !bytes.Contains(command, []byte(text)) {
			continue
		}
		if who, err := IdentityOf(pid); err == nil {
			out = append(out, who)
		}
	}
	return out, err
}

// otherPIDs returns the PIDs of all processes except this one and its ancestors.
func otherPIDs() ([]int, error) {
	dirs, err := filepath.Glob("/proc/[0-9]*")
	family := ancestors()
	var out []int
	for _, dir := range dirs {
		if pid, err := strconv.Atoi(filepath.Base(dir)); err == nil && !family[pid] {
			out = append(out, pid)
		}
	}
	return out, err
}

// inspect reads the RECKON_* environment variables of a process. It returns false if they are
// missing, or if the process has exited or belongs to another user.
func inspect(pid int) (MarkedProcess, bool) {
	before, err := IdentityOf(pid)
	if err != nil {
		return MarkedProcess{}, false
	}
	environ, err := os.ReadFile(fmt.Sprintf("/proc/%d/environ", pid))
	if err != nil {
		return MarkedProcess{}, false
	}
	mark, ok := parseMark(strings.Split(string(environ), "\x00"))
	if !ok || !before.Alive() {
		return MarkedProcess{}, false
	}
	command, _ := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
	name, _, _ := strings.Cut(string(command), "\x00")
	return MarkedProcess{Identity: before, Mark: mark, Command: name}, true
}

// ancestors returns the PIDs of this process and all its ancestors.
func ancestors() map[int]bool {
	out := map[int]bool{}
	for pid := os.Getpid(); pid > 0 && !out[pid]; {
		out[pid] = true
		stat, err := readStat(pid)
		if err != nil {
			break
		}
		pid = stat.parent
	}
	return out
}
