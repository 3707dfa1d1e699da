//go:build linux

package embedded

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/util/testutil/await"
)

// fakeBinaries returns Binaries that all point to one shell script.
func fakeBinaries(t *testing.T, script string) Binaries {
	t.Helper()
	path := filepath.Join(t.TempDir(), "fake")
	if err := os.WriteFile(path, []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	return Binaries{Etcd: path, APIServer: path, ControllerManager: path, Scheduler: path, Kwok: path}
}

func assertEmpty(t *testing.T, root string) {
	t.Helper()
	entries, err := os.ReadDir(root)
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if entry.Name() != ".lock" {
			t.Errorf("left behind: %s", entry.Name())
		}
	}
	assertNoProcess(t, root)
}

func assertNoProcess(t *testing.T, root string) {
	t.Helper()
	strays, err := process.FindMarked(func(m process.Mark) bool { return m.ClustersDir == root })
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range strays {
		t.Errorf("still running: %+v", s)
	}
}

func TestComponentThatDiesIsNamedAndNothingIsLeft(t *testing.T) {
	root := t.TempDir()
	_, err := Up(context.Background(), Config{ClustersDir: root, Binaries: fakeBinaries(t, "echo no space left on device; exit 7")})
	if err == nil {
		t.Fatal("Up with a program that only exits")
	}
	for _, want := range []string{"exited unexpectedly", "exit status 7", "no space left on device"} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("error lacks %q: %v", want, err)
		}
	}
	assertEmpty(t, root)
}

// The error quotes the crash message that precedes the goroutine dump, and the log is kept after
// the cluster is removed.
func TestCrashLogIsKept(t *testing.T) {
	root, logs := t.TempDir(), filepath.Join(t.TempDir(), "logs")
	crash := "echo 'runtime: failed to create new OS thread'; i=0; while [ $i -lt 200 ]; do echo \"goroutine $i\"; i=$((i+1)); done; exit 2"
	_, err := Up(context.Background(),
		Config{Options: cluster.Options{StartFailureLogDir: logs}, ClustersDir: root, Binaries: fakeBinaries(t, crash)})
	exit, ok := errors.AsType[*process.ExitError](err)
	if !ok || !strings.Contains(err.Error(), "exit status 2: runtime: failed to create new OS thread; see its log "+logs) ||
		strings.Contains(err.Error(), "goroutine") {
		t.Fatal(err)
	}
	if text, err := os.ReadFile(exit.LogPath); err != nil || !strings.Contains(string(text), "goroutine 199") {
		t.Errorf("the log has %d bytes, %v", len(text), err)
	}
	assertEmpty(t, root)
}

func TestCancelledUpLeavesNothing(t *testing.T) {
	root := t.TempDir()
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		await.Until(t, "two processes", func() bool {
			strays, _ := process.FindMarked(func(m process.Mark) bool { return m.ClustersDir == root })
			return len(strays) == 2
		})
	}()
	_, err := Up(ctx, Config{ClustersDir: root, Binaries: fakeBinaries(t, "exec sleep 600")})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("Up: %v", err)
	}
	assertEmpty(t, root)
}

func TestDuplicateNameIsRejected(t *testing.T) {
	root := t.TempDir()
	cfg, err := Config{ClustersDir: root, Binaries: fakeBinaries(t, "exec sleep 600"), Options: cluster.Options{Name: "one"}}.complete()
	if err != nil {
		t.Fatal(err)
	}
	c, err := create(cfg)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := create(cfg); err == nil || !strings.Contains(err.Error(), "cluster one already exists") {
		t.Errorf("second cluster of a name: %v", err)
	}
	for range 2 {
		if err := c.Down(context.Background()); err != nil {
			t.Fatal(err)
		}
	}
	if err := providerAt(root).Down(context.Background(), "one"); err != nil {
		t.Errorf("Down of what is gone: %v", err)
	}
	assertEmpty(t, root)
}

func TestConfigIsChecked(t *testing.T) {
	good := Config{ClustersDir: t.TempDir(), Binaries: fakeBinaries(t, "")}
	for _, breakIt := range []func(*Config){
		func(c *Config) { c.ClustersDir = "" },
		func(c *Config) { c.Name = "../evil" },
		func(c *Config) { c.Name = "Capital" },
		func(c *Config) { c.Nodes = -1 },
		func(c *Config) { c.Nodes = MaxNodes + 1 },
		func(c *Config) { c.Binaries.Kwok = "" },
		func(c *Config) { c.Binaries.Etcd = "/nonexistent" },
		func(c *Config) { c.Binaries.Etcd = c.ClustersDir },
	} {
		cfg := good
		breakIt(&cfg)
		if _, err := Up(context.Background(), cfg); err == nil {
			t.Errorf("accepted: %+v", cfg)
		}
	}
	if entries, _ := os.ReadDir(good.ClustersDir); len(entries) != 0 {
		t.Error("a refused configuration left something")
	}
}

func TestFullDiskError(t *testing.T) {
	err := checkSpace("/data", func(string) (uint64, error) { return 3 << 20, nil })
	if err == nil || !strings.Contains(err.Error(), "only 3 MiB are free on the disk of /data") {
		t.Error(err)
	}
	if err := checkSpace("/data", func(string) (uint64, error) { return minFree, nil }); err != nil {
		t.Error(err)
	}
	err = explainDiskError(&os.PathError{Op: "write", Path: "x", Err: syscall.ENOSPC})
	if !strings.Contains(err.Error(), "is full") || !errors.Is(err, syscall.ENOSPC) {
		t.Error(err)
	}
}

// Clean must not kill a process that reused a recorded PID, or remove anything that Reckon did not
// create.
func TestCleanChecksIdentity(t *testing.T) {
	root := t.TempDir()
	stranger := startHelper(t, "ports")
	stranger.line(t)
	self, err := process.CurrentIdentity()
	if err != nil {
		t.Fatal(err)
	}
	identity, err := process.IdentityOf(stranger.cmd.Process.Pid)
	if err != nil {
		t.Fatal(err)
	}
	identity.StartTicks--
	dead := self
	dead.StartTicks--
	writeTestState(t, root, &state{State: cluster.State{Name: "crashed", Owner: dead, Phase: cluster.PhaseReady},
		Processes: []processState{{Name: etcdName, Identity: identity}}})
	writeTestState(t, root, &state{State: cluster.State{Name: "living", Owner: self, Phase: cluster.PhaseCreating}})
	mine := filepath.Join(root, "holiday-pictures")
	half := filepath.Join(root, ".reckon-gone-123")
	for _, dir := range []string{mine, half} {
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	removed, err := providerAt(root).Clean(context.Background(), false)
	if err != nil {
		t.Fatal(err)
	}
	for _, r := range removed {
		if r.Kind != "directory" || (r.Cluster != "crashed" && r.Description != half) {
			t.Errorf("removed %+v", r)
		}
	}
	if len(removed) != 2 {
		t.Errorf("removed %+v, want the crashed cluster and the half one", removed)
	}
	if current, err := process.IdentityOf(stranger.cmd.Process.Pid); err != nil || !current.Alive() {
		t.Error("a stranger was killed")
	}
	for _, dir := range []string{mine, clusterDir(root, "living")} {
		if _, err := os.Stat(dir); err != nil {
			t.Error(err)
		}
	}
}

func writeTestState(t *testing.T, root string, s *state) {
	t.Helper()
	dir := clusterDir(root, s.Name)
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := s.write(layout{dir}); err != nil {
		t.Fatal(err)
	}
}

func TestAbandoned(t *testing.T) {
	self, err := process.CurrentIdentity()
	if err != nil {
		t.Fatal(err)
	}
	dead := self
	dead.StartTicks--
	both := func(i process.Identity) []processState {
		return []processState{{Name: etcdName, Identity: i}, {Name: apiServerName, Identity: i}}
	}
	for name, c := range map[string]struct {
		state state
		want  bool
	}{
		"owner lives": {state{State: cluster.State{Owner: self}}, false},
		"owner died": {
			state{State: cluster.State{Owner: dead, Phase: cluster.PhaseReady}, Processes: both(self)}, true},
		"detached, owner went": {
			state{State: cluster.State{Owner: dead, Phase: cluster.PhaseReady, Detached: true}, Processes: both(self)}, false},
		"detached, owner died early": {
			state{State: cluster.State{Owner: dead, Phase: cluster.PhaseCreating, Detached: true}, Processes: both(self)}, true},
		"detached, machine rebooted": {
			state{State: cluster.State{Owner: dead, Phase: cluster.PhaseReady, Detached: true}, Processes: both(dead)}, true},
	} {
		if got := c.state.abandoned(); got != c.want {
			t.Errorf("%s: abandoned = %v", name, got)
		}
	}
}

func TestCleanWithoutRoot(t *testing.T) {
	removed, err := providerAt(filepath.Join(t.TempDir(), "never")).Clean(context.Background(), false)
	if err != nil || len(removed) != 0 {
		t.Errorf("%v, %v", removed, err)
	}
}

// Every address in every command line is loopback.
func TestCommandLinesNameLoopbackOnly(t *testing.T) {
	b := blueprint{name: "x", layout: layout{"/d"}, ports: map[string]int{}, bins: Binaries{}.byComponent()}
	for i, name := range portNames() {
		b.ports[name] = firstPort + i
	}
	for _, component := range componentNames() {
		line := strings.Join(b.spec(component).Args, " ")
		for _, bad := range []string{"0.0.0.0", "http://", "localhost", "[::]"} {
			if strings.Contains(line, bad) {
				t.Errorf("%s: %s in %s", component, bad, line)
			}
		}
	}
}

func providerAt(root string) *Provider { return &Provider{Config: Config{ClustersDir: root}} }
