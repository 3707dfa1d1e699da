package check_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/judge/findings"
	objects "reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/manifest/render"
	"reckon.dev/reckon/harness/report"
	"reckon.dev/reckon/harness/util/testutil/golden"
	"reckon.dev/reckon/harness/workflow/check"
	"reckon.dev/reckon/harness/workflow/check/rules"
	"reckon.dev/reckon/harness/workflow/check/verify"
)

// releases has one release from each group that the model distinguishes.
var releases = []string{"v1.7.2", "v1.8.2", "v1.8.3", "v1.9.2", "v1.10.1"}

// manifest returns a Rollout manifest with extra spec and canary fields.
func manifest(name string, replicas int, spec, canary string) string {
	return fmt.Sprintf(`apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: %s, namespace: shop}
spec:
  replicas: %d
  %s
  selector: {matchLabels: {app: web}}
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: app, image: x}]}}
  strategy:
    canary:
      canaryService: canary
      stableService: stable
      trafficRouting: {istio: {virtualService: {name: web}}}
      %s
---
`, name, replicas, spec, strings.ReplaceAll(canary, "\n", "\n      "))
}

// checked writes text to a file and returns the report of checking it.
func checked(t testing.TB, version, text string) *findings.Report {
	t.Helper()
	file := filepath.Join(t.TempDir(), "web.yaml")
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return checkedAt(t, version, render.Options{}, file)
}

func checkedAt(t testing.TB, version string, o render.Options, paths ...string) *findings.Report {
	t.Helper()
	source, err := render.Read(t.Context(), paths, o)
	if err != nil {
		t.Fatal(err)
	}
	return evaluate(source.Objects,
		rules.Options{ArgoRolloutsVersion: version, LocateField: source.FieldOrigin, ReferenceTo: source.ReferenceTo})
}

// checkedWithFixes checks paths as the command does, which renders each fix to verify it.
func checkedWithFixes(t *testing.T, o render.Options, paths ...string) *findings.Report {
	t.Helper()
	r, err := check.Repository(t.Context(), check.Request{Paths: paths, Render: o})
	if err != nil {
		t.Fatal(err)
	}
	return r
}

const window = "rollbackWindow: {revisions: 3}"

// TestKnownHazardsAreFound checks the findings and fixes of known unsafe Rollouts in each release.
func TestKnownHazardsAreFound(t *testing.T) {
	t.Parallel()
	const canarySteps = "steps: [{setWeight: 10}, {pause: {}}, {setWeight: 50}, {pause: {}}, {setWeight: 80}, {pause: {}}]"
	for name, c := range map[string]struct {
		replicas     int
		spec, canary string
		want         map[string]string // rule, violation and fix, by release
	}{
		"a last weight of 100": {20, window, "minPodsPerReplicaSet: 1\nsteps: [{setWeight: 5}, {pause: {duration: 10s}}, {setWeight: 100}]",
			all("rollback overload 20, limit 1.5: steps: delete setWeight 100")},
		"100 alone": {6, window, "steps: [{setWeight: 100}, {pause: {duration: 10m}}]",
			all("rollback overload 6, limit 1.5: steps: delete setWeight 100")},
		"large weight steps": {20, window, "steps: [{setWeight: 10}, {setWeight: 50}, {setWeight: 100}]",
			all("rollback overload 20, limit 1.5: steps: make the first setWeight 5 and delete setWeight 50 and 100")},
		"too many for 1 %": {360, window, "steps: [{setWeight: 5}, {pause: {duration: 10s}}, {setWeight: 100}]",
			all("rollback overload 360, limit 1.5: rollbackWindow: delete it: a rollback then runs all steps like any other update")},
		"more than a drill has": {5000, window, "steps: [{setWeight: 100}]",
			map[string]string{"v1.8.2": "rollback overload 500, limit 1.5: steps: delete setWeight 100"}},
		"minPods above replicas": {1, window, "minPodsPerReplicaSet: 2\nsteps: [{setWeight: 5}, {pause: {duration: 10s}}]",
			map[string]string{
				"v1.8.2":  "size the new version is never promoted (final-promoted is 0): minPodsPerReplicaSet: make it 1, no more than replicas",
				"v1.9.2":  "size the number of pods never matches replicas, so the Rollout never becomes Healthy (canary-sizes is 2): minPodsPerReplicaSet: make it 1, no more than replicas",
				"v1.10.1": "",
			}},
		"a delay with dynamicStableScale": {10, "", "dynamicStableScale: true\nabortScaleDownDelaySeconds: 30\n" + canarySteps,
			map[string]string{
				"v1.8.3": "superseded overload 8, limit 1.5: dynamicStableScale: delete it",
				"v1.9.2": "abort the aborted version keeps a part of the traffic (weights is 50): abortScaleDownDelaySeconds: delete it",
			}},
		"a threshold of pods": {20, "", "replicaProgressThreshold: {type: Pods, value: 2}\nsteps: [{setWeight: 10}, {pause: {}}]",
			map[string]string{
				"v1.8.3": "", "v1.9.2": "update overload 10, limit 1.5: replicaProgressThreshold: delete it",
			}},
		"no weight": {360, window, "steps: []", all("")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for version, want := range c.want {
				r := checked(t, version, manifest("web", c.replicas, c.spec, c.canary))
				var got []string
				for _, f := range r.Findings {
					field := f.SuggestedEdit.Field[strings.LastIndexByte(f.SuggestedEdit.Field, '.')+1:]
					got = append(got, fmt.Sprintf("%s %s: %s: %s", f.Rule, f.Violations[0], field, f.SuggestedEdit.Instruction))
				}
				if want == "" && len(got) > 0 || want != "" && !slices.Contains(got, want) {
					t.Errorf("%s: %q, want %q", version, got, want)
				}
			}
		})
	}
}

// A Rollout that no rule supports has no violations, but it must not pass.
func TestInvalidStepsAreReported(t *testing.T) {
	t.Parallel()
	for steps, want := range map[string]string{
		"[{setWeight: 5}, {setweight: 100}]":            "steps[1]: a step must have exactly one of",
		"[{setWeight: 5, pause: {}}, {setWeight: 100}]": "steps[0]: a step must have exactly one of",
		"[{pause: {duration: soon}}, {setWeight: 100}]": "steps[0].pause.duration",
	} {
		r := checked(t, "v1.8.2", manifest("web", 20, window, "steps: "+steps))
		if len(r.Findings) != 1 || r.Findings[0].Rule != "invalid-spec" ||
			!strings.Contains(r.Findings[0].Violations[0].BadOutcome, want) {
			t.Errorf("%s: %+v, want it rejected for %q", steps, r.Findings, want)
		}
	}
}

func all(want string) map[string]string {
	out := map[string]string{}
	for _, version := range releases {
		out[version] = want
	}
	return out
}

// Typical Rollouts without the risky fields above must have no findings.
func TestSaneRolloutsAreSafe(t *testing.T) {
	t.Parallel()
	var all strings.Builder
	for _, replicas := range []int{1, 2, 3, 7, 20} {
		for i, steps := range []string{
			"[{setWeight: 20}, {pause: {}}, {setWeight: 40}, {pause: {duration: 10}}, {setWeight: 80}, {pause: {duration: 10}}]",
			"[{setWeight: 5}, {pause: {}}, {setWeight: 100}]", "[{setWeight: 100}]", "[]",
			"[{setWeight: 1}, {pause: {duration: 1m}}, {analysis: {templates: [{templateName: x}]}}, {setWeight: 50}, {pause: {duration: 1h}}]",
		} {
			all.WriteString(manifest(fmt.Sprintf("web-%d-%d", replicas, i), replicas, "", "minPodsPerReplicaSet: 1\nsteps: "+steps))
		}
	}
	for _, version := range releases {
		if r := checked(t, version, all.String()); len(r.Findings) > 0 || len(r.Rollouts) != 25 {
			t.Errorf("%s: of %d Rollouts %+v", version, len(r.Rollouts), r.Findings)
		}
	}
}

// TestExampleChart checks the chart in manifests/fleet, which docs/charts.md shows.
func TestExampleChart(t *testing.T) {
	t.Parallel()
	r := checkedWithFixes(t, render.Options{BaseDir: "../../../manifests/fleet", ValuesFiles: []string{"services/*/values.yaml"}}, "base")
	for format, write := range map[string]func(*strings.Builder) error{
		"txt":    func(b *strings.Builder) error { return report.WriteCheckText(b, r, 1, report.TextOptions{}) },
		"md":     func(b *strings.Builder) error { return report.WriteCheckMarkdown(b, r) },
		"xml":    func(b *strings.Builder) error { return report.WriteCheckJUnit(b, r) },
		"sarif":  func(b *strings.Builder) error { return report.WriteCheckSARIF(b, r) },
		"github": func(b *strings.Builder) error { return report.WriteGitHubAnnotations(b, r) },
	} {
		var b strings.Builder
		if err := write(&b); err != nil {
			t.Fatal(err)
		}
		golden.Check(t, "fleet."+format, []byte(b.String()))
	}
	// Each finding must point at the line to edit.
	for _, f := range r.Findings {
		text, err := os.ReadFile(filepath.Join("../../../manifests/fleet", f.FixLocation.File))
		if err != nil {
			t.Fatal(err)
		}
		line := strings.Split(string(text), "\n")[f.FixLocation.Line-1]
		field := f.SuggestedEdit.Field[strings.LastIndexByte(f.SuggestedEdit.Field, '.')+1:]
		if !strings.Contains(line, map[string]string{"steps": "setWeight: 100"}[field]) ||
			field != "steps" && !strings.Contains(line, field) {
			t.Errorf("%s of %s is said to be decided by %s: %s", f.SuggestedEdit.OffendingPath, f.WorkloadName, f.FixLocation, line)
		}
	}
}

// evaluate returns the report of all rules. Its fixes are not verified.
func evaluate(f *objects.Set, o rules.Options) *findings.Report {
	v := verify.New(rules.Evaluate(f, o), nil)
	v.OfferFixes(nil)
	return v.Report()
}
