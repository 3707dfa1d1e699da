//go:build linux

package cli_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/scenarios/istiod/usermesh/usermeshtest"
)

// The real istiod accepts Istio's own samples, and sends valid configuration for them.
func TestIstioSamplesRun(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t)
	t.Parallel()
	for name := range usermeshtest.Samples {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := newSandbox(t)
			cmd := p.run("istio-config", "--set", "fleet="+usermeshtest.Sample(t, name), "--fail-on", "unsafe")
			cmd.expectExit(0)
			wantVerdict(t, p.runDirs()[0], judge.Pass)
			if out := cmd.stdout.String(); strings.Contains(out, "not loaded") {
				t.Errorf("some resources were not loaded:\n%s", out)
			}
		})
	}
}
