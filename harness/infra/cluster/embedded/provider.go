package embedded

import (
	"context"

	"reckon.dev/reckon/harness/infra/cluster"
)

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
