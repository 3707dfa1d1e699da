package cli_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/exit"
)

func inTree(t *testing.T, trees ...map[string]string) {
	t.Helper()
	t.Chdir(t.TempDir())
	trees = append(trees, map[string]string{".git/config": "[remote \"origin\"]\n\turl = https://git.example.com/shop.git\n"})
	for _, files := range trees {
		if err := writeTree(".", files); err != nil {
			t.Fatal(err)
		}
	}
}

func TestCheckAccountsForEveryInput(t *testing.T) {
	inTree(t, repositoriesWithErrors["Application"], withPayBase(map[string]string{
		"README.md": "", ".github/ci.yaml": "", "base/old.yaml": bystander, "chart/values-ci.yaml": "a: 1\n", "empty.yaml": "# nothing\n",
		"mixed.yaml": "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: {name: a}\n---\nlint: true\n---\n\t" + blockingBudget,
	}))
	_, r := checkReport(t)
	got := lists.Map(r.Coverage.Inputs, func(in findings.Input) string { return fmt.Sprint(in.File, ":", in.Line, " ", in.State) })
	want := []string{
		".github:0 not-relevant", "README.md:0 not-relevant", "apps/pay.yaml:1 used", "base/kustomization.yaml:1 used",
		"base/old.yaml:1 not-relevant", "base/pay.yaml:1 used", "chart/Chart.yaml:0 used", "chart/templates/pay.yaml:0 used",
		"chart/values-ci.yaml:0 not-relevant", "chart/values.yaml:0 used", "empty.yaml:0 not-relevant",
		"mixed.yaml:1 used",
		"mixed.yaml:5 not-relevant", "mixed.yaml:7 unreadable", "values/pay.yaml:1 used",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
	_, text, _ := inProcess(t, "check", ".", "-v")
	for _, in := range r.Coverage.Inputs {
		if in.State != "used" && in.Reason == "" || !strings.Contains(text, "  "+in.File) {
			t.Errorf("%+v has no reason, or is missing from:\n%s", in, text)
		}
	}
}

func TestWhatFailsACheck(t *testing.T) {
	app := func(source string) string {
		return manifestOf("argoproj.io/v1alpha1", "Application", applicationSpec(source))
	}
	live := map[string]string{"apps/live.yaml": app("path: live"), "live/pay.yaml": safeRollout}
	with := func(base, more map[string]string) map[string]string {
		out := maps.Clone(base)
		maps.Copy(out, more)
		return out
	}
	retired := with(live, map[string]string{"old/a/kustomization.yaml": "resources: [removed.yaml]\n"})
	unsafeRetired := with(live, map[string]string{"old/a/pay.yaml": unsafeRollout})
	brokenChart := map[string]string{"pay.yaml": safeRollout, "chart/Chart.yaml": chartFile("c"),
		"chart/templates/a.yaml": "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: {{ .Values.name }}\n"}
	plain := func(text string) map[string]string {
		return map[string]string{"pay.yaml": safeRollout, "a/b.yaml": text}
	}
	exported := func(source string) string {
		return strings.Replace(app(source), "name: pay", "name: pay\n  uid: '1'", 1)
	}
	staleExport := with(live, map[string]string{"state.yaml": exported("path: gone")})
	exportedCopy := with(live, map[string]string{"records/a.yaml": exported("path: live")})
	brokenBase := map[string]string{"apps/a.yaml": app("path: base"), "base/kustomization.yaml": "resources: [removed.yaml]\n",
		"old/kustomization.yaml": "resources: [../base]\n", "pay.yaml": safeRollout}
	for _, c := range []struct {
		name  string
		files map[string]string
		args  string
		code  int
		want  string
	}{
		{"a tab in an analysis", plain(strings.Replace(invalidCondition, "    provider", "\tprovider", 1)), "", exit.CodeFail, "a/b.yaml:9"},
		{"a Markdown fence", plain("```yaml\n" + invalidCondition + "```\n"), "", exit.CodeFail, "a/b.yaml:1"},
		{"NUL bytes", plain(strings.Join(strings.Split(invalidCondition, ""), "\x00")), "", exit.CodeFail, "a/b.yaml:1"},
		{"a tab in an ApplicationSet",
			plain(strings.Replace(repositoriesWithErrors["ApplicationSet"]["apps/pay.yaml"], "  goTemplate", "\tgoTemplate", 1)), "",
			exit.CodeFail, "the manifest is not valid"},
		{"a misspelled Flux kind", plain(manifestOf("kustomize.toolkit.fluxcd.io/v1", "kustomization", "path: a")), "", exit.CodeFail,
			`unknown kind "kustomization", did you mean "Kustomization"?`},
		{"the group of another kind", plain(manifestOf("apps/v1", "Rollout", "replicas: 1")), "", exit.CodeFail, "expected the group argoproj.io"},
		{"a misspelled group", plain(manifestOf("argoproj.oi/v1alpha1", "Application", "a: b")), "", exit.CodeFail, "expected the group argoproj.io"},
		{"a group with a suffix", plain(manifestOf("apps.k8s.io/v1", "Deployment", "a: b")), "", exit.CodeFail, "expected the group apps"},
		{"typographic quotes", plain(manifestOf("“apps/v1”", "Deployment", "a: b")), "", exit.CodeFail, "typographic quotes"},
		{"a misspelled spec", plain(strings.Replace(blockingBudget, "spec:", "spc:", 1)), "", exit.CodeFail, `did you mean "spec"?`},
		{"a List in lower case", plain("apiVersion: v1\nkind: list\nitems:\n-" + indented(blockingBudget, 2)[1:]), "", exit.CodeFail, "error drain"},
		{"a ConfigMap without a kind", plain("apiVersion: v1\nmetadata: {name: a}\ndata: {a: b}\n"), "", exit.CodeFail, "kind is missing"},
		{"a misspelled field of Flux", plain(manifestOf("helm.toolkit.fluxcd.io/v2", "HelmRelease", "valuesFrm: []")), "", exit.CodePass,
			"spec.valuesFrm is ignored, did you mean"},
		{"options beside a source", with(live, map[string]string{"apps/live.yaml": app("path: live") + "  helm: {}\n"}), "", exit.CodePass,
			"unknown field spec.helm is ignored"},
		{"an empty file in annotations", plain(""), "-o github", exit.CodePass, "file=a/b.yaml"},
		{"two markers before a kustomization", map[string]string{"pay.yaml": safeRollout, "a/kustomization.yaml": "---\n---\nresources: []\n"},
			"", exit.CodeFail, "the kustomization cannot be built"},

		{"a Knative Service", plain(manifestOf("serving.knative.dev/v1", "Service", "a: b")), "", exit.CodePass, ""},
		{"an Argo Workflow", plain(manifestOf("argoproj.io/v1alpha1", "Workflow", "a: b")), "", exit.CodePass, ""},
		{"Helm values with a kind", plain("kind: Deployment\nreplicas: 2\n"), "", exit.CodePass, ""},
		{"a kind cluster", plain("apiVersion: kind.x-k8s.io/v1alpha4\nkind: Cluster\n"), "", exit.CodePass, ""},
		{"a Jinja template", plain(manifestOf("apps/v1", "Deployment", "{% if a %}\nreplicas: 2\n{% endif %}")), "", exit.CodePass, "a template"},
		{"a kustomization without resources", map[string]string{"pay.yaml": safeRollout, "a/kustomization.yaml": "resources: []\n"},
			"", exit.CodePass, ""},
		{"an empty file", plain(""), "", exit.CodePass, "note: the file is empty: a/b.yaml"},
		{"a Deployment without a selector", plain(manifestOf("apps/v1", "Deployment", "replicas: 2")), "", exit.CodePass, "it has no spec.selector"},

		{"a broken directory that nothing deploys", retired, "", exit.CodePass,
			"not checked: the kustomization cannot be built: kustomization old/a"},
		{"the same with --strict", retired, "--strict", exit.CodeFail, "error unchecked kustomization old/a"},
		{"the same by name", retired, "old/a", exit.CodeFail, "error unchecked kustomization old/a"},
		{"the same if an ApplicationSet may deploy it", with(retired, map[string]string{"apps/set.yaml": manifestOf("argoproj.io/v1alpha1",
			"ApplicationSet", "generators: [{pullRequest: {}}]\ntemplate:\n  metadata: {name: a}\n  spec:\n"+
				indented(applicationSpec("path: 'old/{{branch}}'"), 4))}), "", exit.CodeFail, "error unchecked kustomization old/a"},
		{"an unsafe Rollout that nothing deploys", unsafeRetired, "", exit.CodePass, "note: shop/pay"},
		{"the Rollout by name", unsafeRetired, "old/a/pay.yaml", exit.CodeFail, "error rollback"},
		{"the Rollout if Argo CD deploys no variant of it", with(unsafeRetired, map[string]string{"live/pay.yaml": bystander}), "",
			exit.CodeFail, "error rollback"},
		{"a broken Application", with(live, map[string]string{"more/a.yaml": app("path: gone")}), "", exit.CodeFail, "no directory gone"},
		{"the Application among examples", with(live, map[string]string{"examples/a.yaml": app("path: gone")}), "", exit.CodePass,
			"no directory gone"},
		{"the example beside an Application with any path", with(live, map[string]string{"examples/a.yaml": app("path: gone"),
			"apps/any.yaml": app("path: {{ path }}")}), "", exit.CodePass, "no directory gone"},
		{"the Application in an export", staleExport, "", exit.CodePass, "no directory gone"},
		{"the export by name", staleExport, "state.yaml", exit.CodeFail, "no directory gone"},
		{"a damaged document in an export", with(live, map[string]string{"state.yaml": exported("path: live") + "\n---\n\t" + blockingBudget}),
			"", exit.CodeFail, "the manifest is not valid"},
		{"an export of a declared Application", exportedCopy, "", exit.CodePass, "Checked 1 of 1 Rollout"},
		{"two exports of an Application", map[string]string{"a.yaml": exported("path: live"), "b.yaml": exported("path: live"),
			"live/pay.yaml": safeRollout}, "", exit.CodePass, "Checked 1 of 1 Rollout"},
		{"an export with another directory", with(live, map[string]string{"records/a.yaml": exported("path: b"), "b/pay.yaml": safeRollout}),
			"", exit.CodePass, "Checked 2 of 2 Rollouts"},
		{"an unused overlay of a broken base", brokenBase, "", exit.CodeFail,
			"not checked: the kustomization cannot be built: kustomization old at"},
		{"the overlay by name", brokenBase, "old", exit.CodeFail, "2 sources not checked"},
		{"a broken Application that is reached twice", map[string]string{"pay.yaml": safeRollout,
			"a/app.yaml": strings.Replace(app("path: gone"), "name: pay", "name: pay\n  namespace: argocd", 1),
			"a/kustomization.yaml": "resources: [app.yaml]\npatches:\n- target: {kind: Application}\n" +
				`  patch: '[{"op": "add", "path": "/spec/project", "value": "a"}]'`,
			"root.yaml": strings.Replace(app("path: a\ndirectory: {include: app.yaml}"), "name: pay", "name: root", 1)},
			"", exit.CodeFail, "1 source not checked"},
		{"an invalid object in a kustomization", map[string]string{"a/kustomization.yaml": "resources: [b.yaml]\n", "pay.yaml": safeRollout,
			"a/b.yaml": manifestOf("v1", "Rollout", "replicas: 1")}, "", exit.CodeFail, "builds, but an object in it is not valid"},
		{"another tool's resources", plain("resources: [a]\n"), "", exit.CodePass, ""},
		{"test data", with(live, map[string]string{"tests/a.yaml": strings.ReplaceAll(unsafeRollout, "pay", "a")}), "", exit.CodePass,
			"note: shop/a"},
		{"an override by Image Updater", withPayChart(map[string]string{"apps/a.yaml": app("path: chart"),
			"chart/.argocd-source.yaml": "helm: {parameters: [{name: replicas, value: '8', forcestring: true}]}\n"}), "-o json", exit.CodePass,
			`"partial": 0 } ], "inputs"`},
		{"a broken chart", brokenChart, "", exit.CodeFail, "error unchecked chart chart"},
		{"a broken chart for other people", with(brokenChart, map[string]string{"chart/README.md": "Set name."}), "", exit.CodePass,
			"not checked: the chart fails to render"},
		{"an add-on with --strict", with(live, map[string]string{"apps/b.yaml": app("chart: argo-rollouts")}), "--strict", exit.CodePass,
			"1 more note"},
		{"another chart with --strict", with(live, map[string]string{"apps/b.yaml": app("chart: cart")}), "--strict", exit.CodeFail,
			"the chart is in another repository"},
		{"a chart's defaults", withPayChart(map[string]string{}), "", exit.CodePass, "Checked 1 Rollout only with chart defaults against"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inTree(t, c.files)
			code, stdout, stderr := inProcess(t, strings.Fields("check . "+c.args)...)
			if code != c.code || !strings.Contains(unwrap(stdout), c.want) {
				t.Errorf("exit code %d, want %d and %q:\n%s%s", code, c.code, c.want, stdout, stderr)
			}
		})
	}
}

func TestOnlySourcesNearAWorkloadMayAffectIt(t *testing.T) {
	for namespace, affects := range map[string]bool{"shop": true, "monitoring": false} {
		inTree(t, map[string]string{"live/pay.yaml": safeRollout,
			"apps/a.yaml": manifestOf("argoproj.io/v1alpha1", "Application", applicationSpec("path: live")),
			"apps/b.yaml": manifestOf("argoproj.io/v1alpha1", "Application",
				strings.Replace(applicationSpec("chart: other"), "namespace: shop", "namespace: "+namespace, 1))})
		code, stdout, stderr := inProcess(t, "predict", "rollout", "--rollout", ".#shop/pay")
		if code != exit.CodePass || strings.Contains(unwrap(stdout+stderr), "may affect the result") != affects {
			t.Errorf("%s: exit code %d:\n%s%s", namespace, code, stdout, stderr)
		}
	}
}

func TestCheckWithoutAPathDoesNotIgnoreItsInput(t *testing.T) {
	inTree(t, map[string]string{"app.yaml": bystander})
	stdin := os.Stdin
	t.Cleanup(func() { os.Stdin = stdin })
	for input, want := range map[string]int{os.DevNull: exit.CodePass, "app.yaml": exit.CodeUsage} {
		file, err := os.Open(input)
		if err != nil {
			t.Fatal(err)
		}
		defer file.Close()
		os.Stdin = file
		if code, _, stderr := inProcess(t, "check"); code != want {
			t.Errorf("check < %s: exit code %d, want %d: %s", input, code, want, stderr)
		}
	}
}
