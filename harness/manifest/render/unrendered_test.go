package render

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// deployments describes the Rollouts of a result as "namespace/name replicas (label)".
func deployments(s *Result) []string {
	var out []string
	for _, ro := range s.Objects.Rollouts {
		out = append(out, fmt.Sprintf("%s/%s %v (%s)", ro.GetNamespace(), ro.GetName(), tree.MapAt(ro.Object, "spec")["replicas"], ro.DeployedAs))
	}
	slices.Sort(out)
	return out
}

// gaps describes the unrendered sources of a result as "location: cause".
func gaps(s *Result) []string {
	var out []string
	for _, u := range s.Objects.Unrendered {
		out = append(out, u.Location+": "+u.Cause)
	}
	slices.Sort(out)
	return out
}

func readFiles(t *testing.T, files map[string]string) *Result {
	t.Helper()
	s, err := Read(t.Context(), []string{"."}, Options{BaseDir: write(t, files)})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

type coverageCase struct {
	files      map[string]string
	want, gaps []string
}

func runCoverageCases(t *testing.T, cases map[string]coverageCase) {
	t.Helper()
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := readFiles(t, mergeFiles(base, c.files))
			if got := deployments(s); !slices.Equal(got, c.want) {
				t.Errorf("Rollouts %q, want %q", got, c.want)
			}
			if got := gaps(s); !slices.Equal(got, c.gaps) {
				t.Errorf("unrendered %q, want %q\n%v", got, c.gaps, s.Objects.Unrendered)
			}
		})
	}
}

func TestChartsThatNothingDeploys(t *testing.T) {
	t.Parallel()
	const defaults = "default/base 2 (base)"
	withCache := base["base/Chart.yaml"] + "dependencies:\n- {name: redis, alias: cache, version: 1.0.0, condition: cache.enabled, " +
		"repository: 'https://charts.example.com'}\n"
	runCoverageCases(t, map[string]coverageCase{
		"production replaces the defaults": {
			files: map[string]string{"base/values-prod.yaml": "replicas: 9", "base/values.qa.yml": "replicas: 3", "base/values-ci.yaml": "{}"},
			want:  []string{"default/base 3 (base with values.qa.yml)", "default/base 9 (base with values-prod.yaml)"},
		},
		"the defaults may be production": {
			files: map[string]string{"base/dev-values.yaml": "replicas: 1", "base/pipeline-values.yaml": "replicas: 5"},
			want:  []string{"default/base 1 (base with dev-values.yaml)", defaults},
		},
		"a shared file below the environments": {
			files: map[string]string{"base/values/common.yaml": "name: shop", "base/envs/prod/values.yaml": "replicas: 4"},
			want:  []string{"default/shop 4 (base with envs/prod/values.yaml)"},
		},
		"an environment that is called base": {
			files: map[string]string{"base/values-base.yaml": "env: base\nreplicas: 7", "base/values-prod.yaml": "env: prod"},
			want:  []string{"default/base 2 (base with values-prod.yaml)", "default/base 7 (base with values-base.yaml)"},
		},
		"defaults that need an environment": {
			files: map[string]string{"base/templates/x.yaml": `# {{ required "set team" .Values.team }}`, "base/values-dev.yaml": "team: a"},
			want:  []string{"default/base 2 (base with values-dev.yaml)"},
			gaps:  []string{"base/templates/x.yaml:1: " + causeIncompleteDefaults.text},
		},
		"a chart name that is not a valid release name": {
			files: map[string]string{"base/Chart.yaml": chartNamed("Web_2")}, want: []string{"default/Web_2 2 (base)"},
		},
		"an invalid chart without workloads": {
			files: map[string]string{"starter/Chart.yaml": "name: {{ name }}\n"},
			want:  []string{defaults}, gaps: []string{"starter/Chart.yaml: " + causeUnrelatedInvalidChart.text},
		},
		"a broken values file": {
			files: map[string]string{"base/values-prod.yaml": "a: ["},
			want:  []string{defaults}, gaps: []string{"base/values-prod.yaml: " + causeInvalidValues.text},
		},
		"only a chart that needs a value": {
			files: map[string]string{"base/templates/x.yaml": `{{ required "set team" .Values.team }}`},
			gaps:  []string{"base/templates/x.yaml:1: " + causeRolloutNeedsValues.text},
		},
		"defaults that leave a block unset": {
			files: map[string]string{"base/templates/x.yaml": `{{ .Values.global.team.name }}`},
			gaps:  []string{"base/templates/x.yaml:1: " + causeRolloutNeedsValues.text},
		},
		"a syntax error, which no value avoids": {
			files: map[string]string{"base/templates/x.yaml": `{{ nosuch 1 }}`},
			gaps:  []string{"base/templates/x.yaml:1: " + causeRolloutFailed.text},
		},
		"production lacks a value": {
			files: map[string]string{"base/templates/x.yaml": `{{ required "set team" .Values.team }}`, "base/values-prod.yaml": "{}"},
			gaps:  []string{"base/templates/x.yaml:1: " + causeRolloutFailed.text},
		},
		"a deprecated chart": {
			files: map[string]string{"base/Chart.yaml": base["base/Chart.yaml"] + "deprecated: true\n", "base/templates/x.yaml": `{{ nosuch 1 }}`},
			gaps:  []string{"base/templates/x.yaml:1: " + causeDeprecatedChart.text},
		},
		"a dependency that only production enables": {
			files: map[string]string{"base/Chart.yaml": withCache, "base/values-prod.yaml": "cache: {enabled: true}",
				"base/values-dev.yaml": "cache: {enabled: false}"},
			want: []string{"default/base 2 (base with values-dev.yaml)", "default/base 2 (base with values-prod.yaml)"},
			gaps: []string{"base/Chart.yaml:5: " + causeRemoteDependency.text},
		},
		"a missing library": {
			files: map[string]string{"base/Chart.yaml": withCache, "base/templates/x.yaml": `{{ include "redis.name" . }}`},
			gaps:  []string{"base/Chart.yaml:5: " + causeRemoteDependency.text},
		},
		"files without workloads": {
			files: map[string]string{
				"kind.yaml": "kind: Cluster\napiVersion: kind.x-k8s.io/v1alpha4\n", "tsconfig.json": "{ // comment\n", "ci.yaml": "a: b: c\n",
				"node_modules/x/r.yaml": plain("x"), "Chart.dev.yaml": chartNamed("dev"),
				"venv/pyvenv.cfg": "home = /usr/bin", "venv/lib/r.yaml": plain("y"),
				"ytt.yaml":      "apiVersion: v1\nkind: Namespace\nmetadata:\n  name: #@ ns\n",
				"board.jsonnet": "{title: 'Latency'}", "results/runs/1/plan.json": "{}", "results/runs/1/seen.yaml": plain("seen"),
			},
			want: []string{defaults},
		},
		"a broken workload and a template": {
			files: map[string]string{"a.yaml": "kind: StatefulSet\nspec: [\n", "b.yaml": "kind: Rollout\n{% if x %}\nspec: {}\n"},
			want:  []string{defaults},
			gaps:  []string{"a.yaml:2: the manifest is not valid", "b.yaml:2: the file is a template outside a Helm chart"},
		},
		"a helmfile": {
			files: map[string]string{"deploy/helmfile.yaml.gotmpl": "bases: [apps.yaml]\n",
				"deploy/apps.yaml": "releases:\n{{ range .Values.apps }}\n- chart: ../{{ . }}\n{{ end }}\n", "base/values-prod.yaml": "{}"},
			gaps: []string{"deploy/helmfile.yaml.gotmpl: " + causeHelmfile.text},
		},
		"Jsonnet and cdk8s": {
			files: map[string]string{"a.jsonnet": "import 'web.libsonnet'", "b.jsonnet": "{}", "web.libsonnet": "{kind: 'Rollout'}",
				"app/cdk8s.yaml": "language: go\n"},
			want: []string{defaults}, gaps: []string{"a.jsonnet: " + causeJsonnet.text, "app/cdk8s.yaml: " + causeCDK8s.text},
		},
	})
}

func TestDisabledRolloutNamesItsSwitch(t *testing.T) {
	t.Parallel()
	const rollout = "\napiVersion: argoproj.io/v1alpha1\nkind: Rollout\n"
	const depends = "chart web: the template creates a Rollout depending on "
	for name, c := range map[string]struct{ template, helpers, want string }{
		"if":   {template: "{{ if (.Values).canary }}" + rollout + "{{ end }}", want: "x.yaml:3: " + depends + "canary (if (.Values).canary)"},
		"else": {template: "{{ if .Values.plain }}{{ else }}" + rollout + "{{ end }}", want: "x.yaml:3: " + depends + "plain (unless .Values.plain)"},
		"a variable": {template: `{{ $k := default "" .Values.type }}{{ if eq $k "r" }}` + rollout + "{{ end }}",
			want: "x.yaml:3: " + depends + `type (if eq $k "r")`},
		"a named template": {template: `{{ if .Values.on }}{{ include "r" . }}{{ end }}`, helpers: `{{ define "r" }}` + rollout + "{{ end }}",
			want: "_h.tpl:3: " + depends + "on (if .Values.on)"},
		"a computed kind": {template: "apiVersion: v1\nkind: {{ include \"k\" . }}\nmetadata: {name: a}\n",
			helpers: `{{ define "k" }}{{ if .Values.on }}Rollout{{ else }}Pod{{ end }}{{ end }}`,
			want:    "x.yaml:2: " + depends + `on (kind: {{ include "k" . }})`},
		"an unused named template": {helpers: `{{ define "r" }}` + rollout + "{{ end }}"},
		"a reference":              {template: "{{ if .Values.on }}\nref:\n  kind: Rollout\n{{ end }}"},
	} {
		s := readFiles(t, map[string]string{"Chart.yaml": chartNamed("web"), "values.yaml": "plain: true\n", "till.yaml": plain("till"),
			"templates/x.yaml": c.template, "templates/_h.tpl": c.helpers})
		var want []string
		if c.want != "" {
			want = []string{"templates/" + c.want}
		}
		if got := unrendered(s, manifest.RiskNone); !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestIgnoredLinksAreSkipped(t *testing.T) {
	t.Parallel()
	dir := write(t, map[string]string{".git/config": "", ".gitignore": "/bazel-*\n!bazel-kept\n", "till.yaml": plain("till")})
	for _, link := range []string{"bazel-out", "bazel-kept"} {
		if err := os.Symlink(t.TempDir(), filepath.Join(dir, link)); err != nil {
			t.Fatal(err)
		}
	}
	s, err := Read(t.Context(), []string{"."}, Options{BaseDir: dir})
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	if got := gaps(s); !slices.Equal(got, []string{"bazel-kept: the file cannot be read"}) {
		t.Errorf("unrendered %q", got)
	}
}

func TestHelmfileDigestCoversItsValues(t *testing.T) {
	t.Parallel()
	digest := func(change map[string]string) string {
		files := map[string]string{"helmfile.yaml": "releases:\n- chart: ./base\n  values: ['env/{{ .Environment.Name }}.yaml']\n",
			"env/live.yaml": "replicas: 6\n"}
		return readFiles(t, mergeFiles(base, files, change)).Objects.Unrendered[0].Digest
	}
	before := digest(nil)
	for file, matters := range map[string]bool{"env/live.yaml": true, "base/values.yaml": true, "other.yaml": false} {
		if changed := digest(map[string]string{file: "replicas: 1\n"}) != before; changed != matters {
			t.Errorf("%s: digest changed = %t", file, changed)
		}
	}
}
