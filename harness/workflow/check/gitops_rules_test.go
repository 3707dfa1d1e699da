package check_test

import (
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/check"
)

// argoDeployer returns an Application for the directory app, with further lines in its spec.
func argoDeployer(spec ...string) string {
	return `apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: cart, namespace: argocd}
spec:
  project: default
  destination: {server: "https://kubernetes.default.svc", namespace: shop}
  source: {repoURL: "https://git.example.com/deploy.git", path: app}
  ` + strings.Join(spec, "\n  ") + "\n"
}

// fluxDeployer returns a Flux Kustomization for the directory app, with further lines in its spec.
func fluxDeployer(spec ...string) string {
	return `apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata: {name: cart, namespace: flux-system}
spec:
  path: ./app
  sourceRef: {kind: GitRepository, name: flux-system}
  ` + strings.Join(spec, "\n  ") + "\n"
}

func shopObject(apiVersion, kind, name, spec string) string {
	return fmt.Sprintf("---\napiVersion: %s\nkind: %s\nmetadata:\n  name: %s\n  namespace: shop\nspec: %s\n", apiVersion, kind, name, spec)
}

// cartWorkload returns a workload named cart with further lines in its spec, which may continue the pod's.
func cartWorkload(kind string, spec ...string) string {
	apiVersion := map[string]string{"Rollout": "argoproj.io/v1alpha1", "Deployment": "apps/v1"}[kind]
	return shopObject(apiVersion, kind, "cart", `
  selector: {matchLabels: {app: cart}}
  template:
    metadata: {labels: {app: cart}}
    spec:
      containers: [{name: app, image: "cart:1"}]
  `+strings.Join(spec, "\n  "))
}

var (
	cartAutoscaler = shopObject("autoscaling/v2", "HorizontalPodAutoscaler", "cart",
		"{scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: cart}, minReplicas: 2, maxReplicas: 12}")
	stableAndCanary = shopObject("v1", "Service", "stable", "{selector: {app: cart}, ports: [{port: 80}]}") +
		shopObject("v1", "Service", "canary", "{selector: {app: cart}, ports: [{port: 80}]}")
)

func cartCanary(routing string, steps ...string) string {
	return stableAndCanary + cartWorkload("Rollout", "replicas: 10", fmt.Sprintf(
		"strategy: {canary: {stableService: stable, canaryService: canary, trafficRouting: {%s}, steps: [%s]}}",
		routing, strings.Join(append(steps, "{setWeight: 20}, {pause: {duration: 10m}}"), ", ")))
}

// onlyFinding returns the only finding of a rule, or a zero one.
func onlyFinding(t *testing.T, r *findings.Report, rule string) findings.Finding {
	t.Helper()
	if r.Coverage.Total().Checked == 0 {
		t.Fatalf("nothing was checked: %+v", r)
	}
	all := slices.DeleteFunc(slices.Concat(r.Findings, r.Advisories), func(f findings.Finding) bool { return string(f.Rule) != rule })
	if len(all) > 1 {
		t.Fatalf("several findings: %+v", all)
	}
	return append(all, findings.Finding{})[0]
}

// expectRule checks the severity of a rule's finding, and that the diff of each first fix removes it.
func expectRule(t *testing.T, files fileTree, rule string, want findings.Severity, fixes int) (*findings.Report, findings.Finding) {
	t.Helper()
	dir := t.TempDir()
	files.replace(t, dir)
	r := checkRepository(t, dir, check.Request{})
	f := onlyFinding(t, r, rule)
	if f.Severity != want || want != "" && len(f.Fixes) < fixes {
		t.Fatalf("got %+v, want the severity %q and %d fixes", f, want, fixes)
	}
	for _, fix := range f.Fixes[:min(fixes, len(f.Fixes))] {
		files.replace(t, dir)
		applyDiff(t, dir, fix)
		if left := onlyFinding(t, checkRepository(t, dir, check.Request{}), rule); left.Rule != "" {
			t.Errorf("after %q: %s", fix.Description, left.Summary)
		}
	}
	return r, f
}

func applyDiff(t *testing.T, dir string, fix findings.Fix) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", "apply")
	cmd.Dir, cmd.Stdin = dir, strings.NewReader(fix.Diff)
	cmd.Env = append(os.Environ(), "GIT_CEILING_DIRECTORIES="+os.TempDir())
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%+v: %v: %s", fix, err, out)
	}
}

const (
	isError   = findings.SeverityError
	isWarning = findings.SeverityWarning
)

func TestReplicasThatSyncsKeep(t *testing.T) {
	t.Parallel()
	const rules = `"jsonPointers: [/spec/replicas]"`
	const entry = "{resource.customizations.ignoreDifferences.apps_Deployment: " + rules + "}"
	const chartValues = "{configs: {cm: " + entry + "}}"
	respecting := argoDeployer("syncPolicy: {syncOptions: [RespectIgnoreDifferences=true]}")
	configMap := func(data string) string {
		return "---\napiVersion: v1\nkind: ConfigMap\nmetadata: {name: argocd-cm}\ndata: " + data + "\n"
	}
	for name, c := range map[string]struct {
		deployer string
		more     fileTree
		want     findings.Severity
		mention  string
	}{
		"argocd-cm":               {deployer: respecting + configMap(entry)},
		"no argocd-cm":            {deployer: respecting, want: isError, mention: "argocd-cm"},
		"without the sync option": {deployer: argoDeployer() + configMap(entry), want: isError},
		"another kind":            {deployer: respecting + configMap(strings.Replace(entry, "apps_", "", 1)), want: isError},
		"all kinds": {deployer: respecting + configMap(
			`{resource.customizations.ignoreDifferences.all: "managedFieldsManagers: [kube-controller-manager]"}`)},
		"the older key": {deployer: respecting + configMap(`{resource.customizations: '{apps/Deployment: {ignoreDifferences: `+rules+`}}'}`)},
		"a patch of a remote base": {deployer: respecting, more: fileTree{"argocd/cm.yaml": configMap(entry),
			"argocd/kustomization.yaml": "resources: [https://git.example.com/install.yaml]\npatches: [{path: cm.yaml}]\n"}},
		"values in an Application": {deployer: respecting + "---\n" + strings.Replace(externalApplication, "chart: forum",
			"chart: argo-cd, helm: {valuesObject: "+chartValues+"}", 1)},
		"values in a HelmRelease": {deployer: respecting + shopObject("helm.toolkit.fluxcd.io/v2", "HelmRelease", "argocd",
			"{chart: {spec: {chart: argo-cd, sourceRef: {kind: HelmRepository, name: argo}}}, values: "+chartValues+"}")},
		"values of a dependency": {deployer: respecting, more: fileTree{"argocd/values.yaml": "argo-cd: " + chartValues,
			"argocd/Chart.yaml": "{apiVersion: v2, name: a, version: 1.0.0, dependencies: [{name: argo-cd, version: 9.0.0, repository: 'oci://example.com'}]}"}},
		"values in a kustomization": {deployer: respecting, more: fileTree{"argocd/values.yaml": chartValues,
			"argocd/kustomization.yaml": "helmCharts: [{name: argo-cd, repo: 'https://example.com', valuesFile: values.yaml}]\n"}},
		"the operator": {deployer: respecting + shopObject("argoproj.io/v1beta1", "ArgoCD", "argocd",
			"{resourceIgnoreDifferences: {resourceIdentifiers: [{group: apps, kind: Deployment, customization: {jsonPointers: [/spec/replicas]}}]}}")},
		"an unknown condition": {want: isWarning, mention: "cannot evaluate", deployer: respecting +
			`  ignoreDifferences: [{group: apps, kind: Deployment, jqPathExpressions: ['select(.spec.replicas > 1) | .spec.replicas']}]` + "\n"},

		"Flux":                   {deployer: fluxDeployer(), want: isError},
		"Flux with a target":     {deployer: fluxDeployer("ignore: [{paths: [/spec/replicas], target: {kind: Deployment|Rollout, name: c.*}}]")},
		"Flux without a target":  {deployer: fluxDeployer("ignore: [{paths: [/spec/replicas]}]")},
		"Flux with another name": {deployer: fluxDeployer("ignore: [{paths: [/spec/replicas], target: {name: car}}]"), want: isError},
		"Flux with other labels": {deployer: fluxDeployer("ignore: [{paths: [/spec/replicas], target: {labelSelector: a=b}}]"), want: isError},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := fileTree{"deployer.yaml": c.deployer, "app/cart.yaml": cartWorkload("Deployment", "replicas: 2") + cartAutoscaler}
			_, f := expectRule(t, files.with(c.more), "apply", c.want, 2)
			if !strings.Contains(f.Summary, c.mention) || c.want != "" && !strings.Contains(f.Fixes[0].Diff, "deployer.yaml") {
				t.Errorf("got %+v, want %q and a first fix in deployer.yaml", f, c.mention)
			}
		})
	}
}

const selfHeal = "syncPolicy: {automated: {selfHeal: true}}"

func selfHealWith(options string) string {
	return "syncPolicy: {automated: {selfHeal: true}, syncOptions: [" + options + "]}"
}

const istioRouting = "istio: {virtualService: {name: cart, routes: [main]}}"

var cartVirtualService = shopObject("networking.istio.io/v1", "VirtualService", "cart", `{hosts: [cart], http: [
  {name: testers, route: [{destination: {host: canary}}]},
  {name: main, route: [{destination: {host: stable.shop.svc}, weight: 100}, {destination: {host: canary}, weight: 0}]}]}`)

func TestSelfHealResetsEachRoutersWeights(t *testing.T) {
	t.Parallel()
	const split = "[{name: stable, weight: 100}, {name: canary, weight: 0}]"
	httpRoute := shopObject("gateway.networking.k8s.io/v1", "HTTPRoute", "cart", "{rules: [{backendRefs: "+split+"}]}")
	ingress := strings.Replace(shopObject("networking.k8s.io/v1", "Ingress", "cart",
		"{rules: [{http: {paths: [{backend: {service: {name: stable, port: {name: use-annotation}}}}]}}]}"),
		"metadata:", "metadata:\n  annotations: {alb.ingress.kubernetes.io/actions.stable: '{}'}", 1)
	for routing, route := range map[string]string{
		istioRouting:                            cartVirtualService,
		"alb: {ingress: cart, servicePort: 80}": ingress,
		"traefik: {weightedTraefikServiceName: cart}": shopObject("traefik.io/v1alpha1", "TraefikService", "cart",
			"{weighted: {services: "+split+"}}"),
		"apisix: {route: {name: cart, rules: [main]}}": shopObject("apisix.apache.org/v2", "ApisixRoute", "cart",
			"{http: [{name: main, backends: "+strings.ReplaceAll(split, "name", "serviceName")+"}]}"),
		"appMesh: {virtualService: {name: cart}, virtualNodeGroup: {canaryVirtualNodeRef: {name: b}, stableVirtualNodeRef: {name: a}}}": shopObject(
			"appmesh.k8s.aws/v1beta2", "VirtualRouter", "router", "{routes: [{httpRoute: {action: {weightedTargets: "+
				"[{virtualNodeRef: {name: a}, weight: 100}, {virtualNodeRef: {name: b}, weight: 0}]}}}]}"),
		"plugins: {argoproj-labs/gatewayAPI: {httpRoute: cart}}": httpRoute,
		"plugins: {argoproj-labs/gatewayAPI: {httpRouteSelector: {matchLabels: {a: b}}}}": strings.Replace(httpRoute,
			"metadata:", "metadata:\n  labels: {a: b}", 1),
		"plugins: {argoproj-labs/gatewayAPI: {grpcRoutes: [{name: cart}]}}": strings.Replace(httpRoute, "HTTPRoute", "GRPCRoute", 1),
		"plugins: {argoproj-labs/contour: {httpProxies: [cart]}}": shopObject("projectcontour.io/v1", "HTTPProxy", "cart",
			"{routes: [{services: "+split+"}]}"),
		"plugins: {argoproj-labs/openshift: {routes: [shop/cart]}}": shopObject("route.openshift.io/v1", "Route", "cart",
			"{to: {name: stable, weight: 100}, alternateBackends: [{name: canary, weight: 0}]}"),
		"plugins: {hashicorp/consul: {serviceName: cart}}": shopObject("consul.hashicorp.com/v1alpha1", "ServiceSplitter", "cart",
			"{splits: "+strings.ReplaceAll(split, "name", "serviceSubset")+"}"),
	} {
		for deployer, fixes := range map[string]int{argoDeployer(selfHeal): 1, fluxDeployer(): 2} {
			t.Run(fmt.Sprintf("%.40s with %d fixes", routing, fixes), func(t *testing.T) {
				tier.SkipUnlessSampled(t)
				t.Parallel()
				files := fileTree{"deployer.yaml": deployer, "app/cart.yaml": cartCanary(routing), "app/route.yaml": route}
				_, f := expectRule(t, files, "self-heal", isError, fixes)
				if !strings.Contains(f.Summary, "the weights of") || f.FixLocation.File != "app/route.yaml" {
					t.Errorf("%s: %s", f.FixLocation, f.Summary)
				}
			})
		}
	}
}

func TestWhatSelfHealResets(t *testing.T) {
	t.Parallel()
	const weights, respect = "jqPathExpressions: ['.spec.http[].route[].weight']", "RespectIgnoreDifferences=true"
	ignore := func(rules string) string { return "ignoreDifferences: [{group: '*', kind: '*', " + rules + "}]" }
	ignoring := func(rules string) string { return argoDeployer(selfHealWith(respect), ignore(rules)) }
	istio := cartCanary(istioRouting) + cartVirtualService
	headers := cartCanary(istioRouting+", managedRoutes: [{name: beta}]",
		"{setHeaderRoute: {name: beta, match: [{headerName: a, headerValue: {exact: b}}]}}") + cartVirtualService
	experiment := cartCanary(istioRouting, "{experiment: {duration: 1m, templates: [{name: a, specRef: canary, weight: 5}]}}") + cartVirtualService
	subsets := cartWorkload("Rollout", "replicas: 10", "strategy: {canary: {steps: [{setWeight: 20}, {pause: {}}], trafficRouting: {istio: "+
		"{virtualService: {name: cart}, destinationRule: {name: cart, canarySubsetName: b, stableSubsetName: a}}}}}") +
		shopObject("networking.istio.io/v1", "DestinationRule", "cart", "{host: cart, subsets: [{name: a}, {name: b, labels: {app: cart}}]}") +
		shopObject("networking.istio.io/v1", "VirtualService", "cart",
			"{http: [{route: [{destination: {host: cart, subset: a}, weight: 100}, {destination: {host: cart, subset: b}, weight: 0}]}]}")
	blueGreen := stableAndCanary + cartWorkload("Rollout", "replicas: 2", "strategy: {blueGreen: {activeService: stable, previewService: canary}}")
	annotated := func(text string) string {
		return strings.ReplaceAll(blueGreen, "metadata:\n", "metadata:\n  annotations: {"+text+"}\n")
	}
	for name, c := range map[string]struct {
		deployer, objects string
		want              findings.Severity
		isPartial         bool
	}{
		"manual syncs":      {deployer: argoDeployer(), objects: istio},
		"disabled syncs":    {deployer: argoDeployer("syncPolicy: {automated: {enabled: false, selfHeal: true}}"), objects: istio},
		"automatic syncs":   {deployer: argoDeployer("syncPolicy: {automated: {}}"), objects: istio, want: isWarning},
		"ignored in diffs":  {deployer: argoDeployer(selfHeal, ignore(weights)), objects: istio, want: isWarning},
		"only out of sync":  {deployer: argoDeployer(selfHealWith("ApplyOutOfSyncOnly=true"), ignore(weights)), objects: istio},
		"a jq path":         {deployer: ignoring(weights), objects: istio},
		"a parent":          {deployer: ignoring("jsonPointers: [/spec/http/1]"), objects: istio},
		"another route":     {deployer: ignoring("jsonPointers: [/spec/http/0]"), objects: istio, want: isError},
		"one weight of two": {deployer: ignoring("jsonPointers: [/spec/http/1/route/0/weight]"), objects: istio, want: isError},
		"a selected route":  {deployer: ignoring(`jqPathExpressions: ['.spec.http[] | select(.name == "main") | .route']`), objects: istio},
		"another selected route": {deployer: ignoring(`jqPathExpressions: ['.spec.http[] | select(.name != "main")']`), objects: istio,
			want: isError},
		"unknown jq":        {deployer: ignoring(`jqPathExpressions: ['.. | .weight?']`), objects: istio, isPartial: true},
		"the field manager": {deployer: ignoring("managedFieldsManagers: [rollouts-controller]"), objects: istio},
		"another manager":   {deployer: ignoring("managedFieldsManagers: [kube-controller-manager]"), objects: istio, want: isError},
		"no weight step":    {deployer: argoDeployer(selfHeal), objects: strings.Replace(istio, "{setWeight: 20}, ", "", 1)},
		"a header route":    {deployer: ignoring(weights), objects: headers, want: isError},
		"an experiment":     {deployer: ignoring(weights), objects: experiment, want: isError},
		"subsets":           {deployer: ignoring(weights), objects: subsets, want: isWarning},
		"NGINX": {deployer: argoDeployer(selfHeal), objects: cartCanary("nginx: {stableIngress: cart}") +
			shopObject("networking.k8s.io/v1", "Ingress", "cart", "{rules: [{http: {paths: [{backend: {service: {name: stable}}}]}}]}")},
		"ALB without the annotation": {deployer: argoDeployer(selfHeal), objects: cartCanary("alb: {ingress: cart, servicePort: 80}") +
			shopObject("networking.k8s.io/v1", "Ingress", "cart", "{rules: [{http: {paths: [{backend: {service: {name: stable}}}]}}]}")},
		"an unknown plugin": {deployer: argoDeployer(selfHeal), objects: cartCanary("plugins: {acme/router: {}}"), isPartial: true},

		"selectors":                    {deployer: argoDeployer(selfHeal), objects: blueGreen},
		"selectors, server-side":       {deployer: argoDeployer(selfHealWith("ServerSideApply=true")), objects: blueGreen, want: isError},
		"selectors that are replaced":  {deployer: argoDeployer(selfHealWith("Replace=true")), objects: blueGreen, want: isWarning},
		"selectors of Flux":            {deployer: fluxDeployer(), objects: blueGreen, want: isError},
		"selectors that Flux ignores":  {deployer: fluxDeployer("ignore: [{paths: [/spec/selector]}]"), objects: blueGreen},
		"selectors of suspended Flux":  {deployer: fluxDeployer("suspend: true"), objects: blueGreen},
		"selectors that Flux skips":    {deployer: fluxDeployer(), objects: annotated("kustomize.toolkit.fluxcd.io/ssa: IfNotPresent")},
		"a header route of Flux":       {deployer: fluxDeployer(), objects: headers, want: isError},
		"subsets of Flux":              {deployer: fluxDeployer(), objects: subsets, want: isError},
		"selectors without a deployer": {objects: blueGreen},
		"selectors that opt out of server-side apply": {deployer: argoDeployer(selfHealWith("ServerSideApply=true")),
			objects: annotated("argocd.argoproj.io/sync-options: ServerSideApply=false")},
		"a hash in Git": {deployer: argoDeployer(selfHeal), want: isError,
			objects: strings.Replace(blueGreen, "selector: {app: cart}", "selector: {app: cart, rollouts-pod-template-hash: abc}", 1)},
	} {
		t.Run(name, func(t *testing.T) {
			tier.SkipUnlessSampled(t)
			t.Parallel()
			r, _ := expectRule(t, fileTree{"deployer.yaml": c.deployer, "app/cart.yaml": c.objects}, "self-heal", c.want, 1)
			isPartial := slices.ContainsFunc(r.Coverage.Partial, func(n findings.WorkloadNote) bool { return strings.Contains(n.Text, "self-heal") })
			if isPartial != c.isPartial {
				t.Errorf("checked in part: %v", r.Coverage.Partial)
			}
		})
	}
}

func TestSelfHealOfHelmReleases(t *testing.T) {
	t.Parallel()
	for mode, want := range map[string]findings.Severity{"enabled": isError, "warn": ""} {
		expectRule(t, fileTree{
			"release.yaml": shopObject("helm.toolkit.fluxcd.io/v2", "HelmRelease", "cart",
				"\n  chart: {spec: {chart: ./app, sourceRef: {kind: GitRepository, name: flux-system}}}\n  driftDetection:\n    mode: "+mode),
			"app/Chart.yaml":          "{apiVersion: v2, name: cart, version: 1.0.0}",
			"app/templates/cart.yaml": cartCanary(istioRouting) + cartVirtualService,
		}, "self-heal", want, 1)
	}
}

func TestSpreadThatBlocksDrains(t *testing.T) {
	t.Parallel()
	const strict = "maxSkew: 1, topologyKey: kubernetes.io/hostname, whenUnsatisfiable: DoNotSchedule, labelSelector: {matchLabels: {app: cart}}"
	const one = "maxUnavailable: 1"
	for name, c := range map[string]struct {
		replicas                 int
		constraint, budget, want string
	}{
		"strict":            {12, strict, one, "12 pods run on up to 6 nodes"},
		"autoscaled":        {0, strict, one, "12 pods run on up to 6 nodes"},
		"a larger skew":     {12, strings.Replace(strict, "1", "3", 1), one, "up to 3 nodes"},
		"a larger budget":   {12, strict, "minAvailable: 75%", "up to 3 nodes"},
		"four pods":         {4, strict, one, "on 2 nodes"},
		"three pods":        {3, strict, one, ""},
		"half of the pods":  {12, strict, "maxUnavailable: 50%", ""},
		"no disruption":     {12, strict, "maxUnavailable: 0", ""},
		"no budget":         {12, strict, "", ""},
		"taints are heeded": {12, strict + ", nodeTaintsPolicy: Honor", one, ""},
		"a preference":      {12, strings.Replace(strict, "DoNotSchedule", "ScheduleAnyway", 1), one, ""},
		"zones":             {12, strings.Replace(strict, "kubernetes.io/hostname", "topology.kubernetes.io/zone", 1), one, ""},
		"other pods":        {12, strings.Replace(strict, "cart", "till", 1), one, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			text, size := cartAutoscaler, ""
			if c.replicas > 0 {
				text, size = "", fmt.Sprint("replicas: ", c.replicas)
			}
			text += cartWorkload("Deployment", "    topologySpreadConstraints: [{"+c.constraint+"}]", size)
			if c.budget != "" {
				text += shopObject("policy/v1", "PodDisruptionBudget", "cart", "{"+c.budget+", selector: {matchLabels: {app: cart}}}")
			}
			want := map[bool]findings.Severity{true: isWarning}[c.want != ""]
			if _, f := expectRule(t, fileTree{"a.yaml": text}, "drain-spread", want, 2); !strings.Contains(f.Summary, c.want) {
				t.Errorf("got %q, want %q", f.Summary, c.want)
			}
		})
	}
}

func TestFlaggerTargetsAreCheckedInPart(t *testing.T) {
	t.Parallel()
	for target, partial := range map[string]int{"cart": 1, "till": 0} {
		canary := shopObject("flagger.app/v1beta1", "Canary", "release", "{targetRef: {kind: Deployment, name: "+target+"}}")
		r, _ := expectRule(t, fileTree{"a.yaml": cartWorkload("Deployment", "replicas: 2") + cartAutoscaler + canary},
			"apply", []findings.Severity{isError, isWarning}[partial], 1)
		if r.Coverage.Total().Partial != partial || strings.Count(fmt.Sprint(r.Coverage.Partial), "Flagger updates") != partial {
			t.Errorf("a Canary for %s: %+v", target, r.Coverage)
		}
	}
}

func TestRemovedReplicas(t *testing.T) {
	t.Parallel()
	keeping := argoDeployer("syncPolicy: {syncOptions: [RespectIgnoreDifferences=true]}",
		"ignoreDifferences: [{group: apps, kind: Deployment, jsonPointers: [/spec/replicas]}]")
	six, unset := cartWorkload("Deployment", "replicas: 6"), cartWorkload("Deployment")
	for name, c := range map[string]struct {
		deployer, before, after, summary string
		want                             findings.Severity
	}{
		"autoscaled":       {"", six + cartAutoscaler, unset + cartAutoscaler, "from up to 12 pods to 1", isError},
		"a new autoscaler": {"", six, unset + cartAutoscaler, "from 6 pods to 1 (6x the load per pod) until", isError},
		"no autoscaler":    {"", six, unset, "it stays there", isError},
		"Argo CD":          {argoDeployer(), six + cartAutoscaler, unset + cartAutoscaler, "up to 12", isError},
		"Flux":             {fluxDeployer(), six + cartAutoscaler, unset + cartAutoscaler, "server-side", isWarning},
		"Argo CD keeps it": {keeping, six + cartAutoscaler, unset + cartAutoscaler, "", ""},
		"Flux keeps it":    {fluxDeployer("ignore: [{paths: [/spec/replicas]}]"), six + cartAutoscaler, unset + cartAutoscaler, "", ""},
		"one replica":      {"", cartWorkload("Deployment", "replicas: 1") + cartAutoscaler, unset + cartAutoscaler, "", ""},
		"never set":        {"", unset + cartAutoscaler, unset + cartAutoscaler, "", ""},
		"an export":        {"", strings.Replace(six, "metadata:", "metadata:\n  uid: u", 1), unset + cartAutoscaler, "", ""},
		"accepted":         {"", six, "# reckon.dev/accept: replicas-removed: handed over\n" + strings.TrimPrefix(unset, "---\n"), "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := fileTree{"deployer.yaml": c.deployer, "app/cart.yaml": c.before}.commit(t)
			fileTree{"deployer.yaml": c.deployer, "app/cart.yaml": c.after}.replace(t, dir)
			r := checkRepository(t, dir, check.Request{Against: "HEAD"})
			f := onlyFinding(t, r, "replicas-removed")
			if f.Severity != c.want || !strings.Contains(f.Summary, c.summary) || (len(r.Failing()) > 0) != (c.want == isError) {
				t.Fatalf("got %+v and the new errors %+v, want %q with %q", f, r.Failing(), c.want, c.summary)
			}
			if c.want == "" || c.deployer == "" {
				return
			}
			applyDiff(t, dir, f.Fixes[0])
			if left := onlyFinding(t, checkRepository(t, dir, check.Request{Against: "HEAD"}), "replicas-removed"); left.Rule != "" {
				t.Errorf("after the fix: %s", left.Summary)
			}
		})
	}
}

func TestAgainstTheOlderStateOfOnePath(t *testing.T) {
	t.Parallel()
	before := cartWorkload("Rollout", "replicas: 2", "strategy: {canary: {}}")
	after := strings.ReplaceAll(before, "{app: cart}", "{app: cart, team: a}")
	dir := t.TempDir()
	fileTree{"before/app.yaml": before, "after/app.yaml": after, "old.yaml": before, "renamed/rollout.yaml": before,
		"checkout/old.yaml": before}.replace(t, dir)
	for _, c := range []struct{ path, against, want string }{
		{"after", "before", "selector-changed after/app.yaml"},
		{"after/app.yaml", "before", "selector-changed after/app.yaml"},
		{"after", "renamed", "selector-changed after/app.yaml"},
		{"after/app.yaml", "old.yaml", "selector-changed after/app.yaml"},
		{"after", "checkout", ""}, // a copy of the working directory, to which the path is new
	} {
		r := checkRepository(t, dir, check.Request{Paths: []string{c.path}, Against: dir + "/" + c.against})
		isAdded := r.Diff.EditedRollouts[0].Fields[0].New == findings.Present
		if got := rulesAndPlaces(r.Failing()); got != c.want || isAdded != (c.want == "") {
			t.Errorf("%s against %s: got %q and %+v, want %q", c.path, c.against, got, r.Diff.EditedRollouts, c.want)
		}
	}
	if notes := checkRepository(t, dir, check.Request{Against: dir + "/before"}).Notes; !strings.Contains(fmt.Sprint(notes), "is inside .") {
		t.Errorf("an older state inside the path gives the notes %q", notes)
	}
}
