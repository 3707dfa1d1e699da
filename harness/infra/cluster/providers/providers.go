// Package providers constructs a cluster provider by name and gives it the binaries or the node
// image that its clusters need.
package providers

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/embedded"
	"reckon.dev/reckon/harness/infra/cluster/kind"
	"reckon.dev/reckon/harness/infra/component"
	"reckon.dev/reckon/harness/infra/toolchain"
)

// Config holds the inputs for all providers. Each provider uses only the fields it needs.
type Config struct {
	// ClustersDir is the directory that holds all clusters.
	ClustersDir string
	// Artifacts maps component names to their builds.
	Artifacts map[string]toolchain.Artifact
	Builder   *toolchain.Builder
	// KubernetesVersion is the Kubernetes version. Empty means the pinned version.
	KubernetesVersion string
	// NodeImage is "auto" (or empty), "build", or an image reference.
	NodeImage string
	// OnProgress, if set, is called with a description of each step.
	OnProgress func(step string)
}

// New returns the named provider.
func New(name string, m Config) (cluster.Provider, error) {
	if _, err := cluster.Describe(name); err != nil {
		return nil, err
	}
	switch name {
	case cluster.ProviderEmbedded:
		p, err := NewEmbedded(m)
		if err != nil {
			return nil, err // returning a nil *embedded.Provider would give a non-nil interface
		}
		return p, nil
	case cluster.ProviderKind:
		return NewKind(m), nil
	}
	return nil, fmt.Errorf("provider %s cannot create clusters", name)
}

// All returns every provider, configured only to list and remove the clusters under root.
func All(root string) []cluster.Provider {
	return []cluster.Provider{
		&embedded.Provider{Config: embedded.Config{ClustersDir: root}},
		&kind.Provider{Config: kind.Config{ClustersDir: KindClustersDir(root)}},
	}
}

// RemoveCrashed removes every provider's crashed clusters under root, and returns their names. Unlike
// Provider.Clean, it leaves everything that may be in use, so any command can call it.
func RemoveCrashed(ctx context.Context, root string) ([]string, error) {
	some, embeddedErr := (&embedded.Provider{Config: embedded.Config{ClustersDir: root}}).RemoveCrashed(ctx)
	more, kindErr := (&kind.Provider{Config: kind.Config{ClustersDir: KindClustersDir(root)}}).RemoveCrashed(ctx)
	return append(some, more...), errors.Join(embeddedErr, kindErr)
}

// KindClustersDir returns the directory under root that holds kind clusters. Its name is not a valid
// cluster name, so it cannot collide with an embedded cluster.
func KindClustersDir(root string) string { return filepath.Join(root, ".kind") }

// NewEmbedded returns an embedded provider that runs the binaries in m.Artifacts.
func NewEmbedded(m Config) (*embedded.Provider, error) {
	cfg := embedded.Config{ClustersDir: m.ClustersDir, Versions: map[string]string{}, Digests: map[string]string{},
		OnProgress: m.OnProgress}
	manager := component.Kubernetes
	if _, own := m.Artifacts[component.ControllerManager]; own {
		manager = component.ControllerManager
	}
	for _, p := range []struct {
		component, program string
		path               *string
	}{
		{"etcd", "etcd", &cfg.Binaries.Etcd},
		{component.Kubernetes, "kube-apiserver", &cfg.Binaries.APIServer},
		{manager, "kube-controller-manager", &cfg.Binaries.ControllerManager},
		{component.Kubernetes, "kube-scheduler", &cfg.Binaries.Scheduler},
		{"kwok", "kwok", &cfg.Binaries.Kwok},
	} {
		artifact, ok := m.Artifacts[p.component]
		if !ok {
			return nil, fmt.Errorf("component %s was not built", p.component)
		}
		path, err := artifact.BinaryPath(p.program)
		if err != nil {
			return nil, err
		}
		*p.path = path
		cfg.Versions[p.program] = artifact.Version
		for _, b := range artifact.Binaries {
			if b.Name == p.program {
				cfg.Digests[p.program] = "sha256:" + b.SHA256
			}
		}
	}
	return &embedded.Provider{Config: cfg}, nil
}

// NewKind returns a kind provider that can build its node image with m.Builder.
func NewKind(m Config) *kind.Provider {
	req := toolchain.Request{Component: "kind-node", Version: m.KubernetesVersion}
	return &kind.Provider{Config: kind.Config{
		ClustersDir: KindClustersDir(m.ClustersDir), OnProgress: m.OnProgress,
		NodeImage: kind.NodeImage{
			Source: m.NodeImage, KubernetesVersion: m.KubernetesVersion,
			IsCached: func(context.Context) bool { return m.Builder.IsCached(req) },
			Build:    func(ctx context.Context) (kind.ImageArchive, error) { return nodeArchive(ctx, m.Builder, req) },
		},
	}}
}

// nodeArchive returns the kind node image as a file, building it unless it is cached.
func nodeArchive(ctx context.Context, b *toolchain.Builder, req toolchain.Request) (kind.ImageArchive, error) {
	artifact, err := b.Build(ctx, req)
	if err != nil {
		return kind.ImageArchive{}, err
	}
	if len(artifact.Images) != 1 {
		return kind.ImageArchive{}, errors.New("the build cache entry does not contain the node image")
	}
	img := artifact.Images[0]
	return kind.ImageArchive{Ref: img.Ref, ID: img.ID, Path: img.Path}, nil
}
