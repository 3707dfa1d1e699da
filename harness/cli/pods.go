package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"

	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/job"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/harness/workflow/plan"
)

// podsFlags say in which pods a campaign runs.
type podsFlags struct {
	campaign.Pods
	cpu string
}

// ofPods are the flags that mean nothing without --on.
var ofPods = []string{"namespace", "image", "shards", "cpu", "arch"}

func (f *podsFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.Context, "on", "", "run the cells in the pods of one Job, on the cluster of this context")
	cmd.Flags().StringVarP(&f.Namespace, "namespace", "n", "", "with --on: the Job's namespace (default: the one that is trusted for jobs)")
	cmd.Flags().StringVar(&f.Image, "image", "", "with --on: where nodes get the image that reckon build --image made")
	cmd.Flags().IntVar(&f.Shards, "shards", 0, "with --on: how many pods")
	cmd.Flags().StringVar(&f.cpu, "cpu", "1", "with --on: request and limit of a pod for each run at a time")
	cmd.Flags().StringVar(&f.Arch, "arch", "", "with --on: the image's architecture, which selects the nodes; "+anyArch+" for a multi-platform image (default: this machine's)")
}

// anyArch is the value of --arch that selects nodes of every architecture.
const anyArch = "any"

// nodeArch returns the architecture of the nodes that --arch selects, or "" for all of them.
func nodeArch(flag string) (string, error) {
	known := []string{"amd64", "arm64", "ppc64le", "s390x", "riscv64"}
	switch {
	case flag == "":
		return runtime.GOARCH, nil // what `reckon build --image` produces
	case flag == anyArch:
		return "", nil
	case slices.Contains(known, flag):
		return flag, nil
	}
	return "", fmt.Errorf("--arch: unknown architecture %q, expected %s or %s", flag, strings.Join(known, ", "), anyArch)
}

func (f *podsFlags) check(given func(flag string) bool) error {
	if !given("on") {
		if i := slices.IndexFunc(ofPods, given); i >= 0 {
			return fmt.Errorf("--%s is for --on CONTEXT, which is missing", ofPods[i])
		}
		return nil
	}
	local := []string{"context", "shard", "junit", "ginkgo", "from"}
	cpu, err := resource.ParseQuantity(f.cpu)
	f.MilliCPU = cpu.MilliValue()
	switch i := slices.IndexFunc(local, given); {
	case i >= 0:
		return fmt.Errorf("--on and --%s: that is for cells which this machine runs", local[i])
	case f.Context == "":
		return errors.New("--on: the context is missing")
	case f.Image == "":
		return errors.New("--image is missing: `reckon build --for DRILL --image FILE` makes one to push")
	case f.Shards < 1:
		return errors.New("--shards: expected how many pods, at least 1")
	case err != nil || f.MilliCPU < 1:
		return fmt.Errorf("--cpu: %q is no share of processors, expected one such as 1 or 500m", f.cpu)
	}
	f.Arch, err = nodeArch(f.Arch)
	return err
}

// admit opens the way to a cluster that is trusted for Jobs, and settles the namespace.
func (a *app) admit(ctx context.Context, f yoursFlags, pods *campaign.Pods) (*trust.Access, error) {
	access, err := a.openTrusted(ctx, f, trust.Wish{Context: pods.Context, Namespace: pods.Namespace, Tier: trust.Jobs})
	if err != nil {
		return nil, err
	}
	if pods.Namespace == "" && len(access.Namespaces) > 1 {
		return nil, usage(fmt.Errorf("--namespace is missing: expected one of %s", strings.Join(access.Namespaces, ", ")))
	}
	pods.Namespace = cmp.Or(pods.Namespace, access.Namespaces[0])
	lacks, err := access.Missing(ctx, job.Rights(pods.Namespace))
	if err == nil && len(lacks) > 0 {
		err = access.Lacks(lacks)
	}
	if err != nil {
		return nil, barred(err)
	}
	return access, nil
}

// beginInPods begins a campaign of cells that pods run.
func (w *work) beginInPods(ctx context.Context, m campaign.Manifest, cells []plan.Cell) error {
	m.Pods = &w.flags.pods.Pods
	for _, c := range cells {
		if err := job.Fits(c); err != nil {
			return usage(fmt.Errorf("--on: %w", err))
		}
	}
	if _, err := plan.Deal(cells, m.Pods.Shards); err != nil {
		return usage(fmt.Errorf("--shards: %w", err))
	}
	access, err := w.admit(ctx, w.flags.yours, m.Pods)
	if err != nil {
		return err
	}
	if err := w.begin(m, cells); err != nil {
		return err
	}
	defer w.campaign.Release()
	return w.inPods(ctx, access, w.campaign.All())
}

// resumeInPods fetches what the campaign's Job has, or makes one for what is left.
func (w *work) resumeInPods(ctx context.Context, left []campaign.Left) error {
	defer w.campaign.Release()
	access, err := w.admit(ctx, w.flags.yours, w.campaign.Pods)
	if err != nil {
		return err
	}
	return w.inPods(ctx, access, left)
}

// inEachPod is how many runs a pod has at a time. What a drill says of that is about one machine.
func (w *work) inEachPod() int { return cmp.Or(w.flags.Parallel, w.campaign.Overrides.Parallel, 1) }

// inPods has a Job run what is left, and reports the campaign.
func (w *work) inPods(ctx context.Context, access *trust.Access, left []campaign.Left) error {
	j, err := job.Of(&w.campaign.Manifest, access)
	if err != nil {
		return usage(err)
	}
	shards, err := job.Deal(left, j.Shards)
	if err != nil {
		return usage(err)
	}
	found, err := j.Start(ctx, job.Order{Reckon: w.campaign.Reckon, Parallel: w.inEachPod(), Shards: shards}, w.flags.keep)
	if err != nil {
		return &exitError{ExitInvalid, err}
	}
	if found {
		w.progress.line("%s is still there: reading its logs", j)
	} else {
		w.progress.line("%s: %d shards", j, len(shards))
	}
	in := newIntake(w, left)
	followed := j.Follow(ctx, in)
	w.progress.pin("")
	codes := w.leave(ctx, j, followed)
	if errors.Is(followed, job.ErrImage) && len(codes) == 0 {
		return usage(fmt.Errorf("--image %s: %w; `reckon build --for DRILL --image FILE` makes one to push", j.Image, followed))
	}
	results := in.results()
	err = w.report(w.whole(results), codes...)
	w.hint(results)
	return err
}

// leave removes the Job where that can and is to be done, and returns the exit codes of how
// following it ended.
func (w *work) leave(ctx context.Context, j *job.Job, followed error) (codes []int) {
	if ctx.Err() != nil {
		complaint(w.Err, "interrupted")
		codes = append(codes, ExitAborted)
	}
	var err error
	switch {
	case errors.Is(followed, job.ErrLost):
		err = fmt.Errorf("%w; %s goes on, and its logs stay for a day unless `%s` removes it", followed, j, j.Removal())
	case w.flags.keep:
		complaint(w.Err, fmt.Sprintf("%s stays: `%s` removes it", j, j.Removal()))
	default:
		err = j.Remove(ctx)
	}
	if err != nil {
		complaint(w.Err, err.Error())
		codes = append(codes, ExitCleanup)
	}
	return codes
}
