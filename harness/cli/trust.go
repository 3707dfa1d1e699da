package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/live/trust"
)

// contextFlags select an existing cluster and the trust file.
type contextFlags struct{ context, kubeconfig, trust string }

func (f *contextFlags) add(cmd *cobra.Command) {
	f.addContext(cmd)
	f.addFiles(cmd)
}

func (f *contextFlags) addContext(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.context, "context", "", "kubeconfig context of an existing cluster (never defaults to the current one)")
}

// addFiles registers the flags that name the kubeconfig and the trust file.
func (f *contextFlags) addFiles(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.kubeconfig, "kubeconfig", "", "kubeconfig file (default: the same as kubectl)")
	cmd.Flags().StringVar(&f.trust, "trust", trust.DefaultFile, "trust file that lists the clusters Reckon may use")
}

func (a *app) trustConfig(f contextFlags) trust.FilePaths {
	return trust.FilePaths{Kubeconfig: f.kubeconfig, TrustFilePath: f.trust, Getenv: a.Getenv}
}

// openTrusted connects to an existing cluster if the trust file permits the requested access. A
// signal interrupts it immediately, even during an interactive login.
func (a *app) openTrusted(ctx context.Context, f contextFlags, w trust.AccessRequest) (*trust.Access, error) {
	return exit.CallInterruptibly(ctx, func() (*trust.Access, error) {
		access, err := a.trustConfig(f).OpenTrustedCluster(ctx, a.Clock.Now(), w)
		return access, exit.WrapClusterAccessError(err)
	})
}

// defaultTrustDays is how long a cluster stays trusted without --expires.
const defaultTrustDays = 90

func newTrust(a *app) *cobra.Command {
	var f contextFlags
	var c trust.Cluster
	var tier string
	cmd := &cobra.Command{
		Use:   "trust --context CONTEXT -n NAMESPACE",
		Short: "Allow Reckon to use namespaces of an existing cluster",
		Long: `Record in a trust file which namespaces of a cluster Reckon may use, and until
when. Other commands refuse clusters that are not in this file. Run it again to
renew an entry or change its tier. It writes nothing to the cluster.

Tiers:
  watch     read only
  status    also abort, retry and promote Rollouts
  template  also change Rollout specs
  evict     read, and evict up to --max-evict-percent of a Rollout's pods in one
            drill; no other tier includes it, so combine them: template,evict
  jobs      only create the Jobs of "reckon run --on"

` + exitCodes{
			exit.CodeUsage:   "invalid arguments or input",
			exit.CodeRefused: "the cluster's identity cannot be verified",
		}.help(exit.CodePass),
		Example: examples("reckon trust --context stage -n shop",
			"reckon trust --context stage -n shop --tier template --expires 2027-03-31",
			"reckon trust --context stage -n shop --tier template,evict --max-evict-percent 25"),
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c.Tier = trust.Tier(tier)
			return a.trust(cmd.Context(), f, c)
		},
	}
	f.add(cmd)
	cmd.Flags().StringSliceVarP(&c.Namespaces, "namespace", "n", nil,
		"namespace that Reckon may use (repeatable, or comma-separated)")
	cmd.Flags().StringVar(&tier, "tier", string(trust.TierWatch),
		"access level: watch, status, template, evict or jobs, or status,evict or template,evict")
	cmd.Flags().IntVar(&c.MaxEvictPercent, "max-evict-percent", 0,
		"with the tier evict: maximum share of a Rollout's pods that one drill may evict, from 1 to 100")
	cmd.Flags().StringVar(&c.ExpiryDate, "expires", "",
		fmt.Sprintf("last valid day, such as 2027-03-31 (default: in %d days)", defaultTrustDays))
	complete(cmd, "tier", trust.TierNames())
	return cmd
}

func (a *app) trust(ctx context.Context, f contextFlags, c trust.Cluster) error {
	now := a.Clock.Now().UTC()
	c.Namespaces = slices.Compact(slices.Sorted(slices.Values(c.Namespaces)))
	if c.ExpiryDate == "" {
		c.ExpiryDate = now.AddDate(0, 0, defaultTrustDays).Format(time.DateOnly)
	}
	end, err := time.Parse(time.DateOnly, c.ExpiryDate)
	tier, tierErr := trust.ParseTier(string(c.Tier))
	switch {
	case err != nil:
		return exit.UsageError(fmt.Errorf("--expires: invalid date %q, expected YYYY-MM-DD, such as 2027-01-31", c.ExpiryDate))
	case end.AddDate(0, 0, 1).Before(now):
		return exit.UsageError(fmt.Errorf("--expires: %s is in the past", c.ExpiryDate))
	case tierErr != nil:
		return exit.UsageError(fmt.Errorf("--tier: %w", tierErr))
	case len(c.Namespaces) == 0 || slices.Contains(c.Namespaces, ""):
		return exit.UsageError(errors.New("--namespace is missing: name the namespaces that Reckon may use, such as -n shop"))
	}
	c.Tier = tier
	if err := tier.CheckMaxEvictPercent(c.MaxEvictPercent); err != nil {
		return exit.UsageError(fmt.Errorf("--max-evict-percent: %w", err))
	}
	config := a.trustConfig(f)
	seen, err := config.IdentifyCluster(ctx, f.context)
	if err != nil {
		return exit.WrapClusterAccessError(err)
	}
	c.Context, c.Server, c.CAFingerprint, c.KubeSystemUID = seen.Context, seen.Server, seen.CAFingerprint, seen.KubeSystemUID
	previous, err := trust.AddCluster(f.trust, c)
	if err != nil {
		return exit.UsageError(err)
	}
	for _, namespace := range c.Namespaces {
		if tier, known := previous[namespace]; known && tier != c.Tier {
			fmt.Fprintf(a.Out, "%s: the tier changes from %s to %s\n", namespace, tier, c.Tier)
		}
	}
	allowed := string(c.Tier)
	if c.MaxEvictPercent > 0 {
		allowed += fmt.Sprintf(" (at most %d %% of a Rollout's pods in one drill)", c.MaxEvictPercent)
	}
	fmt.Fprintf(a.Out, "%s now trusts %s (%s, kube-system %s) in %s, for the tier %s, until %s. Review the file before you commit it.\n",
		f.trust, c.Context, c.Server, c.KubeSystemUID, strings.Join(c.Namespaces, ", "), allowed, c.ExpiryDate)
	return nil
}
