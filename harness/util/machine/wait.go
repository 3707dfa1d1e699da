package machine

import (
	"context"
	"io/fs"
	"os"
	"path"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// readingLifetime is how long a reading of all threads is reused, because concurrent runs share it.
const readingLifetime = 900 * time.Millisecond

var ownWait = &waitMeter{root: os.DirFS("/"), pid: strconv.Itoa(os.Getpid())}

// OwnCPUWait returns a counter of the time for which this process or one of its descendants was ready
// to run, but got no CPU. That includes throttling by a CPU limit. ok is false if the system has no such data.
func OwnCPUWait() (total time.Duration, ok bool) { return ownWait.read(time.Now()) }

// AnyCPUWait is like OwnCPUWait for all processes of this container or machine.
func AnyCPUWait() (total time.Duration, ok bool) {
	_, total, ok = readPressure(os.DirFS("/"))
	return total, ok
}

// CPUPressure returns the share, from 0 to 1, of about the last ten seconds in which a process of this
// container or machine waited for a CPU. It is 0 if the system has no such data.
func CPUPressure() float64 {
	share, _, _ := readPressure(os.DirFS("/"))
	return share
}

// CountLateTicks returns a counter of the time by which a timer was late, until ctx ends. It stands in for
// OwnCPUWait on other systems, and shows less, because a scheduler prefers a process that has slept.
func CountLateTicks(ctx context.Context) func() time.Duration {
	const interval = 20 * time.Millisecond
	var total atomic.Int64
	go func() {
		for ctx.Err() == nil {
			begin := time.Now()
			time.Sleep(interval)
			total.Add(int64(time.Since(begin) - interval))
		}
	}()
	return func() time.Duration { return time.Duration(total.Load()) }
}

func readPressure(root fs.FS) (share float64, total time.Duration, ok bool) {
	for _, file := range []string{"sys/fs/cgroup/cpu.pressure", "proc/pressure/cpu"} {
		var avg10, avg60, avg300 float64
		var micros int64
		if scanLine(root, file, "some avg10=%f avg60=%f avg300=%f total=%d", &avg10, &avg60, &avg300, &micros) {
			return avg10 / 100, time.Duration(micros) * time.Microsecond, true
		}
	}
	return 0, 0, false
}

// A waitMeter adds up the run-queue wait of a tree of processes. Between two readings, it counts the
// process that waited longest, because processes wait at the same time.
type waitMeter struct {
	root fs.FS
	pid  string

	mu    sync.Mutex
	at    time.Time
	total time.Duration
	// waits and parents are those of the last reading, by process ID.
	waits   map[string]time.Duration
	parents map[string]string
}

func (m *waitMeter) read(now time.Time) (total time.Duration, ok bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if elapsed := now.Sub(m.at); elapsed >= readingLifetime {
		waits := m.readWaits()
		var longest time.Duration
		for pid, wait := range waits {
			longest = max(longest, wait-m.waits[pid])
		}
		if m.waits != nil {
			m.total += min(longest, elapsed)
		}
		m.at, m.waits = now, waits
	}
	return m.total, len(m.waits) > 0
}

// ownProcesses returns the IDs of the root process and of its descendants.
func (m *waitMeter) ownProcesses() []string {
	entries, _ := fs.ReadDir(m.root, "proc")
	parents, children := map[string]string{}, map[string][]string{}
	for _, entry := range entries {
		pid := entry.Name()
		if pid[0] < '0' || pid[0] > '9' {
			continue
		}
		parent, isKnown := m.parents[pid]
		if !isKnown {
			scanLine(m.root, path.Join("proc", pid, "status"), "PPid: %s", &parent)
		}
		parents[pid], children[parent] = parent, append(children[parent], pid)
	}
	m.parents = parents
	own := []string{m.pid}
	for i := 0; i < len(own); i++ {
		own = append(own, children[own[i]]...)
		delete(children, own[i])
	}
	return own
}

// readWaits returns the wait of each process, summed over its threads.
func (m *waitMeter) readWaits() map[string]time.Duration {
	waits := map[string]time.Duration{}
	for _, pid := range m.ownProcesses() {
		dir := path.Join("proc", pid, "task")
		threads, _ := fs.ReadDir(m.root, dir)
		for _, thread := range threads {
			var ran, waited int64
			if scanLine(m.root, path.Join(dir, thread.Name(), "schedstat"), "%d %d", &ran, &waited) && ran > 0 {
				waits[pid] += time.Duration(waited)
			}
		}
	}
	return waits
}
