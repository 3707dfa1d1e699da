// Package cgroup limits the CPU time of a local process, as the kubelet does for a container, and
// reads the kernel's throttling counters.
//
// A new group is created under this process's cgroup, or under the nearest ancestor that allows CPU
// limits. With cgroup v1, the forking thread joins the group while it forks the child. With cgroup
// v2, the child is created directly in the group.
package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"reckon.dev/reckon/harness/infra/process"
)

// ErrUnsupported is wrapped by New when this machine does not allow setting a CPU limit.
var ErrUnsupported = errors.New("cannot create a cgroup with a CPU limit")

// advice is the remedy printed with ErrUnsupported.
const advice = "run as root, run under `systemd-run --user --scope -p Delegate=yes`, or use --provider kind"

// CPUStat holds the kernel's CPU counters for a group.
type CPUStat struct {
	// RunnablePeriods counts the CFS periods in which the group was runnable. ThrottledPeriods counts those
	// in which it was throttled.
	RunnablePeriods, ThrottledPeriods int64
	// CPUUsage is the CPU time consumed. ThrottledTime is the time spent throttled, summed over CPUs.
	CPUUsage, ThrottledTime time.Duration
}

// Group is a cgroup created by Reckon.
type Group struct {
	hierarchies hierarchies
	dirs        []string // one directory; with cgroup v1, possibly a second for cpuacct
}

// New creates a cgroup that allows one process quota of CPU time in each period. The cgroup has the
// maximum CPU weight, so that only its limit slows the process on a busy machine. New also removes
// Reckon's cgroups whose creator has exited.
func New(name string, quota, period time.Duration) (*Group, error) {
	of, err := findHierarchies("/proc/self")
	if err != nil {
		return nil, fmt.Errorf("%w: %w; %s", ErrUnsupported, err, advice)
	}
	self, err := process.CurrentIdentity()
	if err != nil {
		return nil, err
	}
	g := &Group{hierarchies: of}
	if err := g.make(prefix(self)+name, quota, period); err != nil {
		return nil, errors.Join(fmt.Errorf("%w: %w; %s", ErrUnsupported, err, advice), g.Remove())
	}
	return g, nil
}

// groupPrefix starts the name of every Reckon group. The creator's identity follows it, so that
// groups left by a killed process can be recognized.
const groupPrefix = "reckon-"

func prefix(owner process.Identity) string {
	return fmt.Sprintf("%s%d-%d-", groupPrefix, owner.PID, owner.StartTicks)
}

func (g *Group) make(name string, quota, period time.Duration) error {
	for _, parents := range g.hierarchies.parents {
		dir, err := makeIn(parents, name)
		if err != nil {
			return err
		}
		g.dirs = append(g.dirs, dir)
	}
	for _, s := range settings(g.hierarchies.version, quota, period) {
		if err := write(g.dirs[0], s.file, s.value); err != nil {
			return err
		}
	}
	return nil
}

type setting struct{ file, value string }

// settings returns the CPU limit and the maximum weight in the order they must be written: the
// period comes first, because the quota refers to it.
func settings(version int, quota, period time.Duration) []setting {
	of := func(d time.Duration) string { return strconv.FormatInt(d.Microseconds(), 10) }
	if version == 2 {
		return []setting{{"cpu.max", of(quota) + " " + of(period)}, {"cpu.weight", "10000"}}
	}
	return []setting{{"cpu.cfs_period_us", of(period)}, {"cpu.cfs_quota_us", of(quota)}, {"cpu.shares", "262144"}}
}

// makeIn creates a directory in the first parent that allows it.
func makeIn(parents []string, name string) (string, error) {
	var errs []error
	for _, parent := range parents {
		removeOrphans(parent)
		dir := filepath.Join(parent, name)
		err := os.Mkdir(dir, 0o755)
		if err == nil {
			return dir, nil
		}
		errs = append(errs, err)
	}
	return "", errors.Join(errs...)
}

// removeOrphans removes groups whose creator has exited. The kernel refuses to remove groups that
// are still in use.
func removeOrphans(parent string) {
	left, err := filepath.Glob(filepath.Join(parent, groupPrefix+"*"))
	if err != nil {
		return
	}
	for _, dir := range left {
		if owner, ok := ownerOf(filepath.Base(dir)); ok && !owner.Alive() {
			_ = syscall.Rmdir(dir)
		}
	}
}

// ownerOf parses the creator's identity from a group name.
func ownerOf(name string) (process.Identity, bool) {
	parts := strings.SplitN(strings.TrimPrefix(name, groupPrefix), "-", 3)
	if len(parts) != 3 {
		return process.Identity{}, false
	}
	pid, err := strconv.Atoi(parts[0])
	start, startErr := strconv.ParseUint(parts[1], 10, 64)
	self, selfErr := process.CurrentIdentity()
	if err != nil || startErr != nil || selfErr != nil {
		return process.Identity{}, false
	}
	return process.Identity{PID: pid, StartTicks: start, BootID: self.BootID}, true // cgroups do not survive a reboot
}

// Start starts a child process in the group. start must fork the child with the given attributes on
// the calling thread, which must be locked.
func (g *Group) Start(attributes *syscall.SysProcAttr, start func() error) error {
	if g.hierarchies.version == 2 {
		dir, err := os.Open(g.dirs[0])
		if err != nil {
			return err
		}
		defer dir.Close()
		makeInside(attributes, dir)
		return start()
	}
	for _, dir := range g.dirs {
		if err := write(dir, "tasks", "0"); err != nil { // 0 means the calling thread
			return errors.Join(err, g.leave())
		}
	}
	return errors.Join(start(), g.leave())
}

// leave moves the calling thread back to its original cgroups.
func (g *Group) leave() error {
	var errs []error
	for _, own := range g.hierarchies.own {
		errs = append(errs, write(own, "tasks", "0"))
	}
	return errors.Join(errs...)
}

// Stat reads the group's current counters.
func (g *Group) Stat() (CPUStat, error) {
	raw, err := os.ReadFile(filepath.Join(g.dirs[0], "cpu.stat"))
	if err != nil {
		return CPUStat{}, err
	}
	s, err := parseStat(string(raw), g.hierarchies.version)
	if err != nil || g.hierarchies.version == 2 {
		return s, err
	}
	raw, err = os.ReadFile(filepath.Join(g.dirs[len(g.dirs)-1], "cpuacct.usage"))
	if err != nil {
		return CPUStat{}, err
	}
	ns, err := strconv.ParseInt(strings.TrimSpace(string(raw)), 10, 64)
	s.CPUUsage = time.Duration(ns)
	return s, err
}

// parseStat parses cpu.stat. cgroup v2 reports times in microseconds and includes the usage; v1
// reports nanoseconds.
func parseStat(text string, version int) (CPUStat, error) {
	values := map[string]int64{}
	for line := range strings.Lines(text) {
		name, number, _ := strings.Cut(strings.TrimSpace(line), " ")
		n, err := strconv.ParseInt(number, 10, 64)
		if err != nil {
			return CPUStat{}, fmt.Errorf("cpu.stat has the line %q, expected a name and a number", line)
		}
		values[name] = n
	}
	if _, ok := values["nr_periods"]; !ok {
		return CPUStat{}, errors.New("cpu.stat has no nr_periods field, so the kernel does not enforce CPU limits")
	}
	s := CPUStat{RunnablePeriods: values["nr_periods"], ThrottledPeriods: values["nr_throttled"],
		ThrottledTime: time.Duration(values["throttled_time"])}
	if version == 2 {
		s.ThrottledTime, s.CPUUsage = time.Duration(values["throttled_usec"])*time.Microsecond,
			time.Duration(values["usage_usec"])*time.Microsecond
	}
	return s, nil
}

// Remove removes the group. The process in it must have ended.
func (g *Group) Remove() error {
	var errs []error
	for _, dir := range g.dirs {
		if err := syscall.Rmdir(dir); err != nil && !errors.Is(err, syscall.ENOENT) {
			errs = append(errs, fmt.Errorf("removing %s: %w", dir, err))
		}
	}
	return errors.Join(errs...)
}

// write writes to an existing cgroup control file.
func write(dir, name, value string) error {
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(value)
	return errors.Join(err, f.Close())
}
