package reckontest

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"time"

	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/process"
)

// A test binary runs no cleanup after Ctrl-C, a timeout, a panic or SIGKILL. The kernel then kills its
// child processes, but cluster directories and containers would remain. A watchdog is a copy of the
// test binary that waits for it to exit, and then does what `reckon clean` does for one provider.

// watchdogVariable turns the test binary into a watchdog. Its value is "OWNER PROVIDER DIRECTORY".
const watchdogVariable = "RECKON_WATCHDOG"

// watchdogTimeout ends a watchdog whose container engine does not respond.
const watchdogTimeout = 10 * time.Minute

func init() {
	job := strings.SplitN(os.Getenv(watchdogVariable), " ", 3)
	if len(job) != 3 {
		return
	}
	if owner, err := process.ParseIdentity(job[0]); err == nil {
		cleanAfterExit(owner, job[1], job[2])
	}
	os.Exit(0)
}

// cleanAfterExit removes the provider's abandoned clusters once owner has exited. It ignores errors,
// because it has nowhere to print them; `reckon clean` reports what remains.
func cleanAfterExit(owner process.Identity, provider, clustersDir string) {
	_, _ = io.Copy(io.Discard, os.Stdin) // the pipe closes shortly before the owner is gone
	ctx, cancel := context.WithTimeout(context.Background(), watchdogTimeout)
	defer cancel()
	_ = poll.Until(ctx, 10*time.Millisecond, func(context.Context) (bool, error) { return !owner.Alive(), nil })
	for _, p := range providers.All(clustersDir) {
		if p.Name() == provider {
			_, _ = p.Clean(ctx, false)
		}
	}
}

// watchdogs holds the pipe to each watchdog by its job, so that the garbage collector does not close it.
var watchdogs = struct {
	sync.Mutex
	pipes map[string]io.Closer
}{pipes: map[string]io.Closer{}}

// ensureWatchdog starts the watchdog for a provider's clusters, unless it is running.
func (m *machine) ensureWatchdog(provider string) error {
	owner, err := process.CurrentIdentity()
	if err != nil {
		return err
	}
	job := fmt.Sprint(owner, " ", provider, " ", m.clustersDir)
	watchdogs.Lock()
	defer watchdogs.Unlock()
	if watchdogs.pipes[job] != nil {
		return nil
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	cmd := exec.Command(self)
	cmd.Env = append(os.Environ(), watchdogVariable+"="+job)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // Ctrl-C must not reach it
	pipe, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("starting the process that cleans up after an interrupted test: %w", err)
	}
	watchdogs.pipes[job] = pipe
	return nil
}
