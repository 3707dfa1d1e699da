package moves

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/shared/steady"
)

// Names of the moves that start and stop a simulated GitOps controller.
const (
	SelfHeal     = "self-heal"
	StopSelfHeal = "stop self-heal"
)

const (
	healInterval = 100 * time.Millisecond
	// maxReverts is how often one difference is reverted during one move, and healBackoff is added to the
	// delay each time. Argo CD backs off too, so a controller that repeats its change prevails.
	maxReverts  = 3
	healBackoff = 250 * time.Millisecond
)

var selfHealMoves = []*Definition{
	{
		Syntax: Syntax[Move]{Name: SelfHeal, Group: GroupRelease, Aliases: []string{"self heal"},
			Help: "reapplies a manifest whenever a field that it declares changes, as Argo CD's `selfHeal` does"},
		Refusal: manifestRefusal,
		Perform: func(t *Target, _ context.Context, _ Move) error {
			if t.selfHeal == nil {
				t.selfHeal = t.Driver.Recorder.RecordInjection(SelfHeal)
			}
			if t.syncs { // it is then part of the deployment, and finding no drift does not make the run inconclusive
				t.selfHeal.RecordEffect("watches the objects that the script syncs")
			}
			return nil
		},
	},
	{
		Syntax:  Syntax[Move]{Name: StopSelfHeal, Group: GroupRelease, Help: "ends `self-heal`"},
		Refusal: manifestRefusal,
		Perform: func(t *Target, _ context.Context, _ Move) error {
			t.stopSelfHeal()
			return nil
		},
	},
}

func isSelfHeal(m Move) bool { return m.Keyword == SelfHeal }

// HasSelfHeal reports whether the script has a self-heal move.
func (s Script) HasSelfHeal() bool { return slices.ContainsFunc(s, isSelfHeal) }

func (t *Target) stopSelfHeal() {
	if t.selfHeal != nil {
		t.selfHeal.RecordEnd()
		t.selfHeal = nil
	}
}

// noteCommit follows the replica count that moves change in the manifest, rather than on the cluster.
func (t *Target) noteCommit(m Move) {
	if m.UpdateAndScaleTo != nil || m.AppliesManifest() {
		t.committedReplicas = m.UpdateAndScaleTo
	}
}

// performWithSelfHeal performs a step, and reverts changes during its wait if self-heal is on.
func (t *Target) performWithSelfHeal(ctx context.Context, w *steady.Waiter, m Move, step steady.Step) error {
	h, do := &healer{Target: t, reverts: map[string]int{}}, step.Do
	background, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	start := func() {
		if t.selfHeal != nil {
			running.Go(func() { h.run(ctx, background) })
		}
	}
	step.Do = func(ctx context.Context) error {
		if m.Wait != nil {
			start()
		} else {
			defer start() // the move may change the manifests
		}
		return do(ctx)
	}
	step.AwaitOtherClient = func(ctx context.Context) (bool, error) {
		if pruned, err := t.pruneLast(ctx, w); pruned || err != nil {
			return pruned, err
		}
		if wrote, err := h.catchUp(ctx); wrote || err != nil || t.keda == nil {
			return wrote, err
		}
		return t.keda.Await(ctx)
	}
	return w.Perform(ctx, step)
}

// A healer reverts changes during one move.
type healer struct {
	*Target
	mu sync.Mutex
	// reverts counts the reverts by object and difference.
	reverts map[string]int
	// hasReverted reports whether there was a revert since the last call to catchUp.
	hasReverted bool
	// knowsVersions reports whether the predicted updates have been accounted for.
	knowsVersions bool
}

// run reverts changes until stop ends. It completes a revert in progress, so that each one is recorded.
func (h *healer) run(ctx, stop context.Context) {
	for stop.Err() == nil {
		h.mu.Lock()
		err := h.revertAll(ctx)
		h.mu.Unlock()
		if err != nil || h.Driver.Sleep(stop, healInterval) != nil {
			return // catchUp reports an error that persists
		}
	}
}

// catchUp reverts what is left to revert, and reports whether the controller has a revert to react to.
func (h *healer) catchUp(ctx context.Context) (reverted bool, err error) {
	if h.selfHeal == nil {
		return false, nil
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	err = h.revertAll(ctx)
	reverted, h.hasReverted = h.hasReverted, false
	return reverted, err
}

func (h *healer) revertAll(ctx context.Context) error {
	for _, key := range sortedKeys(h.applied) {
		if err := h.revert(ctx, key); err != nil && !isRefused(err) {
			return fmt.Errorf("%s: %w", SelfHeal, err)
		}
	}
	return nil
}

// revert applies an object's manifest if the live object differs from it.
func (h *healer) revert(ctx context.Context, key objectKey) error {
	declared, err := h.committed(ctx, key)
	if err != nil {
		return err
	}
	live, err := h.get(ctx, declared.GroupVersionKind(), key.name)
	if apierrors.IsNotFound(err) { // no move deletes an object of the manifest
		return nil
	} else if err != nil {
		return err
	}
	all := h.drift(declared, live)
	id := fmt.Sprint(key, all)
	if len(all) == 0 || h.reverts[id] >= maxReverts {
		return nil
	}
	compared, rules := declared.DeepCopy(), h.current().IgnoredIn(key.String())
	for _, path := range rules.Paths {
		copyField(compared.Object, live.Object, path)
	}
	found := h.drift(compared, live)
	if len(found) == 0 {
		h.reverts[id] = maxReverts
		h.selfHeal.RecordEffect("kept %s of %s because of ignoreDifferences", pathsOf(all), key)
		return nil
	}
	if rules.AppliesToSyncs {
		declared = compared
	}
	if err := h.Driver.Sleep(ctx, time.Duration(h.reverts[id])*healBackoff); err != nil {
		return err
	}
	h.reverts[id]++
	version := live.GetResourceVersion()
	if err := h.merge(ctx, declared, declared, live); err != nil {
		return err
	}
	if live.GetResourceVersion() != version { // merge stores the response in live
		h.hasReverted = true
		h.selfHeal.RecordEffect("reverted %s of %s", pathsOf(found), key)
	}
	return nil
}

// drift returns the differences from a manifest. The version label of a patched pod template is not
// one, because the patch may only have added fields.
func (h *healer) drift(declared, live *object) map[string]any {
	found := differences("", declared.Object, live.Object)
	if slices.Contains(h.patchedVersions, tree.StringAt(live.Object, versionPath...)) {
		delete(found, strings.Join(versionPath, "."))
	}
	return found
}

// committed returns an object as the manifests declare it after the updates so far.
func (h *healer) committed(ctx context.Context, key objectKey) (*object, error) {
	o := h.applied[key].DeepCopy()
	switch {
	case key != h.workloadKey():
	case h.committedReplicas != nil:
		tree.MapAt(o.Object, "spec")["replicas"] = int64(*h.committedReplicas)
	case h.current().OmitsReplicas() && (h.synced != nil || h.applied[key] == h.installed[key]):
		unstructured.RemoveNestedField(o.Object, "spec", "replicas")
	}
	if key != templateHolder(h.applied[h.workloadKey()]) {
		return o, nil
	}
	if !h.knowsVersions {
		if _, _, err := h.observeVersions(ctx); err != nil {
			return nil, err
		}
		h.knowsVersions = true
	}
	return o, unstructured.SetNestedField(o.Object, h.versions.Apply(o.Object), versionPath...)
}

func pathsOf(found map[string]any) string { return strings.Join(slices.Sorted(maps.Keys(found)), ", ") }
