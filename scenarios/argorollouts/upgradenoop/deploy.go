package upgradenoop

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
	"reckon.dev/reckon/scenarios/shared/bulkapply"
)

// deploy creates all objects under the old controller. It records those that the API server rejects
// and waits for the other Rollouts to become Healthy.
func (s *script) deploy(ctx context.Context) error {
	err := bulkapply.Create(ctx, s.st, slices.Concat(s.fleet.Others, s.fleet.Rollouts))
	if err != nil {
		return err
	}
	return s.await(ctx, "every Rollout Healthy", s.members, func(_ Member, v *series.View) bool {
		return v.Status.Phase == string(v1alpha1.RolloutPhaseHealthy) || v.Spec.Paused
	}, nil)
}

// update changes the pod template of every Rollout that should be updated, and promotes those that
// should not stay paused.
func (s *script) update(ctx context.Context) error {
	const change = `{"spec":{"template":{"metadata":{"annotations":{"reckon.dev/revision":"2"}}}}}`
	before := s.states.all(s.st.Recorder)
	for i, ro := range s.fleet.Rollouts {
		m := s.members[i]
		if !m.Updated || m.Doubt != "" || !s.there(m) { // an untestable Rollout's workloadRef may not exist
			continue
		}
		version, kind, name := ro.GetAPIVersion(), "Rollout", m.Name
		if ref := manifest.Mapping(ro.Object, "spec", "workloadRef"); ref != nil {
			version, kind, name = manifest.Text(ref, "apiVersion"), manifest.Text(ref, "kind"), manifest.Text(ref, "name")
		}
		if err := s.patch(ctx, version, kind, m.Namespace, name, types.MergePatchType, change); err != nil {
			return err
		}
	}
	updated := func(m Member) bool { return m.Updated }
	promote := s.promotion(ctx)
	return s.await(ctx, "every Rollout promoted or paused", s.chosen(updated), func(m Member, v *series.View) bool {
		was := before[m.Key()]
		if !noticed(&was, v) {
			return false
		}
		if m.Paused {
			return v.Status.Phase == string(v1alpha1.RolloutPhasePaused) && s.untimed(m, v)
		}
		return healthy(v)
	}, func(m Member, v *series.View) error {
		if m.Paused {
			return nil
		}
		return promote(m, v)
	})
}

// updateStarted reports whether the controller has started an update. The revision does not show
// that, because the controller writes it while the status is still Healthy (rollout/sync.go:119 and
// :741, v1.8.3).
func noticed(before, now *series.View) bool {
	return now.Status.CurrentPodHash != before.Status.CurrentPodHash
}

// isHealthy reports whether a Rollout is Healthy and fully promoted.
func healthy(v *series.View) bool {
	return v.Status.Phase == string(v1alpha1.RolloutPhaseHealthy) && v.Status.StableRS == v.Status.CurrentPodHash
}

// newPromoter returns a function that sends promote --full to an updating Rollout, once per pod
// template hash.
func (s *script) promotion(ctx context.Context) func(Member, *series.View) error {
	sent := map[string]bool{}
	return func(m Member, v *series.View) error {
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
func (s *script) untimed(m Member, v *series.View) bool {
	i := v.Status.CurrentStepIndex
	if m.Strategy == "blueGreen" || i == nil {
		return m.Strategy == "blueGreen"
	}
	ro := s.manifest(m)
	steps := manifest.Items(manifest.Mapping(ro.Object, "spec", "strategy", "canary"), "steps")
	return *i < len(steps) && steps[*i]["pause"] != nil && manifest.Mapping(steps[*i], "pause")["duration"] == nil
}

func (s *script) manifest(m Member) manifest.Object {
	for _, ro := range s.fleet.Rollouts {
		if ro.GetNamespace() == m.Namespace && ro.GetName() == m.Name {
			return ro
		}
	}
	return manifest.Object{}
}

func (s *script) chosen(choose func(Member) bool) []Member {
	return slices.DeleteFunc(slices.Clone(s.members), func(m Member) bool { return !choose(m) })
}

func (s *script) there(m Member) bool {
	_, there := s.states.of(s.st.Recorder, rolloutResource, m.Key())
	return there
}

// prepare reapplies manifests and edits ReplicaSets as each Rollout's setup requires.
func (s *script) prepare(ctx context.Context) error {
	for i, ro := range s.fleet.Rollouts {
		m := s.members[i]
		if m.Reapplied {
			if err := s.apply(ctx, ro); err != nil {
				return err
			}
		}
		if !m.Edited && !m.Twin {
			continue
		}
		present, older := s.replicaSets(m)
		if present == nil || m.Twin && older == nil {
			return errors.Join(driver.ErrNotReached, fmt.Errorf("the ReplicaSets of %s", m.Key()))
		}
		name, body := present.Name, `{"spec":{"template":{"spec":{"tolerations":[{"key":"example.com/injected","operator":"Exists"}]}}}}`
		if m.Twin {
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
func (s *script) replicaSets(m Member) (present, older *recording.Object) {
	v, _ := s.states.of(s.st.Recorder, rolloutResource, m.Key())
	for _, o := range s.st.Recorder.Objects(setResource, m.Namespace) {
		var set series.View
		if json.Unmarshal(o.Body, &set) != nil || ownerOf(&set, "Rollout") != m.Name {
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
