package cli_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/engine/enginetest"
	"reckon.dev/reckon/harness/workflow/exit"
	"reckon.dev/reckon/scenarios"
)

const (
	notCompared  = " has not been compared with the model"
	notConfirmed = "not yet confirmed by a run"
)

// unmodeledVersionFlags returns, for each component of s, the flags that select v1.99.0 of it.
func unmodeledVersionFlags(s scenario.Scenario) [][]string {
	var out [][]string
	if s.Name == "istio-config" || strings.HasSuffix(s.Name, "-states") { // they have no model
		return nil
	}
	for _, component := range scenario.VersionedComponents(s, cluster.CapabilitiesOf(cluster.ProviderEmbedded)) {
		// kube-controller-manager must stay within one minor version of Kubernetes. The others have no model.
		skipped := []string{scenario.ControllerManager, scenario.KEDA, scenario.Prometheus, scenario.Traefik}
		if s.Name == "rollout" { // withIstiod observes istiod without predicting it
			skipped = append(skipped, scenario.Istiod)
		}
		if !slices.Contains(skipped, component) {
			out = append(out, []string{"--version", component + "=v1.99.0"})
		}
	}
	switch s.Name {
	case "rollout":
		out = append(out, []string{"--set", "script=[controller v1.99.0]"})
	case "upgrade-noop", "upgrade-mid-flight":
		out = append(out, []string{"--set", "from=v1.99.0"}, []string{"--set", "to=v1.99.0"})
	case "kubernetes-upgrade":
		out = append(out, []string{"--set", "from=v1.98.0", "--set", "to=v1.99.0"})
	}
	return out
}

func TestEveryScenarioNotesUnmodeledVersions(t *testing.T) {
	t.Parallel()
	for _, s := range scenarios.All() {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			for _, flags := range append(unmodeledVersionFlags(s), nil) {
				for _, command := range []string{"predict", "plan"} {
					args := slices.Concat([]string{command, "scenario:" + s.Name, "-o", "json"}, flags)
					code, stdout, stderr := inProcess(t, args...)
					if code != exit.CodePass || !json.Valid([]byte(stdout)) {
						t.Fatalf("%q: exit code %d: %s", args, code, stderr)
					}
					want := min(1, len(flags)) // the models cover all default versions
					if got := strings.Count(stdout, "v1.99.0"+notCompared); got != want ||
						want == 0 && strings.Contains(stdout, notCompared) {
						t.Errorf("%q: %d notes on v1.99.0, want %d and none on a default version", args, got, want)
					}
				}
			}
		})
	}
}

// recordedAs copies a recording of istiod into dir, labelled with another version.
func recordedAs(t *testing.T, dir, version string) {
	t.Helper()
	recorded := enginetest.Load(t, "../../results/baselines/istiod-throttle/large-pushes-cpu-2-1")
	for i, c := range recorded.Header.Components {
		if c.Name == scenario.Istiod {
			recorded.Header.Components[i].Version = version
		}
	}
	recorded.Save(engine.RunDir(filepath.Join(dir, version)))
}

func TestEveryCommandNotesWhatTheModelsDoNotCover(t *testing.T) {
	t.Parallel()
	runs := t.TempDir()
	recordedAs(t, runs, "v1.98.0")
	recordedAs(t, runs, "v1.99.0")
	recreate := filepath.Join(t.TempDir(), "db.yaml")
	if err := os.WriteFile(recreate,
		[]byte(`{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {updateStrategy: {type: Recreate},
  selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: db}]}}}}`),
		0o600); err != nil {
		t.Fatal(err)
	}
	gate := "gate istiod v1.98.0 v1.99.0 --drill istiod-throttle --recorded " + runs
	for command, want := range map[string]string{
		"predict istiod-mass-eviction --version istiod=v1.27.3": "istiod v1.27.3" + notCompared,
		"predict rolling-update --kubernetes v1.37.2 --version kube-controller-manager=v1.36.9": "kube-controller-manager v1.36.9" +
			notCompared,
		"predict statefulset-partition --kubernetes v1.38.0-rc.0":                                              notConfirmed,
		"predict statefulset-partition --kubernetes v1.38.0":                                                   "Kubernetes v1.38.0" + notCompared,
		"predict statefulset --statefulset " + recreate:                                                        "the model does not cover spec.updateStrategy.type: Recreate",
		"plan scenario:statefulset --kubernetes v1.38.0":                                                       notConfirmed,
		"plan gate argo-rollouts v1.10.1 v1.99.0":                                                              "v1.99.0" + notCompared,
		"search --statefulset ../../manifests/examples/queue.yaml --moves 1 --version kubernetes=v1.38.0-rc.0": notConfirmed,
		"check ../../manifests/examples/checkout.yaml --version argo-rollouts=v1.99.0":                         "v1.99.0" + notCompared,
		"check " + recreate:                       notConfirmed,
		"judge " + filepath.Join(runs, "v1.99.0"): "v1.99.0" + notCompared,
		gate:                  "v1.99.0" + notCompared,
		gate + " -o json":     "v1.99.0" + notCompared,
		gate + " -o markdown": "v1.99.0" + notCompared,
		gate + " -o html":     "v1.99.0" + notCompared,
	} {
		_, stdout, stderr := inProcess(t, strings.Fields(command)...)
		if got := strings.Join(strings.Fields(stdout+stderr), " "); !strings.Contains(got, want) {
			t.Errorf("reckon %s: output lacks %q:\n%.1000s", command, want, got)
		}
	}
}

func TestCheckFormatsForCIShowWhatLimitsTheVerdict(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	file := filepath.Join(dir, "db.yaml")
	if err := os.WriteFile(file, []byte(`{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db, namespace: shop}, spec: {updateStrategy: {type: Recreate},
  selector: {matchLabels: {app: db}}, template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: db}]}}}}`),
		0o600); err != nil {
		t.Fatal(err)
	}
	for format, start := range map[string]string{"github": "title=reckon::", "sarif": `"text": "`, "junit": `name="note" value="`} {
		_, stdout, _ := inProcess(t, "check", file, "--from", "v1.98.0", "--to", "v1.99.0", "-o", format)
		for _, note := range []string{"Argo Rollouts v1.98.0" + notCompared, "Argo Rollouts v1.99.0" + notCompared,
			"StatefulSet shop/db, from Kubernetes 1.38"} {
			if n := strings.Count(stdout, start+note); n != 1 {
				t.Errorf("-o %s has %q %d times, want once:\n%s", format, note, n, stdout)
			}
		}
	}
}
