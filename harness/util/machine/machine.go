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
	CPUs int
	// MemoryBytes is the memory that is available for new processes, or 0 if that is unknown.
	MemoryBytes int64
}

// Current returns the resources of this machine, or the limits of the container if they are lower.
func Current() Resources {
	return Resources{CPUs: runtime.GOMAXPROCS(0), MemoryBytes: availableMemory(os.DirFS("/"))}
}

func availableMemory(root fs.FS) (bytes int64) {
	info, _ := fs.ReadFile(root, "proc/meminfo")
	for line := range strings.Lines(string(info)) {
		if _, err := fmt.Sscanf(line, "MemAvailable: %d kB", &bytes); err == nil {
			break
		}
	}
	bytes <<= 10
	for _, file := range []string{"sys/fs/cgroup/memory.max", "sys/fs/cgroup/memory/memory.limit_in_bytes"} { // cgroup v2 and v1
		var limit int64
		text, _ := fs.ReadFile(root, file)
		if _, err := fmt.Sscan(string(text), &limit); err == nil {
			bytes = min(bytes, limit)
		}
	}
	return bytes
}
