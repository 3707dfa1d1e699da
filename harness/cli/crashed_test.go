//go:build linux

package cli_test

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestNextCommandRemovesTheClusterOfAKilledRun(t *testing.T) {
	t.Parallel()
	p := newSandbox(t)
	hasKeys := func() bool {
		keys, _ := filepath.Glob(filepath.Join(p.clusters, "[a-z]*", "pki", "*.key"))
		return len(keys) > 0
	}
	killed := p.run(shortRunArgs("--set", "quiet=10m")...)
	killed.runUntil("a process of the cluster", func() bool { return len(p.processes()) > 0 })
	p.start("cluster", "list").expectExit(0)
	if !hasKeys() {
		t.Fatal("the cluster of a running command was removed")
	}

	if err := killed.cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	killed.expectExit(-1)
	if !hasKeys() {
		t.Fatal("the killed command left no keys, so there is nothing to test")
	}
	next := p.start("cluster", "list")
	next.expectExit(0)
	if !strings.Contains(next.stderrText(), "which a killed command left behind") {
		t.Errorf("standard error: %s", next.stderrText())
	}
	p.expectNoLeaks(nil)
}
