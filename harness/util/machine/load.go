package machine

import (
	"fmt"
	"io/fs"
	"math/big"
	"os"
	"strings"
	"time"
)

// A Usage is a reading of the CPU counters of this machine and container.
type Usage struct {
	at time.Time
	// idleTicks and allTicks are summed over cpus, the CPUs that this process may use.
	idleTicks, allTicks int64
	cpus                int
	// limit is the container's CPU limit, or 0. used is the CPU time of all its processes.
	limit float64
	used  time.Duration
}

// CurrentUsage reads the counters.
func CurrentUsage() Usage { return readUsage(os.DirFS("/"), time.Now()) }

// IdleShareSince returns the share, from 0 to 1, of the usable CPU time that nothing has used since an
// earlier reading. It is 0 if the system has no counters.
func (u Usage) IdleShareSince(earlier Usage) float64 {
	if u.allTicks <= earlier.allTicks || !u.at.After(earlier.at) {
		return 0
	}
	usable := float64(u.cpus)
	idle := usable * float64(u.idleTicks-earlier.idleTicks) / float64(u.allTicks-earlier.allTicks)
	if u.limit > 0 {
		usable = min(usable, u.limit)
		idle = min(idle, u.limit-(u.used-earlier.used).Seconds()/u.at.Sub(earlier.at).Seconds())
	}
	return max(0, idle/usable)
}

func readUsage(root fs.FS, now time.Time) Usage {
	out, allowed := Usage{at: now}, allowedCPUs(root)
	stat, _ := fs.ReadFile(root, "proc/stat")
	for line := range strings.Lines(string(stat)) {
		var cpu int
		var user, nice, system, idle, iowait, irq, softirq, steal int64
		_, err := fmt.Sscanf(line, "cpu%d %d %d %d %d %d %d %d %d", &cpu, &user, &nice, &system, &idle, &iowait, &irq, &softirq, &steal)
		if err != nil || strings.HasPrefix(line, "cpu ") || allowed != nil && allowed.Bit(cpu) == 0 {
			continue
		}
		out.cpus++
		out.idleTicks += idle + iowait
		out.allTicks += user + nice + system + idle + iowait + irq + softirq + steal
	}
	out.limit, out.used = cpuLimit(root)
	return out
}

// allowedCPUs returns the affinity mask of this process, or nil if that is unknown.
func allowedCPUs(root fs.FS) *big.Int {
	var text string
	if !scanLine(root, "proc/self/status", "Cpus_allowed: %s", &text) {
		return nil
	}
	mask, _ := new(big.Int).SetString(strings.ReplaceAll(text, ",", ""), 16)
	return mask
}

// cpuLimit returns the lowest CPU limit of this process's cgroup and its ancestors, and the CPU time of
// the cgroup that has it. Both are 0 without a limit.
func cpuLimit(root fs.FS) (limit float64, used time.Duration) {
	keepLowest := func(quota, period int64, usage time.Duration) {
		if cpus := float64(quota) / float64(period); quota > 0 && (limit == 0 || cpus <= limit) {
			limit, used = cpus, usage
		}
	}
	var quota, period, usage int64
	for _, dir := range ownCgroups(root, "") {
		if scanLine(root, dir+"/cpu.max", "%d %d", &quota, &period) && scanLine(root, dir+"/cpu.stat", "usage_usec %d", &usage) {
			keepLowest(quota, period, time.Duration(usage)*time.Microsecond)
		}
	}
	limiting, counting := ownCgroups(root, "cpu"), ownCgroups(root, "cpuacct") // cgroup v1 may mount them separately
	for i, dir := range limiting {
		if len(counting) > 0 {
			scanLine(root, counting[max(0, i+len(counting)-len(limiting))]+"/cpuacct.usage", "%d", &usage)
		}
		if scanLine(root, dir+"/cpu.cfs_quota_us", "%d", &quota) && scanLine(root, dir+"/cpu.cfs_period_us", "%d", &period) {
			keepLowest(quota, period, time.Duration(usage))
		}
	}
	return limit, used
}

// scanLine scans the first line of a file that has the format, and reports whether there is one.
func scanLine(root fs.FS, file, format string, into ...any) bool {
	text, _ := fs.ReadFile(root, strings.TrimPrefix(file, "/"))
	for line := range strings.Lines(string(text)) {
		if _, err := fmt.Sscanf(line, format, into...); err == nil {
			return true
		}
	}
	return false
}
