package check_test

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/workflow/check"
)

const cartChart = "apiVersion: v2\nname: cart\nversion: 1.0.0\n"

func TestOnlyAnObjectThatIsKnownToBeGoneIsRemoved(t *testing.T) {
	t.Parallel()
	user := cartWorkload("Deployment", "    volumes: [{name: keys, secret: {secretName: keys}}]")
	user = strings.Replace(user, `"cart:1"`, `"cart:1", volumeMounts: [{name: keys, mountPath: /keys}]`, 1)
	keys := shopObject("external-secrets.io/v1", "ExternalSecret", "keys", "{}")
	application := func(name, path, values string) string {
		return strings.NewReplacer("name: cart", "name: "+name, "path: app", "path: "+path+values).
			Replace(argoDeployer("syncPolicy: {automated: {prune: true}}"))
	}
	withValues := func(values string) string {
		return application("cart", "app", ", helm: {valuesObject: {"+values+"}}")
	}
	clusters := fileTree{"app/Chart.yaml": cartChart, "app/templates/user.yaml": user,
		"app/templates/keys.yaml": "{{ if .Values.broken }}{{ fail `no` }}{{ end }}{{ if not .Values.bare }}\n" + keys +
			"{{ end }}",
		"east/app.yaml": withValues(""), "west/app.yaml": withValues("")}
	apart := fileTree{"app/user.yaml": user, "keys/keys.yaml": keys,
		"keys/kustomization.yaml": "resources: [keys.yaml]\n",
		"argo/app.yaml":           application("cart", "app", ""), "argo/keys.yaml": application("keys", "keys", "")}
	for name, c := range map[string]struct {
		before, edits fileTree
		// want has the rules of the new findings.
		want string
	}{
		"one cluster fails to render":  {clusters, fileTree{"east/app.yaml": withValues("broken: true")}, "unchecked"},
		"one cluster is removed":       {clusters, fileTree{"east/app.yaml": "# gone\n"}, ""},
		"one cluster loses the object": {clusters, fileTree{"east/app.yaml": withValues("bare: true")}, "object-removed"},
		"one fails, and one loses it": {clusters,
			fileTree{"east/app.yaml": withValues("broken: true"), "west/app.yaml": withValues("bare: true")},
			"object-removed unchecked"},
		"its own build fails": {apart, fileTree{"keys/kustomization.yaml": "resources: [gone.yaml]\n"}, "unchecked"},
		"its Application is damaged": {apart, fileTree{"argo/keys.yaml": application("keys", "keys", "") + "a: [\n"},
			"unchecked"},
		"its own source loses it": {apart, fileTree{"keys/keys.yaml": strings.Replace(keys, "keys", "other", 1)},
			"object-removed"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := c.before.commit(t)
			c.before.with(c.edits).replace(t, dir)
			diff := checkRepository(t, dir, check.Request{Against: "HEAD"}).Diff
			var rules []string
			for _, f := range slices.Concat(diff.Added, diff.AddedAdvisories) {
				rules = append(rules, string(f.Rule))
			}
			slices.Sort(rules)
			if got := strings.Join(slices.Compact(rules), " "); got != c.want {
				t.Errorf("got %q, want %q: %+v", got, c.want, diff)
			}
		})
	}
}

func TestApplyIsCertainUnlessHelmPatchesARollout(t *testing.T) {
	t.Parallel()
	chart := func(kind string) fileTree {
		workload, autoscaler := cartWorkload(kind, "replicas: 2"), cartAutoscaler
		if kind == "Rollout" {
			workload += "  strategy: {canary: {}}\n"
			autoscaler = strings.Replace(autoscaler, "apps/v1, kind: Deployment", "argoproj.io/v1alpha1, kind: Rollout", 1)
		}
		return fileTree{"app/Chart.yaml": cartChart, "app/templates/a.yaml": workload + autoscaler}
	}
	release := func(more string) fileTree {
		return chart("Rollout").with(fileTree{"release.yaml": shopObject("helm.toolkit.fluxcd.io/v2",
			"HelmRelease", "cart",
			"{chart: {spec: {chart: ./app, sourceRef: {kind: GitRepository, name: flux-system, namespace: "+
				"flux-system}}}"+more+"}")})
	}
	for name, c := range map[string]struct {
		files fileTree
		want  findings.Severity
	}{
		"a Rollout in a chart":    {chart("Rollout"), findings.SeverityWarning},
		"a HelmRelease":           {release(""), findings.SeverityWarning},
		"with drift detection":    {release(", driftDetection: {mode: enabled}"), findings.SeverityError},
		"Argo CD applies it":      {chart("Rollout").with(fileTree{"argo.yaml": argoDeployer()}), findings.SeverityError},
		"a Deployment in a chart": {chart("Deployment"), findings.SeverityError},
		"a plain Rollout":         {fileTree{"a.yaml": chart("Rollout")["app/templates/a.yaml"]}, findings.SeverityError},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, f := expectRule(t, c.files, "apply", c.want, 0)
			if strings.Contains(f.Summary, "Helm 3") != (c.want == findings.SeverityWarning) {
				t.Errorf("got %q", f.Summary)
			}
		})
	}
}

func TestAChartMayJoinASeparatorToTheNextLine(t *testing.T) {
	t.Parallel()
	glued := "---\n{{- if true -}}\n" + strings.TrimPrefix(cartWorkload("Deployment", "replicas: 2"), "---\n") +
		"{{ end }}\n"
	files := fileTree{"app/Chart.yaml": cartChart, "app/templates/a.yaml": cartAutoscaler + glued}
	r, f := expectRule(t, files, "apply", findings.SeverityError, 1)
	line := 1 + strings.Count(cartAutoscaler+glued[:strings.Index(glued, "replicas: 2")], "\n")
	if len(r.Coverage.Unrendered) > 0 || f.FixLocation.Line != line {
		t.Errorf("got %v and the line %d, want %d", r.Coverage.Unrendered, f.FixLocation.Line, line)
	}
}
