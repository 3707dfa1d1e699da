package kind

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"

	"k8s.io/client-go/tools/clientcmd"
	kindcluster "sigs.k8s.io/kind/pkg/cluster"
	"sigs.k8s.io/kind/pkg/cluster/nodes"
	kindexec "sigs.k8s.io/kind/pkg/exec"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/util/interrupt"
)

// ErrNameTaken means that a cluster with this name exists, whether or not Reckon created it.
var ErrNameTaken = errors.New("the cluster name is already in use")

// Up creates a cluster and waits until pods can be created, scheduled and run. If it fails or ctx
// ends, it removes everything except logs, or returns a cluster.CleanupError that lists what
// remains.
func Up(ctx context.Context, cfg Config) (*Cluster, error) {
	cfg, err := cfg.complete()
	if err != nil {
		return nil, err
	}
	e, err := findEngine(ctx)
	if err != nil {
		return nil, err
	}
	image, err := cfg.NodeImage.resolve(ctx, e, cfg.OnProgress)
	if err != nil {
		return nil, err
	}
	h, err := preflight(ctx, e, cfg, image.ref)
	if err != nil {
		return nil, err
	}
	c, err := create(ctx, cfg, e, image, h)
	if err != nil {
		return nil, err
	}
	if err := c.boot(ctx); err != nil {
		if cause := context.Cause(ctx); cause != nil {
			err = cause
		} else {
			err = c.withLogs(ctx, err)
		}
		return nil, errors.Join(fmt.Errorf("cluster %s: %w", cfg.Name, err), c.Down(ctx))
	}
	return c, nil
}

// preflight checks the host. It returns fatal problems as errors and reports others as progress.
func preflight(ctx context.Context, e engine, cfg Config, image string) (host, error) {
	if err := os.MkdirAll(cfg.ClustersDir, 0o700); err != nil {
		return host{}, err
	}
	h, err := e.probe(ctx, cfg.ClustersDir, image)
	if err != nil {
		return host{}, err
	}
	for _, f := range h.checks(cfg.Nodes) {
		if f.Fatal {
			return host{}, fmt.Errorf("%w: %s", ErrUnsuitableHost, f.Message)
		}
		if !f.OK {
			cfg.OnProgress("only " + f.Message)
		}
	}
	return h, nil
}

// create claims the cluster's name by creating its directory and state file. It starts no node.
func create(ctx context.Context, cfg Config, e engine, image resolvedImage, h host) (*Cluster, error) {
	lay := layoutOf(cfg.ClustersDir, cfg.Name)
	base, err := cluster.NewState(cfg.Options, lay.kubeconfig())
	if err != nil {
		return nil, err
	}
	c := &Cluster{
		Lifetime: cluster.NewLifetime(), cfg: cfg, engine: e, image: image, host: h, layout: lay,
		state: &state{State: base, Image: image.ref},
	}
	if err := c.state.createDir(cfg.ClustersDir); err != nil {
		return nil, explainDiskError(err)
	}
	all, err := e.nodes(ctx)
	for _, n := range all {
		if n.Cluster == cfg.Name {
			err = fmt.Errorf("%w: %s already runs another kind cluster named %s (node %s)", ErrNameTaken, e.name, cfg.Name, n.Name)
		}
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(c.layout.dir))
	}
	return c, nil
}

// readyTimeout limits a cluster's startup. It is far longer than a busy machine needs.
const readyTimeout = 6 * time.Minute

func (c *Cluster) boot(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, readyTimeout, poll.TimeoutErrorf("the cluster did not become ready within %s", readyTimeout))
	defer cancel()
	log := &logger{progress: c.cfg.OnProgress}
	c.kind = c.engine.provider(log)
	if err := c.makeNodes(ctx); err != nil {
		return err
	}
	if err := c.connect(); err != nil {
		return err
	}
	all, err := c.nodes(ctx)
	if err != nil {
		return err
	}
	c.members = all
	c.cfg.OnProgress("Configuring the pod network")
	if err := setUpNetwork(ctx, c.client, all, c.cfg.reach()); err != nil {
		return err
	}
	c.cfg.OnProgress("Waiting for nodes, DNS and the default ServiceAccount")
	if err := awaitReady(ctx, c.client, c.cfg.Nodes); err != nil {
		return err
	}
	if err := c.collectMetadata(ctx); err != nil {
		return err
	}
	c.state.Phase, c.state.Server = cluster.PhaseReady, c.rest.Host
	if err := cluster.WriteState(c.layout.dir, c.state); err != nil {
		return err
	}
	if !c.cfg.Detached {
		return c.watch()
	}
	return nil
}

// makeNodes calls kind to create the nodes. That call cannot be canceled, so when ctx ends,
// makeNodes keeps removing the nodes until the call returns.
func (c *Cluster) makeNodes(ctx context.Context) error {
	release, err := c.engine.useNetwork(ctx, c.cfg.ClustersDir)
	if err != nil {
		return err
	}
	defer release()
	result := make(chan error, 1)
	go func() {
		result <- c.kind.Create(c.cfg.Name,
			kindcluster.CreateWithV1Alpha4Config(clusterConfig(c.cfg, c.host, c.image.ref)),
			kindcluster.CreateWithRetain(true), // keep failed nodes for their logs; Down removes them
			kindcluster.CreateWithKubeconfigPath(c.layout.kubeconfig()),
			kindcluster.CreateWithDisplayUsage(false), kindcluster.CreateWithDisplaySalutation(false))
	}()
	select {
	case err := <-result:
		// An interrupt may have killed one of kind's commands before it canceled ctx. The node that
		// the command requested may still appear.
		c.interrupted = err != nil
		return describe(err)
	case <-ctx.Done():
	}
	c.interrupted = true
	giveUp, cancel := context.WithTimeout(context.WithoutCancel(ctx), downTimeout)
	defer cancel()
	for {
		// Errors are ignored here, because Down repeats the removal and reports them.
		if own, err := c.engine.markedNodes(giveUp, c.layout.isMark); err == nil {
			_ = c.engine.remove(giveUp, own)
		}
		select {
		case <-result:
			return context.Cause(ctx)
		case <-giveUp.Done(): // the engine hangs, which blocks kind
			return context.Cause(ctx)
		case <-time.After(200 * time.Millisecond):
		}
	}
}

// describe adds the output of a failed kind command to err.
func describe(err error) error {
	run := kindexec.RunErrorForError(err)
	if run == nil {
		return err
	}
	return explainDiskError(&commandError{err: err, output: string(run.Output)})
}

// commandError is a failed command on a node, with all of its output.
type commandError struct {
	err    error
	output string
}

func (e *commandError) Unwrap() error { return e.err }

// stackFrame matches a function name or source location in a stack trace.
var stackFrame = regexp.MustCompile(`^\s*\S+(\.go:\d+|\.\S+)$`)

// debugLine matches an info-level klog line.
var debugLine = regexp.MustCompile(`^I\d{4} `)

// Error returns the last ten lines of output, without kubeadm's stack traces and debug logs.
func (e *commandError) Error() string {
	var output []string
	for line := range strings.Lines(e.output) {
		line = strings.TrimSpace(line)
		if line != "" && !stackFrame.MatchString(line) && !debugLine.MatchString(line) {
			output = append(output, line)
		}
	}
	return fmt.Sprintf("%v:\n%s", e.err, strings.Join(output[max(0, len(output)-10):], "\n"))
}

// connect reads the kubeconfig that kind wrote.
func (c *Cluster) connect() error {
	if err := os.Chmod(c.layout.kubeconfig(), 0o600); err != nil {
		return err
	}
	cfg, err := clientcmd.BuildConfigFromFlags("", c.layout.kubeconfig())
	if err != nil {
		return err
	}
	c.rest = cfg
	c.client, err = clientset.NewForConfig(cfg)
	return err
}

// nodes returns kind's handles for the cluster's nodes. kind's call takes no context, so it keeps
// running in the background if ctx ends.
func (c *Cluster) nodes(ctx context.Context) ([]nodes.Node, error) {
	ctx, cancel := context.WithTimeoutCause(ctx, commandTimeout("ps"),
		fmt.Errorf("listing the nodes: %w within %s", errTimeout, commandTimeout("ps")))
	defer cancel()
	all, err := interrupt.Call(ctx, func() ([]nodes.Node, error) { return c.kind.ListInternalNodes(c.cfg.Name) })
	return all, poll.PreferContextCause(ctx, err)
}

// logsTimeout limits log collection before a failed cluster is removed.
const logsTimeout = 30 * time.Second

// withLogs collects the logs of a cluster that failed to start and adds their path to err.
func (c *Cluster) withLogs(ctx context.Context, err error) error {
	dir := logDir(c.cfg.ClustersDir, c.cfg.Name)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), logsTimeout)
	defer cancel()
	logErr := c.CollectLogs(ctx, dir)
	if failed, ok := errors.AsType[*commandError](err); ok {
		logErr = errors.Join(logErr, os.WriteFile(filepath.Join(dir, "failed-command.log"), []byte(failed.output), 0o644))
	}
	if logErr != nil {
		return errors.Join(err, fmt.Errorf("collecting logs (partial logs are in %s): %w", dir, logErr))
	}
	return fmt.Errorf("%w; logs are in %s", err, dir)
}
