package cli

import (
	"fmt"
	"strconv"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/workflow/campaignrun"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/harness/workflow/job"
)

// newWorker returns the hidden command that each pod of the Job from `reckon run --on` executes. It
// exits with 0 whatever the verdicts are, because a failed run is a valid result and Kubernetes
// should not retry the pod.
func newWorker(a *app) *cobra.Command {
	return &cobra.Command{
		Use: job.WorkerCommand + " ORDER...", Hidden: true, Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			o, err := job.ParseWorkOrder(args)
			if err != nil {
				return exit.UsageError(err)
			}
			if o.ReckonVersion != ownVersion() {
				return exit.UsageError(fmt.Errorf("the image has reckon %s, but the Job was started by %s",
					ownVersion(), o.ReckonVersion))
			}
			index, err := strconv.Atoi(a.Getenv(job.CompletionIndexEnvVar))
			if err != nil || index < 0 || index >= len(o.RunsByShard) {
				return exit.UsageError(fmt.Errorf("%s: expected 0 to %d", job.CompletionIndexEnvVar, len(o.RunsByShard)-1))
			}
			a.quiet = true // a container runtime may interleave standard error with a long frame
			return campaignrun.RunShard(cmd.Context(), a.Out, o.RunsByShard[index], o.Parallel, a.podEngine)
		},
	}
}

// podEngine returns an engine that records which pod and node it runs on.
func (a *app) podEngine(results string) (*engine.Engine, error) {
	e, err := a.engine(results, false, a.newStatus())
	if err != nil {
		return nil, err
	}
	e.HostPodName = fmt.Sprintf("pod %s on node %s", a.Getenv(job.PodNameEnvVar), a.Getenv(job.NodeNameEnvVar))
	return e, nil
}
