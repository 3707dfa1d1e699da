package livedrill

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/workflow/live/livewatch"
	"reckon.dev/reckon/scenarios/argorollouts/infer"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// rolloutState returns a Rollout with 10 replicas that a drill changed from version a to b and to
// other steps. index is the current step, and weight is the traffic weight of b.
func rolloutState(t *testing.T, stable string, index, weight int) *infer.RolloutState {
	t.Helper()
	live := &infer.LiveTracker{Namespace: "shop", Name: "checkout"}
	put := func(rv uint64, resource, name, body string) {
		live.Add(0, recording.Object{Change: recording.ChangeListed, Resource: resource, Namespace: "shop", Name: name,
			ResourceVersion: rv, Body: json.RawMessage(body)})
	}
	set := func(hash string, revision, pods int) string {
		return fmt.Sprintf(`{"metadata":{"name":"%s","namespace":"shop","creationTimestamp":"2026-01-01T00:0%d:00Z","labels":{"rollouts-pod-template-hash":"%[1]s"},
			"annotations":{"rollout.argoproj.io/revision":"%[2]d"},"ownerReferences":[{"kind":"Rollout","name":"checkout","controller":true}]},
			"spec":{"replicas":%[3]d},"status":{"replicas":%[3]d,"availableReplicas":%[3]d}}`, hash, revision, pods)
	}
	service := func(name, hash string) string {
		return fmt.Sprintf(`{"metadata":{"name":%q,"namespace":"shop"},"spec":{"selector":{"rollouts-pod-template-hash":%q}}}`, name, hash)
	}
	pods := map[bool]int{true: 0, false: 10}
	put(1, recording.ResourceReplicaSets, "a", set("a", 1, pods[stable == "b"]))
	put(2, recording.ResourceReplicaSets, "b", set("b", 2, 10))
	put(3, recording.ResourceServices, "canary", service("canary", "b"))
	put(4, recording.ResourceServices, "stable", service("stable", stable))
	put(5, recording.ResourceVirtualServices, "checkout",
		fmt.Sprintf(`{"metadata":{"name":"checkout","namespace":"shop"},"spec":{"http":[{"name":"primary","route":[
		{"destination":{"host":"stable"},"weight":%d},{"destination":{"host":"canary"},"weight":%d}]}]}}`, 100-weight, weight))
	put(6, recording.ResourceRollouts, "checkout",
		fmt.Sprintf(`{"apiVersion":"argoproj.io/v1alpha1","kind":"Rollout","metadata":{"name":"checkout","namespace":"shop","generation":3},
		"spec":{"replicas":10,"rollbackWindow":{"revisions":3},"selector":{"matchLabels":{"app":"x"}},"template":{"metadata":{"labels":{"app":"x"}},"spec":{"containers":[{"name":"app","image":"i"}]}},
		"strategy":{"canary":{"canaryService":"canary","stableService":"stable","trafficRouting":{"istio":{"virtualService":{"name":"checkout","routes":["primary"]}}},"steps":[{"setWeight":5},{"pause":{}}]}}},
		"status":{"observedGeneration":"3","stableRS":%q,"currentPodHash":"b","currentStepIndex":%d,"phase":"Healthy","canary":{"weights":{"canary":{"weight":%d,"podTemplateHash":"b"},"stable":{"weight":%d,"podTemplateHash":%[1]q}}}}}`,
			stable, index, weight, 100-weight))
	r, err := live.Replay()
	if err != nil {
		t.Fatal(err)
	}
	s, err := r.StateAt("v1.8.2", time.Date(2026, 1, 1, 1, 0, 0, 0, time.UTC), 0)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// A rollback within the window is safe only while the last setWeight is removed. Otherwise the
// first pod gets all traffic. So the template must be restored before the steps.
func TestRestoreUsesSafestOrder(t *testing.T) {
	t.Parallel()
	steps := JournalField{Path: stepsField,
		OriginalValue: json.RawMessage(`[{"setWeight":5},{"pause":{"duration":"10s"}},{"setWeight":100}]`)}
	template := JournalField{Path: templateField}
	d := &Drill{Run: livewatch.Run{ArgoRolloutsVersion: "v1.8.2"}}
	j := &Journal{OriginalTemplateHash: "a"}
	for name, c := range map[string]struct {
		now  *infer.RolloutState
		todo []JournalField
		want string
	}{
		"the drill's version is promoted":    {rolloutState(t, "b", 2, 0), []JournalField{steps, template}, "roll back to 1"},
		"only steps are left":                {rolloutState(t, "b", 2, 0), []JournalField{steps}, "edit steps to [5, pause 10s, 100]"},
		"the drill's version is a canary":    {rolloutState(t, "a", 1, 5), []JournalField{template}, "roll back to 1"},
		"another client's update is running": {rolloutState(t, "a", 1, 5), nil, ""},
	} {
		got := ""
		if next := nextRestoreStep(c.now, d, j, c.todo); next != nil {
			got = next.move.String()
		}
		if got != c.want {
			t.Errorf("%s: the restore begins with %q, expected %q", name, got, c.want)
		}
	}
}

// TestJournalsOfEarlierReleasesAreRestored uses the file format of the first release.
func TestJournalsOfEarlierReleasesAreRestored(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	const journal = `{"cluster":"k","context":"stage","namespace":"shop","name":"checkout","uid":"u","version":"v1.8.2","hash":"a",
		"fields":[{"path":["spec","replicas"],"found":2,"wrote":[5]}]}`
	if err := errors.Join(os.Mkdir(filepath.Join(dir, "k"), 0o700),
		os.WriteFile(filepath.Join(dir, "k", "shop.checkout.json"), []byte(journal), 0o600)); err != nil {
		t.Fatal(err)
	}
	journals, err := LoadJournals(dir, "k")
	if err != nil || len(journals) != 1 {
		t.Fatalf("%v, %v", journals, err)
	}
	live := func(uid string, replicas int64) *unstructured.Unstructured {
		return &unstructured.Unstructured{Object: map[string]any{"metadata": map[string]any{"uid": uid},
			"spec": map[string]any{"replicas": replicas}}}
	}
	if todo := journals[0].fieldsOwnedBy(ownerReckon, live("u", 5)); len(todo) != 1 {
		t.Errorf("fields to restore: %v", todo)
	}
	for want, o := range map[string]*unstructured.Unstructured{
		"has its original value": live("u", 2), "Another client changed spec.replicas": live("u", 3),
		"nothing was restored": live("new", 2),
	} {
		if got := describeRestore(journals[0], nil, o); !strings.Contains(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestGitOpsRefusalsStateWhenTheToolReverts(t *testing.T) {
	t.Parallel()
	update, byGit := rolloutscript.ScriptMove{Keyword: moves.Update},
		rolloutscript.ScriptMove{Keyword: moves.Update, MoveArguments: rolloutscript.MoveArguments{Arguments: moves.Arguments{PerformedBy: "git"}}}
	idle := &infer.RolloutState{Idle: true, Params: &rolloutscript.Params{Replicas: 2}}
	for label, want := range map[string]string{
		"argocd.argoproj.io/tracking-id": "if selfHeal is on", "kustomize.toolkit.fluxcd.io/name": "unless the Kustomization is suspended",
		"helm.toolkit.fluxcd.io/name": "if drift detection is on",
	} {
		o := &unstructured.Unstructured{}
		o.SetLabels(map[string]string{label: "shop"})
		if err := (&Drill{Script: rolloutscript.Script{update}}).checkPreconditions(o, idle); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", label, err, want)
		}
		for _, d := range []*Drill{{Script: rolloutscript.Script{update}, AllowDrift: true}, {Script: rolloutscript.Script{byGit}}} {
			if err := d.checkPreconditions(o, idle); err != nil {
				t.Errorf("%s: %v", label, err)
			}
		}
	}
}

func TestFieldOwnership(t *testing.T) {
	t.Parallel()
	f := JournalField{OriginalValue: json.RawMessage(`{"a":1}`), WrittenValues: []json.RawMessage{json.RawMessage(`{"a":2}`)}}
	absent := JournalField{OriginalValue: json.RawMessage(`null`), WrittenValues: []json.RawMessage{json.RawMessage(`3`)}}
	for name, c := range map[string]struct {
		field JournalField
		now   any
		want  owner
	}{
		"as it was found":  {f, map[string]any{"a": int64(1)}, ownerOriginal},
		"as we wrote it":   {f, map[string]any{"a": int64(2)}, ownerReckon},
		"otherwise":        {f, map[string]any{"a": int64(2), "b": 1}, ownerOther},
		"gone":             {f, nil, ownerOther},
		"absent as before": {absent, nil, ownerOriginal},
		"no more absent":   {absent, int64(3), ownerReckon},
	} {
		if got := c.field.ownerOf(c.now); got != c.want {
			t.Errorf("%s: %d, expected %d", name, got, c.want)
		}
	}
}
