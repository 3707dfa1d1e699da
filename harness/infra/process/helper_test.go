//go:build linux

package process

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"syscall"
	"testing"
	"time"

	"reckon.dev/reckon/harness/util/testutil/await"
)

// envRole makes the test binary act as a child process with the given role.
const envRole = "RECKON_TEST_ROLE"

func TestMain(m *testing.M) {
	switch os.Getenv(envRole) {
	case "":
		os.Exit(m.Run())
	case "sleep":
		sleep()
	case "stubborn":
		signal.Ignore(syscall.SIGTERM)
		fmt.Println("ready")
		sleep()
	case "lines":
		for i := range 40 {
			fmt.Printf("line %d\n", i)
		}
		fmt.Print("last words without a newline")
		os.Exit(3)
	case "parent":
		runParentHelper()
	case "grandchild":
		// Start an unsupervised grandchild in the same process group.
		cmd := exec.Command(os.Args[0])
		cmd.Env = []string{envRole + "=sleep"}
		if err := cmd.Start(); err != nil {
			panic(err)
		}
		fmt.Println(cmd.Process.Pid)
		sleep()
	}
}

// sleep never returns. An empty select would not work: without cgo, the runtime detects a deadlock
// and exits.
func sleep() {
	for {
		time.Sleep(time.Hour)
	}
}

// runParentHelper starts a supervised child, prints its identity and waits to be killed.
func runParentHelper() {
	sup := NewSupervisor(Options{Mark: Mark{Cluster: "pdeathsig"}})
	p, err := sup.Start(context.Background(), Spec{
		Name: "child", Path: os.Args[0], Env: []string{envRole + "=sleep"},
		LogPath:  filepath.Join(os.Getenv("RECKON_TEST_DIR"), "child.log"),
		Detached: os.Getenv("RECKON_TEST_DETACHED") != "",
	})
	if err != nil {
		panic(err)
	}
	fmt.Println(p.Identity())
	sleep()
}

func roleSpec(t *testing.T, role string) Spec {
	t.Helper()
	return Spec{Name: role, Path: os.Args[0], Env: []string{envRole + "=" + role}, LogPath: filepath.Join(t.TempDir(), role+".log")}
}

func newTestSupervisor(t *testing.T, opts Options) *Supervisor {
	t.Helper()
	sup := NewSupervisor(opts)
	t.Cleanup(func() {
		if err := sup.Kill(context.Background()); err != nil {
			t.Error(err)
		}
		if err := sup.Close(context.Background()); err != nil {
			t.Error(err)
		}
	})
	return sup
}

func mustStart(t *testing.T, sup *Supervisor, spec Spec) *Process {
	t.Helper()
	p, err := sup.Start(context.Background(), spec)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func waitDone(t *testing.T, p *Process) {
	t.Helper()
	select {
	case <-p.Done():
	case <-await.Context(t).Done():
		t.Fatalf("%s did not end", p.Name())
	}
}

func atoi(t *testing.T, s string) int {
	t.Helper()
	n, err := strconv.Atoi(s)
	if err != nil {
		t.Fatal(err)
	}
	return n
}
