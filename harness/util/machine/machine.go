// Package machine reports the resources that this process can use.
package machine

import (
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"
)

// Resources are the CPUs and memory of a machine or container.
type Resources struct {
	// CPUs is a fraction if a cgroup sets such a limit.
	CPUs float64
	// MemoryBytes is the memory that is available for new processes, or 0 if that is unknown.
	MemoryBytes int64
}

// Current returns the resources of this machine, or the limits of this process's cgroups if they are lower.
func Current() Resources {
	return readResources(os.DirFS("/"), runtime.GOMAXPROCS(0))
}

// readResources reads the CPU limit itself, because Go rounds it up, and to at least 2, for GOMAXPROCS.
func readResources(root fs.FS, maxProcs int) Resources {
	out := Resources{CPUs: float64(maxProcs), MemoryBytes: availableMemory(root)}
	if limit, _ := cpuLimit(root); limit > 0 {
		out.CPUs = min(out.CPUs, limit)
	}
	return out
}

func availableMemory(root fs.FS) (bytes int64) {
	info, _ := fs.ReadFile(root, "proc/meminfo")
	for line := range strings.Lines(string(info)) {
		if _, err := fmt.Sscanf(line, "MemAvailable: %d kB", &bytes); err == nil {
			break
		}
	}
	bytes <<= 10
	for _, dir := range append(ownCgroups(root, ""), ownCgroups(root, "memory")...) {
		for _, file := range []string{"memory.max", "memory.high", "memory.limit_in_bytes"} { // the last is of cgroup v1
			var limit int64
			if scanLine(root, dir+"/"+file, "%d", &limit) {
				bytes = min(bytes, limit)
			}
		}
	}
	return bytes
}
