package cli

import (
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"reckon.dev/reckon/harness/workflow/plan"
)

const realImagesFlag = "real-images"

// addRealImageFlags registers the flags for running the user's own images.
func addRealImageFlags(cmd *cobra.Command, o *plan.RealImageOverrides) {
	cmd.Flags().BoolVar(&o.RealImages, realImagesFlag, false,
		"run your own images on an isolated kind cluster, with real requests; this runs the repository's code")
	cmd.Flags().StringArrayVar(&o.ImageMappings, "map-image", nil,
		"with --real-images: run another image in place of one in the manifests, as NAME=IMAGE (repeatable)")
	cmd.Flags().StringArrayVar(&o.StandInPaths, "with", nil,
		"with --real-images: manifests of stand-ins and test Secrets to create first (repeatable)")
	addPreRunCheck(cmd, func(cmd *cobra.Command) error {
		remote := []string{"on", "context"}
		if i := slices.IndexFunc(remote, cmd.Flags().Changed); o.RealImages && i >= 0 {
			return fmt.Errorf("%s cannot be combined with --%s: your images run only on this machine", plan.RealImagesFlag, remote[i])
		}
		needing := []string{"map-image", "with"}
		if i := slices.IndexFunc(needing, cmd.Flags().Changed); !o.RealImages && i >= 0 {
			return fmt.Errorf("--%s requires %s", needing[i], plan.RealImagesFlag)
		}
		return nil
	})
}
