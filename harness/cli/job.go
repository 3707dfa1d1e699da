package cli

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"k8s.io/apimachinery/pkg/api/resource"

	"reckon.dev/reckon/harness/workflow/campaign"
)

// jobFlags are the flags that run a campaign in the pods of a Job.
type jobFlags struct {
	campaign.JobSpec
	cpu string
}

// jobOnlyFlags are the flags that require --on.
var jobOnlyFlags = []string{"namespace", "image", "shards", "cpu", "arch"}

func (f *jobFlags) add(cmd *cobra.Command) {
	cmd.Flags().StringVar(&f.KubeContext, "on", "", "run the cells in the pods of one Job, on the cluster of this context")
	cmd.Flags().StringVarP(&f.Namespace, "namespace", "n", "", "with --on: the Job's namespace (default: the one that is trusted for jobs)")
	cmd.Flags().StringVar(&f.Image, "image", "", "with --on: where nodes get the image that reckon build --image made")
	cmd.Flags().IntVar(&f.Shards, "shards", 0, "with --on: how many pods")
	cmd.Flags().StringVar(&f.cpu, "cpu", "1", "with --on: request and limit of a pod for each run at a time")
	cmd.Flags().StringVar(&f.Arch, "arch", "", "with --on: the image's architecture, which selects the nodes; "+
		anyArch+" for a multi-platform image (default: this machine's)")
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

func (f *jobFlags) check(given func(flag string) bool) error {
	if !given("on") {
		if i := slices.IndexFunc(jobOnlyFlags, given); i >= 0 {
			return fmt.Errorf("--%s is for --on CONTEXT, which is missing", jobOnlyFlags[i])
		}
		return nil
	}
	local := []string{"context", "shard", "junit", "ginkgo", "from"}
	cpu, err := resource.ParseQuantity(f.cpu)
	f.MilliCPU = cpu.MilliValue()
	switch i := slices.IndexFunc(local, given); {
	case i >= 0:
		return fmt.Errorf("--on and --%s: that is for cells which this machine runs", local[i])
	case f.KubeContext == "":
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
