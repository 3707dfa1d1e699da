package check_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
)

func TestLabelsThatAPromotionRemoves(t *testing.T) {
	t.Parallel()
	service := func(name, selector string) string {
		return shopObject("v1", "Service", name, "{selector: {app: cart"+selector+"}, ports: [{port: 80}]}")
	}
	const overwrites = "canaryMetadata: {labels: {role: canary}}"
	web := service("web", ", role: web")
	for name, c := range map[string]struct {
		strategy, services string
		want               findings.Severity
	}{
		"the only Service":        {"canary: {" + overwrites + "}", web, isError},
		"beside a canary Service": {"canary: {" + overwrites + "}", web + service("new", ", role: canary"), isError},
		"blue-green":              {"blueGreen: {activeService: web, previewMetadata: {labels: {role: preview}}}", web, isError},
		"another Service remains": {"canary: {" + overwrites + "}", web + service("all", ""), isWarning},
		"the label is restored":   {"canary: {" + overwrites + ", stableMetadata: {labels: {role: web}}}", web, ""},
		"the label is not used":   {"canary: {" + overwrites + "}", service("all", ""), ""},
		"another label":           {"canary: {canaryMetadata: {labels: {track: canary}}}", web, ""},
		"the same value":          {"canary: {canaryMetadata: {labels: {role: web}}}", web, ""},
		"only the canary Service": {"canary: {canaryService: web, " + overwrites + "}", web + service("all", ""), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			rollout := strings.Replace(cartWorkload("Rollout", "replicas: 4", "strategy: {"+c.strategy+"}"),
				"{labels: {app: cart}}", "{labels: {app: cart, role: web}}", 1)
			_, f := expectRule(t, fileTree{"a.yaml": rollout + c.services}, "lost-label", c.want, 2)
			if c.want != "" && (!strings.Contains(f.Summary, "Service web") || f.FixLocation.Line != 14) {
				t.Errorf("got %q at %v, want Service web and the line of the strategy", f.Summary, f.FixLocation)
			}
		})
	}
}
