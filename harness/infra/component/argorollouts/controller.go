// Package argorollouts installs, starts and stops the Argo Rollouts controller
// at a version, and sends it the commands of its kubectl plugin.
package argorollouts

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"golang.org/x/mod/semver"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/process"
)

// ComponentName identifies the component, its process and its log in recordings.
const ComponentName = "argo-rollouts"

// Namespace is the controller's own namespace.
const Namespace = "argo-rollouts"

// Config specifies how to run the controller as a local process.
type Config struct {
	Binary     string
	Version    string
	Kubeconfig string
	LogDir     string
	// WatchNamespace, if set, is the only namespace that the controller watches. It also holds the
	// leader election Lease.
	WatchNamespace string
	// LeaderElect enables leader election, so that only one of several controllers is active.
	LeaderElect bool
	// ExtraArgs are added to the command line, and Env to the environment.
	ExtraArgs, Env []string
	// PluginDir must be set if the controller has plugins. It is an empty directory that is removed when
	// the controller exits.
	PluginDir string
	// InstanceNumber distinguishes the log files of several controllers. Both 0 and 1 mean the first.
	InstanceNumber int
	// HealthPort and MetricsPort are free ports chosen by the caller.
	HealthPort, MetricsPort int
	// OnLogLine receives each log line as it is written.
	OnLogLine func(line string)
	Clock     clock.Clock
	// Detached keeps the controller running after this program exits.
	Detached bool
}

// Controller is a running controller process.
type Controller struct {
	Process *process.Process
	// MetricsURL is the controller's Prometheus endpoint.
	MetricsURL string
}

// loopback lists the addresses that the controller may listen on. Reckon patches its source to bind
// to loopback, and the patch decides between IPv4 and IPv6.
var loopback = []string{"127.0.0.1", "[::1]"}

// Start starts the controller and waits until /healthz responds on loopback.
func Start(ctx context.Context, sup *process.Supervisor, c Config) (*Controller, error) {
	start := sup.Start
	if c.PluginDir != "" {
		start = func(ctx context.Context, spec process.Spec) (*process.Process, error) {
			return startContained(ctx, sup, c.PluginDir, spec)
		}
	}
	p, err := start(ctx, process.Spec{
		Name: ComponentName, Path: c.Binary, Args: c.args(), LogPath: filepath.Join(c.LogDir, c.logName()),
		OnLogLine: c.OnLogLine, Detached: c.Detached,
		// The heap is small, so by default the garbage collector takes a seventh of the CPU time.
		Env: append([]string{"POD_NAMESPACE=" + cmp.Or(c.WatchNamespace, Namespace), "KUBECONFIG=" + c.Kubeconfig,
			"GOGC=300"}, c.Env...),
	})
	if err != nil {
		return nil, fmt.Errorf("starting the Argo Rollouts controller %s: %w", c.Version, err)
	}
	host, err := awaitHealthy(ctx, c, p)
	if err != nil {
		stopErr := p.Kill(context.WithoutCancel(ctx))
		return nil, fmt.Errorf("waiting for the Argo Rollouts controller %s: %w", c.Version, cmp.Or(err, stopErr))
	}
	return &Controller{Process: p, MetricsURL: fmt.Sprintf("http://%s:%d/metrics", host, c.MetricsPort)}, nil
}

func (c Config) logName() string {
	if c.InstanceNumber <= 1 {
		return ComponentName + ".log"
	}
	return fmt.Sprintf("%s-%d.log", ComponentName, c.InstanceNumber)
}

// args returns the controller's command line. Logs are JSON, which distinguishes the controller's
// lines from client-go's.
func (c Config) args() []string {
	metrics := "--metricsport"
	if semver.Compare(c.Version, "v1.9.0") >= 0 { // the old spelling is deprecated from 1.9 on
		metrics = "--metricsPort"
	}
	args := []string{
		"--kubeconfig", c.Kubeconfig, fmt.Sprintf("--leader-elect=%t", c.LeaderElect),
		"--healthzPort", strconv.Itoa(c.HealthPort), metrics, strconv.Itoa(c.MetricsPort),
	}
	if c.WatchNamespace != "" {
		args = append(args, "--namespaced", "--namespace", c.WatchNamespace)
	}
	return slices.Concat(args, commonArgs, c.ExtraArgs)
}

// commonArgs are the controller flags that every version gets, whether it runs as a process or a
// pod.
var commonArgs = []string{"--logformat", "json", "--loglevel", "info", "--qps", "200", "--burst", "400"}

// awaitHealthy polls /healthz, because the controller exposes nothing to watch. It returns the
// address that responded.
func awaitHealthy(ctx context.Context, c Config, p *process.Process) (host string, err error) {
	client := &http.Client{Timeout: time.Second}
	defer client.CloseIdleConnections()
	for {
		for _, host := range loopback {
			if poll.IsURLHealthy(ctx, client, fmt.Sprintf("http://%s:%d/healthz", host, c.HealthPort)) {
				return host, nil
			}
		}
		select {
		case <-ctx.Done():
			return "", context.Cause(ctx)
		case <-p.Done():
			return "", p.Err()
		case <-c.Clock.After(20 * time.Millisecond):
		}
	}
}
