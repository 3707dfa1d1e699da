package kind

import (
	"context"

	"reckon.dev/reckon/harness/infra/cluster"
)

var (
	_ cluster.Provider = (*Provider)(nil)
	_ cluster.Preparer = (*Provider)(nil)
)

// Provider implements cluster.Provider for kind clusters.
type Provider struct {
	// Config is the template for new clusters. Up replaces its Options.
	Config Config
}

// Name returns "kind".
func (p *Provider) Name() string { return providerName }

// Prepare ensures that the engine has the node image. It returns ErrNoNodeImage if none is
// available.
func (p *Provider) Prepare(ctx context.Context) error {
	cfg, err := p.Config.complete()
	if err != nil {
		return err
	}
	e, err := findEngine(ctx)
	if err != nil {
		return err
	}
	_, err = cfg.NodeImage.resolve(ctx, e, cfg.OnProgress)
	return err
}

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
