package rollouts

// WeightDecision is the desired canary weight of one reconcile and the code branch that chose it.
//
//	A   rolling back to stable with dynamicStableScale
//	B   fully promoted
//	C   aborted
//	D   canary has no available pod
//	E   promote --full
//	F1  canary below its desired size: weight of the previous step
//	F2  canary at its desired size: weight of the current step
//	F3  canary at its desired size after the last step: full weight
//	N   no steps: weight 0 until promotion
type WeightDecision struct {
	Branch        string
	DesiredWeight int
	// DividesByZero is true if the real controller would panic here, for example by dividing by zero
	// replicas.
	DividesByZero bool
}

func ruleOf(branch string) Rule { return Rule("branch" + branch) }

// decide chooses the canary weight as reconcileTrafficRouting does. rollout/trafficrouting.go:156
// (v1.8.2)
func (r ReleaseRules) decide(v View) WeightDecision {
	switch {
	case v.rollingBackToStable():
		return r.onAbort(v, "A")
	case v.Status.FullyPromoted():
		return WeightDecision{Branch: "B"}
	case v.Aborted:
		return r.onAbort(v, "C")
	case v.NewReplicaSet == nil || v.NewReplicaSet.Available == 0:
		return WeightDecision{Branch: "D"}
	case v.Status.PromoteFull:
		return promoteFullWeight(v)
	case len(v.Spec.Steps) == 0:
		return WeightDecision{Branch: "N"}
	case !r.IsAtDesiredReplicas(v, nil):
		if v.Status.CurrentStepIndex > len(v.Spec.Steps) {
			return WeightDecision{Branch: "F1", DividesByZero: true} // the step index is past the end of the steps
		}
		return WeightDecision{Branch: "F1", DesiredWeight: v.setWeightBefore(v.Status.CurrentStepIndex)}
	case v.Status.CurrentStepIndex != len(v.Spec.Steps):
		return WeightDecision{Branch: "F2", DesiredWeight: v.CurrentSetWeight()}
	}
	return WeightDecision{Branch: "F3", DesiredWeight: v.Spec.maxWeight()}
}

// promoteFullWeight returns the canary weight during promote --full. It keeps the last written
// weight, unless dynamicStableScale makes the weight follow the available pods.
// rollout/trafficrouting.go:233 (v1.8.2)
func promoteFullWeight(v View) WeightDecision {
	d := WeightDecision{Branch: "E"}
	if !v.Spec.DynamicStableScale {
		d.DesiredWeight = v.Status.Weights.Canary
		return d
	}
	if v.Spec.Replicas == 0 {
		d.DividesByZero = true
		return d
	}
	d.DesiredWeight = v.Spec.maxWeight() * v.NewReplicaSet.Available / v.Spec.Replicas
	return d
}

// rollingBackToStable reports whether a Rollout with dynamicStableScale is returning to its stable
// version, whose pods are not all available yet (upstream's isDynamicallyRollingBackToStable).
// rollout/canary.go:259 (v1.8.2)
func (v View) rollingBackToStable() bool {
	return v.Status.FullyPromoted() && v.Spec.DynamicStableScale && v.Status.HasWeights &&
		v.NewReplicaSet != nil && v.Status.Weights.CanaryVersion != v.NewReplicaSet.Version &&
		v.NewReplicaSet.Available < v.Spec.Replicas
}

// onAbort chooses the canary weight after an abort or a rollback to the stable version (upstream's
// calculateDesiredWeightOnAbortOrStableRollback).
func (r ReleaseRules) onAbort(v View, branch string) WeightDecision {
	d := WeightDecision{Branch: branch}
	if !v.Spec.DynamicStableScale {
		return d // the stable ReplicaSet is trusted to be full size
	}
	if v.Spec.Replicas == 0 || v.StableReplicaSet == nil {
		d.DividesByZero = !r.AbortStepsWeightDown
		return d
	}
	maximum := v.Spec.maxWeight()
	served := maximum * v.StableReplicaSet.Available / v.Spec.Replicas
	unserved := max(0, maximum-served)
	if !r.AbortStepsWeightDown {
		d.DesiredWeight = unserved
		if v.Status.HasWeights {
			d.DesiredWeight = min(d.DesiredWeight, v.Status.Weights.Canary)
		}
		return d
	}
	d.DesiredWeight = r.ladderWeight(v, unserved, served)
	return d
}

// ladderWeight returns the canary weight during an abort with dynamicStableScale. The weight stays
// until enough stable pods are available for the next lower setWeight step.
// rollout/trafficrouting.go:360 (v1.9.2)
func (r ReleaseRules) ladderWeight(v View, unserved, served int) int {
	if v.NewReplicaSet == nil {
		return 0
	}
	nextWeight := r.DesiredCanaryWeight(v)
	if !v.Status.HasWeights {
		return max(unserved, nextWeight)
	}
	now := v.Status.Weights.Canary
	if nextWeight <= 0 {
		return min(unserved, now)
	}
	if served < v.Spec.maxWeight()-nextWeight {
		return now
	}
	return min(nextWeight, now)
}

// RequiredStablePods returns how many stable pods must be available before the controller applies a
// canary weight, rounded down. rollout/trafficrouting.go:138 (v1.8.2)
func (r ReleaseRules) RequiredStablePods(spec *Spec, want int) int {
	if !r.WaitsForStablePods {
		return 0
	}
	divisor := 100
	if r.StableCheckUsesMaxWeight {
		divisor = spec.maxWeight()
	}
	return (spec.maxWeight() - want) * spec.Replicas / divisor
}

// stableReady reports whether enough stable pods are available for the canary weight want. If not,
// the controller skips routing without an error.
func (r ReleaseRules) stableReady(v View, want int) bool {
	if !r.WaitsForStablePods {
		return true
	}
	if v.StableReplicaSet == nil {
		return false
	}
	needs := r.RequiredStablePods(v.Spec, want)
	if v.StableReplicaSet.Available >= needs {
		return true
	}
	return r.SupportsProgressThreshold && r.thresholdMet(v.Spec, v.StableReplicaSet, needs)
}

// SubsetDecision describes whether a reconcile may update the DestinationRule subsets.
type SubsetDecision struct {
	WritesDestinationRule bool
	// BlockingVersion is the ReplicaSet whose unavailable pods block the update.
	BlockingVersion string
	// FailsReconcile is true if the reconcile ends before scaling and before the status patch.
	FailsReconcile bool
}

// DecideSubsetUpdate decides whether unavailable pods keep the controller from updating the
// DestinationRule subsets (the check in the Istio router's UpdateHash).
// rollout/trafficrouting/istio/istio.go:323 (v1.8.2)
func (r ReleaseRules) DecideSubsetUpdate(v View, sets []ReplicaSet, canary, stable string) SubsetDecision {
	if v.Spec.Routing != RoutingSubsets || r.SubsetGuard == SubsetGuardNone {
		return SubsetDecision{WritesDestinationRule: true}
	}
	exempt := r.SubsetGuard == SubsetGuardErrorStableCanary &&
		(v.Status.Abort || v.rollingBackTo(find(sets, stable)))
	for _, rs := range sets {
		if rs.SpecReplicas == 0 || rs.fullyAvailable() {
			continue
		}
		if r.SubsetGuard != SubsetGuardErrorAny && rs.Version != canary && rs.Version != stable {
			continue
		}
		if exempt && rs.Version == canary {
			continue
		}
		return SubsetDecision{BlockingVersion: rs.Version, FailsReconcile: r.SubsetGuard != SubsetGuardSkip}
	}
	return SubsetDecision{WritesDestinationRule: true}
}

// rollingBackTo reports whether a Rollout with dynamicStableScale is returning to rs, whose pods
// are not all available yet (upstream's AbortOrDynamicRollbackToStable).
// utils/rollout/rolloututil.go:50 (v1.9.2)
func (v View) rollingBackTo(rs *ReplicaSet) bool {
	if rs == nil {
		return false
	}
	v.NewReplicaSet = rs
	return v.rollingBackToStable()
}
