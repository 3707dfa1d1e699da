package argorollouts

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/rest"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/infra/component/incluster"
)

// DeployConfig specifies how to run the controller as a Deployment.
type DeployConfig struct {
	REST *rest.Config
	// Namespace is where the controller runs. It is created if missing. Controllers can share a
	// cluster if each has its own namespace.
	Namespace string
	// WatchNamespace is the namespace whose Rollouts the controller reconciles. It is created if
	// missing. Empty means Namespace.
	WatchNamespace string
	// Image must be present on every node and run as a non-root user (see RunAsUser). Its binary
	// must not be patched to listen on loopback, because the kubelet probes the pod's address (see
	// toolchain.Request.SkipEdits).
	Image string
	// ManifestsDir is the directory with this version's manifests.
	ManifestsDir string
	// Version is the controller's version, used in messages.
	Version string
	// Args are additional controller arguments.
	Args []string
}

func (c DeployConfig) watchedNamespace() string { return cmp.Or(c.WatchNamespace, c.Namespace) }

// DeployedController is an Argo Rollouts controller that runs in a pod. Its Done channel is closed
// when the pod is deleted or its container restarts.
type DeployedController struct {
	// PodName is the name of the controller's pod.
	PodName string
	// LogContainer identifies the controller's container, for following its log.
	LogContainer incluster.Container
	// MetricsEndpoint is the Prometheus endpoint and HealthEndpoint is /healthz.
	MetricsEndpoint, HealthEndpoint incluster.Endpoint
	// Client is the client that deployed the controller.
	Client *incluster.Client

	config  DeployConfig
	objects []*unstructured.Unstructured
	watch   *incluster.PodWatch
}

// Deploy runs the controller in a pod and waits until the pod is Ready and is the leader. Call
// InstallCRDs first. On failure Deploy removes everything except the namespaces.
func Deploy(ctx context.Context, c DeployConfig) (*DeployedController, error) {
	client, err := incluster.New(c.REST)
	if err != nil {
		return nil, err
	}
	d := &DeployedController{Client: client, config: c}
	if err := d.applyAndWait(ctx); err != nil {
		cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
		return nil, errors.Join(fmt.Errorf("deploying the Argo Rollouts controller %s: %w", c.Version, err),
			client.Delete(cleanup, d.objects...))
	}
	return d, nil
}

// cleanupTimeout limits the clean-up after a failed Deploy.
const cleanupTimeout = 30 * time.Second

// Done returns a channel that is closed when the pod fails or is no longer watched.
func (d *DeployedController) Done() <-chan struct{} { return d.watch.Done() }

// Err returns why the pod failed, or nil if the watch was stopped deliberately.
func (d *DeployedController) Err() error { return d.watch.Err() }

// applyAndWait applies the manifests and waits until the new pod is Ready and is the leader.
func (d *DeployedController) applyAndWait(ctx context.Context) error {
	var err error
	if d.objects, err = d.config.manifests(); err != nil {
		return err
	}
	for _, ns := range slices.Compact([]string{d.config.Namespace, d.config.watchedNamespace()}) {
		if err := d.Client.EnsureNamespace(ctx, ns); err != nil {
			return err
		}
	}
	if err := d.Client.Apply(ctx, d.objects...); err != nil {
		return err
	}
	pods, err := d.Client.AwaitDeployment(ctx, d.config.Namespace, deployment)
	if err != nil {
		return err
	}
	if len(pods) != 1 {
		return fmt.Errorf("deployment %s/%s has %d pods, expected 1", d.config.Namespace, deployment, len(pods))
	}
	d.setPod(ctx, &pods[0])
	if err := d.awaitLeadership(ctx); err != nil {
		d.watch.Stop()
		return err
	}
	return nil
}

// setPod stores the pod's name and endpoints and starts watching it.
func (d *DeployedController) setPod(ctx context.Context, pod *corev1.Pod) {
	ns := pod.Namespace
	d.PodName = pod.Name
	d.LogContainer = incluster.Container{Namespace: ns, Pod: pod.Name, Name: ContainerName}
	d.MetricsEndpoint = d.Client.PodEndpoint(ns, pod.Name, MetricsPort, "metrics")
	d.HealthEndpoint = d.Client.PodEndpoint(ns, pod.Name, HealthPort, "healthz")
	d.watch = d.Client.WatchPod(ctx, pod)
}

// LeaseName is the name of the leader election Lease (controller/controller.go:100, v1.8.2).
const LeaseName = "argo-rollouts-controller-lock"

// awaitLeadership waits until the pod holds the Lease, which can be well after it is Ready. A
// controller does not release the Lease on exit (controller/controller.go:504, v1.8.2), so its
// successor waits 15 s for it to expire.
func (d *DeployedController) awaitLeadership(ctx context.Context) error {
	if slices.Contains(d.config.Args, "--leader-elect=false") {
		return nil
	}
	leases := d.Client.Kube.CoordinationV1().Leases(d.config.Namespace)
	for {
		lease, err := leases.Get(ctx, LeaseName, metav1.GetOptions{})
		holder := "none"
		if err == nil {
			holder = ptr.Deref(lease.Spec.HolderIdentity, holder)
		}
		// The holder identity is <hostname>_<random>, and the hostname is the pod's name.
		if strings.HasPrefix(holder, d.PodName+"_") {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("pod %s did not become the leader (current leader: %s): %w", d.PodName, holder, context.Cause(ctx))
		case <-d.watch.Done():
			return d.watch.Err()
		case <-time.After(leadPoll):
		}
	}
}

const leadPoll = 100 * time.Millisecond

// Replace upgrades the controller in place, in the same namespaces. It applies the new CRDs and
// manifests and returns the new controller once it is the leader. The old controller's Done channel
// is closed without an error. On failure nothing is rolled back and both pods may exist. Applying
// CRDs breaks open watches on their resources.
func (d *DeployedController) Replace(ctx context.Context, c DeployConfig, opts ...InstallOption) (*DeployedController, error) {
	c.REST, c.Namespace, c.WatchNamespace = d.config.REST, d.config.Namespace, d.config.WatchNamespace
	next := &DeployedController{Client: d.Client, config: c}
	if err := InstallCRDs(ctx, c.REST, c.ManifestsDir, opts...); err != nil {
		return nil, fmt.Errorf("replacing the Argo Rollouts controller %s with %s: %w", d.config.Version, c.Version, err)
	}
	d.watch.Stop()
	if err := next.applyAndWait(ctx); err != nil {
		return nil, fmt.Errorf("replacing the Argo Rollouts controller %s with %s: %w", d.config.Version, c.Version, err)
	}
	return next, nil
}

// StopWatching stops watching the pod and leaves the controller running. Call it before deleting
// the cluster.
func (d *DeployedController) StopWatching() {
	if d.watch != nil {
		d.watch.Stop()
	}
}
