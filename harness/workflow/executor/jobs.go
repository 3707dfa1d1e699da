package executor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/job"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/progress"
)

// openJobCluster connects to a cluster that is trusted for Jobs, sets the default namespace in
// pods, and checks the RBAC permissions.
func (w *Executor) admit(ctx context.Context, pods *campaign.Pods) (*trust.Access, error) {
	access, err := w.hooks.OpenCluster(ctx, trust.Wish{Context: pods.Context, Namespace: pods.Namespace, Tier: trust.Jobs})
	if err != nil {
		return nil, err
	}
	if pods.Namespace == "" && len(access.Namespaces) > 1 {
		return nil, exit.UsageError(fmt.Errorf("--namespace is missing: expected one of %s", strings.Join(access.Namespaces, ", ")))
	}
	pods.Namespace = cmp.Or(pods.Namespace, access.Namespaces[0])
	lacks, err := access.Missing(ctx, job.Rights(pods.Namespace))
	if err == nil && len(lacks) > 0 {
		err = access.Lacks(lacks)
	}
	if err != nil {
		return nil, exit.AccessError(err)
	}
	return access, nil
}

// startInJob starts a new campaign whose cells run in a Job.
func (w *Executor) beginInPods(ctx context.Context, m campaign.Manifest, cells []plan.Cell) error {
	m.Pods = &w.flags.Pods
	for _, c := range cells {
		if err := job.Fits(c); err != nil {
			return exit.UsageError(fmt.Errorf("--on: %w", err))
		}
	}
	if _, err := plan.Deal(cells, m.Pods.Shards); err != nil {
		return exit.UsageError(fmt.Errorf("--shards: %w", err))
	}
	access, err := w.admit(ctx, m.Pods)
	if err != nil {
		return err
	}
	if err := w.begin(m, cells); err != nil {
		return err
	}
	defer w.campaign.Release()
	return w.inPods(ctx, access, w.campaign.All())
}

// resumeInJob collects the results of the campaign's Job, or creates a Job for the remaining runs.
func (w *Executor) resumeInPods(ctx context.Context, left []campaign.Left) error {
	defer w.campaign.Release()
	access, err := w.admit(ctx, w.campaign.Pods)
	if err != nil {
		return err
	}
	return w.inPods(ctx, access, left)
}

// runsPerPod returns the number of concurrent runs in each pod. It ignores the drill's own setting,
// which is meant for a single machine.
func (w *Executor) inEachPod() int { return cmp.Or(w.flags.Parallel, w.campaign.Overrides.Parallel, 1) }

// runInJob runs the remaining runs in a Job and reports the campaign.
func (w *Executor) inPods(ctx context.Context, access *trust.Access, left []campaign.Left) error {
	j, err := job.Of(&w.campaign.Manifest, access)
	if err != nil {
		return exit.UsageError(err)
	}
	shards, err := job.Deal(left, j.Shards)
	if err != nil {
		return exit.UsageError(err)
	}
	found, err := j.Start(ctx, job.Order{Reckon: w.campaign.Reckon, Parallel: w.inEachPod(), Shards: shards}, w.flags.Keep)
	if err != nil {
		return &exit.Error{Code: exit.Invalid, Err: err}
	}
	if found {
		w.progress.Printf("%s is still there: reading its logs", j)
	} else {
		w.progress.Printf("%s: %d shards", j, len(shards))
	}
	in := newIntake(w, left)
	followed := j.Follow(ctx, in)
	w.progress.Pin("")
	codes := w.leave(ctx, j, followed)
	if errors.Is(followed, job.ErrImage) && len(codes) == 0 {
		return exit.UsageError(fmt.Errorf("--image %s: %w; `reckon build --for DRILL --image FILE` makes one to push", j.Image, followed))
	}
	results := in.results()
	err = w.report(w.whole(results), codes...)
	w.hint(results)
	return err
}

// cleanUpJob deletes the Job, unless --keep is set or the connection to it was lost. followed is
// the error from following its logs. It returns the exit codes that apply.
func (w *Executor) leave(ctx context.Context, j *job.Job, followed error) (codes []int) {
	if ctx.Err() != nil {
		progress.PrintError(w.Err, "interrupted")
		codes = append(codes, exit.Aborted)
	}
	var err error
	switch {
	case errors.Is(followed, job.ErrLost):
		err = fmt.Errorf("%w; %s goes on, and its logs stay for a day unless `%s` removes it", followed, j, j.Removal())
	case w.flags.Keep:
		progress.PrintError(w.Err, fmt.Sprintf("%s stays: `%s` removes it", j, j.Removal()))
	default:
		err = j.Remove(ctx)
	}
	if err != nil {
		progress.PrintError(w.Err, err.Error())
		codes = append(codes, exit.Cleanup)
	}
	return codes
}
