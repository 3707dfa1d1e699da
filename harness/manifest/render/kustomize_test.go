package render

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/util/tree"
)

// cartBase is a base with a Rollout of two containers, its Service and a PodDisruptionBudget.
var cartBase = map[string]string{
	"base/kustomization.yaml": "resources: [cart.yaml]\n",
	"base/cart.yaml": `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: cart}
spec:
  replicas: 2
  selector: {matchLabels: {app: cart}}
  strategy:
    canary:
      stableService: cart
      maxSurge: 1
      steps:
      - setWeight: 10
      - pause: {duration: 1m}
      - setWeight: 60
  template:
    metadata: {labels: {app: cart}}
    spec:
      containers:
      - name: app
        image: cart:1
        readinessProbe: {tcpSocket: {port: 80}}
      - name: proxy
        image: proxy:1
---
apiVersion: v1
kind: Service
metadata: {name: cart}
spec: {selector: {app: cart}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: cart}
spec: {minAvailable: 2, selector: {matchLabels: {app: cart}}}
`,
}

const (
	cartPatch  = "apiVersion: argoproj.io/v1alpha1\nkind: Rollout\nmetadata: {name: cart}\nspec:\n"
	onCartBase = "resources: [../base]\n"
	argoFiles  = "https://argoproj.github.io/argo-rollouts/features/kustomize/"
)

// cartChart is a chart with one Rollout.
var cartChart = map[string]string{
	"charts/cart/Chart.yaml":  "apiVersion: v2\nname: cart\nversion: 1.0.0\n",
	"charts/cart/values.yaml": "replicas: 2\nsurge: 1\nhistory: 4\n",
	"charts/cart/templates/rollout.yaml": `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: {{ .Release.Name }}, namespace: {{ .Release.Namespace }}}
spec:
  replicas: {{ .Values.replicas }}
  revisionHistoryLimit: {{ .Values.history }}
  selector: {matchLabels: {app: cart}}
  strategy:
    canary:
      maxSurge: {{ .Values.surge }}
  template:
    metadata: {labels: {app: cart}}
    spec: {containers: [{name: app, image: "cart:1"}]}
`,
	"live/kustomization.yaml": `namespace: live
helmGlobals: {chartHome: ../charts}
helmCharts:
- name: cart
  releaseName: cart
  valuesFile: live.yaml
  valuesInline:
    surge: 3
`,
	"live/live.yaml": "surge: 2\nreplicas: 9\n",
}

func readOverlays(t *testing.T, files map[string]string, o Options, paths ...string) *Result {
	t.Helper()
	if o.BaseDir == "" {
		o.BaseDir = write(t, files)
	}
	if paths == nil {
		paths = []string{"."}
	}
	s, err := Read(t.Context(), paths, o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(s.Close)
	return s
}

func deployedRollouts(s *Result) (out []string) {
	for _, ro := range slices.Concat(s.Objects.Rollouts, s.Objects.DuplicateRollouts) {
		out = append(out, strings.TrimSpace(fmt.Sprintf("%s: %s/%s x%v %s", ro.DeployedAs, ro.GetNamespace(), ro.GetName(),
			tree.MapAt(ro.Object, "spec")["replicas"], ro.PartialReason)))
	}
	slices.Sort(out)
	return out
}

func TestKustomizeRoots(t *testing.T) {
	two := map[string]string{
		"live/kustomization.yaml": onCartBase + "namespace: live\npatches: [{path: size.yaml}]\n",
		"live/size.yaml":          cartPatch + "  replicas: 9\n",
		"test/Kustomization":      onCartBase + "namePrefix: t-\n",
	}
	for name, c := range map[string]struct {
		files      map[string]string
		paths      []string
		want       []string
		unrendered []string // location and cause
	}{
		"a base alone":  {want: []string{"base: default/cart x2"}},
		"overlays":      {files: two, want: []string{"live: live/cart x9", "test: default/t-cart x2"}},
		"a named base":  {files: two, paths: []string{"base", "live"}, want: []string{"base: default/cart x2", "live: live/cart x9"}},
		"a named file":  {files: two, paths: []string{"live/kustomization.yaml"}, want: []string{"live: live/cart x9"}},
		"a local chart": {files: cartChart, want: []string{"base: default/cart x2", "live: live/cart x9"}},
		"a component": {files: map[string]string{
			"live/kustomization.yaml": onCartBase + "components: [../big]\n",
			"big/kustomization.yaml":  "kind: Component\npatchesStrategicMerge: [size.yaml]\n",
			"big/size.yaml":           cartPatch + "  replicas: 30\n",
		}, want: []string{"live: default/cart x30"}},
		"a built-in transformer": {files: map[string]string{
			"live/kustomization.yaml": onCartBase + "transformers: [patcher.yaml]\n",
			"live/patcher.yaml":       "apiVersion: builtin\nkind: PatchTransformer\nmetadata: {name: size}\npath: size.yaml\n",
			"live/size.yaml":          cartPatch + "  replicas: 5\n",
		}, want: []string{"live: default/cart x5"}},
		"the configuration of Argo Rollouts": {files: map[string]string{
			"live/kustomization.yaml": onCartBase + "configurations: [" + argoFiles + "rollout-transform.yaml]\nreplicas: [{name: cart, count: 7}]\n",
		}, want: []string{"live: default/cart x7"}},
		"a remote base with edits for it": {files: map[string]string{
			"live/kustomization.yaml": "resources:\n- ../base\n- https://git.invalid/a/db//base?ref=v1\npatches: [{path: both.yaml}]\n" +
				"replicas: [{name: db, count: 3}]\nconfigMapGenerator: [{name: db, behavior: merge, literals: [a=b]}]\n",
			"live/both.yaml": "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: db}\nspec: {paused: true}\n---\n" + cartPatch + "  replicas: 4\n",
		}, want: []string{"live: default/cart x4 built without https://git.invalid/a/db//base?ref=v1"},
			unrendered: []string{"live/kustomization.yaml:3 " + causeRemoteResource.text}},
		"a remote chart and plugins": {files: map[string]string{
			"live/kustomization.yaml": onCartBase + "helmCharts: [{name: db, repo: 'oci://charts.invalid'}]\ngenerators: [sops.yaml]\n",
			"live/sops.yaml":          "apiVersion: viaduct.ai/v1\nkind: ksops\nmetadata: {name: keys}\n",
		}, want: []string{"live: default/cart x2 built without chart db"},
			unrendered: []string{"live/kustomization.yaml:2 " + causeRemoteHelmChart.text, "live/sops.yaml:1 " + causeSecretPlugin.text}},
		"a secret that is not in Git": {files: map[string]string{
			"live/kustomization.yaml": onCartBase + "secretGenerator: [{name: keys, envs: [.env]}]\n",
		}, want: []string{"live: default/cart x2"}, unrendered: []string{"live/kustomization.yaml:2 " + causeGeneratorFile.text}},
		"a missing resource": {files: map[string]string{"live/kustomization.yaml": "resources:\n- ../base\n- gone.yaml\n"},
			unrendered: []string{"live/kustomization.yaml:3 " + causeBuildFailed.text}},
		"a patch without its object": {files: map[string]string{
			"live/kustomization.yaml": onCartBase + "patches: [{path: size.yaml}]\n",
			"live/size.yaml":          strings.Replace(cartPatch, "cart", "card", 1) + "  replicas: 9\n",
		}, unrendered: []string{"live/kustomization.yaml:1 " + causeBuildFailed.text}},
		"a cycle": {files: map[string]string{
			"a/kustomization.yaml": "resources: [../b, ../base]\n", "b/kustomization.yaml": "resources: [../a]\n",
		}, unrendered: []string{"b/kustomization.yaml:1 " + causeBuildFailed.text}},
		"an unlisted file": {files: map[string]string{"base/old.yaml": cartPatch + "  replicas: 1\n"},
			want: []string{"base: default/cart x2"}, unrendered: []string{"base/old.yaml:1 " + causeUnlistedFile.text}},
	} {
		t.Run(name, func(t *testing.T) {
			s := readOverlays(t, mergeFiles(cartBase, c.files), Options{}, c.paths...)
			if got := deployedRollouts(s); !slices.Equal(got, c.want) {
				t.Errorf("Rollouts = %q, want %q", got, c.want)
			}
			var got []string
			for _, u := range s.Objects.Unrendered {
				got = append(got, u.Location+" "+u.Cause)
			}
			if !slices.Equal(got, c.unrendered) {
				t.Errorf("unrendered = %q, want %q (%v)", got, c.unrendered, s.Objects.Unrendered)
			}
		})
	}
}

func TestKustomizeDeletedObjectIsNotDeployed(t *testing.T) {
	s := readOverlays(t, mergeFiles(cartBase, map[string]string{
		"live/kustomization.yaml": onCartBase + "patches: [{path: none.yaml}]\n",
		"live/none.yaml":          "$patch: delete\napiVersion: policy/v1\nkind: PodDisruptionBudget\nmetadata: {name: cart}\n",
	}), Options{})
	if got := s.Objects.AutoscalersAndPDBs; len(got) > 0 {
		t.Errorf("got %v, want no PodDisruptionBudget", got)
	}
}

func TestKustomizeLocatesObjectsWithTheSameName(t *testing.T) {
	s := readOverlays(t, map[string]string{
		"kustomization.yaml":   "resources: [a, b]\n",
		"a/kustomization.yaml": "namespace: a\nresources: [cart.yaml]\n", "a/cart.yaml": cartBase["base/cart.yaml"],
		"b/kustomization.yaml": "namespace: b\nresources: [cart.yaml]\n", "b/cart.yaml": "# b\n---\n" + cartBase["base/cart.yaml"],
	}, Options{})
	if got, want := names(s.Objects), []string{"a/cart a/cart.yaml:1", "b/cart b/cart.yaml:3"}; !slices.Equal(got, want) {
		t.Errorf("Rollouts = %q, want %q", got, want)
	}
	if got := s.Objects.Rollouts[0].GetAnnotations(); len(got) > 0 {
		t.Errorf("annotations = %v, want none", got)
	}
}

func TestKustomizeRootThatAnApplicationDeploys(t *testing.T) {
	// The Application is part of the kustomization that it deploys, so that is first built as a root.
	s := readOverlays(t, mergeFiles(cartBase, map[string]string{
		"live/kustomization.yaml": "resources: [../base, app.yaml]\n",
		"live/app.yaml": `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop, namespace: argocd}
spec:
  destination: {namespace: shop}
  source:
    repoURL: https://git.invalid/a/shop
    path: live
    kustomize:
      patches:
      - target: {kind: Rollout}
        patch: |
          - op: replace
            path: /spec/replicas
            value: 12
`}), Options{})
	if got := deployedRollouts(s); len(got) != 1 || !strings.HasSuffix(got[0], "shop/cart x12") {
		t.Fatalf("Rollouts = %q, want only shop/cart with 12 replicas", got)
	}
	ro := s.Objects.Rollouts[0]
	if at := s.FieldOrigin(ro, "spec.replicas"); at.File != "live/app.yaml" || at.Line != 15 {
		t.Errorf("replicas are at %+v, want live/app.yaml:15", at)
	}
	if _, err := s.TryEdits([]Edit{{Object: ro, Field: "spec.replicas", Value: int64(3)}}); err != nil {
		t.Error(err)
	}
}

func TestKustomizeMappedRepository(t *testing.T) {
	s := readOverlays(t, map[string]string{"kustomization.yaml": "resources: ['git@git.invalid:a/shop.git//base?ref=v2']\n"},
		Options{RepoMap: RepoMap{{"https://git.invalid/a/shop", write(t, cartBase)}}})
	if got, want := deployedRollouts(s), []string{"kustomization.yaml: default/cart x2"}; !slices.Equal(got, want) {
		t.Errorf("Rollouts = %q, want %q (%v)", got, want, s.Objects.Unrendered)
	}
}

func TestKustomizeFollowsRenamedService(t *testing.T) {
	s := readOverlays(t, mergeFiles(cartBase, map[string]string{
		"live/kustomization.yaml": onCartBase + "namePrefix: a-\nconfigurations: [" + argoFiles + "rollout-transform.yaml]\n",
	}), Options{})
	if got := tree.StringAt(s.Objects.Rollouts[0].Object, "spec", "strategy", "canary", "stableService"); got != "a-cart" {
		t.Errorf("stableService = %q, want a-cart", got)
	}
}

// The overlays alternate between the schemas, so that one that leaks changes a result.
func TestKustomizeDroppedContainers(t *testing.T) {
	files := mergeFiles(cartBase)
	want := map[string]string{}
	for i := range 6 {
		dir, schema := fmt.Sprint("o", i), ""
		want[dir] = "&{" + dir + "/image.yaml 7 [proxy] [app.readinessProbe]}"
		if i%2 == 0 {
			schema, want[dir] = "openapi: {path: '"+argoFiles+"rollout_cr_schema.json'}\n", "<nil>"
		}
		files[dir+"/kustomization.yaml"] = onCartBase + schema + "patches: [{path: image.yaml}]\n"
		files[dir+"/image.yaml"] = cartPatch + "  template:\n    spec:\n      containers: [{name: app, image: 'cart:2'}]\n"
	}
	files["removed/kustomization.yaml"] = onCartBase +
		"patches: [{target: {kind: Rollout}, patch: '[{\"op\": \"remove\", \"path\": \"/spec/template/spec/containers/1\"}]'}]\n"
	want["removed"] = "<nil>"
	got := map[string]string{}
	for _, ro := range readOverlays(t, files, Options{}).Objects.Rollouts {
		got[ro.DeployedAs] = fmt.Sprint(ro.DroppedByPatch)
		containers := tree.MapsAt(ro.Object, "spec", "template", "spec", "containers")
		if merged := len(containers) == 2; merged != (ro.DroppedByPatch == nil && ro.DeployedAs != "removed") {
			t.Errorf("%s has %d containers", ro.DeployedAs, len(containers))
		}
	}
	if !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestKustomizeFieldOrigins(t *testing.T) {
	const canary = "spec.strategy.canary."
	operations := func(ops ...string) map[string]string {
		return map[string]string{"live/kustomization.yaml": onCartBase + "patches:\n- target: {kind: Rollout}\n  patch: |\n    - " +
			strings.Join(ops, "\n    - ") + "\n"}
	}
	for name, c := range map[string]struct {
		files map[string]string
		want  map[string]string
	}{
		"strategic merge": {map[string]string{
			"live/kustomization.yaml": onCartBase + "namePrefix: a-\npatches: [{path: p.yaml}]\n",
			"live/p.yaml": "apiVersion: v1\nkind: Service\nmetadata: {name: cart}\nspec: {type: NodePort}\n---\n" +
				cartPatch + "  replicas: 2\n  strategy:\n    canary:\n      maxSurge: null\n      steps:\n      - setWeight: 50\n",
		}, map[string]string{
			"spec.replicas": "live/p.yaml:10", canary + "steps[0].setWeight": "live/p.yaml:15", canary + "maxSurge": "live/p.yaml:13",
			canary + "stableService": "base/cart.yaml:9", "spec.rollbackWindow": "base/cart.yaml:4",
			"spec.template.spec.containers[1].image": "base/cart.yaml:23",
		}},
		"JSON 6902": {operations(
			"{op: add, path: /spec/strategy/canary/steps/0, value: {setWeight: 1}}",
			"{op: replace, path: /spec/strategy/canary/steps/2/pause/duration, value: 1s}",
			"{op: add, path: /spec/strategy/canary/steps/-, value: {setWeight: 90}}",
			"{op: remove, path: /spec/strategy/canary/maxSurge}",
			"{op: add, path: /metadata/annotations, value: {a: b}}",
		), map[string]string{
			canary + "steps[0]": "live/kustomization.yaml:5", canary + "steps[1]": "base/cart.yaml:12",
			canary + "steps[2]": "live/kustomization.yaml:6", canary + "steps[3].setWeight": "base/cart.yaml:14",
			canary + "steps[4]": "live/kustomization.yaml:7", canary + "maxSurge": "live/kustomization.yaml:8",
			canary + "steps": "base/cart.yaml:11",
		}},
		"a patch for another object": {map[string]string{
			"live/kustomization.yaml": onCartBase + "patches: [{path: p.yaml, target: {labelSelector: tier=db}}]\n",
			"live/p.yaml":             cartPatch + "  replicas: 2\n",
		}, map[string]string{"spec.replicas": "base/cart.yaml:5"}},
		"replicas": {map[string]string{
			"live/kustomization.yaml": onCartBase + "configurations: [" + argoFiles + "rollout-transform.yaml]\nreplicas:\n- name: cart\n  count: 7\n",
		}, map[string]string{"spec.replicas": "live/kustomization.yaml:5"}},
		"helmCharts": {cartChart, map[string]string{
			"spec.replicas": "live/live.yaml:2", canary + "maxSurge": "live/kustomization.yaml:8",
			"spec.revisionHistoryLimit": "charts/cart/values.yaml:3",
		}},
	} {
		t.Run(name, func(t *testing.T) {
			s := readOverlays(t, mergeFiles(cartBase, c.files), Options{}, "live")
			if len(s.Objects.Rollouts) != 1 {
				t.Fatalf("no Rollout: %v", s.Objects.Unrendered)
			}
			ro := s.Objects.Rollouts[0]
			for field, want := range c.want {
				if at := s.FieldOrigin(ro, field); fmt.Sprintf("%s:%d", at.File, at.Line) != want {
					t.Errorf("%s is at %+v, want %s", field, at, want)
				}
			}
			for _, field := range []string{"spec.replicas", canary + "maxSurge", canary + "steps[0].setWeight"} {
				if _, set := tree.At(ro.Object, strings.FieldsFunc(field, func(r rune) bool { return strings.ContainsRune(".[]", r) })); !set {
					continue
				}
				if _, err := s.TryEdits([]Edit{{Object: ro, Field: field, Value: int64(11)}}); err != nil {
					t.Errorf("setting %s: %v", field, err)
				}
			}
		})
	}
}

func TestKustomizeStaysOfflineAndInside(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("requested %s", r.URL) }))
	defer server.Close()
	outside := write(t, cartBase)
	files := mergeFiles(cartBase)
	for i, text := range []string{
		"resources: [../base, URL/a.yaml]", onCartBase + "components: [URL/a/b//c]", onCartBase + "patches: [{path: URL/p.yaml}]",
		onCartBase + "openapi: {path: URL/s.json}", onCartBase + "configMapGenerator: [{name: a, files: [URL/f]}]",
		onCartBase + `transformers: ['{apiVersion: builtin, kind: PatchTransformer, metadata: {name: a}, path: "URL/p.yaml"}']`,
		"resources: [" + outside + "/base/cart.yaml]", "resources: [../link/base]",
	} {
		files[fmt.Sprintf("o%d/kustomization.yaml", i)] = strings.ReplaceAll(text, "URL", server.URL)
	}
	dir := write(t, files)
	if err := os.Symlink(outside, filepath.Join(dir, "link")); err != nil {
		t.Fatal(err)
	}
	for i := range 8 {
		s := readOverlays(t, nil, Options{BaseDir: dir}, fmt.Sprint("o", i))
		if len(s.Objects.Unrendered) != 1 || (len(s.Objects.Rollouts) == 1) != (i < 5) {
			t.Errorf("o%d: Rollouts %q, unrendered %v", i, deployedRollouts(s), s.Objects.Unrendered)
		}
	}
}

func TestKustomizeLimits(t *testing.T) {
	doubling := mergeFiles(cartBase, map[string]string{"l0/kustomization.yaml": onCartBase})
	aliases := "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: a}\nl0: &l0 [x, x]\n"
	for i := 1; i <= 30; i++ {
		doubling[fmt.Sprintf("l%d/kustomization.yaml", i)] = fmt.Sprintf("resources: [../a%d, ../b%[1]d]\n", i)
		for _, side := range []string{"a", "b"} {
			doubling[fmt.Sprintf("%s%d/kustomization.yaml", side, i)] = fmt.Sprintf("namePrefix: %s\nresources: [../l%d]\n", side, i-1)
		}
		aliases += fmt.Sprintf("l%d: &l%[1]d [*l%d, *l%[2]d, *l%[2]d]\n", i, i-1)
	}
	for name, files := range map[string]map[string]string{
		"bases that double": doubling,
		"aliases":           {"kustomization.yaml": "resources: [a.yaml]\n", "a.yaml": aliases},
	} {
		t.Run(name, func(t *testing.T) {
			got := readOverlays(t, files, Options{RenderCPULimit: 300 * time.Millisecond}).Objects.Unrendered
			if len(got) != 1 || got[0].Risk != manifest.RiskBroken {
				t.Errorf("unrendered = %v, want one broken build", got)
			}
		})
	}
}

func FuzzPatchFields(f *testing.F) {
	f.Add(cartPatch+"  replicas: 2\n---\nspec: null\n", "spec.replicas")
	f.Add("- {op: remove, path: /spec/strategy/canary/steps/0}\n- {op: add, path: ''}", "spec.strategy.canary.steps.1.pause")
	object := manifest.Parse("cart.yaml", []byte(cartBase["base/cart.yaml"])).Objects[0].Object
	f.Fuzz(func(_ *testing.T, text, field string) {
		for _, d := range new(patch).split([]byte(text), sourcePosition{}) {
			d.selector()
			d.decides(newFieldPath(object, strings.Split(field, ".")), true, false)
		}
	})
}
