package testplan

import (
	"os"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/sets"

	"reckon.dev/reckon/harness/judge/scorecard"
	"reckon.dev/reckon/scenarios/shared/outcome"
)

// planChange plans the test of the change from one manifest to another.
func planChange(t *testing.T, old, now string, asked ...scorecard.Question) *Generated {
	t.Helper()
	q := inRepository(t, map[string]string{"app.yaml": now})
	q.Against, q.Questions = t.TempDir(), asked
	if err := os.WriteFile(q.Against+"/app.yaml", []byte(old), 0o644); err != nil {
		t.Fatal(err)
	}
	return mustGenerate(t, q)
}

// shopYAML is a canary with an analysis, and one object of most kinds that are deployed with it.
var shopYAML = strings.Replace(
	workloadYAML("Rollout", "web", 4, "revisionHistoryLimit: 3, strategy: {canary: {"+
		"analysis: {templates: [{templateName: errors}]}, steps: [{setWeight: 25}, {pause: {duration: 5m}}]}}"),
	"name: app,", "name: app, envFrom: [{configMapRef: {name: web-1}}], resources: {requests: {cpu: 100m}}, "+
		"env: [{name: A, valueFrom: {configMapKeyRef: {name: web-1, key: level}}}], "+
		"readinessProbe: {tcpSocket: {port: 80}}, lifecycle: {preStop: {sleep: {seconds: 10}}},", 1) +
	serviceYAML("web", "web") + ingressYAML("web") + errorRateTemplate +
	pdbYAML("maxUnavailable: 1, selector: {matchLabels: {app: web}}") +
	"---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: web-1, namespace: shop}, data: {level: info}}\n"

var configAndImage = []string{"level: info", "level: debug", "web:1", "web:2"}

func TestAChangeGetsTheQuestionsThatItCanAffect(t *testing.T) {
	const (
		analyses = " bad-release good-release"
		releases = " update rollback abort broken-release"
		all      = releases + analyses + " drain"
		quota    = "---\n{apiVersion: v1, kind: ResourceQuota, metadata: {name: cpu, namespace: shop}, " +
			"spec: {hard: {requests.cpu: '4'}}}\n"
		namespace = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: shop, " +
			"labels: {pod-security.kubernetes.io/enforce: privileged}}}\n"
		podLabels = "template: {metadata: {labels: {app: web}"
	)
	inPod := func(fields string) []string { return []string{"containers:", fields + ", containers:"} }
	for name, c := range map[string]struct {
		edits []string
		// more holds further objects, and want the questions beside change.
		more, want string
	}{
		"a value and an image":  {edits: configAndImage},
		"only a value":          {edits: []string{"level: info", "level: debug"}},
		"a generated ConfigMap": {edits: []string{"web-1", "web-2"}},
		"a checksum":            {edits: []string{podLabels, podLabels + ", annotations: {checksum/config: a1}"}},
		"a chart's version":     {edits: []string{"namespace: shop", "namespace: shop, labels: {helm.sh/chart: a-2}"}},
		"a scratch volume":      {edits: inPod("volumes: [{name: tmp, emptyDir: {}}]")},
		"a request":             {edits: []string{"100m", "200m"}},
		"a request under a quota": {edits: []string{"100m", "200m"}, more: quota,
			want: releases + " drain"},
		"a missing key": {edits: []string{"{level: info}", "{other: info}"}, want: " update findings"},
		"a pod's label": {edits: []string{podLabels, "template: {metadata: {labels: {app: web, a: b}"},
			want: analyses},
		"a sidecar": {edits: []string{podLabels, podLabels + ", annotations: {linkerd.io/inject: enabled}"},
			want: " update"},
		"a query":        {edits: []string{"[2m]", "[3m]"}, want: analyses},
		"a PDB":          {edits: []string{"maxUnavailable: 1", "maxUnavailable: 2"}, want: " drain"},
		"a blocking PDB": {edits: []string{"maxUnavailable: 1", "maxUnavailable: 0"}, want: " drain findings"},
		"the history":    {edits: []string{"Limit: 3", "Limit: 4"}, want: " rollback broken-release"},
		"a removed hook": {edits: []string{", lifecycle: {preStop: {sleep: {seconds: 10}}}", ""},
			want: " update rollback abort drain"},
		"a probe": {edits: []string{"{tcpSocket:", "{periodSeconds: 3, tcpSocket:"},
			want: releases + " drain"},
		"a node selector":     {edits: inPod("nodeSelector: {pool: web}"), want: releases + " drain"},
		"a step":              {edits: []string{"setWeight: 25", "setWeight: 50"}, want: releases + analyses},
		"a route":             {edits: []string{"path: /,", "path: /shop,"}, want: releases + analyses},
		"the replicas":        {edits: []string{"replicas: 4", "replicas: 8"}, want: all},
		"an unlisted field":   {edits: inPod("shareProcessNamespace: true"), want: all},
		"an unlisted kind":    {edits: []string{"cpu: '4'", "cpu: '8'"}, more: quota, want: all},
		"a namespace's label": {edits: []string{"privileged", "baseline"}, more: namespace, want: all},
	} {
		t.Run(name, func(t *testing.T) {
			old := shopYAML + c.more
			g := planChange(t, old, strings.NewReplacer(c.edits...).Replace(old))
			var got []string
			for _, e := range g.Scorecard.Rows[0].Questions {
				if e.Applies() {
					got = append(got, string(e.Question))
				}
			}
			if want := "change" + c.want; strings.Join(got, " ") != want {
				t.Errorf("got  %s\nwant %s", strings.Join(got, " "), want)
			}
			if g.Scorecard.Choice == "" {
				t.Error("the plan does not say that it leaves out questions")
			}
		})
	}
}

func TestANamedQuestionIsAskedOfAnyChange(t *testing.T) {
	g := planChange(t, shopYAML, strings.NewReplacer(configAndImage...).Replace(shopYAML), scorecard.QuestionDrain)
	if got, want := describeSides(g), "1 runs, 0 unchanged, 0 unread; shop/web drain same"; got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestOnlyHarmNeedsTheOldState(t *testing.T) {
	g := planChange(t, shopYAML, strings.NewReplacer(configAndImage...).Replace(shopYAML))
	run := g.Scorecard.Runs()[0]
	if deferred := sets.List(g.Scorecard.DeferredCells()); len(g.Plan.Cells) != 2 ||
		!slices.Equal(deferred, []string{run.OldCell}) {
		t.Fatalf("%q are deferred of\n%s", deferred, g.Text)
	}
	if old := g.Plan.CellsNamed([]string{run.OldCell})[0].ExpectedDuration(); old.Minutes() > 1 {
		t.Errorf("the old state is expected to take %s, although it skips its pauses", old)
	}
	isOld := func(r scorecard.Run) bool { return r.Cell == run.OldCell }
	harmless := slices.DeleteFunc(harmlessRuns(t, g), isOld)
	if needed := NeededOldCells(g.Scorecard, harmless); len(needed) > 0 {
		t.Errorf("without harm, %v are needed", needed)
	}
	if card := Fill(g.Scorecard, harmless); card.Count(scorecard.Safe) > 1 {
		t.Errorf("a question that was not asked is safe: %+v", card.Rows)
	}
	stuck := slices.DeleteFunc(breaking(t, g, outcome.GuardStuck, run.Cell), isOld)
	if needed := NeededOldCells(g.Scorecard, stuck); !needed.Equal(sets.New(run.OldCell)) {
		t.Errorf("with harm, %v are needed", needed)
	}
}
