package check_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/render"
)

const (
	albCanary   = "canary: {stableService: stable, canaryService: canary, trafficRouting: {alb: {ingress: cart, servicePort: 80}}, "
	nginxCanary = "canary: {stableService: stable, canaryService: canary, trafficRouting: {nginx: {stableIngress: cart}}, "
)

func podWithPreStop(hook string) string {
	return "containers: [{name: app, image: cart, lifecycle: {preStop: {" + hook + "}}}]"
}

func TestEarlyStop(t *testing.T) {
	t.Parallel()
	const warning, dynamic = "warning early-stop:8", "dynamicStableScale: true}"
	for name, c := range map[string]struct{ pod, strategy, want string }{
		"dynamicStableScale":          {cartPod, nginxCanary + dynamic, warning},
		"with a sleep":                {podWithPreStop("sleep: {seconds: 5}"), nginxCanary + dynamic, ""},
		"with a shell sleep":          {podWithPreStop("exec: {command: [sh, -c, sleep 5]}"), nginxCanary + dynamic, ""},
		"with too short a sleep":      {podWithPreStop("sleep: {seconds: 5}"), albCanary + dynamic, warning},
		"with a hook that may wait":   {podWithPreStop("httpGet: {port: 80, path: /drain}"), albCanary + dynamic, "info early-stop:8"},
		"with a hook that quits":      {podWithPreStop("exec: {command: [nginx, -s, quit]}"), nginxCanary + dynamic, warning},
		"with a hook that fails":      {podWithPreStop("exec: {command: [sleep 15]}"), nginxCanary + dynamic, warning},
		"with a sleep before that":    {podWithPreStop("exec: {command: [sh, -c, sleep 5; nginx -s quit]}"), nginxCanary + dynamic, ""},
		"a hook and default delays":   {podWithPreStop("exec: {command: [nginx, -s, quit]}"), nginxCanary + "}", ""},
		"the default delays":          {cartPod, albCanary + "}", ""},
		"a short delay":               {cartPod, albCanary + "scaleDownDelaySeconds: 5}", warning},
		"a delay and a sleep":         {podWithPreStop("sleep: {seconds: 5}"), albCanary + "scaleDownDelaySeconds: 5}", ""},
		"a delay for a faster router": {cartPod, nginxCanary + "scaleDownDelaySeconds: 5}", ""},
		"a short abort delay":         {cartPod, albCanary + "abortScaleDownDelaySeconds: 5}", warning},
		"no scale-down after aborts":  {cartPod, albCanary + "abortScaleDownDelaySeconds: 0}", ""},
		"a basic canary":              {cartPod, "canary: {steps: [{setWeight: 50}]}", ""},
		"blue-green":                  {cartPod, "blueGreen: {activeService: stable}", ""},
		"blue-green without a delay":  {cartPod, "blueGreen: {activeService: stable, scaleDownDelaySeconds: 0}", warning},
	} {
		if got := severitiesAndLines(checked(t, "v1.10.1", cartRollout("", c.pod, c.strategy)), "early-stop"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestEarlyStopFixesAreVerified(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		pod, strategy string
		want          []string
	}{
		"dynamicStableScale": {cartPod, nginxCanary + "dynamicStableScale: true}", []string{"give container app a preStop sleep of 5 s"}},
		"short delays and a short grace period": {cartPod + ", terminationGracePeriodSeconds: 10",
			albCanary + "scaleDownDelaySeconds: 2, abortScaleDownDelaySeconds: 2}",
			[]string{"set scaleDownDelaySeconds and abortScaleDownDelaySeconds to 15",
				"give container app a preStop sleep of 15 s, and set terminationGracePeriodSeconds to 25"}},
	} {
		file := filepath.Join(t.TempDir(), "cart.yaml")
		if err := os.WriteFile(file, []byte(cartRollout("", c.pod, c.strategy)), 0o644); err != nil {
			t.Fatal(err)
		}
		r := checkedWithFixes(t, render.Options{}, file)
		all := slices.Concat(r.Findings, r.Advisories)
		var got []string
		for _, f := range slices.DeleteFunc(all, func(f findings.Finding) bool { return f.Rule != "early-stop" }) {
			for _, fix := range f.Fixes {
				if !fix.Unverified && strings.Contains(fix.Diff, "\n+") {
					got = append(got, fix.Description)
				}
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
