//go:build linux

package engine_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// A blockedRelease is an update that gets stuck for the same cause with simulated and with real pods.
type blockedRelease struct {
	name, container, others string
	set                     []string
	// cause matches what the guard stuck reports.
	cause string
}

var blockedReleases = []blockedRelease{
	{name: "configmap", container: "envFrom: [{configMapRef: {name: settings}}]", set: []string{"absent=[ConfigMap/settings]"},
		cause: `cannot start .*configmap "settings" not found`},
	{name: "quota", container: "resources: {requests: {cpu: 50m}}",
		others: "---\n{apiVersion: v1, kind: ResourceQuota, metadata: {name: cpu}, spec: {hard: {requests.cpu: 100m}}}\n",
		cause:  `cannot create pods .*exceeded quota: cpu`},
	{name: "probe", container: "ports: [{name: http, containerPort: 8080}], readinessProbe: {httpGet: {path: /ready, port: web}}",
		cause: `cannot become ready .*Readiness probe errored.*"?web`},
}

func (b blockedRelease) cell(t *testing.T, provider string) plan.Cell {
	t.Helper()
	file := filepath.Join(t.TempDir(), "web.yaml")
	text := "{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 2, selector: {matchLabels: {app: web}}, " +
		"template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: web, " + b.container + "}]}}}}\n"
	if err := os.WriteFile(file, []byte("---\n"+text+b.others), 0o644); err != nil {
		t.Fatal(err)
	}
	set := append([]string{"deployment=" + file, "script=[update]", "fast=true"}, b.set...)
	p, err := plan.New(drills.ForScenario("deployment"), plan.Overrides{ParamAssignments: set, Provider: provider}, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	return p.Cells[0]
}

func (b blockedRelease) expectStuck(t *testing.T, out *engine.RunResult) {
	t.Helper()
	v := out.Run.Verdict
	if v.Outcome == judge.Invalid || !slices.ContainsFunc(v.Guards, func(g judge.GuardResult) bool {
		return g.ID == "stuck" && g.Status == judge.StatusBroken && regexp.MustCompile(b.cause).MatchString(g.Impact)
	}) {
		t.Errorf("the run is %s (%q) with the guards %+v; want it stuck with %s", v.Outcome, v.Reasons, v.Guards, b.cause)
	}
}

func TestBlockedReleasesInSimulation(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	for _, b := range blockedReleases {
		t.Run(b.name, func(t *testing.T) {
			r := newRigOf(t, "scenario:deployment")
			r.cell = b.cell(t, cluster.ProviderEmbedded)
			b.expectStuck(t, r.judged())
		})
	}
}

func TestBlockedReleasesOnRealPods(t *testing.T) {
	r := newKindRig(t)
	for _, b := range blockedReleases {
		t.Run(b.name, func(t *testing.T) {
			var err error
			r.t, r.cell = t, b.cell(t, cluster.ProviderKind)
			if r.parts, err = r.BuildComponents(t.Context(), r.cell); err != nil {
				t.Fatal(err)
			}
			b.expectStuck(t, r.judged())
		})
	}
}
