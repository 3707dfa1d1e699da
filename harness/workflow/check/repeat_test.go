package check_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/check"
)

// checkRepeatedly checks files several times, and returns the report if it is always the same. It compares the files
// with old, unless that is nil.
func checkRepeatedly(t *testing.T, files, old fileTree, times int) (r *findings.Report, text string) {
	t.Helper()
	dir, q := t.TempDir(), check.Request{}
	files.replace(t, dir)
	if old != nil {
		q.Against = t.TempDir()
		old.replace(t, q.Against)
	}
	for run := range times {
		r = checkRepository(t, dir, q)
		encoded, err := json.MarshalIndent(r, "", "")
		if err != nil {
			t.Fatal(err)
		}
		if run > 0 && string(encoded) != text {
			first, now := strings.Split(text, "\n"), strings.Split(string(encoded), "\n")
			i := 0
			for first[i] == now[i] {
				i++
			}
			t.Fatalf("run %d reports\n%s\nbut the first run reported\n%s\nfor %v", run+1, now[i], first[i], files)
		}
		text = string(encoded)
	}
	return r, text
}

// deployed returns a repository in which Argo CD deploys the documents.
func deployed(documents ...string) fileTree {
	return fileTree{"deployer.yaml": argoDeployer(), "app/a.yaml": strings.Join(documents, "\n---\n")}
}

// flowWorkload returns a Deployment or a Rollout with further pod labels and container fields.
func flowWorkload(kind, name, labels, container string) string {
	apiVersion, strategy := "apps/v1", "{}"
	if kind == "Rollout" {
		apiVersion, strategy = "argoproj.io/v1alpha1", "{canary: {}}"
	}
	return fmt.Sprintf(`apiVersion: %s
kind: %s
metadata: {name: %s}
spec:
  replicas: 2
  strategy: %s
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web, %s}}
    spec: {containers: [{name: app, image: "web:1", %s}]}`, apiVersion, kind, name, strategy, labels, container)
}

func flowBudget(limits string) string {
	return blockObject("policy/v1", "PodDisruptionBudget", "web", "selector: {matchLabels: {app: web}}, "+limits)
}

func flowConfigMap(data string) string {
	return "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: settings}\ndata: {" + data + "}"
}

// Go starts to iterate over a map of two entries at the second one in 1 of 8 runs.
const runsToSeeMapOrder = 40

func TestUnchangedFilesHaveNothingNew(t *testing.T) {
	t.Parallel()
	const noRepository = "apiVersion: argoproj.io/v1alpha1\nkind: Application\nmetadata: {name: shop}\n" +
		"spec: {source: {path: app}, destination: {namespace: shop}}"
	bothLimits := strings.Replace(validShop, "maxUnavailable: 1", "maxUnavailable: 1, minAvailable: 1", 1)
	for name, c := range map[string]struct {
		files fileTree
		want  string
	}{
		"a PDB with both limits": {fileTree{"app/a.yaml": bothLimits, "deployer.yaml": noRepository},
			"error invalid-spec line 36: The API server rejects this PodDisruptionBudget: spec: minAvailable and " +
				"maxUnavailable cannot be both set.\n"},
		"several invalid labels": {deployed(flowWorkload("Deployment", "web", "b: x y, a: x y, c d: e", "")),
			`spec.template.metadata.labels.c d: "c d"`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r, _ := checkRepeatedly(t, c.files, c.files, runsToSeeMapOrder)
			if changed := slices.Concat(r.Diff.Added, r.Diff.AddedAdvisories, r.Diff.Resolved); len(changed) > 0 {
				t.Errorf("new or resolved: %s", rulesAndPlaces(changed))
			}
			got := rejections(r.Findings)
			if len(r.Findings) != strings.Count(got, "\n") || !strings.Contains(got, c.want) {
				t.Errorf("got %s: %q, want only rejections, with %q", rulesAndPlaces(r.Findings), got, c.want)
			}
		})
	}
}

// In each case, the report names one of several equal candidates.
func TestTiesAreBrokenInOneWay(t *testing.T) {
	t.Parallel()
	const (
		aboveLimits = "resources: {requests: {memory: 2, cpu: 2}, limits: {memory: 1, cpu: 1}}"
		duplicates  = "ports: [{containerPort: 80}, {containerPort: 80}], env: [{name: A}, {name: A}]"
	)
	web := flowWorkload("Deployment", "web", "", "")
	serverSide := fileTree{"deployer.yaml": argoDeployer("syncPolicy: {syncOptions: [ServerSideApply=true]}")}
	settingsIn := func(namespace string) string {
		return blockObject("argoproj.io/v1alpha1", "Application", namespace,
			"source: {repoURL: 'https://git.example.com/deploy.git', path: settings}, "+
				"destination: {namespace: "+namespace+"}")
	}
	elsewhere := fileTree{"others.yaml": settingsIn("eu") + settingsIn("us"), "settings/a.yaml": flowConfigMap("")}
	usesSettings := flowWorkload("Deployment", "web", "", "envFrom: [{configMapRef: {name: settings}}]")
	for name, c := range map[string]struct {
		files, old fileTree
		want       string
	}{
		"requests of a Deployment": {deployed(flowWorkload("Deployment", "web", "", aboveLimits)), nil, "cpu limit"},
		"requests of a Rollout":    {deployed(flowWorkload("Rollout", "web", "", aboveLimits)), nil, "cpu limit"},
		"labels of a Rollout":      {deployed(flowWorkload("Rollout", "web", "b: b b, a: a a", "")), nil, `a a\"`},
		"more keys than are shown": {deployed(web, flowConfigMap("f f: a, e e: a, d d: a, c c: a, b b: a, a a: a")),
			nil, "data.a a"},
		"two lists, server-side": {deployed(flowWorkload("Deployment", "web", "", duplicates)).with(serverSide),
			deployed(web).with(serverSide), "env: server-side apply finds duplicate"},
		"beside an unknown field": {
			deployed(flowWorkload("Deployment", "web", "", "colour: red, "+duplicates)).with(serverSide),
			deployed(web).with(serverSide), "env: server-side apply finds duplicate"},
		"keys that become equal": {deployed(flowWorkload("Deployment", "web", "1: b b, '1': a a", "")), nil, `a a\"`},
		"two errors of YAML":     {deployed(flowWorkload("Deployment", "web", "a: .nan, ~: b", "")), nil, "mapping key"},
		"a shared evaluation": {deployed(web, flowWorkload("Deployment", "worker", "", ""),
			flowBudget("maxUnavailable: '${LIMIT}'")), nil, "shop/worker of "},
		"one file in two namespaces": {deployed(usesSettings).with(elsewhere), deployed(web).with(elsewhere),
			"is in namespace eu"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if _, text := checkRepeatedly(t, c.files, c.old, runsToSeeMapOrder); !strings.Contains(text, c.want) {
				t.Errorf("%q is missing from %s", c.want, text)
			}
		})
	}
}

// Rendering a chart is slow, so this test renders one large map once.
func TestAChartListsAMapInKeyOrder(t *testing.T) {
	t.Parallel()
	const label = `a: '{{ keys .Values.m | join "" }} {{ values .Values.m | join "" }}'`
	_, text := checkRepeatedly(t, fileTree{"deployer.yaml": argoDeployer(),
		"app/Chart.yaml":         "{apiVersion: v2, name: app, version: 1.0.0}",
		"app/values.yaml":        "m: {j: 0, i: 1, h: 2, g: 3, f: 4, e: 5, d: 6, c: 7, b: 8, a: 9}",
		"app/templates/web.yaml": flowWorkload("Deployment", "web", label, "")}, nil, 1)
	if want := "abcdefghij 9876543210"; !strings.Contains(text, want) {
		t.Errorf("%q is missing from %s", want, text)
	}
}

// drawFaultyRepository returns manifests whose maps tend to have several faults.
func drawFaultyRepository(t *rapid.T) fileTree {
	entries := func(label string, keys, values []string) string {
		all := rapid.Permutation(keys).Draw(t, label)[:rapid.IntRange(0, len(keys)).Draw(t, "count")]
		for i := range all {
			all[i] += ": " + rapid.SampledFrom(values).Draw(t, "value")
		}
		return strings.Join(all, ", ")
	}
	texts := func() string {
		return entries("texts", []string{"tier", "team", "a b", "c d", "-e", "1", "'1'"}, []string{"ok", "a b", "x/y"})
	}
	amounts := func() string {
		return entries("amounts", []string{"cpu", "memory", "ephemeral-storage", "gpu"}, []string{"1", "2", "-1"})
	}
	workload := func(name string) string {
		kind := rapid.SampledFrom([]string{"Deployment", "Rollout"}).Draw(t, "kind")
		switch rapid.IntRange(0, 2).Draw(t, "fault") {
		case 1:
			return flowWorkload(kind, name, texts(), "")
		case 2:
			return flowWorkload(kind, name, "", "resources: {requests: {"+amounts()+"}, limits: {"+amounts()+"}}")
		}
		return flowWorkload(kind, name, "", "")
	}
	return deployed(workload("web"), workload("worker"), flowConfigMap(texts()),
		flowBudget(entries("limits", []string{"minAvailable", "maxUnavailable"}, []string{"0", "1", "100%", "many"})),
		blockObject("v1", "Service", "web", "ports: [{port: 80}], selector: {app: web, "+texts()+"}"),
		blockObject("v1", "ResourceQuota", "quota", "hard: {"+amounts()+"}"),
		blockObject("v1", "LimitRange", "bounds",
			"limits: [{type: Container, min: {"+amounts()+"}, max: {"+amounts()+"}}]"))
}

func TestTheSameInputGivesTheSameReport(t *testing.T) {
	t.Parallel()
	repositories, count := rapid.Custom(drawFaultyRepository), 15
	if tier.Long.Enabled() {
		count = 300
	}
	for seed := range count {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			files := repositories.Example(seed)
			checkRepeatedly(t, files, repositories.Example(seed+1), 4)
			r, _ := checkRepeatedly(t, files, files, 2)
			if changed := slices.Concat(r.Diff.Added, r.Diff.AddedAdvisories, r.Diff.Resolved); len(changed) > 0 {
				t.Errorf("new or resolved without a change: %s\n%v", rulesAndPlaces(changed), files)
			}
		})
	}
}
