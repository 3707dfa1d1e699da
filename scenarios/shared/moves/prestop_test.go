package moves

import (
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

func TestAPatchKeepsThePreStopTimeCorrect(t *testing.T) {
	t.Parallel()
	const deployment, rollout = "apiVersion: apps/v1, kind: Deployment,", "apiVersion: argoproj.io/v1alpha1, kind: Rollout,"
	decode := func(kind, pod string) (o fields) {
		if err := yaml.Unmarshal([]byte("{"+kind+" spec: {template: {spec: {"+pod+"}}}}"), &o); err != nil {
			t.Fatal(err)
		}
		userobjects.RedactLiterals(o)
		return o
	}
	sleep := func(seconds string) string {
		return `lifecycle: {preStop: {exec: {command: [sleep, "` + seconds + `"]}}}`
	}
	for _, c := range []struct{ kind, patch, want string }{
		{deployment, "containers: [{name: app, image: b}]", "10s"},
		{deployment, "containers: [{name: app, lifecycle: null}]", ""},
		{deployment, "containers: [{name: app, lifecycle: {preStop: null}}]", ""},
		{deployment, "containers: [{name: app, " + sleep("3") + "}]", "3s"},
		{deployment, "containers: [{name: app, lifecycle: {preStop: {exec: null, sleep: {seconds: 4}}}}]", "4s"},
		{deployment, "containers: [{name: logs, " + sleep("20") + "}]", "10s"},
		{deployment, "terminationGracePeriodSeconds: 2", "2s"},
		{deployment, "terminationGracePeriodSeconds: 0", ""},
		{rollout, "containers: [{name: app, image: b}]", ""}, // a custom resource replaces the list
		{rollout, "containers: [{name: app, image: b, " + sleep("10") + "}]", "10s"},
	} {
		o, patch := decode(c.kind, "containers: [{name: app, ports: [{containerPort: 80}], "+sleep("10")+"}, {name: logs}]"), decode("", c.patch)
		if got := tree.StringAt(Patched(o, patch), preStopPath...); got != c.want {
			t.Errorf("%s %s: the preStop time is %q, want %q", c.kind, c.patch, got, c.want)
		}
		if text := describePatch(patch); strings.Contains(text, "metadata") {
			t.Errorf("%s is described as %q", c.patch, text)
		}
	}
}
