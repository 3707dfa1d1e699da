package render

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// app returns an Application with the given source fields.
func app(name, source string) string {
	return fmt.Sprintf(`apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: %s, namespace: argocd}
spec:
  destination: {namespace: shop}
  source:
    repoURL: https://git.example.com/acme/deploy.git
%s`, name, indent(source))
}

func indent(text string) string {
	return "    " + strings.ReplaceAll(strings.TrimSpace(text), "\n", "\n    ") + "\n"
}

func TestApplicationsAreRendered(t *testing.T) {
	t.Parallel()
	const steps = "spec.strategy.canary.steps"
	for name, c := range map[string]struct {
		files    map[string]string
		paths    []string
		want     []string
		problems []string
		unseen   []string
		origins  map[string]string
	}{
		"values files in their order": {
			files: map[string]string{
				"argocd/cart.yaml": app("cart",
					"path: base\nhelm:\n  valueFiles: [../services/cart/values/prod.yaml, /platform/prod/cart.yaml]"),
				"services/cart/values/prod.yaml": "replicas: 5\ncanary: {steps: [{setWeight: 7}, {setWeight: 8}]}\n",
				"platform/prod/cart.yaml":        "replicas: 6\n",
			},
			want: []string{"shop/cart argocd/cart.yaml:1"},
			origins: map[string]string{
				"spec.replicas": "platform/prod/cart.yaml: replicas: 6 (replicas)",
				steps:           "services/cart/values/prod.yaml: canary: {steps: [{setWeight: 7}, {setWeight: 8}]} (canary.steps)",
				"spec.strategy.canary.minPodsPerReplicaSet": "base/values.yaml: minPodsPerReplicaSet: 2 (canary.minPodsPerReplicaSet)",
			},
		},
		"values of its own": {
			files: map[string]string{
				"argocd/cart.yaml": app("cart",
					"path: base\nhelm:\n  releaseName: till\n  valueFiles: [values.yaml]\n  values: 'replicas: 1'\n  valuesObject:\n    replicas: 3\n    canary:\n      steps:\n      - setWeight: 9\n      - setWeight: 99\n"),
			},
			want: []string{"shop/till argocd/cart.yaml:1"},
			origins: map[string]string{
				"spec.replicas":         "argocd/cart.yaml: replicas: 3 (replicas)",
				steps + "[1].setWeight": "argocd/cart.yaml: - setWeight: 99 (canary.steps[1].setWeight)",
			},
		},
		"a text of values, and parameters": {
			files: map[string]string{
				"argocd/cart.yaml": app("cart",
					"path: base\nhelm:\n  values: |\n    # ours\n    replicas: 3\n    canary:\n      steps: [{setWeight: 9}, {setWeight: 99}]\n  parameters:\n  - {name: replicas, value: '8'}\n  - name: canary.steps[1].setWeight\n    value: '50'\n"),
			},
			want: []string{"shop/cart argocd/cart.yaml:1"},
			origins: map[string]string{
				"spec.replicas":         "argocd/cart.yaml: - {name: replicas, value: '8'} (replicas)",
				steps + "[0].setWeight": "argocd/cart.yaml: steps: [{setWeight: 9}, {setWeight: 99}] (canary.steps[0].setWeight)",
				steps + "[1].setWeight": "argocd/cart.yaml: - name: canary.steps[1].setWeight (canary.steps[1].setWeight)",
			},
		},
		"several sources": {
			files: map[string]string{
				"argocd/cart.yaml": strings.Replace(app("cart", ""), "  source:\n    repoURL: https://git.example.com/acme/deploy.git\n",
					`  sources:
  - repoURL: https://git.example.com/acme/deploy.git
    path: base
    helm: {valueFiles: [$here/values/$ARGOCD_APP_NAME/*.yaml, $here/values/cart/a.yaml], ignoreMissingValueFiles: true}
  - {repoURL: git@git.example.com:acme/deploy, ref: here}
`, 1),
				"values/cart/a.yaml": "replicas: 3\n", "values/cart/b.yaml": "replicas: 4\n",
			},
			want:    []string{"shop/cart argocd/cart.yaml:1"},
			origins: map[string]string{"spec.replicas": "values/cart/a.yaml: replicas: 3 (replicas)"},
		},
		"two environments": {
			files: map[string]string{
				"argocd/prod.yaml": app("cart", "path: base"), "argocd/stage.yaml": app("cart", "path: base"),
			},
			want: []string{"shop/cart argocd/prod.yaml:1", "shop/cart argocd/stage.yaml:1"},
		},
		"manifests as they are": {
			files: map[string]string{"argocd/cart.yaml": app("cart", "path: plain"), "plain/x.yaml": plain("cart")},
			want:  []string{"default/base base/Chart.yaml:1", "shop/cart plain/x.yaml:1"},
		},
		"a directory of Applications": {
			files: map[string]string{
				"root/app.yaml": app("root", "path: apps"), "apps/cart.yaml": app("cart", "path: plain"),
				"apps/till.yaml": app("till", "path: base"), "apps/root.yaml": app("root", "path: apps"),
				"plain/x.yaml": plain("cart"),
			},
			paths: []string{"root"},
			want:  []string{"shop/cart plain/x.yaml:1", "shop/till apps/till.yaml:1"},
		},
		"Applications of a chart": {
			files: map[string]string{
				"apps/Chart.yaml": "apiVersion: v2\nname: apps\nversion: 1.0.0\n", "apps/values.yaml": "services: [cart, till]\n",
				"apps/templates/apps.yaml": "{{- range .Values.services }}\n---\n" + app("{{ . }}", "path: base") +
					"{{- end }}\n---\n" + app("apps", "path: apps"),
			},
			want: []string{"shop/cart apps/Chart.yaml:1", "shop/till apps/Chart.yaml:1"},
		},
		"Applications without an end": {
			files: map[string]string{
				"apps/Chart.yaml":          "apiVersion: v2\nname: apps\nversion: 1.0.0\n",
				"apps/templates/apps.yaml": app("{{ .Release.Name }}x", "path: apps"),
			},
			want:     []string{"default/base base/Chart.yaml:1"},
			problems: []string{"apps/Chart.yaml:1: Applications are nested more than 20 levels deep"},
		},
		"what is elsewhere": {
			files: map[string]string{
				".git/config": "[core]\n\tbare = false\n[remote \"origin\"]\n\turl = git@git.example.com:acme/Deploy.git\n",
				"argocd/a.yaml": app("a", "chart: redis\nhelm: {}") + "---\n" +
					strings.Replace(app("b", "path: base"), "deploy.git", "shop.git", 1) + "---\n" + app("c", "path: gone"),
				"argocd/d.yaml": app("d", "path: base\nhelm:\n  valueFiles:\n  - gone.yaml\n") + "---\n" +
					app("e", "path: base\nhelm:\n  valueFiles:\n  - ../../out.yaml\n") + "---\n" +
					app("f", "path: base\nhelm:\n  valueFiles:\n  - https://me:secret@example.com/values.yaml\n") +
					"---\n" + app("g", "path: base\nplugin: {name: x}\n"),
				"argocd/set.yaml": "apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nmetadata: {name: all}\nspec: {generators: []}\n",
				"x.yaml":          plain("till"),
			},
			want: []string{"default/till x.yaml:1"},
			problems: []string{
				"argocd/a.yaml:27: Application argocd/c: the repository has no directory gone",
				"argocd/d.yaml:11: Application argocd/d: values file base/gone.yaml: no such file or directory",
				"argocd/d.yaml:23: Application argocd/e: values file ../../out.yaml is not in the repository",
			},
			unseen: []string{
				"argocd/a.yaml:17: Application argocd/b: https://git.example.com/acme/shop.git is another repository",
				"argocd/a.yaml:8: Application argocd/a: chart redis from https://git.example.com/acme/deploy.git is not in this repository",
				"argocd/d.yaml:35: Application argocd/f: values file https://example.com/values.yaml is a URL, and Reckon does not download files",
				"argocd/d.yaml:45: Application argocd/g: it uses a config management plugin, which Reckon does not run",
				"argocd/set.yaml:4: ApplicationSet all: its generators match nothing in this checkout",
				"base/templates/rollout.yaml:2: chart base: " + causeUncheckedRollout.text,
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := write(t, mergeFiles(base, c.files))
			if c.paths == nil {
				c.paths = []string{"."}
			}
			s, err := Read(t.Context(), c.paths, Options{BaseDir: dir})
			if err != nil {
				t.Fatal(err)
			}
			if got := names(s.Objects); !slices.Equal(got, c.want) {
				t.Errorf("Rollouts %q, want %q", got, c.want)
			}
			if got := broken(s); !slices.Equal(got, c.problems) {
				t.Errorf("problems %q, want %q", got, c.problems)
			}
			if got := notBroken(s); !slices.Equal(got, c.unseen) {
				t.Errorf("unseen %q, want %q", got, c.unseen)
			}
			for field, want := range c.origins {
				if got := describeOrigin(t, dir, s.FieldOrigin(s.Objects.Rollouts[0], field)); got != want {
					t.Errorf("%s: %s, want %s", field, got, want)
				}
			}
		})
	}
}

// Paths in an Application are relative to the repository's root, wherever check runs.
func TestApplicationsNameFilesFromTheTop(t *testing.T) {
	t.Parallel()
	dir := write(t, mergeFiles(base, map[string]string{
		".git/config": "", "argocd/cart.yaml": app("cart", "path: base\nhelm: {valueFiles: [/argocd/values.yaml]}"),
		"argocd/values.yaml": "replicas: 3\n",
	}))
	s, err := Read(t.Context(), []string{"."}, Options{BaseDir: filepath.Join(dir, "argocd")})
	if err != nil {
		t.Fatal(err)
	}
	ro := s.Objects.Rollouts[0]
	if got := s.FieldOrigin(ro, "spec.replicas"); len(s.Objects.Unrendered) > 0 || got.File != "values.yaml" {
		t.Errorf("%+v, problems %q", got, s.Objects.Unrendered)
	}
	if got := s.FieldOrigin(ro, "spec.strategy.canary.steps").File; got != "../base/values.yaml" {
		t.Error(got)
	}
	if _, err := os.Stat(filepath.Join(dir, "argocd", "../base/values.yaml")); err != nil {
		t.Error(err)
	}
}

func TestMistakesInApplicationsAreReported(t *testing.T) {
	t.Parallel()
	const header = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: web}\n"
	const complete = header + "spec:\n  project: default\n  destination: {namespace: shop}\n"
	for name, c := range map[string]struct {
		app, override string
		why           cause
		// location is empty if nothing must be reported.
		location, detail string
		// rollout is one of the results of deployedSizes.
		rollout string
	}{
		"no source":     {app: complete, why: causeInvalidSource, location: "app.yaml:4", detail: "neither spec.source nor spec.sources"},
		"empty sources": {app: complete + "  sources: []\n", why: causeInvalidSource, location: "app.yaml:4", detail: "neither"},
		"no repoURL":    {app: complete + "  source: {path: web}\n", why: causeInvalidSource, location: "app.yaml:7", detail: "spec.source has no repoURL"},
		"a patch":       {app: header + "spec: {project: shop}\n", why: causeNoSource, location: "app.yaml:4", detail: "neither"},
		"invalid include": {app: app("web", "path: m\ndirectory: {include: '[a'}"),
			why: causeInvalidSource, location: "app.yaml:9", detail: `directory.include "[a" is not a valid glob`},
		"invalid exclude": {app: app("web", "path: m\ndirectory: {exclude: '{a,b'}"),
			why: causeInvalidSource, location: "app.yaml:9", detail: "directory.exclude", rollout: "shop 3 Application argocd/web"},
		"key of the source": {app: app("web", "path: web\ntargetRevison: v1"),
			why: causeUnknownField, location: "app.yaml:9", detail: `did you mean "targetRevision"`},
		"key of helm": {app: app("web", "path: web\nhelm:\n  valuesFiles: [a.yaml]"), why: causeUnknownField, location: "app.yaml:10",
			detail: `unknown field helm.valuesFiles is ignored, did you mean "valueFiles"?`, rollout: "shop 2 Application argocd/web"},
		"key in the wrong case": {app: app("web", "path: web\nhelm: {valuesobject: {size: 9}}"),
			why: causeUnknownField, location: "app.yaml:9", detail: `"valuesObject"`, rollout: "shop 2 Application argocd/web"},
		"key of kustomize": {app: app("web", "path: k\nkustomize: {replicas: [{name: web, cont: 1}]}"),
			why: causeUnknownField, location: "app.yaml:9", detail: "kustomize.replicas[0].cont"},
		"key in an override file": {app: app("web", "path: web"), override: "helm: {parameter: []}\n",
			why: causeUnknownField, location: "web/.argocd-source.yaml:1", detail: `"parameters"`},
		"valid keys that Reckon does not use": {app: app("web", "path: web\nname: web\ntargetRevision: HEAD\n"+
			"helm: {version: v3, skipCrds: true, valuesObject: {any: 1}}\ndirectory: {jsonnet: {libs: []}}")},
		"valid keys of kustomize": {app: app("web", "path: k\nkustomize: {version: v5, patches: [{patch: '- {op: remove, path: /a}', "+
			"target: {group: a, kind: B, name: c, labelSelector: d}}]}")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := mergeFiles(sizedChart("{{ .Values.size }}"), map[string]string{"app.yaml": c.app, "m/web.yaml": sizedRollout("3"),
				"k/kustomization.yaml": "resources: [web.yaml]\n", "k/web.yaml": "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\n"})
			if c.override != "" {
				files["web/.argocd-source.yaml"] = c.override
			}
			s := readClone(t, files, Options{}, ".")
			switch got := s.Objects.Unrendered; {
			case c.location == "" && len(got) == 0:
			case len(got) != 1 || got[0].Cause != c.why.text || got[0].Location != c.location || !strings.Contains(got[0].Detail, c.detail):
				t.Errorf("got %q, want %q at %q with %q", gaps(s), c.why.text, c.location, c.detail)
			}
			if got := deployedSizes(s); c.rollout != "" && !slices.Contains(got, c.rollout) {
				t.Errorf("Rollouts %q, want %q among them", got, c.rollout)
			}
		})
	}
}
