//go:build linux

package process

import (
	"bufio"
	"context"
	"errors"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	clocktesting "k8s.io/utils/clock/testing"

	"reckon.dev/reckon/harness/util/testutil/await"
)

func TestUnexpectedEndCarriesStatusAndTail(t *testing.T) {
	sup := newTestSupervisor(t, Options{})
	p := mustStart(t, sup, roleSpec(t, "lines"))
	waitDone(t, p)
	var exit *ExitError
	if !errors.As(p.Err(), &exit) {
		t.Fatalf("Err() = %v, want an ExitError", p.Err())
	}
	if exit.State.ExitCode() != 3 {
		t.Errorf("exit code %d, want 3", exit.State.ExitCode())
	}
	if len(exit.LogTail) != tailLines || exit.LogTail[0] != "line 11" || exit.LogTail[29] != "last words without a newline" {
		t.Errorf("tail = %q", exit.LogTail)
	}
	if !strings.Contains(p.Err().Error(), "exit status 3") || !strings.Contains(p.Err().Error(), "line 39") {
		t.Errorf("message lacks status or log: %v", p.Err())
	}
}

func TestTeeDeliversEveryLineInOrder(t *testing.T) {
	sup := newTestSupervisor(t, Options{})
	spec := roleSpec(t, "lines")
	var mu sync.Mutex
	var lines []string
	spec.OnLogLine = func(line string) {
		mu.Lock()
		defer mu.Unlock()
		lines = append(lines, line)
	}
	p := mustStart(t, sup, spec)
	waitDone(t, p)
	mu.Lock()
	defer mu.Unlock()
	if len(lines) != 41 || lines[0] != "line 0" || lines[40] != "last words without a newline" {
		t.Errorf("got %d lines: %q", len(lines), lines)
	}
	if got := p.LogTail(1); !slices.Equal(got, lines[40:]) {
		t.Errorf("file ends with %q", got)
	}
}

func TestWrapStart(t *testing.T) {
	sup := newTestSupervisor(t, Options{})
	spec := roleSpec(t, "sleep")
	var forkedFrom int
	spec.WrapStart = func(attributes *syscall.SysProcAttr, start func() error) error {
		forkedFrom = syscall.Gettid()
		if attributes.Pdeathsig != syscall.SIGKILL {
			t.Errorf("attributes %+v", attributes)
		}
		return start()
	}
	p := mustStart(t, sup, spec)
	if !p.Running() || forkedFrom == 0 {
		t.Errorf("running %v, forked from thread %d", p.Running(), forkedFrom)
	}
	spec.WrapStart = func(_ *syscall.SysProcAttr, start func() error) error {
		return errors.Join(start(), errors.New("no way back"))
	}
	if _, err := sup.Start(t.Context(), spec); err == nil || !strings.Contains(err.Error(), "no way back") {
		t.Errorf("error %v", err)
	}
	if running := sup.Running(); len(running) != 1 {
		t.Errorf("%d children, want the first", len(running))
	}
}

func TestTailStopsAtThisStart(t *testing.T) {
	sup := newTestSupervisor(t, Options{})
	spec := roleSpec(t, "lines")
	if err := os.WriteFile(spec.LogPath, []byte("from an earlier run\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	p := mustStart(t, sup, spec)
	waitDone(t, p)
	if got := p.LogTail(1000); len(got) != 41 || got[0] != "line 0" {
		t.Errorf("tail = %q", got)
	}
}

func TestStopIsNotAnError(t *testing.T) {
	sup := newTestSupervisor(t, Options{})
	p := mustStart(t, sup, roleSpec(t, "sleep"))
	if err := p.Stop(context.Background(), time.Hour); err != nil {
		t.Fatal(err)
	}
	if p.Err() != nil {
		t.Errorf("Err() = %v after Stop", p.Err())
	}
	if err := p.Stop(context.Background(), time.Hour); err != nil {
		t.Errorf("second Stop: %v", err)
	}
}

func TestStopKillsAfterGrace(t *testing.T) {
	fake := clocktesting.NewFakeClock(time.Now())
	sup := newTestSupervisor(t, Options{Clock: fake})
	spec := roleSpec(t, "stubborn")
	ready := make(chan struct{})
	signal := sync.OnceFunc(func() { close(ready) }) // the child may print several lines
	spec.OnLogLine = func(string) { signal() }
	p := mustStart(t, sup, spec)
	<-ready
	stopped := make(chan error, 1)
	go func() { stopped <- p.Stop(context.Background(), time.Hour) }()
	await.Until(t, "Stop waits on the clock", fake.HasWaiters)
	if !p.Running() {
		t.Fatal("SIGTERM was not ignored")
	}
	fake.Step(time.Hour)
	if err := <-stopped; err != nil {
		t.Fatal(err)
	}
}

func TestStopKillsWhenContextEnds(t *testing.T) {
	sup := newTestSupervisor(t, Options{})
	spec := roleSpec(t, "stubborn")
	ready := make(chan struct{})
	signal := sync.OnceFunc(func() { close(ready) }) // the child may print several lines
	spec.OnLogLine = func(string) { signal() }
	p := mustStart(t, sup, spec)
	<-ready
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if err := p.Stop(ctx, time.Hour); err != nil {
		t.Fatal(err)
	}
	if p.Running() {
		t.Error("still running")
	}
}

// The other processes in a child's process group are killed when it exits.
func TestGroupDiesWithItsLeader(t *testing.T) {
	sup := newTestSupervisor(t, Options{})
	spec := roleSpec(t, "grandchild")
	line := make(chan string, 1)
	spec.OnLogLine = func(l string) { line <- l }
	p := mustStart(t, sup, spec)
	grandchild, err := IdentityOf(atoi(t, <-line))
	if err != nil {
		t.Fatal(err)
	}
	if err := syscall.Kill(p.PID(), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	waitDone(t, p)
	await.Until(t, "grandchild dead", func() bool { return !grandchild.Alive() })
}

func TestKilledParentTakesSupervisedChildrenAlong(t *testing.T) {
	child, parent := startParent(t, false)
	if err := parent.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = parent.Wait()
	await.Until(t, "child dead", func() bool { return !child.Alive() })
}

func TestDetachedChildSurvivesAndCanBeFound(t *testing.T) {
	child, parent := startParent(t, true)
	if err := parent.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = parent.Wait()
	if !child.Alive() {
		t.Fatal("the detached child died with its parent")
	}
	// The environment appears in /proc shortly after Start returns, because the pipe that signals
	// the exec closes first (Linux fs/exec.c, begin_new_exec).
	await.Until(t, "child found", func() bool {
		strays, err := FindMarked(func(m Mark) bool { return m.Cluster == "pdeathsig" })
		if err != nil {
			t.Fatal(err)
		}
		return slices.ContainsFunc(strays, func(s MarkedProcess) bool { return s.Identity == child && s.Mark.ProcessName == "child" })
	})
	if err := child.Kill(context.Background()); err != nil {
		t.Fatal(err)
	}
	await.Until(t, "child dead", func() bool { return !child.Alive() })
}

func startParent(t *testing.T, detached bool) (Identity, *exec.Cmd) {
	t.Helper()
	cmd := exec.Command(os.Args[0])
	cmd.Env = append(os.Environ(), envRole+"=parent", "RECKON_TEST_DIR="+t.TempDir())
	if detached {
		cmd.Env = append(cmd.Env, "RECKON_TEST_DETACHED=1")
	}
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill() })
	line, err := bufio.NewReader(out).ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}
	child, err := ParseIdentity(strings.TrimSpace(line))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = child.Kill(context.Background()) })
	return child, cmd
}

func TestACommandLineFindsItsProcess(t *testing.T) {
	sup := newTestSupervisor(t, Options{})
	spec := roleSpec(t, "sleep")
	spec.Args = []string{"--volume=" + t.TempDir() + ":/there"}
	p := mustStart(t, sup, spec)
	found, err := FindByCommandLine(spec.Args[0])
	if err != nil || !slices.Equal(found, []Identity{p.Identity()}) {
		t.Errorf("found %v, %v, want %v", found, err, p.Identity())
	}
	if found, err := FindByCommandLine(spec.Args[0] + "/else"); err != nil || len(found) > 0 {
		t.Errorf("found %v, %v", found, err)
	}
}

// A process id that now belongs to another process must not be killed.
func TestKillChecksIdentity(t *testing.T) {
	sup := newTestSupervisor(t, Options{})
	p := mustStart(t, sup, roleSpec(t, "sleep"))
	for _, wrong := range []Identity{
		{PID: p.PID(), StartTicks: p.Identity().StartTicks - 1, BootID: p.Identity().BootID},
		{PID: p.PID(), StartTicks: p.Identity().StartTicks, BootID: "another-boot"},
		{},
	} {
		if wrong.Alive() {
			t.Errorf("%s is said to be alive", wrong)
		}
		if err := wrong.Kill(context.Background()); err != nil {
			t.Error(err)
		}
	}
	if !p.Identity().Alive() || !p.Running() {
		t.Error("a stranger was killed")
	}
}

func TestSpecIsChecked(t *testing.T) {
	sup := newTestSupervisor(t, Options{})
	ok := roleSpec(t, "sleep")
	for _, breakIt := range []func(*Spec){
		func(s *Spec) { s.Name = "" },
		func(s *Spec) { s.Path = "" },
		func(s *Spec) { s.LogPath = "" },
		func(s *Spec) { s.Path = "/nonexistent/binary" },
		func(s *Spec) { s.LogPath = "/nonexistent/dir/log" },
		func(s *Spec) { s.Detached, s.OnLogLine = true, func(string) {} },
	} {
		spec := ok
		breakIt(&spec)
		if _, err := sup.Start(context.Background(), spec); err == nil {
			t.Errorf("%+v was started", spec)
		}
	}
}

func TestStartAfterClose(t *testing.T) {
	sup := NewSupervisor(Options{})
	p := mustStart(t, sup, roleSpec(t, "sleep"))
	if err := sup.Close(context.Background()); err != nil {
		t.Fatal(err)
	}
	if p.Running() {
		t.Error("Close left a child")
	}
	if _, err := sup.Start(context.Background(), roleSpec(t, "sleep")); !errors.Is(err, ErrClosed) {
		t.Errorf("Start after Close: %v", err)
	}
	if err := sup.Close(context.Background()); err != nil {
		t.Error(err)
	}
}

func TestEnvironmentIsNotInherited(t *testing.T) {
	t.Setenv("ETCD_NAME", "surprise")
	sup := newTestSupervisor(t, Options{Mark: Mark{Cluster: "env", ClustersDir: "/r", Owner: Identity{PID: 1, StartTicks: 2, BootID: "b"}}})
	p := mustStart(t, sup, roleSpec(t, "sleep"))
	data, err := os.ReadFile("/proc/" + strings.Split(p.Identity().String(), ":")[0] + "/environ")
	if err != nil {
		t.Fatal(err)
	}
	if strings.Contains(string(data), "ETCD_NAME") {
		t.Error("the caller's environment leaked")
	}
	mark, ok := parseMark(strings.Split(string(data), "\x00"))
	if !ok || mark != (Mark{Cluster: "env", ClustersDir: "/r", ProcessName: "sleep", Owner: Identity{PID: 1, StartTicks: 2, BootID: "b"}}) {
		t.Errorf("mark = %+v, %v", mark, ok)
	}
}

func TestMarkNeedsAllVariables(t *testing.T) {
	if _, ok := parseMark([]string{EnvClusterName + "=x"}); ok {
		t.Error("a lone RECKON_CLUSTER in a user's shell counts as managed by Reckon")
	}
}
