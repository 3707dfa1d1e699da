package check_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/workflow/check"
)

// checkChange checks the step between two states.
func checkChange(t *testing.T, before, after fileTree) *findings.Report {
	t.Helper()
	old, now := t.TempDir(), t.TempDir()
	before.replace(t, old)
	after.replace(t, now)
	return checkRepository(t, now, check.Request{Against: old})
}

// editedFields returns the fields that JSON lists as edited, as "PATH: OLD > NEW".
func editedFields(t *testing.T, before, after fileTree) string {
	t.Helper()
	var out []string
	for _, edit := range checkChange(t, before, after).Diff.EditedRollouts {
		for _, c := range edit.Fields {
			out = append(out, strings.ReplaceAll(c.Path, "spec.template.spec.", "")+": "+c.Old+" > "+c.New)
		}
	}
	return strings.Join(out, "; ")
}

func TestEditsNameTheChangedField(t *testing.T) {
	t.Parallel()
	const app, proxy = `{name: app, image: "cart:1"}`, `{name: proxy, image: "proxy:1"}`
	with := func(fields string) string { return `{name: app, image: "cart:1", ` + fields + "}" }
	for _, c := range []struct{ before, after, want string }{
		{with("readinessProbe: {tcpSocket: {port: 80}}"), app,
			`containers[app].readinessProbe: {"tcpSocket":{"port":80}} > `},
		{app, proxy + ", " + app, `containers[proxy]:  > {"image":"proxy:1","name":"proxy"}`},
		{app + ", " + proxy, proxy + ", " + app, "the order of containers: app, proxy > proxy, app"},
		{with("env: [{name: A, value: a}]"), with("env: [{name: A, value: b}]"),
			"containers[app].env[A].value: " + redact.Placeholder("a") + " > " + redact.Placeholder("b")},
		{with("ports: [{name: a, protocol: TCP}, {name: a}]"), with("ports: [{name: a, protocol: UDP}, {name: a}]"),
			"containers[app].ports[0].protocol: TCP > UDP"},
		{with("args: [a, b, c]"), with("args: [a, x, b, c]"),
			"containers[app].args[1]:  > " + redact.Placeholder("x")},
		{with("args: [pause]"), app, `containers[app].args: ["` + redact.Placeholder("pause") + `"] > `},
		{with("workingDir: a b"), with("workingDir: a  b"),
			`containers[app].workingDir: "a b" > "a \u0020b"`},
		{with("resources: {limits: {cpu: 1}}"), with("resources: {limits: {cpu: '1'}}"),
			`containers[app].resources.limits.cpu: 1 > "1"`},
		{app, with("securityContext: {seLinuxOptions: {user: " + strings.Repeat("é", 70) + "}}"),
			`containers[app].securityContext:  > {"seLinuxOptions":{"user":"` + strings.Repeat("é", 33) + "…"},
	} {
		tree := func(containers string) fileTree {
			return fileTree{"app.yaml": strings.Replace(cartWorkload("Rollout", "replicas: 2", "strategy: {canary: {}}"), app, containers, 1)}
		}
		if got := editedFields(t, tree(c.before), tree(c.after)); got != c.want {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestAnEditThatTheShortFormOfStepsHidesIsNamed(t *testing.T) {
	t.Parallel()
	tree := func(template string) fileTree {
		return fileTree{"app.yaml": cartWorkload("Rollout", "strategy: {canary: {steps: [{analysis: {templates: [{templateName: "+template+"}]}}]}}")}
	}
	const want = "spec.strategy.canary.steps[0].analysis.templates[0].templateName: a > b"
	if got := editedFields(t, tree("a"), tree("b")); !strings.HasPrefix(got, want) {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestARolloutThatIsNotRenderedIsNotCalledRemoved(t *testing.T) {
	t.Parallel()
	rollout := cartWorkload("Rollout", "replicas: 2", "strategy: {canary: {}}")
	none := fileTree{"other.yaml": strings.ReplaceAll(rollout, "cart", "mail")}
	chart := none.with(fileTree{"chart/Chart.yaml": "{apiVersion: v2, name: cart, version: 1.0.0}", "chart/values.yaml": "a: 1",
		"chart/templates/rollout.yaml": rollout})
	broken, unrelated := chart.with(fileTree{"chart/values.yaml": "a 1"}), fileTree{"bad.yaml": "kind: Rollout\na: [\n"}
	for name, c := range map[string]struct {
		before, after fileTree
		want          string
	}{
		"broken":   {chart, broken, "the Rollout: there > not rendered"},
		"repaired": {broken, chart, "the Rollout: not rendered > there"},
		"removed":  {chart.with(unrelated), none.with(unrelated), "the Rollout: there > "},
	} {
		if got := editedFields(t, c.before, c.after); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
		if got := checkChange(t, c.before, c.after).Diff.Changes; (len(got) > 0) != (name == "removed") {
			t.Errorf("%s: got the changes %+v", name, got)
		}
	}
}
