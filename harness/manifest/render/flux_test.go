package render

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

func fluxObject(api, kind, name, spec string) string {
	return "---\napiVersion: " + api + ".toolkit.fluxcd.io/v1\nkind: " + kind + "\nmetadata: {name: " + name + ", namespace: flux}\nspec:\n  " +
		strings.ReplaceAll(spec, "\n", "\n  ") + "\n"
}

const fromGit = "sourceRef: {kind: GitRepository, name: config}"

func kustomizationObject(name, spec string) string {
	return fluxObject("kustomize", "Kustomization", name, fromGit+"\n"+spec)
}

// releaseObject returns a HelmRelease of the base chart. chart holds further fields of the chart's spec.
func releaseObject(chart, spec string) string {
	return fluxObject("helm", "HelmRelease", "web", "chart: {spec: {chart: ./base, "+fromGit+", "+chart+"}}\n"+spec)
}

func dataObject(kind, name, data string) string {
	return "---\napiVersion: v1\nkind: " + kind + "\nmetadata: {name: " + name + ", namespace: flux}\n" + data + "\n"
}

func TestHelmReleases(t *testing.T) {
	t.Parallel()
	const label = " (HelmRelease flux/web)"
	const defaults = "default/base 2 (base)"
	file := func(texts ...string) map[string]string { return map[string]string{"r.yaml": strings.Join(texts, "")} }
	settings := dataObject("ConfigMap", "settings", "data:\n  values.yaml: |\n    replicas: 5\n    name: cart\n  size: '8'")
	runCoverageCases(t, map[string]coverageCase{
		"values and a target namespace": {
			files: file(releaseObject("", "targetNamespace: shop\nvalues: {replicas: 10}")), want: []string{"shop/shop-web 10" + label},
		},
		"values override valuesFrom": {
			files: file(releaseObject("", "values: {replicas: 6}\nvaluesFrom:\n- {kind: ConfigMap, name: settings}\n"+
				"- {kind: ConfigMap, name: gone, optional: true}"), settings),
			want: []string{"flux/cart 6" + label},
		},
		"a Secret": {
			files: file(releaseObject("", "valuesFrom: [{kind: Secret, name: s}]"), dataObject("Secret", "s", "data: {values.yaml: cmVwbGljYXM6IDc=}")),
			want:  []string{"flux/web 7" + label},
		},
		"an encrypted Secret": {
			files: file(releaseObject("", "valuesFrom: [{kind: Secret, name: s}]"), dataObject("Secret", "s", "stringData: {values.yaml: 'ENC[x]'}")),
			want:  []string{"flux/web 2" + label}, gaps: []string{"r.yaml:7: " + causeFluxValues.text},
		},
		"a missing ConfigMap": {
			files: file(releaseObject("", "valuesFrom: [{kind: ConfigMap, name: gone}]")), gaps: []string{"r.yaml:7: " + causeFluxValues.text},
		},
		"values files": {
			files: map[string]string{"r.yaml": releaseObject("valuesFiles: [base/values.yaml, env/live.yaml]", ""), "env/live.yaml": "replicas: 4"},
			want:  []string{"flux/web 4" + label},
		},
		"values files replace the defaults": {
			files: map[string]string{"r.yaml": releaseObject("valuesFiles: [live.yaml]", ""),
				"live.yaml": strings.Replace(base["base/values.yaml"], "replicas: 2\n", "", 1)},
			want: []string{"flux/web <nil>" + label},
		},
		"a chart reference": {
			files: file(fluxObject("helm", "HelmRelease", "web", "chartRef: {kind: HelmChart, name: base}\nreleaseName: till"),
				fluxObject("source", "HelmChart", "base", "chart: base\n"+fromGit)),
			want: []string{"flux/till 2" + label},
		},
		"a Helm repository": {
			files: file(strings.Replace(releaseObject("", ""), "GitRepository", "HelmRepository", 1)),
			want:  []string{defaults}, gaps: []string{"r.yaml:6: " + causeRemoteChart.text},
		},
		"another Git repository": {
			files: map[string]string{".git/config": "[remote \"origin\"]\nurl = https://git.example.com/deploy\n",
				"r.yaml": releaseObject("", "") + fluxObject("source", "GitRepository", "config", "url: https://git.example.com/charts")},
			want: []string{defaults}, gaps: []string{"r.yaml:6: " + causeRemoteRepository.text},
		},
		"a post-renderer": {
			files: file(releaseObject("", "postRenderers:\n- kustomize:\n    patches:\n    - target: {kind: Rollout}\n"+
				"      patch: '- {op: replace, path: /spec/replicas, value: 9}'")),
			want: []string{"flux/web 9" + label},
		},
	})
}

func TestFluxKustomizations(t *testing.T) {
	t.Parallel()
	const defaults = "default/base 2 (base)"
	const rollout = "apiVersion: argoproj.io/v1alpha1\nkind: Rollout\nmetadata:\n  name: till\nspec:\n  replicas: ${size:=3}\n"
	bootstrap := func(cluster, size string) map[string]string {
		dir := "clusters/" + cluster
		return map[string]string{
			dir + "/flux-system/kustomization.yaml": "resources: [sync.yaml]\n",
			dir + "/flux-system/sync.yaml":          kustomizationObject("flux-system", "path: ./"+dir),
			dir + "/apps.yaml":                      kustomizationObject("apps", "path: ./apps\npostBuild: {substituteFrom: [{kind: ConfigMap, name: vars}]}"),
			dir + "/vars.yaml":                      dataObject("ConfigMap", "vars", "data: {size: '"+size+"'}"),
		}
	}
	runCoverageCases(t, map[string]coverageCase{
		"two clusters deploy one overlay": {
			files: mergeFiles(bootstrap("live", "12"), bootstrap("test", "1"), map[string]string{
				"apps/kustomization.yaml": "resources: [web.yaml]\n", "apps/web.yaml": releaseObject("", "values:\n  replicas: ${size}")}),
			want: []string{"flux/web 1 (HelmRelease flux/web in clusters/test)", "flux/web 12 (HelmRelease flux/web in clusters/live)"},
		},
		"a plain directory": {
			files: map[string]string{
				"k.yaml":             kustomizationObject("apps", "path: apps\ntargetNamespace: shop\npostBuild: {substitute: {other: x}}"),
				"apps/a/b/till.yaml": rollout, "apps/notes.yaml": "a: b\n",
				"apps/c/kustomization.yaml": "namePrefix: c-\nresources: [till.yaml]\n", "apps/c/till.yaml": rollout,
			},
			want: []string{defaults, "shop/c-till 3 (Kustomization flux/apps)", "shop/till 3 (Kustomization flux/apps)"},
		},
		"patches and components": {
			files: map[string]string{
				"k.yaml": kustomizationObject("apps", "path: apps\ncomponents: [../part]\npatches:\n- target: {kind: Rollout}\n"+
					"  patch: '- {op: replace, path: /spec/replicas, value: 9}'"),
				"apps/till.yaml":          rollout,
				"part/kustomization.yaml": "apiVersion: kustomize.config.k8s.io/v1alpha1\nkind: Component\nnameSuffix: -eu\n",
			},
			want: []string{defaults, "default/till-eu 9 (Kustomization flux/apps)"},
		},
		"a variable that only the cluster knows": {
			files: map[string]string{
				"k.yaml":         kustomizationObject("apps", "path: apps\npostBuild: {substituteFrom: [{kind: Secret, name: vars}]}"),
				"apps/till.yaml": strings.Replace(rollout, ":=3", "", 1),
			},
			want: []string{defaults}, gaps: []string{"k.yaml:8: " + causeFluxVariables.text},
		},
		"a cycle": {
			files: map[string]string{"a/k.yaml": kustomizationObject("b", "path: b"), "b/k.yaml": kustomizationObject("a", "path: a")},
			want:  []string{defaults},
		},
	})
}

func TestHelmReleaseValuesAreTraced(t *testing.T) {
	t.Parallel()
	s := readFiles(t, mergeFiles(base, map[string]string{
		"r.yaml": releaseObject("", "values:\n  replicas: 10\nvaluesFrom: [{kind: ConfigMap, name: settings}]"),
		"c.yaml": dataObject("ConfigMap", "settings", "data:\n  values.yaml: |\n    rollbackWindow:\n      revisions: 7"),
	}))
	for field, want := range map[string]Origin{
		"spec.replicas": {File: "r.yaml", Line: 8}, "spec.rollbackWindow.revisions": {File: "c.yaml", Line: 8},
	} {
		if got := s.FieldOrigin(s.Objects.Rollouts[0], field); got.File != want.File || got.Line != want.Line {
			t.Errorf("%s: got %+v, want %+v", field, got, want)
		}
	}
}

func TestHelmReleaseValuesAreTracedThroughPatches(t *testing.T) {
	t.Parallel()
	s := readFiles(t, mergeFiles(base, map[string]string{
		"web/kustomization.yaml": "resources: [r.yaml]\n", "web/r.yaml": releaseObject("", "values:\n  replicas: 3"),
		"live/kustomization.yaml": "resources: [../web]\npatches: [{path: size.yaml}]\n",
		"live/size.yaml":          fluxObject("helm", "HelmRelease", "web", "values:\n  replicas: 10"),
	}))
	if got := s.FieldOrigin(s.Objects.Rollouts[0], "spec.replicas"); len(s.Objects.Rollouts) != 1 || got.File != "live/size.yaml" || got.Line != 7 {
		t.Errorf("got %+v of %q", got, deployments(s))
	}
	edited := []byte(fluxObject("helm", "HelmRelease", "web", "values:\n  replicas: 11"))
	objects, err := s.renderAgain(s.Objects.Rollouts[0], replacedFiles{"live/size.yaml": edited})
	if err != nil || !slices.ContainsFunc(objects, func(o manifest.Object) bool {
		return tree.MapAt(o.Object, "spec")["replicas"] == int64(11)
	}) {
		t.Errorf("the edited patch has no effect: %v", err)
	}
}

func TestLongReleaseNamesAreShortened(t *testing.T) {
	t.Parallel()
	got := helmRelease{TargetNamespace: strings.Repeat("a", 50)}.releaseName("orders")
	if len(got) != 53 || !strings.HasPrefix(got, strings.Repeat("a", 40)+"-") {
		t.Errorf("got %q", got)
	}
}

func TestPostRenderedReleaseWithAChangedTemplate(t *testing.T) {
	t.Parallel()
	release := fluxObject("helm", "HelmRelease", "web",
		"chart: {spec: {chart: ./web, "+fromGit+"}}\npostRenderers: [{kustomize: {images: [{name: a, newTag: b}]}}]")
	s := readClone(t, mergeFiles(sizedChart("2"), map[string]string{"r.yaml": release}), Options{}, ".")
	again, err := s.renderAgain(s.Objects.Rollouts[0], replacedFiles{"web/templates/rollout.yaml": []byte(sizedRollout("6"))})
	if err != nil || len(again) != 1 || tree.MapAt(again[0].Object, "spec")["replicas"] != int64(6) {
		t.Errorf("got %v, %v", again, err)
	}
}
