package cli_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/exit"
)

// stoppingDeployment returns a Deployment whose updates stop all pods. The rule restart reports it.
func stoppingDeployment(name string) string {
	return strings.ReplaceAll(`apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME, namespace: shop}
spec:
  replicas: 3 # one for each zone
  selector: {matchLabels: {app: NAME}}
  template: {metadata: {labels: {app: NAME}}, spec: {containers: [{name: app, image: web}]}}
  strategy:
    rollingUpdate:
      maxUnavailable: 100%
`, "NAME", name)
}

// undrainableDeployment has one pod that its budget protects. The rule drain has two fixes for it.
const undrainableDeployment = `apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: mail}
spec: {minAvailable: 1, selector: {matchLabels: {app: mail}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: mail}
spec:
  replicas: 1
  selector: {matchLabels: {app: mail}}
  template: {metadata: {labels: {app: mail}}, spec: {containers: [{name: app, image: mail}]}}
`

// filesBelow returns the content of every regular file below a directory.
func filesBelow(t *testing.T, dir string) map[string]string {
	t.Helper()
	out := map[string]string{}
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() {
			return err
		}
		text, err := os.ReadFile(filepath.Join(dir, name))
		out[name] = string(text)
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return out
}

func enterTree(t *testing.T, files map[string]string) {
	t.Helper()
	t.Chdir(t.TempDir())
	if err := writeTree(".", files); err != nil {
		t.Fatal(err)
	}
}

func TestFixChangesOnlyWhatIsSelectedAndSafe(t *testing.T) {
	two := map[string]string{"a.yaml": stoppingDeployment("a"), "b.yaml": stoppingDeployment("b"), "mail.yaml": undrainableDeployment}
	// With 2 replicas in the base, the overlay "test" fails to build.
	shared := map[string]string{
		"base/kustomization.yaml": "resources: [all.yaml]\n", "base/all.yaml": undrainableDeployment,
		"prod/kustomization.yaml": "namespace: prod\nresources: [../base]\n",
		"test/kustomization.yaml": "namespace: test\nresources: [../base]\npatches:\n- target: {kind: Deployment}\n  patch: |\n" +
			"    - {op: test, path: /spec/replicas, value: 1}\n",
	}
	mail := func(more string, replacements ...string) map[string]string {
		return map[string]string{"mail.yaml": strings.NewReplacer(replacements...).Replace(undrainableDeployment) + more}
	}
	const (
		podEnd, mount = "mail}]}}", "mail}], volumes: [{name: d, persistentVolumeClaim: {claimName: d}}]}}"
		object        = "---\napiVersion: v1\nmetadata: {name: d}\n"
		claim         = object + "kind: PersistentVolumeClaim\nspec: {accessModes: [ReadWriteOncePod]}\n"
		service       = object + "kind: Service\nspec: {selector: {app: mail}, ports: [{port: 80}]}\n"
	)
	sleeping := func(command string) map[string]string {
		return mail(service, podEnd, "mail, lifecycle: {preStop: {exec: {command: "+command+"}}}}]}}")
	}
	onlyMail, onlyProd := []string{"mail.yaml"}, []string{"prod/kustomization.yaml"}
	for name, c := range map[string]struct {
		files       map[string]string
		dir, args   string
		code        int
		changed     []string
		output, has string
	}{
		"all": {files: two, args: ". --fix", code: exit.CodeFail, changed: []string{"a.yaml", "b.yaml"},
			output: "Fixed 2 problems in 2 files."},
		"named file":   {files: two, args: "a.yaml --fix", changed: []string{"a.yaml"}, has: "replicas: 3 # one for each zone\n"},
		"workload":     {files: two, args: ". --fix --workload shop/b", code: exit.CodeFail, changed: []string{"b.yaml"}},
		"rule":         {files: two, args: ". --fix --rule drain", code: exit.CodeFail, changed: []string{"mail.yaml"}, has: "replicas: 2", output: "Cost: one more pod"},
		"second fix":   {files: two, args: "mail.yaml --fix --rule drain=2", changed: []string{"mail.yaml"}, has: "maxUnavailable: 1"},
		"missing fix":  {files: two, args: ". --fix --rule drain=9", code: exit.CodeFail, output: "has no fix 9; fixes that work: 2"},
		"diff":         {files: two, args: ". --diff --fix", code: exit.CodeFail, output: "+++ b/b.yaml"},
		"hint":         {files: two, args: ".", code: exit.CodeFail, output: "--fix to apply"},
		"unknown rule": {files: two, args: ". --fix --rule drian", code: exit.CodeUsage, output: `did you mean "drain"`},
		"unknown name": {files: two, args: ". --fix --workload maill", code: exit.CodeUsage, output: `did you mean "mail"`},
		"bad number":   {files: two, args: ". --fix --rule drain=0", code: exit.CodeUsage, output: "such as drain=2"},
		"only a rule":  {files: two, args: ". --rule drain", code: exit.CodeUsage, output: "add --fix or --diff"},
		"pipe":         {files: two, args: "- --fix", code: exit.CodeUsage, output: "piped input"},
		"diff as JSON": {files: two, args: ". --diff -o json", code: exit.CodeUsage, output: "FORMAT=FILE"},
		"accepted": {files: map[string]string{"a.yaml": "# reckon.dev/accept: restart: it runs at night\n" + stoppingDeployment("a")},
			args: ". --fix --rule restart", output: "its problems are accepted"},
		"link in the repository": {files: map[string]string{"a.yaml": "-> real/a.txt", "real/a.txt": stoppingDeployment("a")},
			args: ". --fix", changed: []string{"real/a.txt"}},
		"link to an allowed directory": {
			files: map[string]string{"repo/.git/HEAD": "", "repo/a.yaml": "-> ../other/a.yaml", "other/a.yaml": stoppingDeployment("a")},
			dir:   "repo", args: ". --fix --allow-dir ../other", code: exit.CodeFail, output: "a.yaml is outside the repository"},
		"overlay that is not checked": {files: shared, args: "prod --fix --rule drain", changed: onlyProd},
		"overlay that is not selected": {files: shared, args: ". --fix --rule drain --workload prod/mail",
			code: exit.CodeFail, changed: onlyProd},
		"overlay that is excluded": {files: shared, args: ". --fix --rule drain --exclude test", changed: onlyProd},
		"rule that is off": {files: map[string]string{".reckon.yaml": "rules: {restart: 'off'}\n", "a.yaml": stoppingDeployment("a")},
			args: ". --fix --rule restart", output: "it is off in .reckon.yaml"},
		"overlay that was broken before": {args: ". --fix --rule drain", code: exit.CodeFail,
			changed: []string{"base/all.yaml"}, files: map[string]string{
				"base/kustomization.yaml": shared["base/kustomization.yaml"], "base/all.yaml": undrainableDeployment,
				"prod/kustomization.yaml": shared["prod/kustomization.yaml"],
				"old/kustomization.yaml":  "resources: [../base, gone.yaml]\n"}},
		"claim for one pod": {files: mail(claim, podEnd, mount), args: ". --fix --rule surge-volume",
			code: exit.CodeFail, changed: onlyMail, has: "replicas: 1"},
		"replicas share a claim": {files: mail(claim, podEnd, mount, "replicas: 1", "replicas: 2\n  strategy: {type: Recreate}"),
			args: ". --fix", code: exit.CodeFail, output: "Only 1 of 2 pods can start"},
		"full quota": {files: mail(object + "kind: ResourceQuota\nspec: {hard: {pods: '1'}}\n"), args: ". --fix --rule drain",
			code: exit.CodeFail, changed: onlyMail, has: "maxUnavailable: 1"},
		"weaker budget": {files: mail("", ": 1", ": 2"), args: ". --fix", code: exit.CodeFail, output: "it weakens the PodDisruptionBudget"},
		"new warning": {files: mail("", podEnd, "mail}], affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "+
			"[{topologyKey: kubernetes.io/hostname, labelSelector: {}}]}}}}", "replicas: 1",
			"replicas: 2\n  strategy: {rollingUpdate: {maxUnavailable: 2}}"),
			args: ". --fix", code: exit.CodeFail, output: "the warning surge-nodes"},
		"error of the change": {files: map[string]string{"a.yaml": strings.NewReplacer("100%", "1", ", namespace: shop", "").Replace(stoppingDeployment("a")) +
			"---\n" + strings.ReplaceAll(autoscalerYAML("a"), "namespace: shop", "")},
			args: ". --fix --rule apply", code: exit.CodeFail, output: "it adds the error replicas-removed"},
		"base of another workload": {args: ". --fix --rule drain --workload test/*", code: exit.CodeFail,
			changed: []string{"test/kustomization.yaml"},
			files: map[string]string{"base/kustomization.yaml": shared["base/kustomization.yaml"], "base/all.yaml": undrainableDeployment,
				"prod/kustomization.yaml": shared["prod/kustomization.yaml"], "test/kustomization.yaml": "namespace: test\nresources: [../base]\n"}},
		"generated file": {files: map[string]string{"a.yaml": "---\n# Generated by flux. DO NOT EDIT.\n" + undrainableDeployment},
			args: ". --fix", code: exit.CodeFail, output: "a.yaml is generated"},
		"file beside the repository": {files: map[string]string{"repo/.git/HEAD": "", "o.yaml": undrainableDeployment},
			dir: "repo", args: ". ../o.yaml --fix", code: exit.CodeFail, output: "o.yaml is outside the repository"},
		"sleep command": {files: sleeping(`[sleep, "0.5"]`), args: ". --fix", code: exit.CodeFail,
			changed: onlyMail, has: `[sleep, "5"]`},
		"sleep script": {files: sleeping(`[sh, -c, sleep 0.5s]`), args: ". --fix", code: exit.CodeFail,
			changed: onlyMail, has: `[sh, -c, sleep 5]`},
		"anchor": {files: map[string]string{"web.yaml": stoppingDeployment("web"), "list.yaml": anchoredList},
			args: ". --fix --rule drain,restart", code: exit.CodeFail,
			changed: []string{"web.yaml"}, output: "it adds the error drain to Deployment shop/queue"},
	} {
		t.Run(name, func(t *testing.T) {
			enterTree(t, c.files)
			top, _ := os.Getwd()
			t.Chdir(filepath.Join(top, c.dir))
			before := filesBelow(t, top)
			code, stdout, stderr := inProcess(t, append([]string{"check"}, strings.Fields(c.args)...)...)
			after := filesBelow(t, top)
			changed := lists.Filter(slices.Sorted(maps.Keys(after)), func(name string) bool { return after[name] != before[name] })
			if code != c.code || !slices.Equal(changed, c.changed) || !strings.Contains(unwrap(stdout+stderr), c.output) {
				t.Fatalf("exit code %d, changed %q:\n%s%s", code, changed, stdout, stderr)
			}
			if c.has != "" && !strings.Contains(after[changed[0]], c.has) {
				t.Errorf("%q is missing from:\n%s", c.has, after[changed[0]])
			}
		})
	}
}

func TestDiffsShowNoSecret(t *testing.T) {
	const secret = "{stringData: {password: hunter2}, apiVersion: v1, kind: Secret, metadata: {name: s}}\n"
	list := "apiVersion: v1\nkind: List\nitems:\n- " + strings.ReplaceAll(stoppingDeployment("a"), "\n", "\n  ") + "\n- " + secret
	for _, c := range []struct{ text, flag string }{
		{stoppingDeployment("a") + "---\n" + secret, "-ojson"},
		{stoppingDeployment("a") + "---\n" + secret, "--diff"},
		{list, "-ojson"},
	} {
		enterTree(t, map[string]string{"a.yaml": c.text})
		_, stdout, _ := inProcess(t, "check", ".", c.flag)
		if strings.Contains(stdout, "hunter2") || !strings.Contains(stdout, "+++ b/a.yaml") {
			t.Errorf("%s:\n%s", c.flag, stdout)
		}
	}
}

func TestFixKeepsTheFormOfFiles(t *testing.T) {
	form := func(text string) string {
		return "\ufeff" + strings.ReplaceAll(strings.TrimSuffix(text, "\n"), "\n", "\r\n")
	}
	enterTree(t, map[string]string{"mail.yaml": form(undrainableDeployment), "a.yaml": form(stoppingDeployment("a"))})
	if err := os.Chmod("mail.yaml", 0o750); err != nil {
		t.Fatal(err)
	}
	code, stdout, stderr := inProcess(t, "check", ".", "--fix", "--rule", "drain,restart")
	after := filesBelow(t, ".")
	if want := form(strings.Replace(undrainableDeployment, "replicas: 1", "replicas: 2", 1)); code != exit.CodePass || after["mail.yaml"] != want {
		t.Errorf("got %q, want %q:\n%s%s", after["mail.yaml"], want, stdout, stderr)
	}
	if text := after["a.yaml"]; form(strings.ReplaceAll(strings.TrimPrefix(text, "\ufeff"), "\r", "")) != text {
		t.Errorf("the form has changed: %q", text)
	}
	if info, err := os.Stat("mail.yaml"); err != nil || info.Mode() != 0o750 {
		t.Errorf("the mode has changed: %v, %v", info, err)
	}
}

// TestFixEditsTheRightApplication has Applications that end with the same lines, and several fixes for each.
func TestFixEditsTheRightApplication(t *testing.T) {
	files := map[string]string{}
	for _, app := range []string{"one", "two", "three"} {
		files["apps.yaml"] += "---\n" + blockYAML(kubeObject("argoproj.io/v1alpha1", "Application", app, fields{
			"destination": fields{"namespace": "shop"}, "syncPolicy": fields{"automated": fields{"prune": true, "selfHeal": true}},
			"source": fields{"repoURL": "https://git.example.com/shop.git", "path": app}}))
		for i := range 3 {
			name := fmt.Sprint(app, i)
			files[app+"/"+name+".yaml"] = strings.Replace(stoppingDeployment(name), "100%", "1", 1) + "---\n" + autoscalerYAML(name)
		}
	}
	enterTree(t, files)
	if code, stdout, stderr := inProcess(t, "check", ".", "--fix", "--rule", "apply"); code != exit.CodePass {
		t.Fatalf("exit code %d:\n%s%s", code, stdout, stderr)
	}
	documents := strings.Split(filesBelow(t, ".")["apps.yaml"], "---\n")[1:]
	for i, app := range []string{"one", "two", "three"} {
		text := documents[i]
		if strings.Count(text, "name: "+app) != 4 || strings.Count(text, "/spec/replicas") != 3 || strings.Count(text, "RespectIgnore") != 1 {
			t.Errorf("Application %s:\n%s", app, text)
		}
	}
}

// TestFixOfSharedBaseIsMadeOnce has two overlays with different first fixes. One of them is enough.
func TestFixOfSharedBaseIsMadeOnce(t *testing.T) {
	files := map[string]string{"base/kustomization.yaml": "resources: [all.yaml]\n", "base/all.yaml": `apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: web}
spec:
  replicas: 12
  rollbackWindow: {revisions: 3}
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: web}]}}
  strategy:
    canary:
      stableService: stable
      canaryService: canary
      trafficRouting: {nginx: {stableIngress: web}}
      steps: [{setWeight: 10}, {pause: {duration: 5m}}, {setWeight: 50}, {pause: {duration: 5m}}, {setWeight: 100}]
`,
		"prod/kustomization.yaml": "namespace: prod\nresources: [../base]\n",
		"dev/kustomization.yaml": "namespace: dev\nresources: [../base]\npatches:\n- target: {kind: Rollout}\n" +
			"  patch: '- {op: add, path: /spec/replicas, value: 3}'\n"}
	enterTree(t, files)
	_, patch, stderr := inProcess(t, "check", ".", "--diff", "--rule", "rollback")
	if !strings.Contains(patch, "-  rollbackWindow") || strings.Contains(patch, "\n+ ") {
		t.Errorf("%s%s", patch, stderr)
	}
}

func autoscalerYAML(name string) string {
	return strings.ReplaceAll(blockYAML(autoscalerOf(fields{"apiVersion": "apps/v1", "kind": "Deployment"})), "name: web", "name: "+name)
}

func TestFixHasNoLimitOnFindings(t *testing.T) {
	files := map[string]string{}
	for i := range 210 { // a plain check verifies 200 fixes
		files[fmt.Sprintf("%d.yaml", i/10)] += "---\n" + stoppingDeployment(fmt.Sprint("web-", i))
	}
	enterTree(t, files)
	if code, stdout, stderr := inProcess(t, "check", ".", "--fix"); code != exit.CodePass ||
		!strings.Contains(stdout, "Fixed 210 problems") {
		t.Errorf("exit code %d:\n%s%s", code, stdout, stderr)
	}
}

// drawSharingRepository returns a repository in which a second environment shares the workload's files.
func drawSharingRepository(t *rapid.T, layout string) map[string]string {
	w := drawWorkload(t)
	files := repositoryLayouts[layout](t, w)
	replicas := rapid.SampledFrom([]int{1, 2, 9}).Draw(t, "other replicas")
	switch layout {
	case "overlay":
		files["staging/kustomization.yaml"] = fmt.Sprintf("namespace: staging\nresources: [../base]\nreplicas: [{name: web, count: %d}]\n", replicas)
		if w.object["kind"] == "Rollout" { // "replicas" does not know that kind
			files["staging/kustomization.yaml"] = fmt.Sprintf("namespace: staging\nresources: [../base]\npatches:\n- target: {kind: Rollout}\n"+
				"  patch: '- {op: add, path: /spec/replicas, value: %d}'\n", replicas)
		}
	case "chart":
		files["chart/values-staging.yaml"] = fmt.Sprintf("replicas: %d\n", replicas)
	}
	files["other/all.yaml"] = stoppingDeployment("other") + "---\n" + undrainableDeployment
	return files
}

// TestFixOfGeneratedRepositories checks that --fix leaves files that render, adds no error, makes the
// changes that --diff prints, and changes nothing when it runs again.
func TestFixOfGeneratedRepositories(t *testing.T) {
	count := 1
	if tier.Long.Enabled() {
		count = 10
	}
	for i, layout := range slices.Sorted(maps.Keys(repositoryLayouts)) {
		repositories := rapid.Custom(func(t *rapid.T) map[string]string { return drawSharingRepository(t, layout) })
		for seed := range count {
			t.Run(fmt.Sprint(layout, "/", seed), func(t *testing.T) { verifyFix(t, repositories.Example(100*i+seed)) })
		}
	}
}

func verifyFix(t *testing.T, files map[string]string) {
	enterTree(t, files)
	reportOf := func(flags ...string) (r findings.Report) {
		if _, stdout, stderr := inProcess(t, append([]string{"check", ".", "-o", "json"}, flags...)...); json.Unmarshal([]byte(stdout), &r) != nil {
			t.Fatalf("check %s: %s%s", flags, stdout, stderr)
		}
		return r
	}
	before := reportOf()
	_, patch, _ := inProcess(t, "check", ".", "--diff")
	if !maps.Equal(filesBelow(t, "."), files) {
		t.Fatal("--diff changed a file")
	}
	after, fixed := reportOf("--fix"), filesBelow(t, ".")
	if len(after.Fixed) == 0 || len(after.Findings) >= len(before.Findings) || after.Coverage.Total().Checked != before.Coverage.Total().Checked {
		t.Errorf("%d fixes leave %d of %d errors, with the coverage %+v:\n%s", len(after.Fixed), len(after.Findings), len(before.Findings), after.Coverage, patch)
	}
	if hiding := after.Coverage.Hiding(); len(hiding) > 0 {
		t.Errorf("not rendered: %+v\n%s", hiding, patch)
	}
	for _, f := range after.Findings {
		isSame := func(old findings.Finding) bool {
			return old.Rule == f.Rule && old.WorkloadName == f.WorkloadName && old.DeployedAs == f.DeployedAs
		}
		if !slices.ContainsFunc(before.Findings, isSame) {
			t.Errorf("new error %s: %s\n%s", f.Rule, f.Summary, patch)
		}
	}
	if again := reportOf("--fix"); len(again.Fixed) > 0 || !maps.Equal(filesBelow(t, "."), fixed) {
		t.Errorf("the second run applied %+v", again.Fixed)
	}
	enterTree(t, files)
	git := exec.CommandContext(t.Context(), "git", "apply")
	git.Stdin, git.Env = strings.NewReader(patch), append(os.Environ(), "GIT_CONFIG_GLOBAL="+os.DevNull)
	if output, err := git.CombinedOutput(); err != nil || !maps.Equal(filesBelow(t, "."), fixed) {
		t.Errorf("the patch differs from --fix: %s\n%s", output, patch)
	}
}

// anchoredList has a replica count that is also another Deployment's minAvailable. At 2, that budget
// would allow no eviction.
const anchoredList = `apiVersion: v1
kind: List
items:
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: mail, namespace: shop}
  spec:
    replicas: &count 1
    selector: {matchLabels: {app: mail}}
    template: {metadata: {labels: {app: mail}}, spec: {containers: [{name: app, image: mail}]}}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: mail, namespace: shop}
  spec: {minAvailable: 1, selector: {matchLabels: {app: mail}}}
- apiVersion: apps/v1
  kind: Deployment
  metadata: {name: queue, namespace: shop}
  spec:
    replicas: 2
    selector: {matchLabels: {app: queue}}
    template: {metadata: {labels: {app: queue}}, spec: {containers: [{name: app, image: queue}]}}
- apiVersion: policy/v1
  kind: PodDisruptionBudget
  metadata: {name: queue, namespace: shop}
  spec: {minAvailable: *count, selector: {matchLabels: {app: queue}}}
`
