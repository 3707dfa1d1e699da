// Package e2eframework adapts embedded clusters to sigs.k8s.io/e2e-framework. It is a separate
// package so that other users of embedded clusters do not link the framework or package testing.
package e2eframework

import (
	"context"
	"errors"
	"fmt"
	"os"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/e2e-framework/klient"
	"sigs.k8s.io/e2e-framework/support"

	"reckon.dev/reckon/harness/infra/cluster/embedded"
)

var _ support.E2EClusterProvider = (*Provider)(nil)

// Provider lets suites of sigs.k8s.io/e2e-framework run on an embedded
// cluster: envfuncs.CreateClusterWithOpts(e2eframework.New(config), name).
type Provider struct {
	cfg     embedded.Config
	cluster *embedded.Cluster
}

// New returns a Provider. Set the five binaries in cfg or with WithPath; WithVersion has no effect.
func New(cfg embedded.Config) *Provider { return &Provider{cfg: cfg} }

// WithName names the cluster.
func (p *Provider) WithName(name string) support.E2EClusterProvider {
	p.cfg.Name = name
	return p
}

// WithVersion has no effect, because the configured binaries determine the version.
func (p *Provider) WithVersion(string) support.E2EClusterProvider { return p }

// WithPath sets the directory that holds the five component binaries.
func (p *Provider) WithPath(path string) support.E2EClusterProvider {
	p.cfg.Binaries = embedded.BinariesIn(path)
	return p
}

// WithOpts applies options of the framework.
func (p *Provider) WithOpts(opts ...support.ClusterOpts) support.E2EClusterProvider {
	for _, opt := range opts {
		opt(p)
	}
	return p
}

// SetDefaults has no effect, because Create applies the defaults.
func (p *Provider) SetDefaults() support.E2EClusterProvider { return p }

// Create creates the cluster and returns the kubeconfig's path.
func (p *Provider) Create(ctx context.Context, args ...string) (string, error) {
	if len(args) > 0 {
		return "", fmt.Errorf("embedded cluster: unsupported arguments %q", args)
	}
	if p.cluster != nil {
		return p.cluster.Kubeconfig(), nil
	}
	c, err := embedded.Up(ctx, p.cfg)
	if err != nil {
		return "", err
	}
	p.cluster = c
	return c.Kubeconfig(), nil
}

// CreateWithConfig returns an error, because embedded clusters have no configuration file.
func (p *Provider) CreateWithConfig(context.Context, string) (string, error) {
	return "", errors.New("embedded cluster: configuration files are not supported; use Create")
}

// GetKubeconfig returns the kubeconfig's path, or "" before Create.
func (p *Provider) GetKubeconfig() string {
	if p.cluster == nil {
		return ""
	}
	return p.cluster.Kubeconfig()
}

// GenerateKubeconfig returns the path of the existing administrator kubeconfig.
func (p *Provider) GenerateKubeconfig(...string) (string, error) {
	if p.cluster == nil {
		return "", errors.New("embedded cluster: call Create first")
	}
	return p.cluster.Kubeconfig(), nil
}

// GetKubectlContext returns the name of the kubeconfig's context.
func (p *Provider) GetKubectlContext() string {
	if p.cluster == nil {
		return p.cfg.Name
	}
	return p.cluster.Name()
}

// ExportLogs copies the logs of all components.
func (p *Provider) ExportLogs(_ context.Context, dest string) error {
	if p.cluster == nil {
		return errors.New("embedded cluster: call Create first")
	}
	return os.CopyFS(dest, os.DirFS(p.cluster.LogDir()))
}

// Destroy removes the cluster.
func (p *Provider) Destroy(ctx context.Context) error {
	if p.cluster == nil {
		return nil
	}
	err := p.cluster.Down(ctx)
	p.cluster = nil
	return err
}

// WaitForControlPlane returns immediately, because Create returns a ready cluster.
func (p *Provider) WaitForControlPlane(context.Context, klient.Client) error { return nil }

// KubernetesRestConfig returns the administrator's client configuration, or nil before Create.
func (p *Provider) KubernetesRestConfig() *rest.Config {
	if p.cluster == nil {
		return nil
	}
	return p.cluster.RESTConfig()
}
