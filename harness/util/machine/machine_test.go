package machine

import (
	"testing"
	"testing/fstest"
)

func TestAvailableMemory(t *testing.T) {
	t.Parallel()
	const info, v2, v1 = "proc/meminfo", "sys/fs/cgroup/memory.max", "sys/fs/cgroup/memory/memory.limit_in_bytes"
	const fourMiB = "MemTotal:  8192 kB\nMemAvailable:    4096 kB\nBuffers: 1 kB\n"
	for name, c := range map[string]struct {
		files map[string]string
		want  int64
	}{
		"unknown":                 {nil, 0},
		"no container":            {map[string]string{info: fourMiB}, 4 << 20},
		"cgroup v2 without limit": {map[string]string{info: fourMiB, v2: "max\n"}, 4 << 20},
		"cgroup v2 with a limit":  {map[string]string{info: fourMiB, v2: "1048576\n"}, 1 << 20},
		"cgroup v1 without limit": {map[string]string{info: fourMiB, v1: "9223372036854771712\n"}, 4 << 20},
		"cgroup v1 with a limit":  {map[string]string{info: fourMiB, v1: "1048576\n"}, 1 << 20},
	} {
		root := fstest.MapFS{}
		for path, text := range c.files {
			root[path] = &fstest.MapFile{Data: []byte(text)}
		}
		if got := availableMemory(root); got != c.want {
			t.Errorf("%s: got %d bytes, want %d", name, got, c.want)
		}
	}
}
