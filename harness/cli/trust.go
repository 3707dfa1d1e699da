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
	cmd.Flags().StringVar(&f.context, "context", "",
		"kubeconfig context of an existing cluster; the current context is never used implicitly")
	cmd.Flags().StringVar(&f.kubeconfig, "kubeconfig", "", "file that has the context (default: as kubectl finds it)")
	cmd.Flags().StringVar(&f.trust, "trust", trust.DefaultFile, "file that says what may be touched")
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
		Short: "Write down which cluster of yours may be touched, where and how far",
		Long: `Record in a trust file which namespaces of a cluster Reckon may use, at which tier, and
until when. The cluster is identified by its address, its certificate authority and the
UID of its namespace kube-system. watch, run, plan and clean refuse any other cluster.

Run it again to change the tier or renew the entry. Only the namespaces that you name
change. This command reads the namespace kube-system and writes nothing to the cluster.

` + exitCodesHelp(exit.CodePass, exit.CodeUsage, exit.CodeRefused),
		Example: examples("reckon trust --context stage -n shop",
			"reckon trust --context stage -n shop --tier template --expires 2027-03-31"),
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			c.Tier = trust.Tier(tier)
			return a.trust(cmd.Context(), f, c)
		},
	}
	f.add(cmd)
	cmd.Flags().StringSliceVarP(&c.Namespaces, "namespace", "n", nil,
		"a namespace that may be touched; several with commas, or the flag again")
	cmd.Flags().StringVar(&tier, "tier", string(trust.TierWatch),
		"how far: watch writes nothing, status also aborts, retries and promotes, template also changes specs; jobs makes those of run --on, and nothing else")
	cmd.Flags().StringVar(&c.ExpiryDate, "expires", "",
		fmt.Sprintf("the last day, such as 2027-03-31 (default: in %d days)", defaultTrustDays))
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
	switch {
	case err != nil:
		return exit.UsageError(fmt.Errorf("--expires: %q is no day, expected one such as 2027-01-31", c.ExpiryDate))
	case end.AddDate(0, 0, 1).Before(now):
		return exit.UsageError(fmt.Errorf("--expires: %s is over", c.ExpiryDate))
	case !slices.Contains(trust.TierNames(), string(c.Tier)):
		return exit.UsageError(checkOneOf("tier", string(c.Tier), trust.TierNames()))
	case len(c.Namespaces) == 0 || slices.Contains(c.Namespaces, ""):
		return exit.UsageError(errors.New("--namespace is missing: name what may be touched, such as -n shop"))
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
	fmt.Fprintf(a.Out, "%s now trusts %s (%s, kube-system %s) in %s, for the tier %s, until %s: look at it before you commit it\n",
		f.trust, c.Context, c.Server, c.KubeSystemUID, strings.Join(c.Namespaces, ", "), c.Tier, c.ExpiryDate)
	return nil
}
