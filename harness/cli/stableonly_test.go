package cli_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"
)

func TestPredictCountsRulesWithOnlyTheStableService(t *testing.T) {
	t.Parallel()
	const common = `{apiVersion: v1, kind: Service, metadata: {name: stable},
  spec: {selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Service, metadata: {name: canary}, spec: {selector: {app: web}, ports: [{port: 80}]}}
---
{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: web},
  spec: {replicas: 4, selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: web}]}},
  strategy: {canary: {stableService: stable, canaryService: canary, steps: [{setWeight: %d}, {pause: {}}], %s}}}}
---
`
	const gateway = "trafficRouting: {plugins: {argoproj-labs/gatewayAPI: {httpRoute: web}}}"
	const httpRoute = `{apiVersion: gateway.networking.k8s.io/v1, kind: HTTPRoute, metadata: {name: web}, spec: {rules: [
  {backendRefs: [{name: stable, port: 80}, {name: canary, port: 80}]}, {backendRefs: [{name: stable, port: 80}]}]}}`
	const istio = "trafficRouting: {istio: {virtualService: {name: web, routes: [main]}}}"
	const virtualService = `{apiVersion: networking.istio.io/v1, kind: VirtualService, metadata: {name: web},
  spec: {hosts: [web], http: [
  {name: admin, match: [{uri: {prefix: /admin}}], route: [{destination: {host: stable}}]},
  {name: main, route: [{destination: {host: stable}, weight: 100}, {destination: {host: canary}, weight: 0}]}]}}`
	for name, c := range map[string]struct {
		weight                     int
		canary, route, label, rule string
	}{
		"a weight of 0":  {100, gateway, httpRoute, "PREDICTED UNSAFE", "rules[1] of HTTPRoute web"},
		"a lower weight": {50, gateway, httpRoute, "PREDICTED SAFE", "rules[1] of HTTPRoute web"},
		"no stable pod": {100, "dynamicStableScale: true, " + istio, virtualService, "PREDICTED UNSAFE",
			"http[0] of VirtualService web"},
		"the pods that stay": {100, istio, virtualService, "PREDICTED SAFE", ""},
	} {
		file := saveFile(t, filepath.Join(t.TempDir(), "web.yaml"), fmt.Sprintf(common, c.weight, c.canary)+c.route)
		_, stdout, stderr := inProcess(t, "predict", "rollout", "--rollout", file, "--set", "script=[update]")
		text := strings.Join(strings.Fields(stdout), " ")
		if !strings.HasPrefix(text, c.label) || !strings.Contains(text, c.rule) ||
			strings.Contains(text, "Warning:") != (c.rule != "") {
			t.Errorf("%s: want %s, and a warning about %q:\n%s%s", name, c.label, c.rule, stdout, stderr)
		}
	}
}
