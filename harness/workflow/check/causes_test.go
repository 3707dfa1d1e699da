package check_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
)

// canaryOf returns a Rollout whose canary strategy has the given fields, in YAML flow style.
func canaryOf(replicas int, fields string) string {
	return fmt.Sprintf(`apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: api, namespace: shop}
spec:
  replicas: %d
  selector: {matchLabels: {app: api}}
  template: {metadata: {labels: {app: api}}, spec: {containers: [{name: app, image: x}]}}
  strategy: {canary: {%s}}
`, replicas, fields)
}

func apiServices(names ...string) (out string) {
	for _, name := range names {
		out += fmt.Sprintf("---\napiVersion: v1\nkind: Service\nmetadata: {name: %s, namespace: shop}\n"+
			"spec: {selector: {app: api}, ports: [{port: 80}]}\n", name)
	}
	return out
}

func httpRouteTo(service string) string {
	return "---\napiVersion: gateway.networking.k8s.io/v1\nkind: HTTPRoute\nmetadata: {name: to-" + service + ", namespace: shop}\n" +
		"spec: {rules: [{backendRefs: [{name: " + service + ", port: 80}]}]}\n"
}

func findingOfRule(r *findings.Report, rule string) findings.Finding {
	for _, f := range slices.Concat(r.Findings, r.Advisories) {
		if string(f.Rule) == rule {
			return f
		}
	}
	return findings.Finding{}
}

func TestModelFindingsHaveSeverityAndFixes(t *testing.T) {
	t.Parallel()
	const (
		routed  = "canaryService: next, stableService: live, trafficRouting: {smi: {}}, "
		subsets = "trafficRouting: {istio: {virtualService: {name: api}, destinationRule: {name: api, stableSubsetName: a, canarySubsetName: b}}}, "
		halfway = "steps: [{setWeight: 50}, {pause: {}}]"
		pinned  = "canaryService: next, stableService: live, " + halfway
	)
	for name, c := range map[string]struct {
		text, rule string
		// want holds the severity, the first fix and the release without the fault. It is "" if the rule is satisfied.
		want, summary string
	}{
		"no surge for the only pod": {canaryOf(1, "maxSurge: 0, maxUnavailable: 1, "+halfway), "update",
			"error: set maxUnavailable to 0 and maxSurge to 1", "Every update sends 100 % of traffic to a version with no ready pod."},
		"a singleton": {canaryOf(1, "maxSurge: 0, maxUnavailable: 100%"), "update", "info: set maxUnavailable to 0 and maxSurge to 1", ""},
		"half of the pods may be unavailable": {canaryOf(2, "maxUnavailable: 1"), "update", "warning: set maxUnavailable to 0",
			"Every update sends 100 % of traffic to 1 of 2 pods (2x the normal load)."},
		"a pinned canary": {canaryOf(8, routed+"steps: [{setCanaryScale: {replicas: 1}}, {setWeight: 50}, {pause: {}}]"), "update",
			"error: release setCanaryScale with matchTrafficWeight: true before the canary gets traffic", ""},
		"pinned in the step of the weight": {canaryOf(8, routed+"steps: [{setWeight: 50, setCanaryScale: {replicas: 1}}, {pause: {}}]"), "abort",
			"error: release setCanaryScale with matchTrafficWeight: true before the canary gets traffic", ""},
		"a short pause": {canaryOf(8, routed+"steps: [{setCanaryScale: {replicas: 1}}, {setWeight: 50}, {pause: {duration: 2}}]"), "undo",
			"error: release setCanaryScale with matchTrafficWeight: true before the canary gets traffic", ""},
		"a hypothetical window":  {canaryOf(8, routed+halfway), "rollback-window", "info", ""},
		"a fault of the release": {canaryOf(1, subsets+halfway), "superseded", "warning: v1.9.0", ""},

		"a route to the stable Service": {canaryOf(6, pinned) + apiServices("live", "next", "all") + httpRouteTo("live"), "update",
			"error: remove stableService", ""},
		"no other Service":             {canaryOf(6, pinned) + apiServices("live", "next"), "update", "error: remove stableService", ""},
		"a route to a Service for all": {canaryOf(6, pinned) + apiServices("live", "next", "all") + httpRouteTo("all"), "update", "", ""},
		"an unrouted Service for all":  {canaryOf(6, pinned) + apiServices("live", "next", "all"), "update", "", ""},
		"the only stable pod":          {canaryOf(1, pinned) + apiServices("live", "next"), "update", "warning: remove stableService", ""},
		"unknown Services":             {canaryOf(6, pinned), "update", "", ""},

		"a sync may stop all pods":      {canaryOf(6, "maxUnavailable: 4, "+halfway), "update-and-scale", "error: set maxUnavailable to 0", ""},
		"a percentage follows the size": {canaryOf(30, "maxUnavailable: 80%, "+halfway), "update-and-scale", "", ""},
		"the default maxUnavailable":    {canaryOf(12, halfway), "update-and-scale", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := checked(t, "v1.8.2", c.text)
			f := findingOfRule(r, c.rule)
			got := []string{string(f.Severity)}
			if len(f.Fixes) > 0 {
				got = append(got, f.Fixes[0].Description)
			} else if f.FixedInVersion != "" && f.Precondition == "" {
				got = append(got, f.FixedInVersion)
			}
			if text := strings.Join(got, ": "); text != c.want || c.summary != "" && f.Summary != c.summary {
				t.Errorf("got %q, %q; want %q, %q", text, f.Summary, c.want, c.summary)
			}
			if len(r.Skipped) > 0 {
				t.Errorf("skipped rules: %+v", r.Skipped)
			}
			for _, other := range r.Findings {
				if f.Severity == findings.SeverityError && other.Replicas > 0 && other.CauseKey != f.CauseKey {
					t.Errorf("%s has the cause %q, want %q", other.Rule, other.CauseKey, f.CauseKey)
				}
			}
		})
	}
}

func TestAlternativeFixesStateTheirCost(t *testing.T) {
	t.Parallel()
	const steps = "steps: [{setWeight: 5}, {pause: {duration: 15m}}, {setWeight: 100}]"
	var got []string
	for _, fix := range findingOfRule(checked(t, "v1.8.2", manifest("web", 20, window, steps)), "rollback").Fixes {
		got = append(got, fix.Description+": "+fix.Cost)
	}
	want := []string{
		"end the steps at 5 %: updates go from 5 % straight to 100 %",
		"remove rollbackWindow: a rollback walks all steps (15 min); promote --full skips them",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
