package check_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"reckon.dev/reckon/harness/judge/findings"
	"reckon.dev/reckon/harness/manifest/render"
)

const (
	cartAsDeployment = "apiVersion: apps/v1, kind: Deployment, name: cart"
	cartAsRollout    = "apiVersion: argoproj.io/v1alpha1, kind: Rollout, name: cart"
)

func deploymentNamed(name, spec string) string {
	return blockObject("apps/v1", "Deployment", name, fmt.Sprintf(
		"%sselector: {matchLabels: {app: %s}}, template: {metadata: {labels: {app: %[2]s}}, spec: {%s}}", spec, name, cartPod))
}

func hpaFor(name, target string, lower, upper int) string {
	return blockObject("autoscaling/v2", "HorizontalPodAutoscaler", name,
		fmt.Sprintf("minReplicas: %d, maxReplicas: %d, scaleTargetRef: {%s}", lower, upper, target))
}

func scaledObjectFor(name, spec string) string {
	return blockObject("keda.sh/v1alpha1", "ScaledObject", name, spec+"scaleTargetRef: {name: cart}")
}

func cartApplication(name, cluster, spec string) string {
	return blockObject("argoproj.io/v1alpha1", "Application", name, fmt.Sprintf(
		"%sdestination: {name: %s, namespace: default}, source: {repoURL: 'https://git.example/deploy.git', path: %s}", spec, cluster, name))
}

// checkedFiles checks a repository, and verifies the fixes.
func checkedFiles(t *testing.T, files map[string]string) *findings.Report {
	t.Helper()
	dir := t.TempDir()
	tree := fstest.MapFS{".git/config": {Data: []byte("[remote \"origin\"]\n\turl = https://git.example/deploy.git\n")}}
	for name, text := range files {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	if err := os.CopyFS(dir, tree); err != nil {
		t.Fatal(err)
	}
	return checkedWithFixes(t, render.Options{BaseDir: dir}, ".")
}

// errorsAndWarnings lists the severity and rule of each finding that is not info.
func errorsAndWarnings(r *findings.Report) string {
	var out []string
	for _, f := range slices.Concat(r.Findings, r.Advisories) {
		if f.Severity != findings.SeverityInfo {
			out = append(out, fmt.Sprintf("%s %s", f.Severity, f.Rule))
		}
	}
	return strings.Join(out, "; ")
}

func inOneFile(documents ...string) map[string]string {
	return map[string]string{"all.yaml": strings.Join(documents, "")}
}

func TestFindingsAboutAutoscalers(t *testing.T) {
	t.Parallel()
	const (
		missed, perhapsMissed = "error autoscaler-target", "warning autoscaler-target"
		wrongGroup            = "apiVersion: apps/v1, kind: Rollout, name: cart"
		keepsReplicas         = "ignoreDifferences: [{group: apps, kind: Deployment, jsonPointers: [/spec/replicas]}], " +
			"syncPolicy: {syncOptions: [RespectIgnoreDifferences=true]}, "
	)
	cart, first, second := deploymentNamed("cart", ""), hpaFor("cart", cartAsDeployment, 2, 8), hpaFor("other", cartAsDeployment, 2, 8)
	rollout := cartRollout("replicas: 3", cartPod, "canary: {}")
	unsafeWhenLarge := cartRollout("rollbackWindow: {revisions: 3}", cartPod,
		"canary: {canaryService: a, stableService: b, trafficRouting: {smi: {}}, steps: [{setWeight: 50}, {pause: {}}]}") + cartServices("a", "b")
	budget := pdbManifest("cart", "cart", "minAvailable: 1")
	for name, c := range map[string]struct {
		files map[string]string
		// summary is a part of the first finding's summary, and fix a part of its first diff.
		want, summary, fix string
	}{
		"an autoscaler that misses undoes nothing": {inOneFile(rollout, hpaFor("cart", wrongGroup, 3, 10)), missed, "stays at 3 pods", "-  replicas: 3"},
		"nor does it from another directory": {map[string]string{"a/cart.yaml": rollout, "b/hpa.yaml": hpaFor("cart", wrongGroup, 3, 10)},
			missed, "", "argoproj.io/v1alpha1"},
		"nor one that may miss": {inOneFile(rollout, hpaFor("cart", "kind: Rollout, name: cart", 3, 10)), perhapsMissed, "may stay at 3 pods", ""},
		"another one works": {inOneFile(cartRollout("", cartPod, "canary: {}"), hpaFor("old", wrongGroup, 3, 10),
			hpaFor("cart", cartAsRollout, 3, 10)), "", "", ""},
		"a size that is reached":       {inOneFile(unsafeWhenLarge, hpaFor("cart", cartAsRollout, 1, 20)), "error rollback", "1 of 20 pods", ""},
		"a size that is never reached": {inOneFile(unsafeWhenLarge, hpaFor("cart", wrongGroup, 1, 20)), missed, "stays at 1 pod", "argoproj.io/v1alpha1"},
		"nor with two autoscalers": {inOneFile(unsafeWhenLarge, hpaFor("cart", cartAsRollout, 1, 20), hpaFor("b", cartAsRollout, 1, 20)),
			missed, "stays at 1 pod", ""},

		"one is meant for another workload": {inOneFile(cart, deploymentNamed("search", ""), first, hpaFor("search", cartAsDeployment, 2, 8)),
			missed, "search seems meant for Deployment search, which stays at 1 pod", "kind: Deployment, name: search}"},
		"both workloads set replicas": {inOneFile(deploymentNamed("cart", "replicas: 3, "), deploymentNamed("search", "replicas: 2, "),
			hpaFor("search-hpa", cartAsDeployment, 2, 8), first), missed, "(AmbiguousSelector) and it stays at 3 pods", "kind: Deployment, name: search}"},
		"KEDA beside an HPA":     {inOneFile(cart, first, scaledObjectFor("cart", "")), missed, "unless KEDA's admission webhook", ""},
		"two ScaledObjects":      {inOneFile(cart, scaledObjectFor("a", ""), scaledObjectFor("b", "")), missed, "", ""},
		"the HPA of KEDA":        {inOneFile(cart, hpaFor("keda-hpa-a", cartAsDeployment, 2, 8), scaledObjectFor("a", "")), "", "", ""},
		"an HPA that KEDA took":  {inOneFile(cart, first, scaledObjectFor("a", "advanced: {horizontalPodAutoscalerConfig: {name: cart}}, ")), "", "", ""},
		"KEDA is paused":         {inOneFile(cart, first, scaledObjectFor("a, annotations: {autoscaling.keda.sh/paused: 'true'}", "")), "", "", ""},
		"files may be variants":  {map[string]string{"cart.yaml": cart, "a.yaml": first, "b.yaml": second}, perhapsMissed, "If they are deployed together", ""},
		"one for each directory": {map[string]string{"cart.yaml": cart, "dev/hpa.yaml": first, "prod/hpa.yaml": second}, "", "", ""},
		"one for each overlay": {map[string]string{"base/cart.yaml": cart, "base/kustomization.yaml": "resources: [cart.yaml]",
			"dev/hpa.yaml": first, "dev/kustomization.yaml": "resources: [../base, hpa.yaml]",
			"prod/hpa.yaml": second, "prod/kustomization.yaml": "resources: [../base, hpa.yaml]"}, "", "", ""},
		"an overlay adds one": {map[string]string{"base/cart.yaml": cart + first, "base/kustomization.yaml": "resources: [cart.yaml]",
			"prod/hpa.yaml": second, "prod/kustomization.yaml": "resources: [../base, hpa.yaml]"}, missed, "", ""},
		"two clusters": {map[string]string{"a/cart.yaml": cart + first, "b/hpa.yaml": second,
			"apps.yaml": cartApplication("a", "east", "") + cartApplication("b", "west", "")}, "", "", ""},
		"two Applications": {map[string]string{"a/cart.yaml": cart + first, "b/hpa.yaml": second,
			"apps.yaml": cartApplication("a", "east", "") + cartApplication("b", "east", "")}, perhapsMissed, "", ""},

		"a drain at the minimum": {map[string]string{"apps.yaml": cartApplication("a", "east", keepsReplicas),
			"a/cart.yaml": deploymentNamed("cart", "replicas: 2, ") + hpaFor("cart", cartAsDeployment, 1, 10) + budget},
			"error drain", "while HorizontalPodAutoscaler cart is at its minimum", "minReplicas: 2"},
		"also if replicas is applied": {inOneFile(deploymentNamed("cart", "replicas: 2, "), hpaFor("cart", cartAsDeployment, 1, 2), budget),
			"error drain", "allows 0 of 1 pod", "minReplicas: 2"},
		"the minimum leaves room": {inOneFile(deploymentNamed("cart", "replicas: 1, "), first, budget), "error apply", "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			r := checkedFiles(t, c.files)
			if got := errorsAndWarnings(r); got != c.want {
				t.Fatalf("got %q, want %q", got, c.want)
			} else if got == "" {
				return
			}
			f := slices.Concat(r.Findings, r.Advisories)[0]
			if !strings.Contains(f.Summary, c.summary) || c.fix != "" && (len(f.Fixes) == 0 || !strings.Contains(f.Fixes[0].Diff, c.fix)) {
				t.Errorf("got %q with %+v; want %q with %q", f.Summary, f.Fixes, c.summary, c.fix)
			}
			if slices.ContainsFunc(f.ReproduceArgs, func(arg string) bool { return f.Rule == "drain" && strings.HasPrefix(arg, "replicas=") }) {
				t.Errorf("%s would hide a new minimum", f.Command())
			}
		})
	}
}

func TestScalingStaysWithinLimitsAndBounds(t *testing.T) {
	t.Parallel()
	steps := func(weight int) string {
		return fmt.Sprintf("steps: [{setWeight: 20}, {pause: {duration: 1m}}, {setWeight: %d}, {pause: {duration: 1m}}]", weight)
	}
	canary := func(spec, fields string) string { return cartRollout(spec, cartPod, "canary: {"+fields+"}") }
	pinned := canary("", "canaryService: a, stableService: b, trafficRouting: {smi: {}}, "+
		"steps: [{setCanaryScale: {replicas: 1}}, {setWeight: 50}, {pause: {}}]")
	for name, c := range map[string]struct{ text, rule, move string }{
		"exactly the limit at 6 pods":  {canary("replicas: 6", steps(80)), "scaled", ""},
		"exactly the limit at 12 pods": {canary("replicas: 12", steps(90)), "scaled", ""},
		"and with an autoscaler":       {canary("", steps(80)) + hpaFor("cart", cartAsRollout, 2, 6), "scaled", ""},
		"up to the maximum":            {pinned + hpaFor("cart", cartAsRollout, 2, 12), "scaled", "scale 12]"},
		"no room for 50 %":             {pinned + hpaFor("cart", cartAsRollout, 10, 12), "scaled", ""},
		"a sync within the bounds":     {canary("", "maxUnavailable: 4, "+steps(50)) + hpaFor("cart", cartAsRollout, 2, 6), "update-and-scale", "scale 4]"},
		"none below the minimum":       {canary("", "maxUnavailable: 4, "+steps(50)) + hpaFor("cart", cartAsRollout, 6, 30), "update-and-scale", ""},
	} {
		r := checked(t, "v1.8.2", c.text)
		f := findingOfRule(r, c.rule)
		if (f.Rule == "") != (c.move == "") || !strings.Contains(f.Command(), c.move) || len(r.Skipped) > 0 {
			t.Errorf("%s: got %q with %s, and skipped %v; want the move %q", name, f.Summary, f.Command(), r.Skipped, c.move)
		}
	}
}
