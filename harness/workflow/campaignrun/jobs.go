package campaignrun

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"reckon.dev/reckon/harness/util/plural"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/job"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
	"reckon.dev/reckon/harness/workflow/scheduler"
)

// openJobCluster connects to the cluster that will run the Job, and checks the trust file and the RBAC
// permissions. If pods.Namespace is empty, it is set to the only trusted namespace.
func (x *Executor) openJobCluster(ctx context.Context, pods *campaign.JobSpec) (*trust.Access, error) {
	access, err := x.hooks.OpenCluster(ctx, trust.AccessRequest{Context: pods.KubeContext, Namespace: pods.Namespace, Tier: trust.TierJobs})
	if err != nil {
		return nil, err
	}
	if pods.Namespace == "" && len(access.Namespaces) > 1 {
		return nil, exit.UsageError(fmt.Errorf("--%s is required because several namespaces are trusted: choose one of %s",
			cmp.Or(x.flags.JobNamespaceFlag, "namespace"), strings.Join(access.Namespaces, ", ")))
	}
	pods.Namespace = cmp.Or(pods.Namespace, access.Namespaces[0])
	lacks, err := access.MissingPermissions(ctx, job.RequiredPermissions(pods.Namespace))
	if err == nil && len(lacks) > 0 {
		err = access.PermissionError(lacks)
	}
	if err != nil {
		return nil, exit.WrapClusterAccessError(err)
	}
	return access, nil
}

// startInJob starts a new campaign whose cells run in a Job.
func (x *Executor) startInJob(ctx context.Context, m campaign.Manifest, cells []plan.Cell) error {
	access, err := x.beginInJob(ctx, m, cells)
	if err != nil {
		return err
	}
	defer x.campaign.Unlock()
	return x.runInJob(ctx, access, x.campaign.AllRuns())
}

// beginInJob saves a new campaign, if a Job can run its cells.
func (x *Executor) beginInJob(ctx context.Context, m campaign.Manifest, cells []plan.Cell) (*trust.Access, error) {
	m.Job = &x.flags.Job
	for _, c := range cells {
		if err := job.CheckRunnableInPod(c); err != nil {
			return nil, exit.UsageError(fmt.Errorf("--on: %w", err))
		}
	}
	if _, err := plan.SplitIntoShards(cells, m.Job.Shards); err != nil {
		return nil, exit.UsageError(fmt.Errorf("--shards: %w", err))
	}
	access, err := x.openJobCluster(ctx, m.Job)
	if err != nil {
		return nil, err
	}
	return access, x.begin(m, cells)
}

// resumeInJob collects the results of the campaign's Job, or creates a Job for the remaining runs.
func (x *Executor) resumeInJob(ctx context.Context, left []campaign.PendingRun) error {
	defer x.campaign.Unlock()
	access, err := x.openJobCluster(ctx, x.campaign.Job)
	if err != nil {
		return err
	}
	return x.runInJob(ctx, access, left)
}

// runsPerPod returns the number of concurrent runs in each pod. It ignores the drill's own setting,
// which is meant for a single machine.
func (x *Executor) runsPerPod() int {
	return cmp.Or(x.flags.Parallel, x.campaign.Overrides.Parallel, 1)
}

// runInJob runs the remaining runs in a Job and reports the campaign.
func (x *Executor) runInJob(ctx context.Context, access *trust.Access, left []campaign.PendingRun) error {
	results, codes, err := x.collectFromJob(ctx, access, left, 0)
	if err != nil {
		return err
	}
	old, err := x.addOldRuns(results)
	if err != nil {
		return err
	}
	if len(old) == 0 || len(codes) > 0 {
		return x.report(results, codes...)
	}
	x.announceOldRuns(old, 0)
	more, codes, err := x.collectFromJob(ctx, access, old, 0)
	if err != nil {
		return err
	}
	return x.report(append(results, more...), codes...)
}

// collectFromJob runs the runs in a Job, and returns their results and the exit codes for the Job
// itself. It stops after budget, unless that is 0.
func (x *Executor) collectFromJob(ctx context.Context, access *trust.Access, left []campaign.PendingRun,
	budget time.Duration) ([]scheduler.Result, []int, error) {
	j, err := job.ForCampaign(&x.campaign.Manifest, access)
	if err != nil {
		return nil, nil, exit.UsageError(err)
	}
	in, within := newCollector(x, left), ctx
	if budget > 0 {
		var cancel context.CancelFunc
		within, cancel = context.WithTimeout(ctx, budget)
		defer cancel()
	}
	for { // runs that do not fit in one Job, or follow one of its runs, go to the next, which has the same name
		ready, waiting := x.followed.takeReady(left)
		if len(ready) == 0 {
			return in.results(), nil, nil
		}
		order := job.WorkOrder{ReckonVersion: x.campaign.ReckonVersion, Parallel: x.runsPerPod()}
		order, rest, err := order.Fill(ready, j.Shards)
		if err != nil {
			return nil, nil, exit.UsageError(err)
		}
		rest = append(rest, waiting...)
		keep := x.flags.KeepAfterRun && len(rest) == 0
		found, err := j.Start(ctx, order, keep)
		if err != nil {
			return nil, nil, &exit.Error{Code: exit.CodeInvalid, Err: err}
		}
		if found {
			x.progress.Printf("%s already exists; reading its logs", j)
		} else {
			x.progress.Printf("started %s with %s", j, plural.Count(len(order.RunsByShard), "shard"))
		}
		followed := j.FollowLogs(within, in)
		x.progress.SetStatusLine("")
		codes := x.cleanUpJob(ctx, j, followed, keep)
		if errors.Is(followed, job.ErrUnusableImage) && len(codes) == 0 {
			return nil, nil, exit.UsageError(fmt.Errorf("--image %s: %w; build an image with `%s` and push it", j.Image, followed,
				job.ImageCommand(x.campaign.Test != nil)))
		}
		if found && len(rest) > 0 { // that Job had an order of its own
			rest = in.missing()
		}
		if len(rest) == 0 || followed != nil || j.WasDeleted || len(codes) > 0 {
			return in.results(), codes, nil
		}
		left = rest
	}
}

// cleanUpJob deletes the Job, unless keep is set or the connection to it was lost. followed is
// the error from following its logs. It returns the exit codes that apply.
func (x *Executor) cleanUpJob(ctx context.Context, j *job.Job, followed error, keep bool) (codes []int) {
	if ctx.Err() != nil {
		progress.PrintError(x.Stderr, "interrupted")
		codes = append(codes, exit.CodeAborted)
	}
	var err error
	switch {
	case errors.Is(followed, job.ErrConnectionLost):
		err = fmt.Errorf("%w; %s keeps running, and its logs are kept for a day. To delete it, run `%s`", followed, j, j.DeleteCommand())
	case keep:
		progress.PrintError(x.Stderr, fmt.Sprintf("%s was kept because of --keep. To delete it, run `%s`", j, j.DeleteCommand()))
	default:
		err = j.Remove(ctx)
	}
	if err != nil {
		progress.PrintError(x.Stderr, err.Error())
		codes = append(codes, exit.CodeCleanupFailed)
	}
	return codes
}
