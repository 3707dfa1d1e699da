package embedded

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/poll"
	"reckon.dev/reckon/harness/infra/process"
)

// Up creates a cluster and waits until pods can be created, scheduled and run. If it fails or ctx
// ends, it removes everything or returns a cluster.CleanupError that lists what remains.
func Up(ctx context.Context, cfg Config) (*Cluster, error) {
	cfg, err := cfg.complete()
	if err != nil {
		return nil, err
	}
	c, err := create(cfg)
	if err != nil {
		return nil, err
	}
	if err := c.boot(ctx); err != nil {
		c.saveLogs(err)
		return nil, errors.Join(fmt.Errorf("cluster %s: %w", cfg.Name, err), c.Down(ctx))
	}
	return c, nil
}

// saveLogs copies the logs of a cluster that failed to start and points the error at the copy. Copy
// errors are ignored, because a full disk may have caused the failure.
func (c *Cluster) saveLogs(cause error) {
	if c.cfg.StartFailureLogDir == "" || os.CopyFS(c.cfg.StartFailureLogDir, os.DirFS(c.layout.logs())) != nil {
		return
	}
	if exit, ok := errors.AsType[*process.ExitError](cause); ok {
		exit.LogPath = filepath.Join(c.cfg.StartFailureLogDir, filepath.Base(exit.LogPath))
	}
}

// create reserves ports and writes the cluster's files. It starts no process.
func create(cfg Config) (_ *Cluster, err error) {
	lay := layout{clusterDir(cfg.ClustersDir, cfg.Name)}
	base, err := cluster.NewState(cfg.Options, lay.kubeconfig())
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(cfg.ClustersDir, 0o700); err != nil {
		return nil, explainDiskError(err)
	}
	if err := checkSpace(cfg.ClustersDir, freeBytes); err != nil {
		return nil, err
	}
	reserved, err := reservePorts(len(portNames()))
	if err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			releaseAll(reserved)
		}
	}()
	c := &Cluster{
		Lifetime: cluster.NewLifetime(), cfg: cfg, layout: lay,
		processes: map[string]*process.Process{}, reservations: map[string]*reservation{},
		plan: blueprint{name: cfg.Name, layout: lay, ports: map[string]int{}, bins: cfg.Binaries.byComponent(), audit: cfg.EnableAuditLog,
			nodeMonitoring: cfg.NodeMonitoring},
	}
	if cfg.MinimalControllers {
		c.plan.managerFlags = []string{minimalControllersFlag}
	}
	for i, name := range portNames() {
		c.reservations[name], c.plan.ports[name] = reserved[i], reserved[i].port
	}
	base.Server = c.plan.url(portAPIServer)
	c.state = &state{State: base, Ports: c.plan.ports}
	if c.creds, err = newCredentials(cfg.Name, time.Now()); err != nil {
		return nil, err
	}
	if err := c.install(); err != nil {
		return nil, err
	}
	c.sup = process.NewSupervisor(process.Options{Mark: process.Mark{Cluster: cfg.Name, ClustersDir: cfg.ClustersDir, Owner: base.Owner}})
	return c, nil
}

// install fills a temporary directory and renames it to the cluster's name. The rename is atomic,
// so names stay unique and Clean never sees a partial cluster.
func (c *Cluster) install() (err error) {
	dir, err := os.MkdirTemp(c.cfg.ClustersDir, fmt.Sprintf("%s%d-*", creatingPrefix, os.Getpid()))
	if err != nil {
		return explainDiskError(err)
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, os.RemoveAll(dir))
		}
	}()
	scratch := layout{dir}
	if err := c.state.write(scratch); err != nil {
		return err
	}
	if err := scratch.makeDirs(); err != nil {
		return err
	}
	if err := c.creds.write(scratch, c.cfg.Name, c.plan.url(portAPIServer)); err != nil {
		return err
	}
	if err := c.writeConfigs(scratch); err != nil {
		return err
	}
	// Rename fails if the target is a non-empty directory, such as an existing cluster's.
	if err := os.Rename(dir, c.layout.dir); err != nil {
		if errors.Is(err, os.ErrExist) {
			return fmt.Errorf("cluster %s already exists in %s", c.cfg.Name, c.cfg.ClustersDir)
		}
		return explainDiskError(err)
	}
	return nil
}

func (c *Cluster) writeConfigs(l layout) error {
	kwok, err := kwokConfig()
	if err != nil {
		return err
	}
	if err := writeFile(l.config("kwok.yaml"), kwok); err != nil {
		return err
	}
	if err := writeFile(l.config("audit.yaml"), []byte(auditPolicy)); err != nil {
		return err
	}
	return writeFile(l.config("scheduler.yaml"), c.plan.schedulerConfig())
}

// readyTimeout only catches a hung startup. It is far longer than a startup on a busy machine.
const readyTimeout = 4 * time.Minute

// boot starts the components and waits until they are ready.
func (c *Cluster) boot(ctx context.Context) error {
	ctx, stop := c.cancelOnFailure(ctx)
	defer stop()
	ctx, cancel := context.WithTimeoutCause(ctx, readyTimeout, poll.TimeoutErrorf("the cluster did not become ready within %s", readyTimeout))
	defer cancel()
	var err error
	if c.probe, err = newProbes(c); err != nil {
		return err
	}
	c.cfg.OnProgress("starting etcd and kube-apiserver")
	if err := c.startEtcdAndAPIServer(ctx); err != nil {
		return poll.PreferContextCause(ctx, err)
	}
	c.cfg.OnProgress("starting kube-controller-manager, kube-scheduler and kwok")
	if err := c.startRemaining(ctx); err != nil {
		return poll.PreferContextCause(ctx, err)
	}
	return c.markReady(ctx)
}

// startEtcdAndAPIServer starts both together, because etcd is up before the API server needs it. It
// returns when the API server responds, which is well before it is ready.
func (c *Cluster) startEtcdAndAPIServer(ctx context.Context) error {
	for _, component := range []string{etcdName, apiServerName} {
		if err := c.start(ctx, component); err != nil {
			return err
		}
	}
	return c.probe.await(ctx, portAPIServer, "/version")
}

// startRemaining starts the controller manager, the scheduler and kwok, and collects metadata, all
// in parallel. kwok does not wait for the API server's readiness, which comes at least a second
// late because of a sleep before the bootstrap RBAC roles are created (Kubernetes v1.37.2,
// pkg/registry/rbac/rest/storage_rbac.go, wait.Poll). Neither kwok nor the administrator needs
// those roles.
func (c *Cluster) startRemaining(ctx context.Context) error {
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return c.bootControllers(ctx, group) })
	group.Go(func() error { return c.bootSimulation(ctx) })
	group.Go(func() error { return c.collectMetadata(ctx) })
	return group.Wait()
}

// bootControllers starts the controller manager and scheduler once the API server is ready. If
// started earlier, the controller manager sleeps a second between health checks and the scheduler
// has no RBAC permissions.
func (c *Cluster) bootControllers(ctx context.Context, group *errgroup.Group) error {
	if err := c.probe.apiServerReady(ctx); err != nil {
		return err
	}
	for _, component := range []string{controllerManagerName, schedulerName} {
		if err := c.start(ctx, component); err != nil {
			return err
		}
	}
	group.Go(func() error { return c.probe.healthy(ctx, portControllerManager) })
	group.Go(func() error { return c.probe.healthy(ctx, portScheduler) })
	return c.probe.defaultServiceAccount(ctx)
}

// bootSimulation creates the nodes, starts kwok and waits until the nodes are schedulable, which
// also needs the controller manager.
func (c *Cluster) bootSimulation(ctx context.Context) error {
	if err := c.prepareSimulation(ctx); err != nil {
		return err
	}
	if err := c.start(ctx, kwokName); err != nil {
		return err
	}
	return c.probe.nodesReady(ctx, c.cfg.Nodes)
}

func (c *Cluster) markReady(ctx context.Context) error {
	c.mu.Lock()
	c.state.Phase = cluster.PhaseReady
	err := c.state.write(c.layout)
	c.mu.Unlock()
	if err != nil || !c.cfg.Detached {
		return err
	}
	return c.detach(ctx)
}

var _ cluster.Provider = (*Provider)(nil)

// Provider implements cluster.Provider for embedded clusters.
type Provider struct {
	// Config is the template for new clusters. Up replaces its Options.
	Config Config
}

// Name returns "embedded".
func (p *Provider) Name() string { return providerName }

// Up creates a cluster and waits until it is ready.
func (p *Provider) Up(ctx context.Context, opts cluster.Options) (cluster.Cluster, error) {
	cfg := p.Config
	cfg.Options = opts
	c, err := Up(ctx, cfg)
	if err != nil {
		return nil, err // returning a nil *Cluster would give a non-nil interface
	}
	return c, nil
}
