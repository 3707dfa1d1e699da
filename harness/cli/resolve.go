package cli

import (
	"context"
	"fmt"

	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
)

// newResolver returns the resolver of one command's version queries, which prints each release. A shard
// never asks the sources, because a release that appears meanwhile would give the shards different plans.
func (a *app) newResolver(ctx context.Context, isShard bool) plan.Resolver {
	st := a.newStatus()
	var fromSources plan.Resolver = func(component, query string) (string, error) {
		if isShard {
			return "", fmt.Errorf("--shard cannot resolve %s %s, because all shards must use the same release; run `reckon plan DRILL -o env` "+
				"once, and set the variable %s that it prints for every shard", component, query, resolve.ResolvedEnvVar)
		}
		b, err := a.builder(st)
		if err != nil {
			return "", err
		}
		return resolve.NewResolver(ctx, b)(component, query)
	}
	return resolve.ResolveOnce(func(component, query string) (string, error) {
		known, err := resolve.ParseResolved(a.Getenv(resolve.ResolvedEnvVar))
		if err != nil {
			return "", err
		}
		return fromSources.Prefer(known)(component, query)
	}, func(r plan.Resolution) { st.Printf("%s", r) })
}
