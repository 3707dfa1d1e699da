package check_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/workflow/check"
)

func TestTraefikAPIGroup(t *testing.T) {
	t.Parallel()
	const group, old, warning = "traefik.io", "traefik.containo.us", "warning traefik-api-group:10"
	deployment := func(args string) string {
		return blockObject("apps/v1", "Deployment", "argo-rollouts", "template: {spec: {containers: [{name: c, args: ["+args+"]}]}}")
	}
	const remote = "resources: [https://github.com/argoproj/argo-rollouts/releases/download/v1.8.2/install.yaml]\n"
	for name, c := range map[string]struct{ version, group, file, text, want string }{
		"old default":             {"v1.9.2", group, "", "", warning},
		"new default":             {"v1.10.1", group, "", "", ""},
		"old group, old default":  {"v1.9.2", old, "", "", ""},
		"old group, new default":  {"v1.10.1", old, "", "", warning},
		"flag":                    {"v1.9.2", group, "c.yaml", deployment("--traefik-api-group=traefik.io"), ""},
		"flag in two arguments":   {"v1.9.2", group, "c.yaml", deployment("--traefik-api-group, traefik.io"), ""},
		"flag for the other":      {"v1.10.1", group, "c.yaml", deployment("--traefik-api-group=traefik.containo.us"), warning},
		"flag in a comment":       {"v1.9.2", group, "c.yaml", "# --traefik-api-group=traefik.io\n" + deployment("--loglevel=info"), warning},
		"flag that does not work": {"v1.7.1", group, "c.yaml", deployment("--traefik-api-group=traefik.io"), warning},
		"Helm values": {"v1.9.2", group, "c.yaml", blockObject("helm.toolkit.fluxcd.io/v2", "HelmRelease", "c",
			"chart: {spec: {chart: argo-rollouts, version: 2.39.5}}, values: {controller: {extraArgs: [--traefik-api-group=traefik.io]}}"), ""},
		"patch of a remote resource": {"v1.9.2", group, "c/kustomization.yaml", remote +
			"patches: [{patch: '[{op: add, path: /spec/template/spec/containers/0/args, value: [--traefik-api-group=traefik.io]}]'}]", ""},
	} {
		dir := t.TempDir()
		files := map[string]string{"app/cart.yaml": cartRollout("", cartPod,
			"canary: {stableService: a, canaryService: b, trafficRouting: {traefik: {weightedTraefikServiceName: cart}}}") +
			blockObject(c.group+"/v1alpha1", "TraefikService", "cart", "weighted: {services: [{name: a}, {name: b}]}") + cartServices("a", "b")}
		if c.file != "" {
			files[c.file] = c.text
		}
		for file, text := range files {
			path := filepath.Join(dir, file)
			if os.MkdirAll(filepath.Dir(path), 0o755) != nil || os.WriteFile(path, []byte(text), 0o644) != nil {
				t.Fatal("cannot write", path)
			}
		}
		r, err := check.Repository(t.Context(), check.Request{Paths: []string{dir}, Version: c.version})
		if err != nil {
			t.Fatal(err)
		}
		if got := severitiesAndLines(r, "traefik-api-group"); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestALBWithPingPongIsChecked(t *testing.T) {
	t.Parallel()
	const strategy = "canary: {pingPong: {pingService: a, pongService: b}, trafficRouting: {alb: {ingress: cart, rootService: a, servicePort: 80}}, " +
		"steps: [{setWeight: 5}, {pause: {}}, {setWeight: 100}]}"
	for spec, wantRollback := range map[string]bool{"replicas: 20": false, "replicas: 20\n  " + window: true} {
		var rules []string
		for _, f := range checked(t, "v1.8.2", cartRollout(spec, cartPod, strategy)).Findings {
			rules = append(rules, string(f.Rule))
		}
		if slices.Contains(rules, "rollback") != wantRollback || strings.Contains(strings.Join(rules, " "), "unchecked") {
			t.Errorf("%s: got the findings %v", spec, rules)
		}
	}
}
