package compare_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/compare"
	"reckon.dev/reckon/harness/judge/gate"
	"reckon.dev/reckon/harness/report"
)

func TestRecordedGatesFitOnAScreen(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		old, new, upgrade string
		// first is in the first three lines, and each of once is printed exactly once.
		first string
		once  []string
	}{
		"StatefulSets restart": {"testdata/twice/*-1", "testdata/twice/*-2", "kubernetes-upgrade/1.33.4-to-1.34.0-1",
			"3 StatefulSets: drill/db, drill/db-parallel, drill/db-partition",
			[]string{"3 StatefulSets restarted: drill/db, drill/db-parallel, drill/db-partition Why: Kubernetes v1.34 omits",
				"changed template What to do: upgrade to v1.34.2", "untouched", "10 unchanged"}},
		"nothing restarts": {"testdata/twice/*-1", "testdata/twice/*-2", "kubernetes-upgrade/1.33.4-to-1.34.3-1",
			"PASSED", []string{"the upgrade under running workloads (", "1 DaemonSet revised: drill/agent",
				"9 untouched"}},
		"Rollouts are redeployed": {baselines + "rollback-versions/rollback-window-argo-rollouts-v1.9.2-routing-*",
			baselines + "rollback-versions/rollback-window-argo-rollouts-v1.8.3-routing-*", "rollouts-noop/upgrade-noop-1.9-to-1.8-1",
			"disrupted 9 Rollouts", []string{"4 Rollouts redeployed", "leaves an empty podAntiAffinity", "Load per pod: 10x on old, but 20x on new"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			sides, err := compare.Runs("old", recorded(t, c.old), "new", recorded(t, c.new), compare.Options{})
			if err != nil {
				t.Fatal(err)
			}
			d := gate.Decide("controller", "old", "new", sides, []judge.Verdict{recorded(t, baselines+c.upgrade)[0].Verdict})
			var out strings.Builder
			if err := report.WriteGateText(&out, report.GateResult{Decision: d}, report.TextOptions{}); err != nil {
				t.Fatal(err)
			}
			lines := strings.Split(strings.TrimSpace(out.String()), "\n")
			if len(lines) > 60 || !strings.Contains(strings.Join(lines[:3], "\n"), c.first) {
				t.Errorf("want at most 60 lines, with %q in the first three; got %d:\n%s", c.first, len(lines), &out)
			}
			for _, want := range c.once {
				if n := strings.Count(strings.Join(strings.Fields(out.String()), " "), want); n != 1 {
					t.Errorf("%q is printed %d times in\n%s", want, n, &out)
				}
			}
		})
	}
}
