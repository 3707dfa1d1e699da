package reckontest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"

	"k8s.io/client-go/rest"
	"sigs.k8s.io/e2e-framework/klient"
	"sigs.k8s.io/e2e-framework/support"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/embedded"
	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/engine"
)

// NewProvider returns an e2e-framework provider for one embedded cluster: a real control plane of local
// processes, with simulated nodes and pods. Use it in place of kind.NewProvider.
//
// WithVersion selects the Kubernetes version, as a release or a source directory. WithPath has no
// effect, because no external tool is run. Images and configuration files are not supported.
func NewProvider() support.E2EClusterProvider { return &embeddedProvider{} }

type embeddedProvider struct {
	name, version string
	cluster       *embedded.Cluster
}

var errNotCreated = errors.New("the cluster is not running; create it first, for example with envfuncs.CreateCluster")

func (p *embeddedProvider) WithName(name string) support.E2EClusterProvider {
	p.name = name
	return p
}

func (p *embeddedProvider) WithVersion(version string) support.E2EClusterProvider {
	p.version = version
	return p
}

func (p *embeddedProvider) WithPath(string) support.E2EClusterProvider { return p }

func (p *embeddedProvider) WithOpts(opts ...support.ClusterOpts) support.E2EClusterProvider {
	for _, apply := range opts {
		apply(p)
	}
	return p
}

func (p *embeddedProvider) SetDefaults() support.E2EClusterProvider { return p }

func (p *embeddedProvider) Create(ctx context.Context, args ...string) (string, error) {
	if len(args) > 0 {
		return "", fmt.Errorf("the embedded cluster takes no arguments, got %q", args)
	}
	if p.cluster == nil {
		if err := p.start(ctx); err != nil {
			return "", fmt.Errorf("creating the embedded cluster: %w", err)
		}
	}
	return p.cluster.Kubeconfig(), nil
}

func (p *embeddedProvider) start(ctx context.Context) error {
	m, err := newMachine(os.Stderr)
	if err != nil {
		return err
	}
	p.version = cmp.Or(p.version, defaultVersion(scenario.Kubernetes))
	if err := newResolver(ctx).Replace(scenario.Kubernetes, &p.version); err != nil {
		return err
	}
	parts := engine.Artifacts{}
	for _, c := range []struct{ name, version string }{
		{scenario.Kubernetes, p.version}, {"etcd", defaultVersion("etcd")}, {"kwok", defaultVersion("kwok")},
	} {
		if parts[c.name], err = m.build(ctx, c.name, c.version, false); err != nil {
			return err
		}
	}
	template, err := providers.NewEmbedded(providers.Config{ClustersDir: m.clustersDir, Artifacts: parts})
	if err != nil {
		return err
	}
	if err := m.ensureWatchdog(cluster.ProviderEmbedded); err != nil {
		return err
	}
	template.Config.Name = p.name
	p.cluster, err = embedded.Up(ctx, template.Config)
	return err
}

func (p *embeddedProvider) CreateWithConfig(ctx context.Context, file string) (string, error) {
	if file != "" {
		return "", fmt.Errorf("the embedded cluster takes no configuration file, got %s; use envfuncs.CreateCluster", file)
	}
	return p.Create(ctx)
}

func (p *embeddedProvider) GetKubeconfig() string {
	path, _ := p.GenerateKubeconfig()
	return path
}

func (p *embeddedProvider) GenerateKubeconfig(...string) (string, error) {
	if p.cluster == nil {
		return "", errNotCreated
	}
	return p.cluster.Kubeconfig(), nil
}

func (p *embeddedProvider) GetKubectlContext() string {
	if p.cluster == nil {
		return p.name
	}
	return p.cluster.Name()
}

func (p *embeddedProvider) ExportLogs(_ context.Context, dest string) error {
	if p.cluster == nil {
		return errNotCreated
	}
	return os.CopyFS(dest, os.DirFS(p.cluster.LogDir()))
}

func (p *embeddedProvider) Destroy(ctx context.Context) error {
	if p.cluster == nil {
		return nil
	}
	err := p.cluster.Down(ctx)
	p.cluster = nil
	return err
}

// WaitForControlPlane returns immediately, because Create returns a ready cluster.
func (p *embeddedProvider) WaitForControlPlane(context.Context, klient.Client) error { return nil }

func (p *embeddedProvider) KubernetesRestConfig() *rest.Config {
	if p.cluster == nil {
		return nil
	}
	return p.cluster.RESTConfig()
}
