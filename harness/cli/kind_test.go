//go:build linux

package cli_test

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/cli"
	"reckon.dev/reckon/harness/workflow/exit"
)

// withoutEngine makes all container engines unavailable.
func withoutEngine(t *testing.T) {
	t.Helper()
	t.Setenv("KIND_EXPERIMENTAL_PROVIDER", "no-such-engine")
}

func TestWithoutAContainerEngineOnlyKindIsRefused(t *testing.T) {
	withoutEngine(t)
	clusters := filepath.Join(t.TempDir(), "clusters")
	code, _, stderr := inProcess(t, "cluster", "up", "--provider", "kind", "--clusters", clusters)
	if code != exit.CodeInvalid || !strings.Contains(stderr, "no container engine is available") {
		t.Errorf("up: code %d, %s", code, stderr)
	}
	for _, args := range [][]string{{"clean"}, {"cluster", "list"}} {
		if code, _, stderr := inProcess(t, append(args, "--clusters", clusters)...); code != exit.CodePass {
			t.Errorf("%v: code %d, %s", args, code, stderr)
		}
	}
	if _, err := os.Stat(clusters); err == nil {
		t.Error("something was made")
	}
}

func TestDoctorTreatsGoAsOptional(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if _, stdout, _ := inProcess(t, "doctor"); !strings.Contains(stdout, "warn  no go command") ||
		!strings.Contains(stdout, "warn  the Go module registry was not queried") {
		t.Errorf("a missing go command is not reported as a warning:\n%s", stdout)
	}
}

// withEngine puts a fake docker that runs script into PATH. It returns the file that logs the
// calls.
func withEngine(t *testing.T, script string) (calls string) {
	t.Helper()
	bin := t.TempDir()
	calls = filepath.Join(bin, "calls")
	text := "#!/bin/sh\necho \"$@\" >> " + calls + "\n" + script
	if err := os.WriteFile(filepath.Join(bin, "docker"), []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", bin+":"+os.Getenv("PATH"))
	t.Setenv("KIND_EXPERIMENTAL_PROVIDER", "docker")
	return calls
}

func TestUnavailableNodeImageIsUsageError(t *testing.T) {
	withEngine(t, `case "$1" in info) ;; *) echo "manifest unknown" >&2; exit 1 ;; esac`)
	clusters := t.TempDir()
	for _, args := range [][]string{
		{"cluster", "up", "--provider", "kind", "--node-image", "my/node:v9", "--clusters", clusters},
		{"run", "single-replica-restart", "--provider", "kind", "--node-image", "my/node:v9", "--clusters",
			clusters, "--results", t.TempDir()},
	} {
		if args[0] == "run" {
			args[1] = "scenario:" + args[1]
		}
		code, _, stderr := inProcess(t, args...)
		if code != exit.CodeUsage || !strings.Contains(stderr, "no kind node image is available: my/node:v9 is not in the local image store and cannot be pulled") {
			t.Errorf("%v: code %d, %s", args, code, stderr)
		}
	}
}

func TestInterruptedDoctorReportsNoResult(t *testing.T) {
	calls := withEngine(t, "exec sleep 600")
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		for ctx.Err() == nil {
			if _, err := os.Stat(calls); err == nil {
				cancel()
			}
			time.Sleep(10 * time.Millisecond)
		}
	}()
	var out, stderr bytes.Buffer
	code := cli.Main(ctx, []string{"doctor", "--clusters", t.TempDir()},
		cli.Environment{Out: &out, Err: &stderr, Getenv: func(string) string { return "" }, Clock: clock.RealClock{}})
	if code != exit.CodeAborted || !strings.Contains(stderr.String(), "interrupted") || strings.Contains(out.String(), "kind:") {
		t.Errorf("code %d, %s\n%s", code, stderr.String(), out.String())
	}
}

func TestLeftoverKindClusterIsReportedWithoutEngine(t *testing.T) {
	withoutEngine(t)
	clusters := t.TempDir()
	dir := filepath.Join(clusters, ".kind", "crashed")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "cluster.json"), []byte(`{"name":"crashed","phase":"creating","nodes":1}`),
		0o600); err != nil {
		t.Fatal(err)
	}
	code, stdout, _ := inProcess(t, "cluster", "list", "--clusters", clusters)
	if code != exit.CodePass || !strings.Contains(stdout, "crashed  kind      creating  0 of 1") {
		t.Errorf("list: code %d, %s", code, stdout)
	}
	if code, _, stderr := inProcess(t, "clean", "--clusters", clusters); code != exit.CodeCleanupFailed ||
		!strings.Contains(stderr, "cannot remove the clusters") {
		t.Errorf("clean: code %d, %s", code, stderr)
	}
}
