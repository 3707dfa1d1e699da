package cli

import (
	"errors"
	"fmt"
	"runtime"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/util/quantity"
	"reckon.dev/reckon/harness/workflow/campaign"
	"reckon.dev/reckon/harness/workflow/job"
)

// jobFlags are the flags that run a campaign in the pods of a Job.
type jobFlags struct {
	campaign.JobSpec
	cpu string
	// namespaceFlag is the name of the flag that sets Namespace.
	namespaceFlag string
	isTest        bool
}

func (f *jobFlags) add(cmd *cobra.Command) {
	f.namespaceFlag = "namespace"
	noun, shorthand := "drill", "n"
	if f.isTest { // --namespace is the default namespace of the manifests
		f.namespaceFlag = "job-namespace"
		noun, shorthand = "test", ""
	}
	cmd.Flags().StringVar(&f.KubeContext, "on", "", "run the "+noun+" as a Kubernetes Job on the cluster of this kubeconfig context")
	cmd.Flags().StringVarP(&f.Namespace, f.namespaceFlag, shorthand, "", "with --on: the Job's namespace (default: the one trusted for jobs)")
	cmd.Flags().StringVar(&f.Image, "image", "", "with --on: reference of the image from reckon build --image")
	cmd.Flags().IntVar(&f.Shards, "shards", 0, "with --on: number of pods")
	cmd.Flags().StringVar(&f.cpu, "cpu", "1", "with --on: CPU request and limit per parallel run")
	cmd.Flags().StringVar(&f.Arch, "arch", "", "with --on: node architecture, or "+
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
		jobOnlyFlags := []string{f.namespaceFlag, "image", "shards", "cpu", "arch"}
		if i := slices.IndexFunc(jobOnlyFlags, given); i >= 0 {
			return fmt.Errorf("--%s requires --on CONTEXT", jobOnlyFlags[i])
		}
		return nil
	}
	local := []string{"context", "shard", "junit", "ginkgo", "source", "from"}
	cpu, err := quantity.Parse(f.cpu)
	f.MilliCPU = cpu.MilliValue()
	switch i := slices.IndexFunc(local, given); {
	case i >= 0:
		return fmt.Errorf("--on cannot be combined with --%s, which applies only to runs started on this machine", local[i])
	case f.KubeContext == "":
		return errors.New("--on: the context is missing")
	case f.Image == "":
		return fmt.Errorf("--image is missing: create an image with `%s` and push it", job.ImageCommand(f.isTest))
	case f.Shards < 1:
		return errors.New("--shards: expected the number of pods, at least 1")
	case err != nil || f.MilliCPU < 1:
		return fmt.Errorf("--cpu: invalid CPU quantity %q, expected a value such as 1 or 500m", f.cpu)
	}
	f.Arch, err = nodeArch(f.Arch)
	return err
}
