package render

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/util/yamledit"
)

const editedRollout = `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: cart}
spec:
  replicas: 4
  selector: {matchLabels: {app: cart}}
  template: {metadata: {labels: {app: cart}}, spec: {containers: [{name: app, image: cart}]}}
  strategy:
    canary:
      dynamicStableScale: true
      steps:
      - setWeight: 10 # first
      - pause: {}
      - setWeight: 50
      - setWeight: 100
`

var editedChart = map[string]string{
	"chart/Chart.yaml":  "apiVersion: v2\nname: cart\nversion: 1.0.0\n",
	"chart/values.yaml": "size: 2\ntiming: {}\nshrink: true\nwindow: {revisions: 2}\nsteps:\n- setWeight: 5\n- setWeight: 100\n",
	"chart/templates/rollout.yaml": `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata:
  name: {{ .Release.Name }}
spec:
  replicas: {{ .Values.size }}
  minReadySeconds: {{ .Values.timing.ready | default 5 }}
  {{- with .Values.window }}
  rollbackWindow:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  selector: {matchLabels: {app: cart}}
  template: {metadata: {labels: {app: cart}}, spec: {containers: [{name: app, image: cart}]}}
  strategy:
    canary:
      dynamicStableScale: {{ .Values.shrink }}
      steps: {{- toYaml .Values.steps | nindent 8 }}
`,
}

func chartApplication(helm string) map[string]string {
	return mergeFiles(editedChart, map[string]string{"app.yaml": `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: cart}
spec:
  destination: {namespace: shop}
  source:
    repoURL: https://git.example.com/shop.git
    path: chart
    helm:
      ` + strings.ReplaceAll(helm, "\n", "\n      ") + "\n"})
}

func chartHelmRelease(spec string) map[string]string {
	return mergeFiles(editedChart, map[string]string{"release.yaml": `apiVersion: source.toolkit.fluxcd.io/v1
kind: GitRepository
metadata: {name: shop, namespace: shop}
spec: {url: "https://git.example.com/shop.git"}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: cart, namespace: shop}
data:
  values.yaml: |
    size: 5
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: cart, namespace: shop}
spec:
  chart: {spec: {chart: ./chart, sourceRef: {kind: GitRepository, name: shop}}}
  ` + spec + "\n"})
}

const chartApplicationSet = `apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: carts}
spec:
  generators:
  - list: {elements: [{env: prod}]}
  template:
    metadata: {name: 'cart-{{env}}'}
    spec:
      destination: {namespace: '{{env}}'}
      source:
        repoURL: https://git.example.com/shop.git
        path: chart
        helm:
          valuesObject:
            size: 3
`

func editedOverlay(kustomization string) map[string]string {
	return map[string]string{"base/kustomization.yaml": "resources: [all.yaml]\n", "base/all.yaml": editedRollout,
		"prod/kustomization.yaml": "resources: [../base]\nnamePrefix: prod-\n" + kustomization}
}

func TestTryEdits(t *testing.T) {
	t.Parallel()
	const canary = "spec.strategy.canary."
	remove := func(field string) Edit { return Edit{Op: yamledit.Delete, Field: field} }
	resize := []Edit{{Field: "spec.replicas", Value: int64(6)}}
	const mergePatch = "patches:\n- patch: |-\n    apiVersion: argoproj.io/v1alpha1\n    kind: Rollout\n" +
		"    metadata: {name: cart}\n    spec:\n      replicas: 3\n"
	const jsonPatch = "patches:\n- target: {kind: Rollout}\n  patch: |-\n    - op: replace\n      path: /spec/replicas\n      value: 3\n"
	withValues := func(text string) map[string]string {
		return mergeFiles(editedChart, map[string]string{"env/prod.yaml": text})
	}
	for name, c := range map[string]struct {
		files  map[string]string
		edits  []Edit
		want   string // the changed lines, without indentation; empty if there is no patch
		shared []string
	}{
		"several edits of a list": {
			files: map[string]string{"all.yaml": "# none\n---\n" + strings.ReplaceAll(editedRollout, "\n", "\r\n")},
			edits: []Edit{remove(canary + "steps[2]"), {Field: canary + "steps[0].setWeight", Value: int64(5)}, remove(canary + "steps[3]"),
				{Op: yamledit.Insert, Field: canary + "steps[4]", Value: map[string]any{"setWeight": int64(9)}}},
			want: "all.yaml|-- setWeight: 10 # first|+- setWeight: 5 # first|-- setWeight: 50|-- setWeight: 100|+- setWeight: 9",
		},
		"a new field": {
			files: map[string]string{"all.yaml": editedRollout}, edits: []Edit{{Field: canary + "maxSurge", Value: "10%"}},
			want: "all.yaml|+maxSurge: 10%",
		},
		"an export from a cluster": {
			files: map[string]string{"all.yaml": strings.Replace(editedRollout, "name: cart", "name: cart, uid: u", 1)}, edits: resize,
		},
		"a value with another name": {files: withValues("size: 3\n"), edits: resize, want: "env/prod.yaml|-size: 3|+size: 6"},
		"a default of the chart": {
			files: withValues("{}\n"), edits: []Edit{remove(canary + "steps[1]")}, want: "chart/values.yaml|-- setWeight: 100",
		},
		"deleting an override brings back the default": {
			files: withValues("size: 3\n"), edits: []Edit{remove("spec.replicas")},
			want: "chart/templates/rollout.yaml|-replicas: {{ .Values.size }}",
		},
		"null removes a default": {
			files: withValues("window: {revisions: 5}\n"), edits: []Edit{remove("spec.rollbackWindow")},
			want: "env/prod.yaml|-window: {revisions: 5}|+window: null",
		},
		"a switch is turned off": {
			files: withValues("shrink: true\n"), edits: []Edit{remove(canary + "dynamicStableScale")},
			want: "env/prod.yaml|-shrink: true|+shrink: false",
		},
		"a value that no file sets": {
			files: withValues("size: 3\n"), edits: []Edit{{Field: "spec.minReadySeconds", Value: int64(9)}},
			want: "env/prod.yaml|+timing:|+ready: 9",
		},
		"a field that no value sets": {
			files: withValues("{}\n"), edits: []Edit{{Field: canary + "maxUnavailable", Value: int64(0)}},
			want: "chart/templates/rollout.yaml|+maxUnavailable: 0",
		},
		"a file that releases share": {
			files: mergeFiles(withValues("{}\n"), map[string]string{"env/test.yaml": "{}\n"}), edits: resize,
			want: "chart/values.yaml|-size: 2|+size: 6", shared: []string{"chart/values.yaml"},
		},
		"values of an Application":       {files: chartApplication("values: |\n  size: 3"), edits: resize, want: "app.yaml|-size: 3|+size: 6"},
		"valuesObject of an Application": {files: chartApplication("valuesObject:\n  size: 3"), edits: resize, want: "app.yaml|-size: 3|+size: 6"},
		"values of an ApplicationSet": {
			files: mergeFiles(editedChart, map[string]string{"set.yaml": chartApplicationSet}), edits: resize, want: "set.yaml|-size: 3|+size: 6",
		},
		"values of a HelmRelease": {
			files: chartHelmRelease("values: {size: 3}"), edits: resize, want: "release.yaml|-values: {size: 3}|+values: {size: 6}",
		},
		"a ConfigMap of a HelmRelease": {
			files: chartHelmRelease("valuesFrom: [{kind: ConfigMap, name: cart}]"), edits: resize, want: "release.yaml|-size: 5|+size: 6",
		},
		"a base that overlays share": {
			files: mergeFiles(editedOverlay(""), map[string]string{"test/kustomization.yaml": "resources: [../base]\n"}), edits: resize,
			want: "base/all.yaml|-replicas: 4|+replicas: 6", shared: []string{"base/all.yaml"},
		},
		"a step that another overlay patches": {
			files: mergeFiles(editedOverlay(""), map[string]string{"test/kustomization.yaml": "resources: [../base]\n" +
				strings.Replace(jsonPatch, "replicas", "strategy/canary/steps/3/setWeight", 1)}),
			edits: []Edit{remove(canary + "steps[3]")},
			want: "prod/kustomization.yaml|+patches:|+- patch: ||+- op: remove|+path: /spec/strategy/canary/steps/3|" +
				"+target:|+kind: Rollout|+name: cart",
		},
		"a merge patch": {files: editedOverlay(mergePatch), edits: resize, want: "prod/kustomization.yaml|-replicas: 3|+replicas: 6"},
		"a JSON patch":  {files: editedOverlay(jsonPatch), edits: resize, want: "prod/kustomization.yaml|-value: 3|+value: 6"},
		"a field of the base and a merge patch": {
			files: editedOverlay(mergePatch), edits: []Edit{remove("spec.replicas")},
			want: "prod/kustomization.yaml|-replicas: 3|+replicas: null",
		},
		"a field of the base and a JSON patch": {
			files: editedOverlay(jsonPatch), edits: []Edit{remove("spec.replicas")},
			want: "prod/kustomization.yaml|+- patch: ||+- op: remove|+path: /spec/replicas|+target:|+kind: Rollout|+name: cart",
		},
		"a parameter of an Application": {
			files: chartApplication("parameters:\n- name: size\n  value: '3'"), edits: resize, want: "app.yaml|-value: '3'|+value: '6'",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			o := Options{BaseDir: write(t, c.files)}
			if c.files["env/prod.yaml"] != "" {
				o.ValuesFiles = []string{"env/*.yaml"}
			}
			s, err := Read(t.Context(), []string{"."}, o)
			if err != nil {
				t.Fatal(err)
			}
			defer s.Close()
			edits := slices.Clone(c.edits)
			for i := range edits {
				edits[i].Object = s.Objects.Rollouts[0]
			}
			patch, err := s.TryEdits(edits)
			if got := changedLines(patch.Diff); got != c.want || !slices.Equal(patch.SharedFiles, c.shared) {
				t.Errorf("got %q in shared files %v (%v), want %q", got, patch.SharedFiles, err, c.want)
			}
		})
	}
}

// changedLines returns the file names and the changed lines of a diff, separated by "|".
func changedLines(diff string) string {
	var out []string
	for line := range strings.Lines(diff) {
		if file, ok := strings.CutPrefix(line, "+++ b/"); ok {
			out = append(out, strings.TrimSpace(file))
		} else if !strings.HasPrefix(line, "--- a/") && strings.ContainsAny(line[:1], "+-") {
			out = append(out, line[:1]+strings.TrimSpace(line[1:]))
		}
	}
	return strings.Join(out, "|")
}
