package cli

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

func TestResumeRefusesEveryUnlistedFlag(t *testing.T) {
	t.Parallel()
	for _, newCommand := range []func(*app) *cobra.Command{newRun, newTest, newGate, newChaos} {
		cmd := newCommand(&app{})
		cmd.Flags().Bool("new", false, "")
		if err := cmd.ParseFlags([]string{"--resume", "--new", "--parallel=2", "--results", t.TempDir()}); err != nil {
			t.Fatal(err)
		}
		if err := cmd.RunE(cmd, nil); err == nil ||
			!strings.Contains(err.Error(), "--resume cannot be combined with --new: ") {
			t.Errorf("%s: got %v", cmd.Name(), err)
		}
	}
}
