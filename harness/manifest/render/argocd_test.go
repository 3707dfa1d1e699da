package render

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// sizedChart is a chart in web/ whose Rollout has the replica count that a template gives.
func sizedChart(replicas string) map[string]string {
	return map[string]string{
		"web/Chart.yaml": "apiVersion: v2\nname: web\nversion: 1.0.0\n", "web/values.yaml": "size: 2\n",
		"web/templates/rollout.yaml": sizedRollout(replicas),
	}
}

func sizedRollout(replicas string) string { return plain("web") + "  replicas: " + replicas + "\n" }

func applicationSet(generator, source string) string {
	return `apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: {name: web, namespace: argocd}
spec:
  generators: [` + generator + `]
  template:
    metadata: {name: 'web-{{name}}'}
    spec:
      destination: {namespace: '{{name}}'}
      source:
        repoURL: https://git.example.com/acme/deploy.git
        ` + source + "\n"
}

func clusterSecret(namespace string) string {
	return "apiVersion: v1\nkind: Secret\nmetadata:\n  name: x\n  namespace: " + namespace +
		"\n  labels: {argocd.argoproj.io/secret-type: cluster, env: prod}\nstringData: {name: eu, server: 'https://eu.example.com'}\n"
}

func withSources(sources ...string) string {
	return "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: web, namespace: argocd}\n" +
		"spec:\n  destination: {namespace: shop}\n  sources:\n  - {repoURL: https://git.example.com/acme/deploy.git, " +
		strings.Join(sources, "}\n  - {repoURL: https://git.example.com/acme/deploy.git, ") + "}\n"
}

const ownRemote = "[remote \"origin\"]\n\turl = https://git.example.com/acme/deploy.git\n"

func readClone(t *testing.T, files map[string]string, o Options, paths ...string) *Result {
	t.Helper()
	o.BaseDir = write(t, mergeFiles(map[string]string{".git/config": ownRemote}, files))
	s, err := Read(t.Context(), paths, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

// deployedSizes describes each Rollout as "namespace replicas label".
func deployedSizes(s *Result) (out []string) {
	for _, ro := range slices.Concat(s.Objects.Rollouts, s.Objects.DuplicateRollouts) {
		out = append(out, strings.TrimSpace(fmt.Sprint(ro.GetNamespace(), " ", tree.MapAt(ro.Object, "spec")["replicas"], " ", ro.DeployedAs)))
	}
	slices.Sort(out)
	return out
}

func TestArgoCDRules(t *testing.T) {
	t.Parallel()
	type files = map[string]string
	const size, web = "{{ .Values.size }}", " Application argocd/web"
	for name, c := range map[string]struct {
		// template is the replica count in the chart web/. Without it, there is no chart.
		template, path string
		files          files
		want           []string
		causes         []cause
		// origin is the location of the first Rollout's replica count.
		origin string
	}{
		"ApplicationSet": {template: size, files: files{
			"set.yaml":  applicationSet("list: {elements: [name: dev, name: prod]}", "path: web\n        helm: {valueFiles: ['/{{name}}.yaml']}"),
			"dev.yaml":  "size: 1\n",
			"prod.yaml": "size: 9\n",
		}, want: []string{"dev 1" + web + "-dev", "prod 9" + web + "-prod"}, origin: "dev.yaml:1"},
		"values in an ApplicationSet": {template: size, files: files{
			"set.yaml": applicationSet("list: {elements: [name: dev]}", "path: web\n        helm:\n          valuesObject: {size: 4}"),
		}, want: []string{"dev 4" + web + "-dev"}, origin: "set.yaml:14"},
		"one directory in two namespaces": {files: files{
			"set.yaml": applicationSet("list: {elements: [name: dev, name: prod]}", "path: m"), "m/web.yaml": sizedRollout("3"),
		}, want: []string{"dev 3" + web + "-dev", "prod 3" + web + "-prod"}, origin: "m/web.yaml:12"},
		"cluster Secret": {files: files{
			"set.yaml": applicationSet("clusters: {selector: {matchLabels: {env: prod}}}", "path: m"), "m/web.yaml": sizedRollout("3"),
			"z.yaml": "apiVersion: v1\nkind: Secret\nmetadata:\n  name: x\n  labels: {argocd.argoproj.io/secret-type: cluster, env: prod}\n" +
				"data: {name: ZXU=}\nstringData: {server: 'https://eu.example.com'}\n",
		}, want: []string{"eu 3" + web + "-eu"}},
		"a missing directory for the cluster of another Argo CD": {files: files{
			"set.yaml": applicationSet("clusters: {selector: {matchLabels: {env: prod}}}", "path: '{{name}}'"), "z.yaml": clusterSecret("lab"),
		}, causes: []cause{causeUnknownClusters}},
		"a missing directory for a known cluster": {files: files{
			"set.yaml": applicationSet("clusters: {selector: {matchLabels: {env: prod}}}", "path: '{{name}}'"), "z.yaml": clusterSecret("argocd"),
		}, causes: []cause{causeInvalidSource}},
		"an empty generator": {files: files{"set.yaml": applicationSet("{}", "path: m")}, causes: []cause{causeEmptySet}},
		"unknown clusters": {template: size, files: files{
			"set.yaml": applicationSet("clusters: {selector: {matchLabels: {env: prod}}}", "path: web\n        helm: {values: 'size: 9'}"),
		}, causes: []cause{causeUnknownClusters}},
		"path from the labels of an unknown cluster": {files: files{
			"set.yaml": applicationSet("clusters: {}", "path: '{{metadata.labels.env}}'"),
		}, causes: []cause{causeUnknownClusters}},
		"override files": {template: size, files: files{
			"app.yaml":                    app("web", "path: web\nhelm: {parameters: [{name: size, value: '3'}]}"),
			"web/.argocd-source.yaml":     "path: elsewhere\nhelm: {parameters: [{name: size, value: '4'}]}\n",
			"web/.argocd-source-web.yaml": "helm:\n  parameters: [{name: size, value: '5'}]\n",
		}, want: []string{"shop 5" + web}, origin: "web/.argocd-source-web.yaml:2"},
		"numbers are floats": {template: `{{ if kindIs "float64" .Values.size }}7{{ end }}`,
			files: files{"app.yaml": app("web", "path: web\nhelm: {valuesObject: {size: 100}}")}, want: []string{"shop 7" + web}},
		"capabilities": {template: `{{ if .Capabilities.APIVersions.Has "acme.io/v1" }}{{ .Capabilities.KubeVersion.Minor }}{{ end }}`,
			files: files{"app.yaml": app("web", "path: web\nhelm: {apiVersions: [acme.io/v1], kubeVersion: 1.29.3}")},
			want:  []string{"shop 29" + web}},
		"hidden directory of a chart": {template: `{{ .Files.Get ".conf/size" }}`,
			files: files{"app.yaml": app("web", "path: web"), "web/.conf/size": "6"}, want: []string{"shop 6" + web}},
		"file parameter": {template: size, files: files{
			"app.yaml": app("web", "path: web\nhelm: {fileParameters: [{name: size, path: size.txt}]}"), "web/size.txt": "8",
		}, want: []string{"shop 8" + web}},
		"repeated values file and character class": {template: size, files: files{
			"app.yaml": app("web", "path: web\nhelm: {valueFiles: [/big.yaml, '/v-[ab].yaml', /big.yaml]}"),
			"big.yaml": "size: 90\n", "v-a.yaml": "size: 3\n", "v-c.yaml": "size: 4\n",
		}, want: []string{"shop 3" + web}},
		"no recursion": {path: "app.yaml", files: files{
			"app.yaml": app("web", "path: m"), "m/web.yaml": sizedRollout("3"), "m/old/web.yaml": sizedRollout("4"),
			"m/skipped.yaml": "# " + skipMarker + "\n" + sizedRollout("5"),
		}, want: []string{"shop 3" + web}},
		"include and exclude": {path: "app.yaml", files: files{
			"app.yaml":   app("web", "path: m\ndirectory: {recurse: true, include: '{*.yml,x}', exclude: 'old/*'}"),
			"m/web.yaml": sizedRollout("3"), "m/old/web.yml": sizedRollout("4"), "m/new/web.yml": sizedRollout("5"),
		}, want: []string{"shop 5" + web}},
		"the last source wins": {template: size, files: files{
			"app.yaml": withSources("path: m", "path: web"), "m/web.yaml": sizedRollout("3"),
		}, want: []string{"shop 2" + web}},
		"another revision": {template: size, files: files{"app.yaml": app("web", "path: web\ntargetRevision: v1.0")},
			want: []string{"shop 2" + web}, causes: []cause{causeAssumedRevision}},
		"the present branch": {template: size, files: files{
			"app.yaml": app("web", "path: web\ntargetRevision: develop"), ".git/HEAD": "ref: refs/heads/develop\n",
		}, want: []string{"shop 2" + web}},
		"a branch of rendered manifests": {files: files{"app.yaml": app("web", "path: .\ntargetRevision: stage/prod")},
			causes: []cause{causeOtherRevision}},
		"equal names": {template: size, files: files{"a.yaml": app("web", "path: web"), "b.yaml": app("web", "path: web")},
			want: []string{"shop 2" + web + " in a.yaml", "shop 2" + web + " in b.yaml"}},
		"values that parent charts pass on": {template: size, files: files{
			"root/Chart.yaml":         "apiVersion: v2\nname: root\nversion: 1.0.0\n",
			"root/values.yaml":        "apps:\n- {name: other, values: {size: 5}}\n- {name: web, values: {size: 5}}\n",
			"root/templates/app.yaml": app("apps", "path: apps\nhelm: {valuesObject: {{ toJson .Values }} }"),
			"apps/Chart.yaml":         "apiVersion: v2\nname: apps\nversion: 1.0.0\n",
			"apps/templates/app.yaml": app("web", "path: web\nhelm: {valuesObject: {{ toJson (last .Values.apps).values }} }"),
		}, want: []string{"shop 5" + web}, origin: "root/values.yaml:3"},
		"a parent chart that needs values": {template: size, files: files{
			"root/Chart.yaml":         "apiVersion: v2\nname: root\nversion: 1.0.0\n",
			"root/templates/app.yaml": app("web", "path: web\nhelm: {valueFiles: ['values-{{ .Values.env }}.yaml']}"),
		}, want: []string{"default 2 web"}, causes: []cause{causeParentDefaults}},
		"Kustomize options": {files: files{
			"app.yaml": app("web", "path: m\nkustomize:\n  namespace: eu\n  patches:\n  - target: {kind: Rollout}\n"+
				"    patch: '- {op: replace, path: /spec/replicas, value: 8}'"),
			"m/kustomization.yaml": "resources: [web.yaml]\n", "m/web.yaml": sizedRollout("3"),
		}, want: []string{"eu 8" + web}, origin: "app.yaml:13"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if c.template != "" {
				c.files = mergeFiles(sizedChart(c.template), c.files)
			}
			s := readClone(t, c.files, Options{}, filepath.Join(".", c.path))
			if got := deployedSizes(s); !slices.Equal(got, c.want) {
				t.Fatalf("Rollouts %q, want %q; unrendered: %v", got, c.want, s.Objects.Unrendered)
			}
			if !slices.EqualFunc(s.Objects.Unrendered, c.causes, func(u manifest.UnrenderedSource, c cause) bool { return u.Cause == c.text }) {
				t.Errorf("unrendered %v, want %v", s.Objects.Unrendered, c.causes)
			}
			if c.origin == "" {
				return
			}
			if at := s.FieldOrigin(s.Objects.Rollouts[0], "spec.replicas"); fmt.Sprint(at.File, ":", at.Line) != c.origin {
				t.Errorf("origin %+v, want %s", at, c.origin)
			}
		})
	}
}

func TestInlineValuesAreReadAgain(t *testing.T) {
	t.Parallel()
	set := applicationSet("list: {elements: [name: dev]}", "path: web\n        helm: {valuesObject: {size: 4}}")
	s := readClone(t, mergeFiles(sizedChart("{{ .Values.size }}"), map[string]string{"set.yaml": set}), Options{}, ".")
	again, err := s.renderAgain(s.Objects.Rollouts[0], replacedFiles{"set.yaml": []byte(strings.Replace(set, "size: 4", "size: 6", 1))})
	if err != nil || len(again) != 1 || tree.MapAt(again[0].Object, "spec")["replicas"] != int64(6) {
		t.Errorf("got %v, %v", again, err)
	}
}

func TestAutoscalerFromAnotherSource(t *testing.T) {
	t.Parallel()
	const hpa = "apiVersion: autoscaling/v2\nkind: HorizontalPodAutoscaler\nmetadata: {name: web}\n" +
		"spec: {maxReplicas: 30, scaleTargetRef: {apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: web}}\n"
	chart := app("web", "path: web") + "---\n"
	for apps, want := range map[string]bool{
		withSources("path: web", "path: m"): true,
		chart + app("scaling", "path: m"):   true,
		chart + strings.Replace(app("scaling", "path: m"), "{namespace: shop}", "{namespace: shop, name: other}", 1): false,
	} {
		s := readClone(t, mergeFiles(sizedChart("2"), map[string]string{"apps.yaml": apps, "m/hpa.yaml": hpa}), Options{}, ".")
		if got := s.Objects.AutoscalerFor(s.Objects.Rollouts[0]) != nil; got != want {
			t.Errorf("has an autoscaler: %t, want %t, with\n%s", got, want, apps)
		}
	}
}

func TestRemoteChartWithLocalValues(t *testing.T) {
	t.Parallel()
	files := map[string]string{"v.yaml": "size: 7\n", "app.yaml": strings.Replace(
		withSources("chart: web, helm: {valueFiles: [$here/v.yaml]}", "ref: here"), "git.example.com/acme/deploy.git", "charts.example.com", 1)}
	mapped := Options{RepoMap: RepoMap{{"https://charts.example.com/", write(t, sizedChart("{{ .Values.size }}"))}}}
	if got := deployedSizes(readClone(t, files, mapped, ".")); !slices.Equal(got, []string{"shop 7 Application argocd/web"}) {
		t.Errorf("with the chart: %q", got)
	}
	before := readClone(t, files, Options{}, ".").Objects.Unrendered
	files["v.yaml"] = "size: 8\n"
	if after := readClone(t, files, Options{}, ".").Objects.Unrendered; len(before) != 1 || before[0].Digest == after[0].Digest {
		t.Errorf("a change of the values does not change the digest: %v, %v", before, after)
	}
}

func TestCanonicalURL(t *testing.T) {
	for _, address := range []string{"https://me:pw@Git.example.com:8443/acme/web.git/", "git@git.example.com:acme/web.git",
		"git::ssh://git@git.example.com/acme//web?ref=v1", "oci://git.example.com/acme/web:1.2", "git.example.com/acme/web@sha256:0"} {
		if got := canonicalURL(address); got != "git.example.com/acme/web" {
			t.Errorf("%s gives %s", address, got)
		}
	}
}

func TestKustomizeImageOverrides(t *testing.T) {
	for text, want := range map[string][4]string{
		"web:2":                      {"web", "", "2", ""},
		"web=host:5000/web":          {"web", "host:5000/web", "", ""},
		"web=other:2@sha256:abcdef0": {"web", "other", "2", "sha256:abcdef0"},
	} {
		if i := parseImageOverride(text); [4]string{i.Name, i.NewName, i.NewTag, i.Digest} != want {
			t.Errorf("%s gives %+v, want %q", text, i, want)
		}
	}
}

func TestControllerPins(t *testing.T) {
	t.Parallel()
	const install = "resources:\n- https://github.com/argoproj/argo-rollouts/releases/download/v1.7.2/install.yaml\n"
	chart := func(more string) string { return app("rollouts", "chart: argo-rollouts\n"+more) }
	for _, c := range []struct{ file, text, want string }{
		{"a.yaml", chart("targetRevision: 2.39.5"), "v1.8.2 a.yaml:9"},
		{"a.yaml", chart("targetRevision: 2.39.*"), "v1.8.3 a.yaml:9"},
		{"a.yaml", chart("targetRevision: 9.0.0"), "v1.9.0 a.yaml:9 9.0.0"},
		{"a.yaml", chart("targetRevision: '*'"), ""},
		{"a.yaml", chart("targetRevision: 2.39.5\nhelm: {parameters: [{name: controller.image.tag, value: v1.9.2}]}"), "v1.9.2 a.yaml:9"},
		{"a.yaml", "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: c}\nspec:\n  template:\n    spec:\n      containers:\n" +
			"      - image: mirror.example.com/argo-rollouts:v1.8.3@sha256:0\n      - image: x/kubectl-argo-rollouts:v1.1.0\n", "v1.8.3 a.yaml:8"},
		{"a.yaml", "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: c}\n" +
			"spec: {chart: {spec: {chart: argo-rollouts, version: 2.37.7}}}\n", "v1.7.2 a.yaml:4"},
		{"c/Chart.yaml", "apiVersion: v2\nname: c\nversion: 1.0.0\ndependencies:\n- {name: argo-rollouts, version: 2.40.6}\n",
			"v1.8.4 c/Chart.yaml:5"},
		{"k/kustomization.yaml", install, "v1.7.2 k/kustomization.yaml:2"},
		{"k/kustomization.yaml", install + "images: [{name: registry.example/argoproj/argo-rollouts, newTag: v1.9.1}]\n", "v1.9.1 k/kustomization.yaml:3"},
		{"k/kustomization.yaml", "helmCharts:\n- {name: argo-rollouts, version: 2.35.3, repo: 'https://charts.example.com'}\n",
			"v1.6.6 k/kustomization.yaml:2"},
	} {
		var got []string
		for _, pin := range readClone(t, map[string]string{c.file: c.text, "web.yaml": plain("web")}, Options{}, ".").ControllerPins {
			got = append(got, strings.TrimSpace(pin.Version+" "+pin.Location+" "+pin.UnknownChart))
		}
		if strings.Join(got, ", ") != c.want {
			t.Errorf("pins %q, want %q, in\n%s", got, c.want, c.text)
		}
	}
}
