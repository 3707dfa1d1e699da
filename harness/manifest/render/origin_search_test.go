package render

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
)

func TestTracingAFieldRendersLogarithmicallyOften(t *testing.T) {
	t.Parallel()
	const settings, workloads, maxRenders = 1000, 5, 40
	values := "names: [a, b, c, d, e]\nsettings:\n"
	for i := range settings {
		values += fmt.Sprintf("  s%04d: 7\n", i)
	}
	for name, c := range map[string]struct {
		annotation string
		want       Origin
	}{
		"a field that depends on all values": {"$.Values.settings | toJson | sha256sum | quote", Origin{File: "values.yaml", Line: 2, Field: "settings"}},
		"one of many equal values":           {"$.Values.settings.s0999 | quote", Origin{File: "values.yaml", Line: 1002, Field: "settings.s0999"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			if err := os.Mkdir(filepath.Join(dir, "templates"), 0o700); err != nil {
				t.Fatal(err)
			}
			for file, text := range map[string]string{
				"Chart.yaml": "{apiVersion: v2, name: web, version: 1.0.0}", "values.yaml": values,
				"templates/web.yaml": `{{ range .Values.names }}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: web-{{ . }}
  annotations:
    traced: {{ ` + c.annotation + ` }}
spec:
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: web}]}}
{{ end }}`,
			} {
				if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			s, err := Read(t.Context(), []string{"."}, Options{BaseDir: dir})
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			if n := len(s.Objects.Workloads); n != workloads {
				t.Fatalf("got %d workloads", n)
			}
			for _, o := range s.Objects.Workloads {
				if got := s.FieldOrigin(o, "metadata.annotations.traced"); got != c.want {
					t.Errorf("%s: got %+v, want %+v", o, got, c.want)
				}
			}
			if calls := s.charts.load(".").usage.calls; calls > maxRenders {
				t.Errorf("the chart was rendered %d times, want at most %d", calls, maxRenders)
			}
		})
	}
}
