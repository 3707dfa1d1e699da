package upgradeidle

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/manifest"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/tree"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// deploy creates all objects under the old controller. It records those that the API server rejects
// and waits for the other Rollouts to become Healthy.
func (s *upgradeScript) deploy(ctx context.Context) error {
	objects := slices.Clone(s.manifests.Dependencies)
	for i, ro := range s.manifests.Rollouts {
		if !s.JudgesNewOnly || !s.members[i].Rejected { // a controller that keeps panicking would end the run
			objects = append(objects, ro)
		}
	}
	err := upgrades.CreateObjects(ctx, s.st, objects)
	if err != nil {
		return err
	}
	return s.await(ctx, "waiting for all Rollouts to be Healthy", s.members, func(_ InventoryEntry, v *series.ObjectView) bool {
		return v.Status.Phase == string(v1alpha1.RolloutPhaseHealthy) || v.Spec.Paused
	}, nil)
}

// update changes the pod template of every Rollout that should be updated, and promotes those that
// should not stay paused.
func (s *upgradeScript) update(ctx context.Context) error {
	const change = `{"spec":{"template":{"metadata":{"annotations":{"reckon.dev/revision":"2"}}}}}`
	before := s.states.all(s.st.Recorder)
	for i, ro := range s.manifests.Rollouts {
		m := s.members[i]
		if !m.CreatedByUpdate || m.UntestableReason != "" || !s.exists(m) { // an untestable Rollout's workloadRef may not exist
			continue
		}
		version, kind, name := ro.GetAPIVersion(), "Rollout", m.Name
		if ref := tree.MapAt(ro.Object, "spec", "workloadRef"); ref != nil {
			version, kind, name = tree.StringAt(ref, "apiVersion"), tree.StringAt(ref, "kind"), tree.StringAt(ref, "name")
		}
		if err := s.patch(ctx, version, kind, m.Namespace, name, types.MergePatchType, change); err != nil {
			return err
		}
	}
	updated := func(m InventoryEntry) bool { return m.CreatedByUpdate }
	promote := s.newPromoter(ctx)
	return s.await(ctx, "waiting for all Rollouts to be promoted or paused",
		s.filterMembers(updated), func(m InventoryEntry, v *series.ObjectView) bool {
			was := before[m.Key()]
			if !updateStarted(&was, v) {
				return false
			}
			if m.PausedMidUpdate {
				return v.Status.Phase == string(v1alpha1.RolloutPhasePaused) && s.atIndefinitePause(m, v)
			}
			return isHealthy(v)
		}, func(m InventoryEntry, v *series.ObjectView) error {
			if m.PausedMidUpdate {
				return nil
			}
			return promote(m, v)
		})
}

// updateStarted reports whether the controller has started an update. The revision does not show
// that, because the controller writes it while the status is still Healthy (rollout/sync.go:119 and
// :741, v1.8.3).
func updateStarted(before, now *series.ObjectView) bool {
	return now.Status.CurrentPodHash != before.Status.CurrentPodHash
}

// isHealthy reports whether a Rollout is Healthy and fully promoted.
func isHealthy(v *series.ObjectView) bool {
	return v.Status.Phase == string(v1alpha1.RolloutPhaseHealthy) && v.Status.StableRS == v.Status.CurrentPodHash
}

// newPromoter returns a function that sends promote --full to an updating Rollout, once per pod
// template hash.
func (s *upgradeScript) newPromoter(ctx context.Context) func(InventoryEntry, *series.ObjectView) error {
	sent := map[string]bool{}
	return func(m InventoryEntry, v *series.ObjectView) error {
		of := m.Key() + " " + v.Status.CurrentPodHash
		if v.Status.CurrentPodHash == v.Status.StableRS || sent[of] {
			return nil
		}
		sent[of] = true
		ro := &v1alpha1.Rollout{}
		if err := s.st.Client.Get(ctx, client.ObjectKey{Namespace: m.Namespace, Name: m.Name}, ro); err != nil {
			return err
		}
		return s.commands.PromoteFull(ctx, ro)
	}
}

// atIndefinitePause reports whether a paused Rollout is waiting for a manual promotion.
func (s *upgradeScript) atIndefinitePause(m InventoryEntry, v *series.ObjectView) bool {
	i := v.Status.CurrentStepIndex
	if m.Strategy == "blueGreen" || i == nil {
		return m.Strategy == "blueGreen"
	}
	ro := s.manifests.Rollouts[slices.IndexFunc(s.members, func(e InventoryEntry) bool { return e.Key() == m.Key() })]
	steps := ro.CanarySteps().Steps
	return *i < len(steps) && manifest.IsManualPause(steps[*i])
}

func (s *upgradeScript) filterMembers(choose func(InventoryEntry) bool) []InventoryEntry {
	return slices.DeleteFunc(slices.Clone(s.members), func(m InventoryEntry) bool { return !choose(m) })
}

func (s *upgradeScript) exists(m InventoryEntry) bool {
	_, there := s.states.of(s.st.Recorder, m.Key())
	return there
}

// prepare reapplies manifests and edits ReplicaSets as each Rollout's setup requires.
func (s *upgradeScript) prepare(ctx context.Context) error {
	for i, ro := range s.manifests.Rollouts {
		m := s.members[i]
		if m.ManifestReapplied {
			if err := s.apply(ctx, ro); err != nil {
				return err
			}
		}
		if !m.ReplicaSetTemplateEdited && !m.HasDuplicateReplicaSet {
			continue
		}
		present, older := s.replicaSets(m)
		if present == nil || m.HasDuplicateReplicaSet && older == nil {
			return errors.Join(driver.ErrNotReached,
				fmt.Errorf("%s does not have the ReplicaSets that the scenario must edit", m.Key()))
		}
		name, body := present.Name, `{"spec":{"template":{"spec":{"tolerations":[{"key":"example.com/injected","operator":"Exists"}]}}}}`
		if m.HasDuplicateReplicaSet {
			name, body = older.Name, `{"spec":{"template":{"metadata":{"annotations":{"reckon.dev/revision":"2"}}}}}`
		}
		if err := s.patch(ctx, "apps/v1", "ReplicaSet", m.Namespace, name, types.StrategicMergePatchType, body); err != nil {
			return err
		}
	}
	return nil
}

// replicaSets returns the Rollout's current ReplicaSet and an older one. Either is nil if it does
// not exist.
func (s *upgradeScript) replicaSets(m InventoryEntry) (present, older *recording.Object) {
	v, _ := s.states.of(s.st.Recorder, m.Key())
	for _, o := range s.st.Recorder.Objects(setResource, m.Namespace) {
		var set series.ObjectView
		if json.Unmarshal(o.Body, &set) != nil || runner.ControllerOwnerName(set.Metadata.OwnerReferences, "Rollout") != m.Name {
			continue
		}
		if set.Metadata.Labels[v1alpha1.DefaultRolloutUniqueLabelKey] == v.Status.CurrentPodHash {
			present = &o.Object
		} else {
			older = &o.Object
		}
	}
	return present, older
}
