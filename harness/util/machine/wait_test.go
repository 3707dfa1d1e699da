package machine

import (
	"fmt"
	"testing"
	"testing/fstest"
	"time"
)

func TestWaitMeterCountsTheDescendantThatWaitedLongest(t *testing.T) {
	t.Parallel()
	const ms = time.Millisecond
	root := fstest.MapFS{"proc/7/status": {Data: []byte("Name:\tetcd\nPPid:\t1\n")}, "proc/9/status": {Data: []byte("PPid:\t2\n")}}
	m, now := &waitMeter{root: root, pid: "1"}, time.Now()
	if _, ok := m.read(now); ok {
		t.Error("a system without schedstat has a reading")
	}
	m = &waitMeter{root: root, pid: "1"}
	for _, c := range []struct {
		name                                        string
		after, own, child, childThread, other, want time.Duration
	}{
		{"earlier waits do not count", 0, 900 * ms, 0, 0, 0, 0},
		{"threads add up, and processes do not", time.Second, 1000 * ms, 200 * ms, 100 * ms, 900 * ms, 300 * ms},
		{"a fresh reading is reused", ms, 1000 * ms, 900 * ms, 100 * ms, 900 * ms, 300 * ms},
		{"never more than the elapsed time", 999 * ms, 1000 * ms, 1100 * ms, 1000 * ms, 900 * ms, 1300 * ms},
	} {
		for thread, wait := range map[string]time.Duration{"1/task/1": c.own, "7/task/7": c.child, "7/task/8": c.childThread, "9/task/9": c.other} {
			root["proc/"+thread+"/schedstat"] = &fstest.MapFile{Data: fmt.Appendf(nil, "5 %d 3\n", wait)}
		}
		now = now.Add(c.after)
		if got, ok := m.read(now); got != c.want || !ok {
			t.Errorf("%s: got %s, %t; want %s", c.name, got, ok, c.want)
		}
	}
}

func TestPressureOfTheContainerComesFirst(t *testing.T) {
	t.Parallel()
	root := fstest.MapFS{"proc/pressure/cpu": {Data: []byte("some avg10=50.00 avg60=1.00 avg300=1.00 total=2000000\n")}}
	if share, total, ok := readPressure(root); share != 0.5 || total != 2*time.Second || !ok {
		t.Errorf("machine: got %g, %s, %t", share, total, ok)
	}
	root["sys/fs/cgroup/cpu.pressure"] = &fstest.MapFile{Data: []byte("some avg10=25.00 avg60=1.00 avg300=1.00 total=1000000\n")}
	if share, total, ok := readPressure(root); share != 0.25 || total != time.Second || !ok {
		t.Errorf("container: got %g, %s, %t", share, total, ok)
	}
}
