//go:build linux

package cli_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/testutil/await"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

// An interrupt in any phase must end the command and remove everything that it created.
func TestInterruptLeavesNothing(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, at string
		signals  []syscall.Signal
		args     []string
		tier     tier.Tier
	}{
		{name: "while it builds", at: "build etcd", args: []string{"--cache", "EMPTY"}},
		{name: "while the cluster starts", at: ": starting a cluster"},
		{name: "while CRDs are installed", at: ": installing the CRDs", tier: tier.Wide},
		{name: "while the controller starts", at: ": starting Argo Rollouts", tier: tier.Wide},
		{name: "during the set-up", at: ": deploy v1", tier: tier.Wide},
		{name: "by SIGTERM during the upgrade", at: ": upgrade to v2", signals: []syscall.Signal{syscall.SIGTERM}, tier: tier.Wide},
		{name: "by a hang-up while v1 goes", at: ": wait for v1 to be gone", signals: []syscall.Signal{syscall.SIGHUP}, tier: tier.Wide},
		{name: "thrice during the ramp", at: ": pods become ready",
			signals: []syscall.Signal{syscall.SIGINT, syscall.SIGINT, syscall.SIGINT}, tier: tier.Long},
		{name: "while nothing may happen", at: ": quiet", tier: tier.Wide},
		{name: "during the tear-down", at: ": removing the cluster", tier: tier.Wide},
		{name: "with two runs under way", at: ": deploy v1", args: []string{"--repeat", "3", "--parallel", "2"}, tier: tier.Long},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			c.tier.SkipUnlessEnabled(t)
			if slices.Contains(c.signals, syscall.SIGHUP) && signal.Ignored(syscall.SIGHUP) {
				t.Skip("the tests run under nohup, so Reckon ignores a hang-up")
			}
			p := newSandbox(t)
			args := slices.Clone(c.args)
			for i := range args {
				if args[i] == "EMPTY" {
					args[i] = t.TempDir()
				}
			}
			if c.at != ": removing the cluster" { // keep the run from finishing before a slow machine delivers the signal
				args = append(args, "--set", "quiet=10m")
			}
			cmd := p.run(shortRunArgs(args...)...)
			cmd.await(c.at)
			ports := p.ports()
			if c.signals == nil {
				c.signals = []syscall.Signal{syscall.SIGINT}
			}
			for _, s := range c.signals {
				cmd.signal(s)
			}
			cmd.expectExit(5)
			p.expectNoLeaks(ports)
		})
	}
}

// Prometheus and the query gateway must be unreachable from other machines, and end with the command.
func TestInterruptedAnalysisLeavesNothing(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t)
	t.Parallel()
	p := newSandbox(t)
	cmd := p.run("analysis", "--real-time", "--set", "replicas=2")
	cmd.await(": case healthy")
	wantLoopback(t, p, "reckon", "prometheus")
	ports := p.ports()
	cmd.signal(syscall.SIGINT)
	cmd.expectExit(5)
	p.expectNoLeaks(ports)
}

// The run must finish even if the reader of standard error closes the pipe.
func TestRunSurvivesClosedStderr(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	p := newSandbox(t)
	cmd := p.run(shortRunArgs("--set", "replicas=0", "--set", "minPodsPerReplicaSet=0")...)
	cmd.await(": starting a cluster")
	if err := cmd.pipe.Close(); err != nil {
		t.Fatal(err)
	}
	cmd.expectExit(0)
	wantVerdict(t, p.runDirs()[0], judge.Pass)
	p.expectNoLeaks(nil)
}

// When reckon is killed, its child processes die too. `reckon clean` removes the directory.
func TestKillIsCleanedUp(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	for _, c := range []struct {
		name string
		at   func(*command)
	}{
		{"while the cluster starts", func(cmd *command) {
			cmd.await(": starting a cluster")
			cmd.runUntil("a process of the cluster", func() bool { return len(cmd.processes()) > 0 })
		}},
		{"during the ramp", func(cmd *command) { cmd.await(": pods become ready") }},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			p := newSandbox(t)
			cmd := p.run(shortRunArgs("--set", "quiet=10m")...)
			c.at(cmd)
			ports := p.ports()
			if err := cmd.cmd.Process.Kill(); err != nil {
				t.Fatal(err)
			}
			cmd.expectExit(-1)
			await.Until(t, "no process is left", func() bool { return len(p.processes()) == 0 })
			dir := p.runDirs()[0]
			if _, err := os.Stat(filepath.Join(dir, "verdict.json")); err == nil {
				t.Error("a killed run has a verdict")
			}

			first := p.start("clean")
			first.expectExit(0)
			if !strings.Contains(first.stdout.String(), "removed directory of cluster") {
				t.Errorf("clean: %q", first.stdout.String())
			}
			p.expectNoLeaks(ports)
			second := p.start("clean")
			second.expectExit(0)
			if second.stdout.String() != "nothing to remove\n" {
				t.Errorf("second clean: %q", second.stdout.String())
			}
			again := p.start("judge", dir)
			again.expectExit(4)
			if !strings.Contains(again.stderrText(), "cannot use the recording") {
				t.Errorf("a killed run is judged: %s%s", again.stdout.String(), again.stderrText())
			}
		})
	}
}

// If the controller is killed, the run must be invalid and never pass.
func TestKilledControllerIsInvalid(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	p := newSandbox(t)
	cmd := p.run(shortRunArgs("--set", "quiet=10m")...)
	cmd.await(": pods become ready")
	for _, stray := range p.processes() {
		if stray.Mark.ProcessName == "argo-rollouts" {
			if err := stray.Identity.Kill(t.Context()); err != nil {
				t.Fatal(err)
			}
		}
	}
	cmd.expectExit(4)
	v := wantVerdict(t, p.runDirs()[0], judge.Invalid)
	for _, want := range []string{"argo-rollouts", "signal: killed", "last lines of its log logs/argo-rollouts.log", `"level":"info"`} {
		if !strings.Contains(strings.Join(v.Reasons, "\n"), want) {
			t.Errorf("no %q in the reasons: %v", want, v.Reasons)
		}
	}
	if !strings.Contains(cmd.stdout.String(), "INVALID") || strings.Contains(cmd.stdout.String(), "behaved as predicted") {
		t.Errorf("standard output:\n%s", cmd.stdout.String())
	}
	p.expectNoLeaks(nil)
}

// A full disk makes the run invalid and is reported as the cause.
func TestFullDiskIsInvalid(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	p := newSandbox(t)
	if err := syscall.Mount("tmpfs", p.results, "tmpfs", 0, "size=48k"); err != nil {
		t.Skipf("a small file system cannot be mounted here: %v", err)
	}
	t.Cleanup(func() {
		if err := syscall.Unmount(p.results, syscall.MNT_DETACH); err != nil {
			t.Error(err)
		}
	})
	cmd := p.run(shortRunArgs()...)
	cmd.expectExit(4)
	all := cmd.stdout.String() + cmd.stderrText()
	for _, want := range []string{"no space left on device", filepath.Join(p.results, "runs"), "INVALID"} {
		if !strings.Contains(all, want) {
			t.Errorf("no %q in\n%s", want, all)
		}
	}
	p.expectNoLeaks(nil)
}

// Two concurrent commands share only the results directory.
func TestTwoCommandsSideBySide(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	p := newSandbox(t)
	a, b := p.run(shortRunArgs()...), p.run(shortRunArgs()...)
	a.await(": upgrade to v2")
	b.await(": upgrade to v2")
	t.Run("listens on loopback only", func(t *testing.T) { wantLoopback(t, p) })
	t.Run("etcd wants a certificate", func(t *testing.T) {
		expectUnauthorized(t, fmt.Sprintf("https://127.0.0.1:%d/version", p.ports()["etcd"]))
	})
	t.Run("the API server wants one too", func(t *testing.T) {
		expectUnauthorized(t, fmt.Sprintf("https://127.0.0.1:%d/api/v1/namespaces", p.ports()["kube-apiserver"]))
	})
	t.Run("files are private", func(t *testing.T) { wantPrivate(t, p) })
	a.expectExit(0)
	b.expectExit(0)
	dirs := p.runDirs()
	if len(dirs) != 2 {
		t.Errorf("run directories: %v", dirs)
	}
	for _, dir := range dirs {
		wantVerdict(t, dir, judge.Pass)
	}
	latest, err := filepath.EvalSymlinks(filepath.Join(p.results, "runs", "latest"))
	if err != nil || !slices.ContainsFunc(dirs, func(d string) bool { return filepath.Base(d) == filepath.Base(latest) }) {
		t.Errorf("latest: %q, %v", latest, err)
	}
	p.expectNoLeaks(nil)
}

func wantVerdict(t *testing.T, dir string, want judge.Outcome) judge.Verdict {
	t.Helper()
	var v judge.Verdict
	raw, err := os.ReadFile(filepath.Join(dir, "verdict.json"))
	if err == nil {
		err = json.Unmarshal(raw, &v)
	}
	if err != nil || v.Outcome != want {
		t.Errorf("%s: %s, %v, want %s: %v", dir, v.Outcome, err, want, v.Reasons)
	}
	return v
}

// listening matches a socket in state LISTEN in /proc/net/tcp and tcp6: address, inode.
var listening = regexp.MustCompile(`(?m)^ *\d+: ([0-9A-F]+):[0-9A-F]{4} [0-9A-F]+:[0-9A-F]{4} 0A (?:\S+ +){5}(\d+)`)

// loopbacks are 127.0.0.1, ::1 and the IPv4-mapped 127.0.0.1, in the format of /proc/net/tcp.
var loopbacks = []string{"0100007F", "00000000000000000000000001000000", "0000000000000000FFFF00000100007F"}

// wantLoopback checks the sockets of reckon and its children. The control plane, Argo Rollouts and the
// processes in more must each have one.
func wantLoopback(t *testing.T, p *sandbox, more ...string) {
	addresses := map[string]string{}
	for _, table := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		raw, err := os.ReadFile(table)
		if err != nil {
			t.Fatal(err)
		}
		for _, m := range listening.FindAllStringSubmatch(string(raw), -1) {
			addresses["socket:["+m[2]+"]"] = m[1]
		}
	}
	names, listeners := map[int]string{}, map[string]int{}
	for _, child := range p.processes() {
		names[child.Identity.PID], names[child.Mark.Owner.PID] = child.Mark.ProcessName, "reckon"
	}
	for pid, name := range names {
		fds, _ := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", pid))
		for _, fd := range fds {
			target, _ := os.Readlink(fd)
			address, ok := addresses[target]
			if !ok {
				continue
			}
			listeners[name]++
			if !slices.Contains(loopbacks, address) {
				t.Errorf("%s listens on %s", name, address)
			}
		}
	}
	for _, name := range append(more, "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "argo-rollouts") {
		if listeners[name] == 0 {
			t.Errorf("no listening socket of %s found among %v", name, listeners)
		}
	}
}

// expectUnauthorized checks that a request without a client certificate is rejected.
func expectUnauthorized(t *testing.T, url string) {
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}}
	req, err := http.NewRequestWithContext(context.Background(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := client.Do(req)
	if err != nil {
		return
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusUnauthorized {
		t.Errorf("%s answers %s", url, resp.Status)
	}
}

func wantPrivate(t *testing.T, p *sandbox) {
	files, err := filepath.Glob(filepath.Join(p.clusters, "*", "*kubeconfig*"))
	if err != nil || len(files) < 2 {
		t.Fatalf("kubeconfigs: %v, %v", files, err)
	}
	for _, file := range files {
		info, err := os.Stat(file)
		if err != nil || !info.IsDir() && info.Mode().Perm() != 0o600 || info.Mode().Perm()&0o077 != 0 {
			t.Errorf("%s: %v, %v", file, info.Mode(), err)
		}
	}
}

// quickDrill writes a drill file with four short cells.
func quickDrill(t *testing.T) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "drill.yaml")
	text := `apiVersion: reckon/v1
kind: Drill
metadata: {name: few}
spec:
  cluster: {provider: embedded}
  scenarios:
  - name: rollback-window
    params: {minPodsPerReplicaSet: 0, ramp: 200ms, quiet: 1s}
    matrix: {argo-rollouts: [v1.8.2, v1.7.2], replicas: [0, 1]}
`
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestFilterOfVersions(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	p := newSandbox(t)
	cmd := p.run(quickDrill(t), "--sem-ver-filter", "argo-rollouts=1.8.2", "--parallel", "2", "-o", "json")
	cmd.expectExit(0)
	var out struct {
		ExitCode *int            `json:"exitCode"`
		Runs     []judge.Verdict `json:"runs"`
	}
	decoder := json.NewDecoder(strings.NewReader(cmd.stdout.String()))
	if err := decoder.Decode(&out); err != nil || decoder.More() {
		t.Fatalf("standard output is not one JSON document: %v\n%s", err, cmd.stdout.String())
	}
	if len(out.Runs) != 2 || out.ExitCode == nil || *out.ExitCode != 0 {
		t.Fatalf("%d runs, exit code %v\n%s", len(out.Runs), out.ExitCode, cmd.stdout.String())
	}
	for _, v := range out.Runs {
		if v.Outcome != judge.Pass || !strings.Contains(v.Cell, "argo-rollouts=v1.8.2") {
			t.Errorf("%s: %s: %v", v.Cell, v.Outcome, v.Reasons)
		}
	}
	p.expectNoLeaks(nil)
}

func TestFilterThatLeavesNothing(t *testing.T) {
	t.Parallel()
	for _, filter := range [][]string{
		{"--label-filter", "no-such-label"},
		{"--sem-ver-filter", "argo-rollouts=9.9.9"},
	} {
		t.Run(filter[0], func(t *testing.T) {
			t.Parallel()
			p := newSandbox(t)
			cmd := p.run(append([]string{quickDrill(t)}, filter...)...)
			cmd.expectExit(2)
			if !strings.Contains(cmd.stderrText(), filter[1]) || cmd.stdout.Len() > 0 {
				t.Errorf("stdout %q, stderr %q", cmd.stdout.String(), cmd.stderrText())
			}
			p.expectNoLeaks(nil)
		})
	}
}

func TestRepetitions(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	p := newSandbox(t)
	junit := filepath.Join(t.TempDir(), "junit.xml")
	cmd := p.run(shortRunArgs("--repeat", "2", "--parallel", "2", "--ginkgo", "--junit", junit)...)
	cmd.expectExit(0)
	first, second := strings.Index(cmd.stdout.String(), "repetition 1"), strings.Index(cmd.stdout.String(), "repetition 2")
	if first < 0 || second < first {
		t.Errorf("standard output has not both verdicts in order:\n%s", cmd.stdout.String())
	}
	if strings.Contains(cmd.stdout.String(), "Ginkgo") || !strings.Contains(cmd.stderrText(), "1/1 specs") {
		t.Errorf("Ginkgo's own output belongs on standard error:\n%s\n%s", cmd.stdout.String(), cmd.stderrText())
	}
	var repetitions []int
	for _, dir := range p.runDirs() {
		repetitions = append(repetitions, wantVerdict(t, dir, judge.Pass).Repetition)
	}
	slices.Sort(repetitions)
	if !slices.Equal(repetitions, []int{1, 2}) {
		t.Errorf("repetitions %v", repetitions)
	}
	if raw, err := os.ReadFile(junit); err != nil || !strings.Contains(string(raw), `failures="0"`) {
		t.Errorf("junit: %v\n%s", err, raw)
	}
	p.expectNoLeaks(nil)
}

// An interrupted or killed campaign resumes where it stopped. Passed runs are not repeated, and the
// final report covers all runs.
func TestInterruptedCampaignResumes(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		signal syscall.Signal
		code   int
		tier   tier.Tier
	}{
		"after Ctrl-C":  {syscall.SIGINT, 5, tier.Wide},
		"after kill -9": {syscall.SIGKILL, -1, tier.Long},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.tier.SkipUnlessEnabled(t)
			p := newSandbox(t)
			// the filter avoids building a second release
			first := p.run(quickDrill(t), "--sem-ver-filter", "argo-rollouts=1.8.2", "--repeat", "2", "--parallel", "1")
			first.await("2 of 4  SAFE  ")
			first.await(": deploy v1")
			first.signal(c.signal)
			first.expectExit(c.code)
			await.Until(t, "no process is left", func() bool { return len(p.processes()) == 0 })
			p.start("clean").expectExit(0)
			before := p.runDirs()

			rest := p.run("--resume")
			rest.expectExit(0)
			for _, want := range []string{"2 of 4 runs are done", "repeating ", "it was interrupted", "4 of 4  SAFE  "} {
				if !strings.Contains(rest.stderrText(), want) {
					t.Errorf("no %q in\n%s", want, rest.stderrText())
				}
			}
			if got := rest.stdout.String(); !strings.Contains(got, "4 runs: 4 safe; all as predicted") {
				t.Errorf("standard output:\n%s", got)
			}
			if n := len(p.runDirs()) - len(before); n != 2 {
				t.Errorf("%d runs in the place of the 2 that were left", n)
			}
			p.expectNoLeaks(nil)
		})
	}
}

// If two commands resume the same campaign concurrently, the second is refused.
func TestConcurrentResumeIsRefused(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t)
	t.Parallel()
	p := newSandbox(t)
	cmd := p.run(shortRunArgs()...)
	cmd.await(": deploy v1")
	cmd.signal(syscall.SIGINT)
	cmd.expectExit(5)
	a := p.run("--resume")
	a.await(": starting a cluster")
	b := p.run("--resume")
	b.expectExit(6)
	if want := fmt.Sprintf("is being run by process %d", a.cmd.Process.Pid); !strings.Contains(b.stderrText(), want) ||
		strings.Count(b.stderrText(), "\n") != 1 {
		t.Errorf("the second says %q, want %q", b.stderrText(), want)
	}
	a.expectExit(0)
	p.expectNoLeaks(nil)
}
