package istio

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/component"
)

// Istio 1.32 removed GOMAXPROCS from its charts, and Go's runtime takes 2 for a limit of
// up to one core: a spec must mean the same on both.
func TestGOMAXPROCSFollowsSpecWithAnyChart(t *testing.T) {
	t.Parallel()
	const (
		upTo131 = "env:\n- name: GOMAXPROCS\n  valueFrom: {resourceFieldRef: {resource: limits.cpu, divisor: \"1\"}}\n"
		from132 = "env:\n- name: REVISION\n"
	)
	for name, tt := range map[string]struct {
		template   string
		spec       component.IstiodSpec
		want, says string
	}{
		"1.31 sets it":                  {upTo131, component.IstiodSpec{Replicas: 1}, "", ""},
		"1.32, istiod's own":            {from132, component.IstiodSpec{Replicas: 1}, "1", ""},
		"1.32, two":                     {from132, component.IstiodSpec{Replicas: 1, CPUs: 2}, "2", ""},
		"1.32, a limit is rounded up":   {from132, component.IstiodSpec{Replicas: 1, CPULimitMillicores: 1500}, "2", ""},
		"1.32, left to Go's runtime":    {from132, component.IstiodSpec{Replicas: 1, DefaultGOMAXPROCS: true}, "", ""},
		"1.31 cannot leave it to Go's":  {upTo131, component.IstiodSpec{Replicas: 1, DefaultGOMAXPROCS: true}, "", "always sets GOMAXPROCS"},
		"a bad spec is refused as ever": {from132, component.IstiodSpec{}, "", "replica count 0"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			assets := t.TempDir()
			dir := filepath.Join(assets, "manifests", "charts", "istio-control", "istio-discovery", "templates")
			if err := os.MkdirAll(dir, 0o755); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(dir, "deployment.yaml"), []byte(tt.template), 0o644); err != nil {
				t.Fatal(err)
			}
			h := newDeploymentFixture(t)
			h.cfg.PrepareVersion = func(_ context.Context, _ string, c *Config) error { c.ChartsDir = assets; return nil }
			c, err := h.setDesired(t.Context(), tt.spec, nil)
			if tt.says != "" {
				if err == nil || !strings.Contains(err.Error(), tt.says) {
					t.Errorf("error %v, want %q", err, tt.says)
				}
				return
			}
			if err != nil || c.Env["GOMAXPROCS"] != tt.want {
				t.Errorf("GOMAXPROCS %q, %v; want %q", c.Env["GOMAXPROCS"], err, tt.want)
			}
		})
	}
}
