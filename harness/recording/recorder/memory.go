package recorder

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording"
)

// memoryFields are the lines of a process's status that are sampled
// (Documentation/filesystems/proc.rst, table 1-2).
var memoryFields = map[string]string{
	"VmRSS": recording.ResidentMemoryMetric, "VmHWM": recording.PeakMemoryMetric, "RssAnon": recording.AnonymousMemoryMetric,
}

// MemorySampler returns a sampler of a process's memory from /proc. The peak comes from the kernel,
// so none is missed between samples. Like MetricsSampler, it emits only changed values. It works
// only on Linux.
func MemorySampler(name string, interval time.Duration, pid int, labels map[string]string) Sampler {
	last := map[string]float64{}
	return Sampler{Name: name, Interval: interval, Sample: func(context.Context) ([]recording.Sample, error) {
		text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status")
		if err != nil {
			return nil, fmt.Errorf("reading the memory usage of process %d: %w", pid, err)
		}
		return parseMemoryStatus(string(text), labels, last)
	}}
}

// parseMemoryStatus parses /proc/PID/status and returns the changed values. A zombie process has
// none of the fields.
func parseMemoryStatus(status string, labels map[string]string, last map[string]float64) ([]recording.Sample, error) {
	var out []recording.Sample
	for line := range strings.Lines(status) {
		field, value, _ := strings.Cut(line, ":")
		series, wanted := memoryFields[field]
		if !wanted {
			continue
		}
		kB, err := strconv.ParseFloat(strings.TrimSuffix(strings.TrimSpace(value), " kB"), 64)
		if err != nil {
			return nil, fmt.Errorf("reading process memory usage: %q is not a valid size in kB", strings.TrimSpace(line))
		}
		if bytes := kB * 1024; last[series] != bytes {
			last[series] = bytes
			out = append(out, recording.Sample{Series: series, Labels: labels, Value: bytes})
		}
	}
	return out, nil
}
