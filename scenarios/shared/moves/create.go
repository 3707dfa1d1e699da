package moves

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Install calls create, which must create the workload at v1 and the objects that are deployed with
// it through the given driver. Install remembers them as the manifest that later applies start from.
// If the script begins with a create move, Install withholds the workload, and starts the Deployment
// that the move expects, if any. It does not wait for pods.
func (t *Target) Install(ctx context.Context, script Script, create func(*driver.Driver) error) error {
	if script.evictsIstiod() {
		if err := t.startMesh(ctx); err != nil {
			return err
		}
	}
	t.applied, t.syncs = map[objectKey]*object{}, slices.ContainsFunc(script, Move.isSync)
	tracked := *t.Driver
	tracked.Client = trackingClient{t.Driver.Client, t, script.CreatesWorkload(), len(script) > 0 && !script.CreatesWorkload()}
	if err := t.labelNamespace(ctx, t.Initial); err != nil {
		return err
	}
	if err := create(&tracked); err != nil {
		return err
	}
	t.installed = maps.Clone(t.applied)
	for _, m := range script[:max(0, slices.IndexFunc(script, isSelfHeal))] { // predicted moves do not pass through t
		t.noteCommit(m)
	}
	w := t.applied[t.workloadKey()]
	if w == nil {
		return fmt.Errorf("the manifest has no %s", t.workloadKey())
	}
	if holder := t.applied[templateHolder(w)]; holder != nil {
		t.versions.Start(holder.Object)
	}
	if len(script) > 0 && script[0].Keyword == CreateBeside {
		return t.startPredecessor(ctx, w)
	}
	return nil
}

// labelNamespace sets the Pod Security level of a manifest, which may be nil, unless the namespace has it.
func (t *Target) labelNamespace(ctx context.Context, set *userobjects.Set) error {
	if set == nil || maps.Equal(set.NamespaceLabels, t.namespaceLabels) {
		return nil
	}
	t.namespaceLabels = set.NamespaceLabels
	return set.LabelNamespace(ctx, t.Driver)
}

// Predecessor returns the Deployment that runs before a "create beside deployment" move. Call it
// after Install.
func (t *Target) Predecessor() recording.Workload {
	if holder := templateHolder(t.applied[t.workloadKey()]); holder != t.workloadKey() {
		return recording.Workload{Kind: recording.KindDeployment, Name: holder.name}
	}
	return recording.Workload{Kind: recording.KindDeployment, Name: t.Workload.Name + "-old"}
}

// startPredecessor runs a Deployment with the replicas, selector and pod template of w. Its pods
// have the version v0, unless w refers to its template.
func (t *Target) startPredecessor(ctx context.Context, w *object) error {
	d := &object{Object: fields{}}
	d.SetGroupVersionKind(workloadGVK(recording.KindDeployment))
	d.SetNamespace(t.Driver.Namespace)
	d.SetName(t.Predecessor().Name)
	if referenced := t.applied[keyOf(d)]; referenced != nil {
		if replicasOf(referenced) > 0 {
			return nil
		}
		return t.Driver.Client.Patch(ctx, d, client.RawPatch(mergePatch, fmt.Appendf(nil, `{"spec":{"replicas":%d}}`, replicasOf(w))))
	}
	spec := tree.MapAt(w.DeepCopy().Object, "spec")
	d.Object["spec"] = fields{"replicas": int64(replicasOf(w)), "selector": spec["selector"], "template": spec["template"]}
	if err := unstructured.SetNestedField(d.Object, "v0", versionPath...); err != nil {
		return err
	}
	if err := t.Driver.Client.Create(ctx, d); err != nil {
		return fmt.Errorf("creating %s: %w", keyOf(d), err)
	}
	return nil
}

func (t *Target) create(ctx context.Context, _ Move) error {
	w := t.applied[t.workloadKey()].DeepCopy()
	return writeError(w, t.Driver.Client.Create(ctx, w))
}

// trackingClient adds each object that it creates to a Target's manifest.
type trackingClient struct {
	client.Client
	target           *Target
	withholdWorkload bool
	// reportsRefusals makes it a result of the run if the API server refuses an object of the user.
	reportsRefusals bool
}

func (c trackingClient) Create(ctx context.Context, o client.Object, options ...client.CreateOption) error {
	gvk, err := c.GroupVersionKindFor(o)
	if err != nil {
		return err
	}
	declared, err := declaredForm(o)
	if err != nil {
		return err
	}
	declared.SetGroupVersionKind(gvk)
	c.target.applied[keyOf(declared)] = declared
	if c.withholdWorkload && keyOf(declared) == c.target.workloadKey() {
		return nil
	}
	if keyOf(declared) == c.target.workloadKey() && isPaused(declared) {
		o = declared.DeepCopy()
		unstructured.RemoveNestedField(o.(*object).Object, "spec", "paused")
	}
	if !c.reportsRefusals || c.target.Initial == nil {
		return c.Client.Create(ctx, o, options...)
	}
	if keyOf(declared) == c.target.workloadKey() {
		if err := c.target.Initial.AdmitPods(ctx, c.target.Driver); err != nil {
			return c.target.setUpError(declared, err)
		}
	}
	return c.target.setUpError(declared, c.Client.Create(ctx, o, options...))
}

// setUpError marks the API server's refusal of o as a result of the run, unless a substitution may have
// caused it. It returns any other err unchanged.
func (t *Target) setUpError(o *object, err error) error {
	if t.Initial.IsUsersFault(o, err) {
		return fmt.Errorf("%w, because the API server refuses %s (%v)", driver.ErrNeverReady, keyOf(o), err)
	}
	return err
}

func isPaused(w *object) bool { return tree.MapAt(w.Object, "spec")["paused"] == true }

// DeferredPause returns the substitution that describes PauseIfDeclared.
func DeferredPause(w *unstructured.Unstructured) judge.Substitution {
	return judge.Substitution{Object: userobjects.Title(w), Field: "spec.paused", Original: "true", Applied: "true after the set-up",
		Reason: judge.DecidesNothing("a workload that is paused from the start never gets pods")}
}

// PauseIfDeclared sets spec.paused if the manifest does. Install leaves the field out.
// Call it once v1 is ready.
func (t *Target) PauseIfDeclared(ctx context.Context) error {
	if !isPaused(t.applied[t.workloadKey()]) {
		return nil
	}
	return t.setSpec(ctx, "paused", true)
}

// declaredForm returns a copy of o without the fields that only the cluster sets.
func declaredForm(o any) (*object, error) {
	text, err := json.Marshal(o)
	if err != nil {
		return nil, err
	}
	out := &object{}
	if err := utiljson.Unmarshal(text, &out.Object); err != nil {
		return nil, err
	}
	delete(out.Object, "status")
	unstructured.RemoveNestedField(out.Object, "metadata", "creationTimestamp")
	return out, nil
}
