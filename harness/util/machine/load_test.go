package machine

import (
	"fmt"
	"math"
	"testing"
	"testing/fstest"
	"time"
)

func TestIdleShare(t *testing.T) {
	t.Parallel()
	// In each second, CPU 0 is busy, CPU 1 is half idle, two more are idle, and the container uses 1.5 CPUs.
	files := func(second int, extra map[string]string) fstest.MapFS {
		text := map[string]string{
			"proc/stat": fmt.Sprintf("cpu  1 2 3 4 5 6 7 8 0 0\ncpu0 %[1]d 0 0 0 0 0 0 0 0 0\ncpu1 0 0 0 %[2]d 0 0 0 %[2]d 0 0\n"+
				"cpu2 0 0 0 %[1]d 0 0 0 0 0 0\ncpu3 0 0 0 0 %[1]d 0 0 0 0 0\nintr 5\n", 100*second, 50*second),
			"sys/fs/cgroup/slice/cpu.stat":              fmt.Sprintf("usage_usec %d\nuser_usec 1\n", 1_500_000*second),
			"sys/fs/cgroup/cpuacct/slice/cpuacct.usage": fmt.Sprintln(1_500_000_000 * int64(second)),
			"sys/fs/cgroup/cpu/slice/cpu.cfs_period_us": "100000\n",
		}
		return inCgroups(text, extra)
	}
	for name, c := range map[string]struct {
		files map[string]string
		want  float64
	}{
		"whole machine":           {nil, 0.625},
		"pinned to two CPUs":      {map[string]string{"proc/self/status": "Name:\tx\nCpus_allowed:\t00000000,00000003\nCpus_allowed_list:\t0-1\n"}, 0.25},
		"no limit":                {map[string]string{"sys/fs/cgroup/slice/cpu.max": "max 100000\n"}, 0.625},
		"no limit in cgroup v1":   {map[string]string{"sys/fs/cgroup/cpu/slice/cpu.cfs_quota_us": "-1\n"}, 0.625},
		"limit":                   {map[string]string{"sys/fs/cgroup/slice/cpu.max": "200000 100000\n"}, 0.25},
		"limit in cgroup v1":      {map[string]string{"sys/fs/cgroup/cpu/slice/cpu.cfs_quota_us": "150000\n"}, 0},
		"limit above the machine": {map[string]string{"sys/fs/cgroup/slice/cpu.max": "6400000 100000\n"}, 0.625},
		"no counters":             {map[string]string{"proc/stat": ""}, 0},
	} {
		start := time.Unix(0, 0)
		got := readUsage(files(2, c.files), start.Add(time.Second)).IdleShareSince(readUsage(files(1, c.files), start))
		if math.Abs(got-c.want) > 1e-9 {
			t.Errorf("%s: got %g, want %g", name, got, c.want)
		}
	}
}
