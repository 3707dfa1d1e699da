// Package istio installs, upgrades and removes Istio's base and istiod charts as Helm releases. It
// also lets scenarios control istiod's replicas, either as pods (ManagedDeployment) or as local
// processes next to a cluster with simulated pods (ProcessSet).
package istio

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"

	"reckon.dev/reckon/harness/infra/component/incluster"
)

// ComponentName identifies the component and its log in recordings.
const ComponentName = "istiod"

// RunAsUser is the UID for istiod's image, the same as upstream's (pilot/docker/Dockerfile.pilot, 1.31).
// The chart requires a non-root user.
const RunAsUser = "1337"

// Namespace is Istio's default namespace.
const Namespace = "istio-system"

// XDSPort is istiod's plaintext xDS port and MetricsPort its Prometheus port
// (templates/deployment.yaml, 1.31).
const (
	XDSPort     = 15010
	MetricsPort = 15014
)

// deployment is the name of istiod's Deployment and Service in the chart.
const deployment = "istiod"

// Config specifies an Istio installation. Its defaults suit small test clusters: one replica, small
// resource requests and no autoscaling.
type Config struct {
	REST *rest.Config
	// ChartsDir is the directory with this version's charts.
	ChartsDir string
	// Image is istiod's image and must be present on every node. It must contain a "/", or the
	// chart treats it as a name in its default registry.
	Image string
	// Namespace defaults to istio-system. It is created if missing.
	Namespace string
	// Replicas is the number of istiod replicas. 0 means 1.
	Replicas int
	// MaxConnectionAge is the maximum age of a proxy's connection (keepaliveMaxServerConnectionAge). 0
	// means the chart's default of 30 minutes.
	MaxConnectionAge time.Duration
	// Resources defaults to a small request and no limit. A CPU limit determines GOMAXPROCS, and
	// through it istiod's rate limits, unless Env sets GOMAXPROCS.
	Resources corev1.ResourceRequirements
	// Args and Env are additional arguments and environment variables for istiod.
	Args []string
	Env  map[string]string
	// HelmValues override all other values of the istiod chart.
	HelmValues map[string]any
	// OnProgress, if set, is called with a description of each step.
	OnProgress func(step string)
}

func (c Config) complete() Config {
	c.Namespace = cmp.Or(c.Namespace, Namespace)
	c.Replicas = cmp.Or(c.Replicas, 1)
	if c.OnProgress == nil {
		c.OnProgress = func(string) {}
	}
	return c
}

// Istio is a handle to an Istio installation.
type Istio struct {
	// Client is the client that installed Istio.
	Client *incluster.Client

	config Config
}

// Install installs the base and istiod charts and waits until all replicas are Ready. Existing
// Istio CRDs are replaced. On failure it removes what it installed, except the CRDs and the
// namespace.
func Install(ctx context.Context, c Config) (*Istio, error) {
	i, err := ExistingInstallation(c)
	if err != nil {
		return nil, err
	}
	began, err := i.install(ctx)
	if err == nil {
		return i, nil
	}
	err = fmt.Errorf("installing Istio: %w", err)
	if !began { // Reckon created no release, so it must not uninstall any
		return nil, err
	}
	cleanup, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
	defer cancel()
	return nil, errors.Join(err, i.Uninstall(cleanup)) // does not wait 30 s for the pods to terminate
}

// cleanupTimeout limits the clean-up after a failed Install.
const cleanupTimeout = 30 * time.Second

// ExistingInstallation returns a handle to an existing installation in c.Namespace, without checking it.
func ExistingInstallation(c Config) (*Istio, error) {
	c = c.complete()
	client, err := incluster.New(c.REST)
	if err != nil {
		return nil, err
	}
	return &Istio{Client: client, config: c}, nil
}

// install installs both charts. began reports whether it started to create releases.
func (i *Istio) install(ctx context.Context) (began bool, err error) {
	charts, err := loadCharts(i.config.ChartsDir)
	if err != nil {
		return false, err
	}
	releases := i.releases()
	if err := releases.CheckNamesUnused(ctx, releaseBase, releaseIstiod); err != nil {
		return false, err
	}
	if err := i.Client.EnsureNamespace(ctx, i.config.Namespace); err != nil {
		return false, err
	}
	i.config.OnProgress("installing the Istio base chart")
	if err := releases.Install(ctx, releaseBase, charts.base, baseValues()); err != nil {
		return true, err
	}
	i.config.OnProgress("installing istiod")
	if err := releases.Install(ctx, releaseIstiod, charts.istiod, i.config.values()); err != nil {
		return true, err
	}
	return true, i.await(ctx, charts)
}

// Upgrade upgrades base and then istiod in place, like `helm upgrade`, and waits until all replicas
// are updated and Ready. A failed upgrade is not rolled back. The namespace cannot change.
func (i *Istio) Upgrade(ctx context.Context, c Config) error {
	charts, err := i.upgrade(ctx, c)
	if err == nil {
		err = i.await(ctx, charts)
	}
	if err != nil {
		return fmt.Errorf("upgrading Istio: %w", err)
	}
	return nil
}

// StartUpgrade is like Upgrade but does not wait for the rollout.
func (i *Istio) StartUpgrade(ctx context.Context, c Config) error {
	if _, err := i.upgrade(ctx, c); err != nil {
		return fmt.Errorf("upgrading Istio: %w", err)
	}
	return nil
}

func (i *Istio) upgrade(ctx context.Context, c Config) (charts, error) {
	c.REST, c.Namespace = i.config.REST, i.config.Namespace
	c = c.complete()
	charts, err := loadCharts(c.ChartsDir)
	if err != nil {
		return charts, err
	}
	i.config = c
	releases := i.releases()
	c.OnProgress("upgrading the Istio base chart")
	if err := releases.Upgrade(ctx, releaseBase, charts.base, baseValues()); err != nil {
		return charts, err
	}
	c.OnProgress("upgrading istiod")
	return charts, releases.Upgrade(ctx, releaseIstiod, charts.istiod, c.values())
}

// await waits until the CRDs are established and istiod is rolled out.
func (i *Istio) await(ctx context.Context, charts charts) error {
	i.config.OnProgress("waiting for istiod")
	for _, crd := range charts.crds {
		if err := i.Client.AwaitCRDEstablished(ctx, crd); err != nil {
			return err
		}
	}
	_, err := i.Client.AwaitDeployment(ctx, i.config.Namespace, deployment)
	return err
}

// Uninstall removes the istiod and base Helm releases. The CRDs and the namespace remain.
func (i *Istio) Uninstall(ctx context.Context) error {
	releases := i.releases()
	if err := errors.Join(releases.Uninstall(ctx, releaseIstiod), releases.Uninstall(ctx, releaseBase)); err != nil {
		return fmt.Errorf("uninstalling Istio: %w", err)
	}
	return nil
}

// PodLabelSelector is the label selector for istiod's pods.
const PodLabelSelector = "app=istiod"

// Namespace returns the installation's namespace.
func (i *Istio) Namespace() string { return i.config.Namespace }

// XDSAddress returns the in-cluster plaintext xDS address of the istiod in namespace.
func XDSAddress(namespace string) string {
	return fmt.Sprintf("%s.%s.svc.cluster.local:%d", deployment, namespace, XDSPort)
}

// Pods returns istiod's current pods, sorted by name.
func (i *Istio) Pods(ctx context.Context) ([]corev1.Pod, error) {
	list, err := i.Client.Kube.CoreV1().Pods(i.config.Namespace).List(ctx, metav1.ListOptions{LabelSelector: PodLabelSelector})
	if err != nil {
		return nil, fmt.Errorf("listing istiod pods: %w", err)
	}
	return list.Items, nil
}

// MetricsEndpoint returns a pod's Prometheus endpoint.
func (i *Istio) MetricsEndpoint(pod string) incluster.Endpoint {
	return i.Client.PodEndpoint(i.config.Namespace, pod, MetricsPort, "metrics")
}
