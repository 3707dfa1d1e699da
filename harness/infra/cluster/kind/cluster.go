package kind

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"strconv"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	kindcluster "sigs.k8s.io/kind/pkg/cluster"
	"sigs.k8s.io/kind/pkg/cluster/nodes"
	kindversion "sigs.k8s.io/kind/pkg/cmd/kind/version"

	"reckon.dev/reckon/harness/infra/clientset"
	"reckon.dev/reckon/harness/infra/cluster"
)

var _ cluster.Cluster = (*Cluster)(nil)

// Cluster is a running kind cluster.
type Cluster struct {
	*cluster.Lifetime

	cfg    Config
	engine engine
	image  resolvedImage
	host   host
	layout layout
	state  *state
	kind   *kindcluster.Provider
	rest   *rest.Config
	client clientset.Interface
	facts  cluster.Metadata

	interrupted bool // kind failed or was canceled while creating nodes
	stopWatch   context.CancelFunc

	members    []nodes.Node
	loading    sync.Mutex // protects userImages
	userImages []string   // IDs of the user's images that all nodes have
}

// Name returns the cluster's name.
func (c *Cluster) Name() string { return c.cfg.Name }

// Provider returns "kind".
func (c *Cluster) Provider() string { return providerName }

// Fidelity returns one line for reports that states what is real and what is simulated.
func (c *Cluster) Fidelity() string { return fidelity }

// RESTConfig returns a new client configuration with administrator permissions.
func (c *Cluster) RESTConfig() *rest.Config { return rest.CopyConfig(c.rest) }

// Kubeconfig returns the path of the administrator's kubeconfig (mode 0600).
func (c *Cluster) Kubeconfig() string { return c.layout.kubeconfig() }

// Metadata returns the cluster's metadata, which is stored in every recording.
func (c *Cluster) Metadata() cluster.Metadata { return maps.Clone(c.facts) }

// watch marks the cluster as failed as soon as any node container exits.
func (c *Cluster) watch() error {
	ctx, cancel := context.WithCancel(context.Background())
	c.stopWatch = cancel
	all, err := c.engine.markedNodes(ctx, c.layout.isMark)
	if err != nil {
		return err
	}
	for _, n := range all {
		go func() {
			code, err := c.engine.run(ctx, "wait", n.ID)
			if ctx.Err() != nil {
				return
			}
			if err == nil {
				err = fmt.Errorf("it exited with status %s", code)
			}
			c.MarkStopped(fmt.Errorf("node %s stopped unexpectedly: %w", n.Name, err))
		}()
	}
	return nil
}

// downTimeout limits how long removing a cluster may take. Down ignores its caller's cancellation,
// so that a canceled context cannot leave a cluster running.
const downTimeout = time.Minute

// Down removes the nodes, their volumes and the directory, and the network if no other cluster uses
// it. On failure the directory stays, so that Clean can find the cluster.
func (c *Cluster) Down(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), downTimeout)
	defer cancel()
	if c.stopWatch != nil {
		c.stopWatch()
	}
	c.MarkStopped(nil)
	_, err := removeCluster(ctx, c.engine, c.cfg.ClustersDir, c.cfg.Name, c.interrupted)
	return cluster.WrapCleanupError(fmt.Sprintf("kind cluster %s (its containers, its network and the directory %s)",
		c.cfg.Name, c.layout.dir), err)
}

// LoadImages imports OCI archives into every node's container runtime, so that pods need no
// registry.
func (c *Cluster) LoadImages(ctx context.Context, archives ...string) error {
	all, err := c.nodes(ctx)
	if err != nil {
		return err
	}
	for _, node := range all {
		for _, archive := range archives {
			if err := loadImage(ctx, node, archive); err != nil {
				return fmt.Errorf("loading %s into node %s: %w", archive, node, err)
			}
		}
	}
	return nil
}

// CollectLogs writes the logs of all nodes to dir.
func (c *Cluster) CollectLogs(ctx context.Context, dir string) error {
	if c.kind == nil {
		return errors.New("the cluster has no nodes")
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	result := make(chan error, 1)
	go func() { result <- c.kind.CollectLogs(c.cfg.Name, dir) }()
	select {
	case err := <-result:
		return err
	case <-ctx.Done(): // kind's commands exit when the nodes are removed
		return context.Cause(ctx)
	}
}

// collectMetadata gathers the cluster's settings and component versions.
func (c *Cluster) collectMetadata(ctx context.Context) error {
	version, err := c.client.Discovery().ServerVersion()
	if err != nil {
		return err
	}
	c.facts = cluster.Metadata{
		"provider": providerName, "fidelity": fidelity, "cluster": c.cfg.Name, "nodes": strconv.Itoa(c.cfg.Nodes),
		"podCIDR": podSubnet, "serviceCIDR": serviceSubnet, "cgroup": "v" + strconv.Itoa(c.host.cgroup),
		"version/kube-apiserver": version.GitVersion, "version/kind": kindversion.Version(),
		"version/" + c.engine.name: c.engine.version(ctx), "image/node": c.image.ref, "digest/node": c.image.id,
	}
	list, err := c.client.CoreV1().Nodes().List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	if len(list.Items) > 0 {
		info := list.Items[0].Status.NodeInfo
		c.facts["version/kubelet"], c.facts["version/containerd"] = info.KubeletVersion, info.ContainerRuntimeVersion
		c.facts["version/kernel"] = info.KernelVersion
	}
	return nil
}
