//go:build linux

package engine_test

import (
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/go-logr/logr"
	"k8s.io/klog/v2"

	"reckon.dev/reckon/harness/infra/traffic/xdsfleet"
)

// TestMain acts as the proxy process if it is started with the argument "fleet". Otherwise it runs
// the tests and checks for leaked goroutines and open files.
func TestMain(m *testing.M) {
	if len(os.Args) > 1 && os.Args[1] == "fleet" {
		os.Exit(runProxies(os.Args[2:]))
	}
	klog.SetLogger(logr.Discard())
	before := openFiles()
	code := m.Run()
	if left := settle(before); left != "" && code == 0 {
		fmt.Println("left in the process after all runs:\n" + left)
		code = 1
	}
	os.Exit(code)
}

// runProxies does the same as `reckon-traffic fleet`.
func runProxies(args []string) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	var orders io.Reader = os.Stdin
	if filepath.Base(os.Args[0]) == stickyFleet {
		orders = sticky(orders)
	}
	cfg, err := xdsfleet.ParseFlags(args, os.Stderr)
	if err == nil {
		err = xdsfleet.Run(ctx, cfg, orders, os.Stdout)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}

// settle waits for leaked goroutines and files to disappear, and describes those that remain.
// Connections to a killed server take a moment to close.
func settle(files int) string {
	const patience = 10 * time.Minute // reached only on failure
	for end := time.Now().Add(patience); ; time.Sleep(50 * time.Millisecond) {
		left := goroutinesOfRuns()
		if n := openFiles(); n > files {
			left = append(left, fmt.Sprintf("%d open files, %d before", n, files))
		}
		if len(left) == 0 || time.Now().After(end) {
			return strings.Join(left, "\n\n")
		}
	}
}

func openFiles() int {
	entries, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		panic(err) // these tests require /proc
	}
	return len(entries)
}

// goroutinesOfRuns returns the stacks of Reckon's and its clients' goroutines, except the caller's.
func goroutinesOfRuns() []string {
	buf := make([]byte, 16<<20)
	var out []string
	for stack := range strings.SplitSeq(string(buf[:runtime.Stack(buf, true)]), "\n\n") {
		ours := strings.Contains(stack, "reckon.dev/") || strings.Contains(stack, "k8s.io/") || strings.Contains(stack, "net/http")
		if ours && !strings.Contains(stack, "engine_test.TestMain") {
			out = append(out, stack)
		}
	}
	return out
}
