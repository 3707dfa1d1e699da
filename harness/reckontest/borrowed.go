package reckontest

import (
	"context"
	"fmt"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/metadata"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/e2e-framework/support"
	e2ekind "sigs.k8s.io/e2e-framework/third_party/kind"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/embedded"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
)

// providerName returns the name that drills use for the provider of a test's cluster.
func providerName(p support.E2EClusterProvider) (string, error) {
	switch p.(type) {
	case *embeddedProvider:
		return cluster.ProviderEmbedded, nil
	case *e2ekind.Cluster:
		return cluster.ProviderKind, nil
	}
	return "", fmt.Errorf("Drill.Cluster is a %T, expected the result of reckontest.NewProvider or kind.NewProvider", p)
}

// borrowed is a test's cluster in the role of a cluster.Provider. Up returns it, and it is never removed.
type borrowed struct {
	cluster.Provider // the engine calls only Up
	cluster          cluster.Cluster
	version          string
}

func (b *borrowed) Up(context.Context, cluster.Options) (cluster.Cluster, error) {
	return b.cluster, nil
}

// borrow returns the running cluster of a provider that providerName accepts.
func borrow(p support.E2EClusterProvider) (*borrowed, error) {
	config, err := restConfigOf(p)
	if err != nil {
		return nil, err
	}
	if p, ok := p.(*embeddedProvider); ok {
		return &borrowed{cluster: borrowedEmbedded{p.cluster}, version: p.version}, nil
	}
	client, err := discovery.NewDiscoveryClientForConfig(config)
	if err != nil {
		return nil, err
	}
	server, err := client.ServerVersion()
	if err != nil {
		return nil, err
	}
	return &borrowed{cluster: borrowedKind{cluster.NewLifetime(), p.(*e2ekind.Cluster), server.GitVersion}, version: server.GitVersion}, nil
}

// check returns an error unless the cell stays in its namespace and tests what the cluster runs. A
// scenario must start any other controller itself, to record its log and metrics and to restart it, and
// a second controller in the cluster would reconcile the same objects.
func (b *borrowed) check(c plan.Cell) error {
	var why string
	switch {
	case len(c.Versions) > 1:
		why = "it starts its own controllers"
	case !c.SharesCluster:
		why = "it changes the whole cluster"
	case c.Versions[scenario.Kubernetes] != b.version:
		why = fmt.Sprintf("it needs Kubernetes %s, and the cluster runs %s", c.Versions[scenario.Kubernetes], b.version)
	case c.Nodes > 1 || c.Nodes == 1 && c.Provider == cluster.ProviderEmbedded:
		why = "the drill sets the number of nodes"
	default:
		return nil
	}
	return fmt.Errorf("%s cannot run in the test's cluster, because %s; leave Drill.Cluster unset to give it a cluster of its own", c.Name, why)
}

// deleteNamespaces deletes the namespaces of finished runs, even if ctx has ended.
func (b *borrowed) deleteNamespaces(ctx context.Context, names map[string]bool) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), changeTimeout)
	defer cancel()
	client, err := metadata.NewForConfig(b.cluster.RESTConfig())
	if err != nil {
		return err
	}
	return deleteAndWait(ctx, client.Resource(namespaces), func(o metav1.PartialObjectMetadata) bool { return names[o.Name] })
}

type borrowedEmbedded struct{ *embedded.Cluster }

func (borrowedEmbedded) Down(context.Context) error { return nil }

type borrowedKind struct {
	*cluster.Lifetime
	kind    *e2ekind.Cluster
	version string
}

func (b borrowedKind) Name() string   { return b.kind.GetKubectlContext() }
func (borrowedKind) Provider() string { return cluster.ProviderKind }
func (borrowedKind) Fidelity() string {
	return "real control plane, real pods (the test's own kind cluster)"
}
func (b borrowedKind) RESTConfig() *rest.Config {
	return rest.CopyConfig(b.kind.KubernetesRestConfig())
}
func (b borrowedKind) Kubeconfig() string       { return b.kind.GetKubeconfig() }
func (borrowedKind) Down(context.Context) error { return nil }

func (b borrowedKind) Metadata() cluster.Metadata {
	return cluster.Metadata{"provider": b.Provider(), "fidelity": b.Fidelity(), "cluster": b.Name(), "version/kube-apiserver": b.version}
}

func (b borrowedKind) LoadImages(ctx context.Context, archives ...string) error {
	for _, archive := range archives {
		if err := b.kind.LoadImageArchive(ctx, archive); err != nil {
			return err
		}
	}
	return nil
}
