package istiod_test

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge/xdsgate"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/util/testutil/measure"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/scenarios/istiod/istioconfig"
)

// reckonCommand returns a command that removes its clusters if the test ends first.
func reckonCommand(t testing.TB, output *bytes.Buffer, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), tier.ReckonPath(t), args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(os.Interrupt) }
	cmd.Stdout, cmd.Stderr, cmd.WaitDelay = output, output, 30*time.Second
	return cmd
}

// record runs the scenario, each time on a new cluster, and returns what the runs recorded.
func record(t *testing.T, runs int, args ...string) (sides []*xdsgate.Side) {
	t.Helper()
	tier.Wide.SkipUnlessEnabled(t)
	results, output := t.TempDir(), &bytes.Buffer{}
	args = append([]string{"run", istioconfig.Name, "--results", results, "--repeat", strconv.Itoa(runs)}, args...)
	runErr := reckonCommand(t, output, args...).Run()
	dirs, _ := filepath.Glob(filepath.Join(results, "runs", "*"+istioconfig.Name+"*"))
	if len(dirs) != runs {
		t.Fatalf("%d of %d runs: %v\n%s", len(dirs), runs, runErr, output)
	}
	for _, dir := range dirs {
		side, err := readSide(t, dir)
		if err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		sides = append(sides, side)
	}
	return sides
}

// The runs must agree in every byte of the configuration, and in the proxies that get each push.
func TestRunsOfOneBuildAreIdentical(t *testing.T) {
	sides := record(t, 6)
	for i, side := range sides[1:] {
		if !reflect.DeepEqual(side, sides[0]) {
			result, err := xdsgate.Decide(sides[0], side, xdsgate.Options{})
			t.Errorf("run %d differs from the first: %+v, %v\npushes: %v\nand: %v", i+2, result, err, sides[0].Pushes, side.Pushes)
		}
	}
}

func TestRejectedObjectsDoNotEndTheRun(t *testing.T) {
	side := record(t, 1, "--set", "fleet=istioconfig/testdata/rejected.yaml")[0]
	var got []string
	for _, r := range side.Rejections {
		got = append(got, fmt.Sprint(r.Source, " ", r.Name))
	}
	if want := []string{"api-server bad-balancer", "api-server bad-port", "webhook no-routes"}; !reflect.DeepEqual(got, want) {
		t.Errorf("rejections %q, want %q", got, want)
	}
	if len(side.NotLoaded) != 2 || len(side.Config) != 1 {
		t.Errorf("%d proxies are configured; not loaded: %v", len(side.Config), side.NotLoaded)
	}
}

// BenchmarkGate measures a whole Istio gate with its clusters, for two sizes of the sample mesh. Set
// RECKON_BENCH_OLD_ISTIO to another version to include the proxies of the old version.
func BenchmarkGate(b *testing.B) {
	newVersion := toolchain.ComponentByName(scenario.Istiod).Default
	oldVersion := newVersion
	if version := os.Getenv("RECKON_BENCH_OLD_ISTIO"); version != "" {
		oldVersion = version
	}
	for _, services := range []int{300, 3000} {
		b.Run(strconv.Itoa(services), func(b *testing.B) {
			mesh := filepath.Join(b.TempDir(), "mesh.yaml")
			if err := os.WriteFile(mesh, istioconfig.SampleMesh(services), 0o600); err != nil {
				b.Fatal(err)
			}
			var seconds, cpu, memory measure.Samples
			for b.Loop() {
				output := &bytes.Buffer{}
				cmd := reckonCommand(b, output, "gate", "istio", oldVersion, newVersion, "--fleet", mesh, "--results", b.TempDir())
				seconds.AppendDurationOf(func() { memory = append(memory, runForPeakMemory(b, cmd)) })
				if code := cmd.ProcessState.ExitCode(); code != 0 && (code != 1 || oldVersion == newVersion) {
					b.Fatalf("exit code %d\n%s", code, output)
				}
				cpu = append(cpu, (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds())
			}
			measure.HideNsPerOp(b)
			seconds.Report(b, "seconds")
			cpu.Report(b, "cpu_s")
			memory.Report(b, "peak_MB")
		})
	}
}

// runForPeakMemory runs cmd, and returns the highest sum of the resident memory of all its processes, in MB.
func runForPeakMemory(b *testing.B, cmd *exec.Cmd) (peak float64) {
	if err := cmd.Start(); err != nil {
		b.Fatal(err)
	}
	exited := make(chan error, 1)
	go func() { exited <- cmd.Wait() }()
	for {
		select {
		case <-exited:
			return peak
		case <-time.After(500 * time.Millisecond):
		}
		table, err := exec.CommandContext(b.Context(), "ps", "-A", "-o", "pid=,ppid=,rss=").Output()
		if err != nil {
			b.Fatal(err)
		}
		parents, kibibytes, sum := map[int]int{}, map[int]int{}, 0
		for line := range strings.Lines(string(table)) {
			var pid, parent, rss int
			if _, err := fmt.Sscan(line, &pid, &parent, &rss); err == nil {
				parents[pid], kibibytes[pid] = parent, rss
			}
		}
		for pid, rss := range kibibytes {
			for pid > 1 && pid != cmd.Process.Pid {
				pid = parents[pid]
			}
			if pid == cmd.Process.Pid {
				sum += rss
			}
		}
		peak = max(peak, float64(sum)*1024/1e6)
	}
}
