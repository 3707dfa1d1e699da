package plan_test

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/plan"
)

func planRequests(name string, o plan.Overrides) (*plan.Plan, error) {
	o.SendRequests()
	return plan.New(drills.ForScenario(name), o, rolloutvalidation.Validator)
}

func TestRequestsAddTraefikOnlyForSimulatedPods(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ scenario, provider string }{
		{"rollout", "embedded"}, {"deployment", "embedded"}, {"statefulset", "embedded"}, {"rollback-window", "embedded"},
		{"rollback-window-abort", "embedded"}, {"deployment", "kind"}, {"rollback-window", "kind"}, {"single-replica-restart", "kind"},
	} {
		o := plan.Overrides{Provider: c.provider}
		if c.scenario == "deployment" { // real pods cannot run its default script
			o.ParamAssignments = []string{"script=[update]"}
		}
		p, err := planRequests(c.scenario, o)
		if err != nil {
			t.Fatalf("%v: %v", c, err)
		}
		cell := p.Cells[0]
		if got := cell.Versions[scenario.Traefik] != ""; got != (c.provider == "embedded") {
			t.Errorf("%v: got the components %v", c, cell.Versions)
		}
		if !slices.ContainsFunc(predictCell(t, cell).Guards, func(g judge.Guard) bool { return g.ID == judge.ErrorsGuard }) {
			t.Errorf("%v: no guard on failed requests", c)
		}
	}
}

func TestImpossibleRequestsAreRefused(t *testing.T) {
	t.Parallel()
	istio := writeRollout(t,
		"strategy: {canary: {canaryService: c, stableService: s, trafficRouting: {istio: {virtualService: {name: web, routes: [a]}}}}}")
	for _, c := range []struct{ scenario, set, want string }{
		{"canary-abort", "", "canary-abort cannot send requests; use one of the scenarios"},
		{"single-replica-restart", "", "only to real pods"},
		{"rollout", "routing=subsets", "set routing=services"},
		{"rollout", "withIstiod=true", "withIstiod"},
		{"rollout", "rollout=" + istio, "Istio"},
		{"rollout", "work=2s", "at most 500ms"},
		{"rollout", "preStop=2h", "too long"},
		{"statefulset", "shutdown=never", "drain | exit"},
		{"statefulset", "replicas=0", "set replicas to 1 or more"},
		{"deployment", "rate=0", "a rate of 0"},
	} {
		_, err := planRequests(c.scenario, plan.Overrides{ParamAssignments: strings.Fields(c.set)})
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s %s: got %v, want %q", c.scenario, c.set, err, c.want)
		}
	}
}

func TestTimersOutlastTheProxyDelay(t *testing.T) {
	t.Parallel()
	own := "rollout=" + writeRollout(t, longPauses) + " script=[update] "
	for set, want := range map[string]float64{
		"":                        6,
		"proxyDelay=4500ms":       9,
		"scaleDownDelaySeconds=1": 1,
		own:                       6,
		own + "proxyDelay=10s":    14,
		own + "proxyDelay=1m":     30,
	} {
		p, err := planRequests("rollout", plan.Overrides{ParamAssignments: strings.Fields(set)})
		if err != nil {
			t.Fatal(err)
		}
		if got := param(t, p.Cells[0], "scaleDownDelaySeconds"); got != want {
			t.Errorf("%q: got a scale-down delay of %v s, want %v s", set, got, want)
		}
	}
}
