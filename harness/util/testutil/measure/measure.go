// Package measure provides timing and memory helpers for benchmarks.
package measure

import (
	"runtime"
	"runtime/metrics"
	"slices"
	"syscall"
	"testing"
	"time"
)

// Samples holds repeated measurements of one quantity.
type Samples []float64

// AppendDurationOf runs f and appends its duration in seconds.
func (n *Samples) AppendDurationOf(f func()) {
	begin := time.Now()
	f()
	*n = append(*n, time.Since(begin).Seconds())
}

// Scaled returns the samples multiplied by factor, to convert units.
func (n Samples) Scaled(factor float64) Samples {
	out := slices.Clone(n)
	for i := range out {
		out[i] *= factor
	}
	return out
}

// Median returns the median, or 0 if there are no samples.
func (n Samples) Median() float64 {
	if len(n) == 0 {
		return 0
	}
	sorted := slices.Sorted(slices.Values(n))
	middle := len(sorted) / 2
	if len(sorted)%2 == 1 {
		return sorted[middle]
	}
	return (sorted[middle-1] + sorted[middle]) / 2
}

// Report reports the median as the named benchmark metric and logs the range.
func (n Samples) Report(b *testing.B, name string) {
	b.Helper()
	b.ReportMetric(n.Median(), name)
	if len(n) > 1 {
		b.Logf("%s: median %.4g, min %.4g, max %.4g of %d", name, n.Median(), slices.Min(n), slices.Max(n), len(n))
	}
}

// HideNsPerOp suppresses the ns/op metric of a benchmark for which it is meaningless.
func HideNsPerOp(b *testing.B) { b.ReportMetric(0, "ns/op") }

// WatchHeap samples the heap size, including garbage. The returned function stops sampling and
// returns the peak growth in MB. Garbage that exists at the start is not counted.
func WatchHeap() (grown func() float64) {
	runtime.GC()
	base := heapBytes()
	stop, result := make(chan struct{}), make(chan uint64)
	go func() {
		peak := base
		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()
		for {
			peak = max(peak, heapBytes())
			select {
			case <-tick.C:
			case <-stop:
				result <- peak
				return
			}
		}
	}()
	return func() float64 { close(stop); return float64(<-result-base) / 1e6 }
}

func heapBytes() uint64 {
	sample := []metrics.Sample{{Name: "/memory/classes/heap/objects:bytes"}}
	metrics.Read(sample)
	return sample[0].Value.Uint64()
}

// CPUTime returns the CPU time that this process has used. On a busy machine it is more reliable
// than wall time.
func CPUTime() time.Duration {
	var u syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &u); err != nil {
		return 0
	}
	return time.Duration(u.Utime.Nano() + u.Stime.Nano())
}
