package cli

import (
	"strings"
	"testing"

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
		"many cells":        {"rollback-versions", false, nil},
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
