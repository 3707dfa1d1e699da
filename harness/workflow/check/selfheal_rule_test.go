package check_test

import (
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
)

const respectIgnored, onlyOutOfSync = "RespectIgnoreDifferences=true", "ApplyOutOfSyncOnly=true"

func TestFirstFixOfSelfHealFreezesNoRoute(t *testing.T) {
	t.Parallel()
	files := fileTree{"deployer.yaml": argoDeployer(selfHeal), "app/cart.yaml": cartCanary(istioRouting) + cartVirtualService}
	_, f := expectRule(t, files, "self-heal", isError, 2)
	if first := f.Fixes[0].Diff; !strings.Contains(first, onlyOutOfSync) || strings.Contains(first, respectIgnored) {
		t.Errorf("the first fix is:\n%s", first)
	}
	if cost := f.Fixes[1].Cost; !strings.Contains(cost, "no later change to spec.http of VirtualService cart") {
		t.Errorf("the second fix costs %q", cost)
	}
}

func TestFrozenRoutes(t *testing.T) {
	t.Parallel()
	const weights = "{group: networking.istio.io, kind: VirtualService, jqPathExpressions: ['.spec.http[].route[].weight']}"
	const replicas = "{group: apps, kind: Deployment, jsonPointers: [/spec/replicas]}"
	for name, c := range map[string]struct {
		options, ignored string
		want             findings.Severity
		fixes            int
	}{
		"kept weights":     {respectIgnored, weights, isWarning, 1},
		"both options":     {onlyOutOfSync + ", " + respectIgnored, weights, isWarning, 1},
		"replicas need it": {respectIgnored, weights + ", " + replicas, isWarning, 0},
		"the field manager": {onlyOutOfSync, "{group: '*', kind: '*', managedFieldsManagers: [rollouts-controller]}",
			isWarning, 1},
		"only out of sync":      {onlyOutOfSync, weights, "", 0},
		"only another resource": {respectIgnored, replicas, "", 0},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := fileTree{"deployer.yaml": argoDeployer(selfHealWith(c.options), "ignoreDifferences: ["+c.ignored+"]"),
				"app/cart.yaml": cartCanary(istioRouting) + cartVirtualService}
			if _, f := expectRule(t, files, "frozen-routes", c.want, c.fixes); len(f.Fixes) != c.fixes {
				t.Errorf("got the fixes %+v, want %d", f.Fixes, c.fixes)
			}
			for edit, isRoute := range map[[2]string]bool{{"route:", "timeout: 9s, route:"}: true,
				{"hosts: [", "hosts: [shop, "}: false} {
				edited := cartCanary(istioRouting) + strings.Replace(cartVirtualService, edit[0], edit[1], 1)
				got := reportText(t, checkChange(t, files, files.with(fileTree{"app/cart.yaml": edited})))
				if !strings.HasPrefix(got, "changed: VirtualService") ||
					strings.Contains(got, "warning  ignored-edit") != (isRoute && c.want != "") {
					t.Errorf("after the edit %q, got\n%s", edit, got)
				}
			}
		})
	}
}

func TestSelfHealRestoresAReferencedDeployment(t *testing.T) {
	t.Parallel()
	const ignored = "ignoreDifferences: [{group: apps, kind: Deployment, jsonPointers: [/spec/replicas]}]"
	for name, c := range map[string]struct {
		deployer, scaleDown, replicas string
		want                          findings.Severity
	}{
		"on success":       {argoDeployer(selfHeal), "onsuccess", "replicas: 4", isError},
		"Flux":             {fluxDeployer(), "progressively", "replicas: 4", isError},
		"manual syncs":     {argoDeployer(), "onsuccess", "replicas: 4", isWarning},
		"only out of sync": {argoDeployer(selfHealWith(onlyOutOfSync), ignored), "onsuccess", "replicas: 4", isWarning},
		"kept":             {argoDeployer(selfHealWith(respectIgnored), ignored), "onsuccess", "replicas: 4", ""},
		"never":            {argoDeployer(selfHeal), "never", "replicas: 4", ""},
		"no replicas":      {argoDeployer(selfHeal), "onsuccess", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			objects := cartWorkload("Deployment", c.replicas) + shopObject("argoproj.io/v1alpha1", "Rollout", "cart",
				"{replicas: 4, selector: {matchLabels: {app: cart}}, strategy: {canary: {}}, "+
					"workloadRef: {apiVersion: apps/v1, kind: Deployment, name: cart, scaleDown: "+c.scaleDown+"}}")
			expectRule(t, fileTree{"deployer.yaml": c.deployer, "app/cart.yaml": objects}, "self-heal", c.want, 2)
		})
	}
}
