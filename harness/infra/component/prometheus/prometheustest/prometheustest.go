// Package prometheustest starts a real Prometheus for a test.
package prometheustest

import (
	"context"
	"os"
	"path/filepath"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster/embedded"
	"reckon.dev/reckon/harness/infra/component/prometheus"
	"reckon.dev/reckon/harness/infra/process"
	"reckon.dev/reckon/harness/util/testutil/await"
	"reckon.dev/reckon/harness/util/testutil/tier"
)

// Start starts an empty server that runs until the test ends. It skips the test if Prometheus is not installed.
func Start(t *testing.T) *prometheus.Server { return StartRelease(t, "") }

// StartRelease is like Start for a release that the Makefile installs beside the default one.
func StartRelease(t *testing.T, version string) *prometheus.Server {
	t.Helper()
	binary := filepath.Join(tier.BinariesDir(t), version, prometheus.ComponentName)
	if _, err := os.Stat(binary); err != nil {
		t.Skipf("Prometheus is not installed: %v", err)
	}
	ports, release, err := embedded.ReservePorts(1)
	if err != nil {
		t.Fatal(err)
	}
	supervisor := process.NewSupervisor(process.Options{})
	t.Cleanup(func() {
		_ = supervisor.Close(context.Background())
		release()
	})
	server, err := prometheus.New(prometheus.Config{Supervisor: supervisor, Binary: binary, TempDir: t.TempDir(), LogDir: t.TempDir(),
		Port: ports[0], OnCrash: func(err error) { t.Error(err) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = server.Close(context.Background()) })
	if err := server.Start(await.Context(t)); err != nil {
		t.Fatal(err)
	}
	return server
}
