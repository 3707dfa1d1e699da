package rollouts

import "math"

// ReplicasForWeight returns the number of pods that a weight needs, rounded up.
// utils/replicaset/canary.go:388 (v1.8.2)
func ReplicasForWeight(replicas, weight, maxWeight int) int {
	return int(math.Ceil(float64(weight) * float64(replicas) / float64(maxWeight)))
}

// ApplyMinPods raises a non-zero count to minPodsPerReplicaSet. utils/replicaset/canary.go:327
// (v1.8.2), :357 (v1.10.1)
func (r ReleaseRules) ApplyMinPods(spec *Spec, count int) int {
	if count == 0 || spec.MinPodsPerReplicaSet == 0 {
		return count
	}
	minimum := spec.MinPodsPerReplicaSet
	if r.MinPodsCappedToReplicas {
		minimum = min(minimum, spec.Replicas)
	}
	return max(count, minimum)
}

// CurrentSetWeight returns the value of the last setWeight step at or before the current step. It
// returns the full weight after the last step, and 0 if the update is aborted.
// utils/replicaset/canary.go:484 (v1.8.2)
func (v View) CurrentSetWeight() int {
	if v.Status.Abort {
		return 0
	}
	if v.step() == nil {
		return v.Spec.maxWeight()
	}
	return v.setWeightBefore(v.Status.CurrentStepIndex + 1)
}

// setWeightBefore returns the value of the last setWeight step before index end, or 0 if there is
// none.
func (v View) setWeightBefore(end int) int {
	for i := end - 1; i >= 0; i-- {
		if w := v.Spec.Steps[i].SetWeight; w != nil {
			return *w
		}
	}
	return 0
}

// DesiredCanaryWeight returns the weight that sizes the canary. It equals CurrentSetWeight, except
// on abort with dynamicStableScale, where it is the next lower setWeight step.
// utils/replicaset/canary.go:512 (v1.9.2)
func (r ReleaseRules) DesiredCanaryWeight(v View) int {
	ladder := r.AbortStepsWeightDown && v.Status.Abort && v.Spec.DynamicStableScale
	if !ladder || v.NewReplicaSet == nil || v.StableReplicaSet == nil {
		return v.CurrentSetWeight()
	}
	canary := max(v.Spec.Replicas-v.StableReplicaSet.Available, v.NewReplicaSet.Available)
	for i := len(v.Spec.Steps) - 1; i >= 0; i-- {
		w := v.Spec.Steps[i].SetWeight
		if w != nil && ReplicasForWeight(v.Spec.Replicas, *w, v.Spec.maxWeight()) < canary {
			return *w
		}
	}
	return 0
}

// canaryScale returns the last setCanaryScale step at or before the current step, if the Rollout
// has traffic routing (UseSetCanaryScale). After an abort, the step applies only with
// abortScaleDownDelaySeconds: 0. utils/replicaset/canary.go:505 (v1.8.2)
func (v View) canaryScale() *CanaryScale {
	if _, never, _ := v.Spec.abortDelay(); v.Spec.basic() || v.Status.Abort && !never || v.step() == nil {
		return nil
	}
	for i := v.Status.CurrentStepIndex; i >= 0; i-- {
		scale := v.Spec.Steps[i].SetCanaryScale
		if scale == nil {
			continue
		}
		if scale.MatchTrafficWeight {
			return nil
		}
		return scale
	}
	return nil
}

// replicasOrWeight returns either a fixed canary replica count or the weight that sizes the canary
// (GetCanaryReplicasOrWeight). utils/replicaset/canary.go:467 (v1.8.2)
func (r ReleaseRules) replicasOrWeight(v View) (*int, int) {
	if v.Status.PromoteFull || v.Status.StableVersion == "" || v.Status.FullyPromoted() {
		return nil, v.Spec.maxWeight()
	}
	if scale := v.canaryScale(); scale != nil {
		if scale.Replicas != nil {
			return scale.Replicas, 0
		}
		if scale.Weight != nil {
			return nil, *scale.Weight
		}
	}
	return nil, r.DesiredCanaryWeight(v)
}

// DesiredReplicaCounts returns the desired sizes of the canary and stable ReplicaSets. weights is the last
// written traffic split, or nil to ignore it. utils/replicaset/canary.go:341 (v1.8.2)
func (r ReleaseRules) DesiredReplicaCounts(v View, weights *Weights) (canary, stable int) {
	replicas, maximum := v.Spec.Replicas, v.Spec.maxWeight()
	fixed, weight := r.replicasOrWeight(v)
	if fixed != nil {
		canary = *fixed // minPodsPerReplicaSet does not apply
	} else {
		canary = r.ApplyMinPods(v.Spec, ReplicasForWeight(replicas, weight, maximum))
	}
	if !v.Spec.DynamicStableScale {
		return canary, replicas
	}
	stable = ReplicasForWeight(replicas, maximum-weight, maximum)
	if weights != nil {
		stable = max(stable, ReplicasForWeight(replicas, weights.Stable, maximum))
		if v.Status.Abort {
			canary = max(canary, ReplicasForWeight(replicas, weights.Canary, maximum))
		}
	}
	return r.ApplyMinPods(v.Spec, canary), r.ApplyMinPods(v.Spec, stable)
}

// counts returns the desired sizes of the canary and stable ReplicaSets, with or without traffic
// routing.
func (r ReleaseRules) counts(v View, weights *Weights) (canary, stable int) {
	if v.Spec.basic() {
		return r.BasicCanaryReplicaCounts(v)
	}
	return r.DesiredReplicaCounts(v, weights)
}

// thresholdMet reports whether a ReplicaSet has enough of its desired pods available to satisfy
// replicaProgressThreshold (upstream's ReplicaProgressThresholdMet). Without a threshold, both the
// size and the available pods must equal want. utils/replicaset/canary.go:36 (v1.9.2), :23 (v1.8.2)
func (r ReleaseRules) thresholdMet(spec *Spec, rs *ReplicaSet, want int) bool {
	t := spec.ReplicaProgressThreshold
	if !r.SupportsProgressThreshold || t == nil || rs == nil || t.Value < 0 {
		return rs != nil && rs.SpecReplicas == want && rs.Available == want
	}
	if t.Type == ThresholdPods {
		return rs.Available >= t.Value
	}
	if want == 0 {
		return true
	}
	percent := float64(rs.Available) / float64(want) * 100
	return percent >= float64(t.Value)-1e-10
}

// IsAtDesiredReplicas reports whether the canary has the pods that its step requires. The stable pods must
// exist, but need not be available. utils/replicaset/canary.go:31 (v1.8.2)
func (r ReleaseRules) IsAtDesiredReplicas(v View, weights *Weights) bool {
	canary, stable := r.counts(v, weights)
	if !r.thresholdMet(v.Spec, v.NewReplicaSet, canary) {
		return false
	}
	if v.Spec.DynamicStableScale {
		return true
	}
	for _, rs := range v.OtherReplicaSets {
		if v.Spec.basic() && rs.Available > 0 {
			return false // without routing their pods get traffic
		}
	}
	return v.StableReplicaSet != nil && v.StableReplicaSet.SpecReplicas == stable && v.StableReplicaSet.StatusReplicas == stable
}
