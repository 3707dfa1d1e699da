package check_test

import (
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
)

// dynamicCart returns a Rollout with dynamicStableScale, its Services, and an Ingress with annotations.
func dynamicCart(router, steps, annotations string) string {
	pod := "containers: [{name: app, image: cart, lifecycle: {preStop: {sleep: {seconds: 20}}}}]"
	return cartRollout("replicas: 4", pod, "canary: {stableService: stable, canaryService: canary, dynamicStableScale: true, "+
		"trafficRouting: {"+router+"}, steps: ["+steps+"]}") + cartServices("stable", "canary") +
		blockObject("networking.k8s.io/v1", "Ingress", "cart, annotations: {"+annotations+"}",
			"rules: [{http: {paths: [{path: /, backend: {service: {name: stable, port: {number: 80}}}}]}}]")
}

func TestEmptyServices(t *testing.T) {
	t.Parallel()
	const (
		nginx, traefik = "nginx: {stableIngress: cart}", "traefik: {weightedTraefikServiceName: cart}"
		pausesAt100    = "{setWeight: 50}, {pause: {}}, {setWeight: 100}, {pause: {duration: 5m}}"
		fails, assumed = "error update:8", "warning empty-service:8"
	)
	onTraefik := dynamicCart(traefik, pausesAt100, "")
	withArgs := func(kind, args string) string {
		return onTraefik + blockObject("apps/v1", kind, "traefik", "selector: {matchLabels: {a: b}}, template: {metadata: {labels: {a: b}}, "+
			"spec: {containers: [{name: t, image: 'traefik:v3.4', args: ["+args+"]}]}}")
	}
	withChart := func(version, more string) string {
		return onTraefik + blockObject("helm.toolkit.fluxcd.io/v2", "HelmRelease", "traefik",
			"chart: {spec: {chart: traefik, version: '"+version+"', sourceRef: {kind: HelmRepository, name: t}}}"+more)
	}
	for name, c := range map[string]struct{ text, want, summary string }{
		"NGINX pauses at 100":          {dynamicCart(nginx, pausesAt100, ""), fails, "which makes ingress-nginx fail all requests"},
		"NGINX has an analysis at 100": {dynamicCart(nginx, "{setWeight: 100}, {analysis: {templates: [{templateName: a}]}}", ""), fails, ""},
		"NGINX ends at 100":            {dynamicCart(nginx, "{setWeight: 50}, {pause: {}}, {setWeight: 100}", ""), "", ""},
		"NGINX ends at 50":             {dynamicCart(nginx, "{setWeight: 50}, {pause: {}}", ""), "", ""},
		"NGINX has a default backend":  {dynamicCart(nginx, pausesAt100, "nginx.ingress.kubernetes.io/default-backend: canary"), "", ""},
		"a missing default backend":    {dynamicCart(nginx, pausesAt100, "x/default-backend: nope"), fails, ""},
		"stable as default backend":    {dynamicCart(nginx, pausesAt100, "x/default-backend: stable"), fails, ""},
		"the cluster IP as upstream":   {dynamicCart(nginx, pausesAt100, "x/service-upstream: 'true'"), "", ""},
		"the pods as upstream":         {dynamicCart(nginx, pausesAt100, "x/service-upstream: 'false'"), fails, ""},
		"a separate default backend": {dynamicCart(nginx, pausesAt100, "x/default-backend: errors") +
			blockObject("v1", "Service", "errors", "selector: {app: errors}"), "", ""},
		"SMI":                  {dynamicCart("smi: {}", pausesAt100, ""), "", ""},
		"a plugin":             {dynamicCart("plugins: {argoproj-labs/gatewayAPI: {}}", pausesAt100, ""), "", ""},
		"Traefik is not shown": {onTraefik, assumed, "do not show whether"},
		"Traefik ends at 100":  {dynamicCart(traefik, "{setWeight: 100}", ""), "", ""},
		"an annotation": {strings.Replace(onTraefik, "{name: cart}", "{name: cart, annotations: {reckon.dev/allow-empty-services: 'true'}}", 1),
			"", ""},
		"Traefik 2": {onTraefik + blockObject("traefik.containo.us/v1alpha1", "TraefikService", "cart",
			"weighted: {services: [{name: stable}, {name: canary}]}"), "warning update:8", "assumed to be off"},
		"the flag":            {withArgs("Deployment", "--providers.kubernetescrd.allowemptyservices"), "", ""},
		"other flags":         {withArgs("DaemonSet", "--providers.kubernetescrd"), fails, "is off according to"},
		"a file of settings":  {withArgs("Deployment", "--configfile=/traefik.yaml"), assumed, ""},
		"a new chart":         {withChart("34.x", ""), "", ""},
		"an old chart":        {withChart("30.1.0", ""), fails, ""},
		"a range of charts":   {withChart(">=28.0.0", ""), assumed, ""},
		"values of the chart": {withChart("34.1.0", ", values: {providers: {kubernetesCRD: {allowEmptyServices: false}}}"), fails, ""},
		"unread values":       {withChart("34.1.0", ", valuesFrom: [{kind: Secret, name: v}]"), assumed, ""},
		"an Application": {onTraefik + blockObject("argoproj.io/v1alpha1", "Application", "traefik", "source: {repoURL: 'https://charts.example.com', "+
			"chart: traefik, targetRevision: 28.0.0, helm: {values: 'additionalArguments: [--providers.kubernetescrd.allowEmptyServices=true]'}}"), "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := checkedFiles(t, inOneFile(c.text))
			if got := severitiesAndLines(r, "update", "empty-service"); got != c.want {
				t.Fatalf("got %q, want %q", got, c.want)
			}
			for _, f := range slices.Concat(r.Findings, r.Advisories) {
				if f.Rule != "update" && f.Rule != "empty-service" {
					if c.want == "" && strings.Contains(f.Summary, "fail all requests") {
						t.Errorf("false alarm of the rule %s: %s", f.Rule, f.Summary)
					}
					continue
				}
				isVerified := func(fix findings.Fix) bool { return !fix.Unverified && fix.Diff != "" }
				if !strings.Contains(f.Summary, c.summary) || !slices.ContainsFunc(f.Fixes, isVerified) {
					t.Errorf("got %q with the fixes %+v, want %q and a verified fix", f.Summary, f.Fixes, c.summary)
				}
			}
		})
	}
}
