package plan_test

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/workflow/plan"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutspec"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

func routedRollout(router string) string {
	return `{apiVersion: argoproj.io/v1alpha1, kind: Rollout, metadata: {name: web, namespace: shop}, spec: {selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: web}]}},
  strategy: {canary: {stableService: stable, canaryService: canary, trafficRouting: {` + router + `}}}}}
---
`
}

const gatewayRouter = "plugins: {argoproj-labs/gatewayAPI: {httpRoute: web, namespace: shop}}"

// planRouter plans an update in a directory that has the manifest, the executable file "plugin" and the
// plain file "notes". drillFields are added to the drill's spec. DIR in a flag stands for the directory.
func planRouter(t *testing.T, manifest, drillFields string, flags ...string) (plan.Cell, *userobjects.Set, error) {
	t.Helper()
	dir := t.TempDir()
	drill := "{apiVersion: reckon/v1, kind: Drill, metadata: {name: test}, spec: {scenarios: [{name: rollout, " +
		"params: {rollout: web.yaml, script: [update]}}], " + drillFields + "}}"
	for name, text := range map[string]string{"web.yaml": manifest, "drill.yaml": drill, "plugin": "program", "notes": ""} {
		mode := os.FileMode(0o644)
		if name == "plugin" {
			mode = 0o755
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), mode); err != nil {
			t.Fatal(err)
		}
	}
	d, err := drills.Find(filepath.Join(dir, "drill.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	var o plan.Overrides
	for _, flag := range flags {
		o.Plugins = append(o.Plugins, strings.ReplaceAll(flag, "DIR", dir))
	}
	p, err := plan.New(d, o, rolloutvalidation.Validator)
	if err != nil {
		return plan.Cell{}, nil, err
	}
	_, params, err := p.Cells[0].LoadScenario()
	return p.Cells[0], params.(userobjects.Holder).UserObjects(), err
}

func TestTraefikIsKept(t *testing.T) {
	t.Parallel()
	object := func(group, kind, spec string) string {
		return fmt.Sprintf("{apiVersion: %s/v1alpha1, kind: %s, metadata: {name: web, namespace: shop}, spec: {%s}}\n---\n", group, kind, spec)
	}
	const old, entry = "traefik.containo.us", "routes: [{services: [{name: web, kind: TraefikService}]}]"
	for name, c := range map[string]struct {
		objects, group, firstBackend string
		hasIngressRoute              bool
	}{
		"generated": {"", "traefik.io", "stable", false},
		"old group": {object(old, "TraefikService", "weighted: {services: [{name: canary}, {name: stable}]}") +
			object(old, "IngressRoute", entry), old, "canary", true},
		"a wrong backend is not repaired": {object("traefik.io", "TraefikService", "weighted: {services: [{name: typo}]}"),
			"traefik.io", "typo", false},
	} {
		_, set, err := planRouter(t, routedRollout("traefik: {weightedTraefikServiceName: web}")+c.objects, "")
		if err != nil {
			t.Fatal(err)
		}
		flags := []string{"--traefik-api-group=" + c.group, "--traefik-api-version=" + c.group + "/v1alpha1"}
		if got := rolloutspec.TraefikFlags(set); !slices.Equal(got, flags) || !strings.Contains(fmt.Sprint(set.Substitutions), flags[0]) {
			t.Fatalf("%s: got the flags %v and the substitutions %v, want %v in both", name, got, set.Substitutions, flags)
		}
		if userobjects.Get(set.ManagedTraefikService(), "spec.weighted.services[0].name") != c.firstBackend ||
			set.Find("IngressRoute", "web") != nil != c.hasIngressRoute || len(set.OfKind("Ingress")) > 0 {
			t.Errorf("%s: got the objects %v", name, set.Objects)
		}
	}
}

func TestOnlyASuppliedPluginIsKept(t *testing.T) {
	t.Parallel()
	const routing = "spec.strategy.canary.trafficRouting."
	cell, set, err := planRouter(t, routedRollout(gatewayRouter), "")
	if err != nil {
		t.Fatal(err)
	}
	if len(cell.PluginPaths) > 0 || userobjects.Get(set.Workload(), routing+"plugins") != nil ||
		!strings.Contains(fmt.Sprint(set.Substitutions), "--plugin argoproj-labs/gatewayAPI=PATH") {
		t.Errorf("without the flag: got the plugins %v and the substitutions %v", cell.PluginPaths, set.Substitutions)
	}
	for drillFields, flags := range map[string][]string{
		"": {"argoproj-labs/gatewayAPI=DIR/plugin"},
		"plugins: {argoproj-labs/gatewayAPI: plugin}":  nil,
		"plugins: {argoproj-labs/gatewayAPI: missing}": {"argoproj-labs/gatewayAPI=DIR/plugin"},
	} {
		cell, set, err := planRouter(t, routedRollout(gatewayRouter), drillFields, flags...)
		if err != nil {
			t.Fatal(err)
		}
		if filepath.Base(cell.PluginPaths["argoproj-labs/gatewayAPI"]) != "plugin" ||
			!strings.Contains(string(cell.Params), fmt.Sprintf("%x", sha256.Sum256([]byte("program")))) {
			t.Errorf("%q: got the plugins %v and the parameters %s", drillFields, cell.PluginPaths, cell.Params)
		}
		if userobjects.Get(set.Workload(), routing+"plugins.argoproj-labs/gatewayAPI.namespace") != "RUN-NAMESPACE" ||
			userobjects.Get(set.Workload(), routing+"nginx") != nil || set.Find("HTTPRoute", "web") == nil {
			t.Errorf("%q: got the objects %v", drillFields, set.Objects)
		}
	}
}

func TestBadPlugins(t *testing.T) {
	t.Parallel()
	const name = "argoproj-labs/gatewayAPI"
	for _, c := range []struct{ drillFields, flags, want string }{
		{"", name, "expected NAME=PATH"},
		{"", name + "=", "program is missing"},
		{"", "gateway=DIR/plugin", "invalid plugin name"},
		{"", name + "=DIR/missing", "does not exist"},
		{"", name + "=DIR", "not a regular file"},
		{"", name + "=DIR/notes", "not executable"},
		{"", name + "=DIR/plugin " + name + "=DIR/plugin", "given twice"},
		{"", "argoproj-labs/gatewayapi=DIR/plugin", "expected one of " + name},
		{"cluster: {provider: kind}", name + "=DIR/plugin", "only on the embedded cluster"},
		{"plugins: {" + name + ": notes}", "", "drill.yaml:1"},
	} {
		_, _, err := planRouter(t, routedRollout(gatewayRouter), c.drillFields, strings.Fields(c.flags)...)
		if err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}
