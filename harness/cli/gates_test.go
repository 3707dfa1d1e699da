package cli_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/exit"
)

// TestGatePages checks that the pages in results/gates match their recordings. `make track-record`
// regenerates them.
func TestGatePages(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	for change, want := range map[string]int{"v1.9.2 v1.10.1": exit.CodePass, "v1.9.2 v1.8.3": exit.CodeFail} {
		t.Run(change, func(t *testing.T) {
			t.Parallel()
			args := append([]string{"gate", "argo-rollouts"}, strings.Fields(change)...)
			code, page, stderr := inProcess(t, append(args, "--recorded", defaultBaselines, "-o", "markdown")...)
			if code != want {
				t.Fatalf("code %d, want %d: %s", code, want, stderr)
			}
			golden.Check(t, "../../../results/gates/argo-rollouts-"+strings.ReplaceAll(change, " ", "-")+".md", []byte(page))
		})
	}
}
