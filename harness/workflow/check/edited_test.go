package check_test

import (
	"bytes"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/redact"
	"reckon.dev/reckon/harness/workflow/check"
)

// editedLines returns what a check prints about the edits between two states.
func editedLines(t *testing.T, before, after fileTree) string {
	t.Helper()
	old, now := t.TempDir(), t.TempDir()
	before.replace(t, old)
	after.replace(t, now)
	var out bytes.Buffer
	if err := report.WriteCheckText(&out, checkRepository(t, now, check.Request{Against: old}), 0, report.TextOptions{Width: 1000}); err != nil {
		t.Fatal(err)
	}
	_, edited, _ := strings.Cut(out.String(), "edited: shop/cart")
	edited, _, _ = strings.Cut(edited, "\n")
	_, edited, _ = strings.Cut(edited, ": ")
	return strings.ReplaceAll(edited, "spec.template.spec.", "")
}

func TestEditsNameTheChangedField(t *testing.T) {
	t.Parallel()
	const app, proxy = `{name: app, image: "cart:1"}`, `{name: proxy, image: "proxy:1"}`
	with := func(fields string) string { return `{name: app, image: "cart:1", ` + fields + "}" }
	for _, c := range []struct{ before, after, want string }{
		{with("readinessProbe: {tcpSocket: {port: 80}}"), app, `containers[app].readinessProbe was removed: {"tcpSocket":{"port":80}}`},
		{app, proxy + ", " + app, `containers[proxy] was added: {"image":"proxy:1","name":"proxy"}`},
		{app + ", " + proxy, proxy + ", " + app, "the order of containers changed from app, proxy to proxy, app"},
		{with("env: [{name: A, value: a}]"), with("env: [{name: A, value: b}]"),
			"containers[app].env[A].value changed from " + redact.Placeholder("a") + " to " + redact.Placeholder("b")},
		{with("ports: [{name: a, protocol: TCP}, {name: a}]"), with("ports: [{name: a, protocol: UDP}, {name: a}]"),
			"containers[app].ports[0].protocol changed from TCP to UDP"},
		{with("args: [a, b, c]"), with("args: [a, x, b, c]"),
			"containers[app].args[1] was added: " + redact.Placeholder("x")},
		{with("args: [pause]"), app, `containers[app].args was removed: ["` + redact.Placeholder("pause") + `"]`},
		{with("workingDir: a b"), with("workingDir: a  b"),
			`containers[app].workingDir changed from "a b" to "a \u0020b"`},
		{with("resources: {limits: {cpu: 1}}"), with("resources: {limits: {cpu: '1'}}"), `containers[app].resources.limits.cpu changed from 1 to "1"`},
		{app, with("securityContext: {seLinuxOptions: {user: " + strings.Repeat("é", 70) + "}}"),
			`containers[app].securityContext was added: {"seLinuxOptions":{"user":"` + strings.Repeat("é", 33) + "…"},
	} {
		tree := func(containers string) fileTree {
			return fileTree{"app.yaml": strings.Replace(cartWorkload("Rollout", "replicas: 2", "strategy: {canary: {}}"), app, containers, 1)}
		}
		if got := editedLines(t, tree(c.before), tree(c.after)); got != c.want+"; the findings are unchanged" {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}

func TestAnEditThatTheShortFormOfStepsHidesIsNamed(t *testing.T) {
	t.Parallel()
	tree := func(template string) fileTree {
		return fileTree{"app.yaml": cartWorkload("Rollout", "strategy: {canary: {steps: [{analysis: {templates: [{templateName: "+template+"}]}}]}}")}
	}
	const want = "spec.strategy.canary.steps[0].analysis.templates[0].templateName changed from a to b"
	if got := editedLines(t, tree("a"), tree("b")); !strings.HasPrefix(got, want) {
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
		"broken":   {chart, broken, "the Rollout cannot be compared: it may be in a source that is not rendered"},
		"repaired": {broken, chart, "the Rollout cannot be compared: it may have been in a source that was not rendered"},
		"removed":  {chart.with(unrelated), none.with(unrelated), "the Rollout was removed; the findings are unchanged"},
	} {
		if got := editedLines(t, c.before, c.after); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
