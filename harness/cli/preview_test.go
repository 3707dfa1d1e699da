package cli

import (
	"strings"
	"testing"
	"time"

	"k8s.io/utils/clock"

	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/harness/workflow/resolve"
)

func TestPreviewPredictions(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		drill string
		quiet bool
		want  []string // empty: expect no output
	}{
		"the default drill": {"default", false, []string{"PREDICTED UNSAFE  ", "a rollback would send", "fetching etcd v"}},
		"many cells":        {"rollback-versions", false, []string{"fetching etcd v"}},
		"quiet":             {"default", true, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var out, printed strings.Builder
			a := &app{Environment: Environment{Out: &out, Err: &printed, Clock: clock.RealClock{}}, quiet: c.quiet}
			p, err := resolve.PlanDrill(t.Context(), c.drill, plan.Overrides{})
			if err != nil {
				t.Fatal(err)
			}
			a.announceBuild(&toolchain.Builder{CacheDir: t.TempDir()}, a.newStatus(), p.Cells, true)
			if out.String() != "" || len(c.want) == 0 && printed.String() != "" {
				t.Errorf("on standard output %q, beside it %q", out.String(), printed.String())
			}
			for _, want := range c.want {
				if !strings.Contains(printed.String(), want) {
					t.Errorf("no %q in\n%s", want, printed.String())
				}
			}
		})
	}
}

func TestTheEstimateFollowsTheSources(t *testing.T) {
	t.Parallel()
	compiled, released := toolchain.Forecast{CompileTime: 4 * time.Minute}, toolchain.Forecast{TriesRelease: true, CompileTime: 40 * time.Minute}
	for want, forecasts := range map[string]map[string]toolchain.Forecast{
		": a few minutes to download": {"kubernetes": {TriesRelease: true}},
		": up to about 2m to compile": {"kwok": compiled},
		": a few minutes to download, or up to about 20m to compile if the releases are unreachable": {"kubernetes": released},
		": up to about 2m to compile, or up to about 22m to compile if the releases are unreachable": {"kwok": compiled, "kubernetes": released},
	} {
		got := describeBuildWait([]toolchain.Request{{Component: "kwok"}, {Component: "kubernetes"}},
			func(r toolchain.Request) toolchain.Forecast { return forecasts[r.Component] }, 2)
		if !strings.HasSuffix(got, want) {
			t.Errorf("got %q, want the ending %q", got, want)
		}
	}
}
