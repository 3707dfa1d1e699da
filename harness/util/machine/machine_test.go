package machine

import (
	"testing"
	"testing/fstest"
)

// inCgroups returns the files of a process in the cgroup /slice/unit, of version 2 and of version 1, and further files.
func inCgroups(files ...map[string]string) fstest.MapFS {
	out := fstest.MapFS{
		"proc/self/cgroup": {Data: []byte("3:memory:/slice/unit\n2:cpuacct:/slice/unit\n1:cpu:/slice/unit\n0::/slice/unit\n")},
		"proc/self/mountinfo": {Data: []byte("1 0 0:1 / /sys/fs/cgroup rw - cgroup2 cgroup2 rw\n" +
			"2 1 0:2 / /sys/fs/cgroup/cpu rw - cgroup cgroup rw,cpu\n3 1 0:3 / /sys/fs/cgroup/cpuacct rw - cgroup cgroup rw,cpuacct\n" +
			"4 1 0:4 /slice /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n")},
	}
	for _, more := range files {
		for name, text := range more {
			out[name] = &fstest.MapFile{Data: []byte(text)}
		}
	}
	return out
}

func TestResources(t *testing.T) {
	t.Parallel()
	type files = map[string]string
	const top, slice, unit = "sys/fs/cgroup/", "sys/fs/cgroup/slice/", "sys/fs/cgroup/slice/unit/"
	machine := files{"proc/meminfo": "MemTotal:  8192 kB\nMemAvailable:    4096 kB\nBuffers: 1 kB\n",
		slice + "cpu.stat": "usage_usec 1\n", unit + "cpu.stat": "usage_usec 1\n"}
	for name, c := range map[string]struct {
		files files
		want  Resources
	}{
		"unknown memory": {files{"proc/meminfo": ""}, Resources{4, 0}},
		"no cgroups":     {files{"proc/self/cgroup": ""}, Resources{4, 4 << 20}},
		"no limits":      {files{unit + "memory.max": "max\n", unit + "cpu.max": "max 100000\n"}, Resources{4, 4 << 20}},
		"a container": {files{"proc/self/cgroup": "0::/\n", top + "memory.max": "1048576\n", top + "cpu.max": "100000 100000\n",
			top + "cpu.stat": "usage_usec 1\n"}, Resources{1, 1 << 20}},
		"the own cgroup": {files{unit + "memory.high": "1048576\n", unit + "cpu.max": "50000 100000\n"}, Resources{0.5, 1 << 20}},
		"a lower limit of its parent": {files{unit + "memory.max": "2097152\n", slice + "memory.max": "1048576\n",
			unit + "cpu.max": "300000 100000\n", slice + "cpu.max": "150000 100000\n"}, Resources{1.5, 1 << 20}},
		"limits above the machine": {files{unit + "memory.max": "1073741824\n", unit + "cpu.max": "800000 100000\n"}, Resources{4, 4 << 20}},
		"another cgroup":           {files{top + "other/memory.max": "1048576\n"}, Resources{4, 4 << 20}},
		"version 1": {files{top + "memory/unit/memory.limit_in_bytes": "1048576\n", top + "memory/memory.limit_in_bytes": "9223372036854771712\n",
			top + "cpu/slice/unit/cpu.cfs_quota_us": "-1\n", top + "cpu/slice/unit/cpu.cfs_period_us": "100000\n",
			top + "cpu/slice/cpu.cfs_quota_us": "25000\n", top + "cpu/slice/cpu.cfs_period_us": "100000\n"}, Resources{0.25, 1 << 20}},
	} {
		if got := readResources(inCgroups(machine, c.files), 4); got != c.want {
			t.Errorf("%s: got %+v, want %+v", name, got, c.want)
		}
	}
}
