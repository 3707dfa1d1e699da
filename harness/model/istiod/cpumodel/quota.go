// Package cpumodel predicts the effects of a CPU limit: the GOMAXPROCS that Istio's chart and the
// Go runtime derive from it, and how many CFS periods can have been throttled for a given usage. It
// does no I/O.
//
// In each CFS period the kernel grants a cgroup its quota of CPU time, in per-CPU slices. A task
// that finds no quota left waits for the next period, and a period that ends with a waiting task
// counts as throttled. Of consecutive idle periods, only the first is counted.
package cpumodel

import (
	"encoding/json"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"time"
)

const (
	// CFSPeriod is the CFS period that the kubelet sets, which is also the kernel's default.
	CFSPeriod = 100 * time.Millisecond
	// CFSBandwidthSlice is how much of the CFS quota one CPU takes at a time (sched_cfs_bandwidth_slice_us).
	CFSBandwidthSlice = 5 * time.Millisecond
	// SchedulerTick is how long a CPU can overrun its slice. Distribution kernels check at least 250 times
	// per second.
	SchedulerTick = 4 * time.Millisecond
)

// Limit is limits.cpu in millicores. It accepts the Kubernetes forms "600m", 1 and "1.5".
type Limit int

// OneCore is a limit of one core.
const OneCore Limit = 1000

// String formats the limit as a Kubernetes quantity, such as "600m" or "2".
func (l Limit) String() string {
	if l%OneCore == 0 {
		return strconv.Itoa(int(l / OneCore))
	}
	return strconv.Itoa(int(l)) + "m"
}

// ParamType returns the type name shown in parameter lists.
func (Limit) ParamType() string { return "cores, such as 600m or 2" }

// LimitPattern is the regular expression for the text form of a Limit.
const LimitPattern = `^([0-9]{1,6}m|[0-9]{1,3}(\.[0-9]{1,3})?)$`

var pattern = regexp.MustCompile(LimitPattern)

// MarshalJSON writes the text form.
func (l Limit) MarshalJSON() ([]byte, error) { return json.Marshal(l.String()) }

// UnmarshalJSON reads "600m", "1.5" and 2.
func (l *Limit) UnmarshalJSON(raw []byte) error {
	text := string(raw)
	if err := json.Unmarshal(raw, &text); err != nil {
		text = string(raw) // an unquoted JSON number
	}
	if !pattern.MatchString(text) {
		return fmt.Errorf("%s is not a valid CPU quantity; use millicores such as \"600m\", or cores such as 1 or \"1.5\"", raw)
	}
	if text[len(text)-1] == 'm' {
		n, err := strconv.Atoi(text[:len(text)-1])
		*l = Limit(n)
		return err
	}
	cores, err := strconv.ParseFloat(text, 64)
	*l = Limit(math.Round(cores * float64(OneCore)))
	return err
}

// Cores returns the limit in cores.
func (l Limit) Cores() float64 { return float64(l) / float64(OneCore) }

// QuotaPerPeriod returns the CPU time that the limit allows in one CFS period.
func (l Limit) QuotaPerPeriod() time.Duration {
	return CFSPeriod * time.Duration(l) / time.Duration(OneCore)
}

// ChartGOMAXPROCS returns GOMAXPROCS as Istio's Helm chart sets it up to 1.31: the CPU limit rounded up.
// Later charts leave it to the Go runtime; see RuntimeGOMAXPROCS.
func (l Limit) ChartGOMAXPROCS() int { return int((l + OneCore - 1) / OneCore) }

// RuntimeGOMAXPROCS returns the default GOMAXPROCS of Go 1.25 and later: the limit rounded up, at least
// 2, and at most cpus.
func (l Limit) RuntimeGOMAXPROCS(cpus int) int { return min(max(l.ChartGOMAXPROCS(), 2), cpus) }

// MaxPeriods returns the most CFS periods that can be counted within span.
func MaxPeriods(span time.Duration) int64 { return int64(span/CFSPeriod) + 1 }

// Burst describes CPU-bound work that only the limit slows down.
type Burst struct {
	// WallTime is the wall-clock duration of the work.
	WallTime         time.Duration
	ThrottledPeriods int
}

// PredictThrottledBurst predicts how long work that needs the given CPU time takes under the limit, and how
// many CFS periods are throttled. The work runs on procs processors and starts with a period.
func (l Limit) PredictThrottledBurst(work time.Duration, procs int) Burst {
	per := min(l.QuotaPerPeriod(), CFSPeriod*time.Duration(procs))
	full := int(work / per)
	rest := work - time.Duration(full)*per
	if rest == 0 && full > 0 {
		full, rest = full-1, per
	}
	b := Burst{WallTime: time.Duration(full)*CFSPeriod + rest/time.Duration(procs)}
	if l.QuotaPerPeriod() < CFSPeriod*time.Duration(procs) {
		b.ThrottledPeriods = full
	}
	return b
}

// Cgroup describes a CPU-limited cgroup whose usage is compared with the kernel's counters.
type Cgroup struct {
	Limit Limit
	// CPUs is the number of CPUs of the machine.
	CPUs int
}

// CPUStats holds the increase of a cgroup's CPU counters over Span.
type CPUStats struct {
	Span time.Duration
	// UsedTime is the CPU time used. ThrottledTime is summed over all CPUs.
	UsedTime, ThrottledTime   time.Duration
	Periods, ThrottledPeriods int64
}

// MinUsagePerThrottledPeriod returns the minimum CPU time used in a throttled period: the quota minus the
// slices that other CPUs hold. It is 0 or less if they can hold the whole quota.
func (a Cgroup) MinUsagePerThrottledPeriod() time.Duration {
	return a.Limit.QuotaPerPeriod() - time.Duration(a.CPUs-1)*CFSBandwidthSlice
}

// carryOver returns how much CPU time the counters of a measured interval can be off by. The
// interval can start in the middle of a CFS period whose quota is partly used, and each CPU can
// hold or overrun a slice of quota.
func (a Cgroup) carryOver() time.Duration {
	return a.Limit.QuotaPerPeriod() + time.Duration(a.CPUs)*(CFSBandwidthSlice+SchedulerTick)
}

// MaxThrottledPeriods returns the maximum number of throttled CFS periods that the measured CPU
// usage allows, since a period is throttled only after its quota is used up.
func (a Cgroup) MaxThrottledPeriods(c CPUStats) int64 {
	if a.MinUsagePerThrottledPeriod() <= 0 {
		return c.Periods
	}
	return min(c.Periods, int64((c.UsedTime+a.carryOver())/a.MinUsagePerThrottledPeriod()))
}

// MinThrottledPeriods returns how many periods must have been throttled to explain the throttled time.
// Usage gives no bound, because a program that uses its limit evenly is never throttled. With more
// than two CPUs the result is 0: one CPU can release quota to another, so time is also lost in
// periods not counted as throttled.
func (a Cgroup) MinThrottledPeriods(c CPUStats) int64 {
	if a.CPUs > 2 {
		return 0
	}
	maximum := time.Duration(a.CPUs)*CFSPeriod - max(a.MinUsagePerThrottledPeriod(), 0)
	if maximum <= 0 {
		return 0
	}
	return int64(max(c.ThrottledTime-a.carryOver(), 0) / maximum)
}

// MaxUsage returns the most CPU time that the limit allows within span.
func (a Cgroup) MaxUsage(span time.Duration) time.Duration {
	if maximum := time.Duration(a.CPUs) * span; maximum < a.Limit.QuotaPerPeriod()*time.Duration(MaxPeriods(span)) {
		return maximum
	}
	return a.Limit.QuotaPerPeriod()*time.Duration(MaxPeriods(span)) + a.carryOver() - a.Limit.QuotaPerPeriod()
}
