package render

import (
	"archive/tar"
	"bytes"
	"cmp"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest"
)

// describeOrigin formats an origin with the text of its line: "file: text (field)".
func describeOrigin(t testing.TB, dir string, o Origin) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(dir, o.File))
	if err != nil {
		t.Fatal(err)
	}
	split := strings.Split(string(text), "\n")
	if o.Line < 1 || o.Line > len(split) {
		t.Fatalf("%s has no line %d", o.File, o.Line)
	}
	out := fmt.Sprintf("%s: %s (%s)", o.File, strings.TrimSpace(split[o.Line-1]), o.Field)
	if o.SharedByReleases {
		out += " shared"
	}
	return out
}

// rollout finds a Rollout by its name.
func rollout(t testing.TB, f *manifest.Set, name string) manifest.Object {
	t.Helper()
	for _, ro := range f.Rollouts {
		if ro.GetName() == name {
			return ro
		}
	}
	t.Fatalf("no Rollout %s", name)
	return manifest.Object{}
}

// Fields are traced to the chart's values, to the service's own file, or to a template.
func TestFieldsOfAChartHaveTheirValues(t *testing.T) {
	t.Parallel()
	dir := write(t, shop())
	s, err := Read(t.Context(), []string{"base"}, Options{BaseDir: dir, ValuesFiles: []string{"services/*/values.yaml"}})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ service, field, want string }{
		{"s100", "spec.strategy.canary.steps", "base/values.yaml: steps: (canary.steps) shared"},
		{"s000", "spec.strategy.canary.steps", "services/s000/values.yaml: steps: [{setWeight: 100}] (canary.steps)"},
		{"s002", "spec.strategy.canary.steps", "services/s002/values.yaml: steps: [] (canary.steps)"},
		{"s001", "spec.strategy.canary.steps[1].setWeight",
			"services/s001/values.yaml: steps: [{setWeight: 10}, {setWeight: 50}, {setWeight: 100}] (canary.steps[1].setWeight)"},
		{"s100", "spec.strategy.canary.steps[2].setWeight", "base/values.yaml: - setWeight: 100 (canary.steps[2].setWeight) shared"},
		{"s100", "spec.replicas", "services/s100/values.yaml: replicas: 2 (replicas)"},
		{"s100", "spec.strategy.canary.minPodsPerReplicaSet",
			"base/values.yaml: minPodsPerReplicaSet: 2 (canary.minPodsPerReplicaSet) shared"},
		{"s001", "spec.strategy.canary.minPodsPerReplicaSet",
			"services/s001/values.yaml: minPodsPerReplicaSet: 1 (canary.minPodsPerReplicaSet)"},
		// The template omits the field if the value is 0.
		{"s000", "spec.strategy.canary.minPodsPerReplicaSet",
			"services/s000/values.yaml: minPodsPerReplicaSet: 0 (canary.minPodsPerReplicaSet)"},
		{"s100", "spec.rollbackWindow", "base/values.yaml: rollbackWindow: (rollbackWindow) shared"},
		{"s100", "spec.rollbackWindow.revisions", "base/values.yaml: revisions: 3 (rollbackWindow.revisions) shared"},
		{"s100", "spec.template.spec.containers[0].image", "services/s100/values.yaml: tag: v100 (image.tag)"},
		// A field that no value affects is traced to the template.
		{"s100", "spec.revisionHistoryLimit", "base/templates/rollout.yaml: revisionHistoryLimit: 5 (spec.revisionHistoryLimit) shared"},
		{"s100", "spec.strategy.canary.dynamicStableScale", "base/templates/rollout.yaml: canary: (spec.strategy.canary) shared"},
		{"s100", "spec.strategy.canary.canaryService",
			`base/templates/rollout.yaml: canaryService: {{ include "base.name" . }}-canary (spec.strategy.canary.canaryService) shared`},
	} {
		if got := describeOrigin(t, dir, s.FieldOrigin(rollout(t, s.Objects, c.service), c.field)); got != c.want {
			t.Errorf("%s of %s: %s, want %s", c.field, c.service, got, c.want)
		}
	}
}

func TestFieldsOfManifestsHaveTheirLines(t *testing.T) {
	t.Parallel()
	dir := write(t, map[string]string{"a/x.yaml": "# one\n---\n" + plain("cart") + "---\n" + plain("till")})
	s, err := Read(t.Context(), []string{"a"}, Options{BaseDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	for field, want := range map[string]string{
		"spec.strategy.canary.steps[1]":             "a/x.yaml: - setWeight: 100 (spec.strategy.canary.steps[1])",
		"spec.strategy.canary.minPodsPerReplicaSet": "a/x.yaml: canary: (spec.strategy.canary)",
	} {
		if got := describeOrigin(t, dir, s.FieldOrigin(rollout(t, s.Objects, "till"), field)); got != want {
			t.Errorf("%s: %s, want %s", field, got, want)
		}
	}
}

// A subchart's fields are traced to its own values or to those of its parent.
func TestChartsBelowOthersHaveTheirValues(t *testing.T) {
	t.Parallel()
	below := map[string]string{}
	for name, text := range base {
		below["web/charts/"+name] = text
	}
	const steps, replicas = "spec.strategy.canary.steps", "spec.replicas"
	for name, c := range map[string]struct {
		files  map[string]string
		values []string
		want   map[string]string
	}{
		"the values of the chart above": {
			mergeFiles(below, service("web", "x")), nil, map[string]string{
				replicas: "web/values.yaml: replicas: 7 (base.replicas)",
				steps:    "web/charts/base/values.yaml: steps: (canary.steps)",
			},
		},
		"a values file": {
			mergeFiles(below, service("web", "x"),
				map[string]string{"prod.yaml": "base:\n  canary:\n    steps:\n    - setWeight: 30\n    - setWeight: 60\n"}),
			[]string{"prod.yaml"}, map[string]string{
				steps:                   "prod.yaml: steps: (base.canary.steps)",
				steps + "[1].setWeight": "prod.yaml: - setWeight: 60 (base.canary.steps[1].setWeight)",
				steps + "[1].pause":     "prod.yaml: - setWeight: 60 (base.canary.steps[1])",
			},
		},
		"two charts that share one": {
			mergeFiles(base, service("web", "file://../base"), service("api", "file://../base")), nil, map[string]string{
				steps: "base/values.yaml: steps: (canary.steps) shared",
			},
		},
		"another name": {
			mergeFiles(below, service("web", "x"), map[string]string{
				"web/Chart.yaml":  "apiVersion: v2\nname: web\nversion: 1.0.0\ndependencies: [{name: base, version: 3.x.x, repository: x, alias: shop}]\n",
				"web/values.yaml": "shop:\n  replicas: 9\n",
			}), nil, map[string]string{
				replicas: "web/values.yaml: replicas: 9 (shop.replicas)",
				steps:    "web/charts/base/values.yaml: steps: (canary.steps)",
			},
		},
		"globals": {
			mergeFiles(below, service("web", "x"), map[string]string{
				"web/values.yaml": "global:\n  canary:\n    steps: [{setWeight: 3}, {setWeight: 4}]\n",
				"web/charts/base/templates/rollout.yaml": strings.Replace(base["base/templates/rollout.yaml"],
					".Values.canary.steps", ".Values.global.canary.steps", 1),
			}), nil, map[string]string{
				steps: "web/values.yaml: steps: [{setWeight: 3}, {setWeight: 4}] (global.canary.steps)",
			},
		},
		"imported values": {
			mergeFiles(below, map[string]string{
				"web/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\ndependencies:\n- {name: base, version: 3.x.x, repository: x, import-values: [{child: canary, parent: shared.canary}]}\n",
				"web/templates/rollout.yaml": strings.Replace(plain("web"),
					"steps:\n      - setWeight: 5\n      - setWeight: 100\n", "steps: {{ toJson .Values.shared.canary.steps }}\n", 1),
				"web/charts/base/templates/rollout.yaml": "",
			}), nil, map[string]string{
				steps: "web/charts/base/values.yaml: steps: (canary.steps)",
			},
		},
		"a library": {
			map[string]string{
				"lib/Chart.yaml": "apiVersion: v2\nname: lib\nversion: 1.0.0\ntype: library\n",
				"lib/templates/_rollout.tpl": "{{- define \"lib.rollout\" }}\n" +
					strings.Replace(plain("web"), "setWeight: 5", "setWeight: {{ .Values.first }}", 1) + "{{- end }}\n",
				"web/Chart.yaml":         "apiVersion: v2\nname: web\nversion: 1.0.0\ndependencies: [{name: lib, version: 1.x.x, repository: 'file://../lib'}]\n",
				"web/values.yaml":        "first: 12\n",
				"web/templates/all.yaml": "{{- include \"lib.rollout\" . }}\n",
			}, nil, map[string]string{
				steps + "[0].setWeight": "web/values.yaml: first: 12 (first)",
				steps + "[1].setWeight": "lib/templates/_rollout.tpl: - setWeight: 100 (spec.strategy.canary.steps[1].setWeight)",
				steps:                   "web/values.yaml: first: 12 (first)",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := write(t, c.files)
			s, err := Read(t.Context(), []string{"."}, Options{BaseDir: dir, ValuesFiles: c.values})
			if err != nil {
				t.Fatal(err)
			}
			for field, want := range c.want {
				if got := describeOrigin(t, dir, s.FieldOrigin(s.Objects.Rollouts[0], field)); got != want {
					t.Errorf("%s: %s, want %s", field, got, want)
				}
			}
			if len(s.Objects.Unrendered) > 0 {
				t.Errorf("problems %v", s.Objects.Unrendered)
			}
		})
	}
}

// packed returns the chart as an archive, as `helm package` writes it.
func packed(t *testing.T) string {
	t.Helper()
	var out bytes.Buffer
	zip := gzip.NewWriter(&out)
	tape := tar.NewWriter(zip)
	for name, text := range base {
		if err := tape.WriteHeader(&tar.Header{Name: name, Mode: 0o644, Size: int64(len(text))}); err != nil {
			t.Fatal(err)
		}
		if _, err := tape.Write([]byte(text)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(tape.Close(), zip.Close()); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

// Services that each vendor a copy of a chart are traced to its source, or else to their own values.
func TestCopiesOfAChartAreOne(t *testing.T) {
	t.Parallel()
	unpacked := map[string]string{}
	for name, text := range base {
		unpacked["till/charts/"+name] = text
	}
	services := mergeFiles(service("cart", "x"), service("till", "x"), service("web", "x"), unpacked,
		map[string]string{"cart/charts/base-3.0.13.tgz": packed(t), "web/charts/base-3.0.13.tgz": packed(t)})
	for name, c := range map[string]struct {
		files map[string]string
		want  Origin // the zero value stands for the service's own values
	}{
		"copies alone": {services, Origin{}},
		"beside their source": {mergeFiles(services, base),
			Origin{File: "base/values.yaml", Line: 13, Field: "canary.steps", SharedByReleases: true}},
		"beside a later state": {mergeFiles(services, base, map[string]string{"base/values.yaml": "\n" + base["base/values.yaml"]}),
			Origin{}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s, err := Read(t.Context(), []string{"."}, Options{BaseDir: write(t, c.files)})
			if err != nil {
				t.Fatal(err)
			}
			for _, service := range []string{"cart", "till", "web"} {
				ro, want := rollout(t, s.Objects, service), cmp.Or(c.want, Origin{File: service + "/values.yaml", Line: 1, Field: "base"})
				if got := s.FieldOrigin(ro, "spec.strategy.canary.steps"); got != want {
					t.Errorf("%s: %+v, want %+v", service, got, want)
				}
				patch, err := s.TryEdits([]Edit{{Object: ro, Field: "spec.strategy.canary.steps", Value: []any{map[string]any{"setWeight": int64(3)}}}})
				if err != nil || !strings.Contains(patch.Diff, want.File) {
					t.Errorf("%s: got %v and the diff %q", service, err, patch.Diff)
				}
			}
		})
	}
}

// plain returns a Rollout manifest without templating.
func plain(name string) string {
	return strings.ReplaceAll(`apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: NAME}
spec:
  selector: {matchLabels: {app: NAME}}
  strategy:
    canary:
      steps:
      - setWeight: 5
      - setWeight: 100
  template: {metadata: {labels: {app: NAME}}, spec: {containers: [{name: app, image: x}]}}
`, "NAME", name)
}

// BenchmarkOrigin traces three fields of each of 310 services.
func BenchmarkOrigin(b *testing.B) {
	dir := write(b, shop())
	for b.Loop() {
		s, err := Read(b.Context(), []string{"base"}, Options{BaseDir: dir, ValuesFiles: []string{"services/*/values.yaml"}})
		if err != nil {
			b.Fatal(err)
		}
		inherited := 0
		for _, ro := range s.Objects.Rollouts {
			for _, field := range []string{"spec.strategy.canary.steps", "spec.strategy.canary.minPodsPerReplicaSet", "spec.replicas"} {
				if s.FieldOrigin(ro, field).File == "base/values.yaml" {
					inherited++
				}
			}
		}
		if inherited != 2*(310-76) {
			b.Fatal(inherited)
		}
	}
}
