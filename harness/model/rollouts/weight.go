package rollouts

// Decision is the desired canary weight of one reconcile and the code branch that chose it.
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
type Decision struct {
	Branch        string
	DesiredWeight int
	// Panics is true if the real controller would panic here, for example by dividing by zero
	// replicas.
	Panics bool
}

func ruleOf(branch string) Rule { return Rule("branch" + branch) }

// decide chooses the canary weight as reconcileTrafficRouting does. rollout/trafficrouting.go:156
// (v1.8.2)
func (r Rules) decide(v View) Decision {
	switch {
	case v.rollingBackToStable():
		return r.onAbort(v, "A")
	case v.Status.FullyPromoted():
		return Decision{Branch: "B"}
	case v.Aborted:
		return r.onAbort(v, "C")
	case v.New == nil || v.New.Available == 0:
		return Decision{Branch: "D"}
	case v.Status.PromoteFull:
		return promoteFullWeight(v)
	case len(v.Spec.Steps) == 0:
		return Decision{Branch: "N"}
	case !r.AtDesired(v, nil):
		if v.Status.Index > len(v.Spec.Steps) {
			return Decision{Branch: "F1", Panics: true} // the step index is past the end of the steps
		}
		return Decision{Branch: "F1", DesiredWeight: v.setWeightBefore(v.Status.Index)}
	case v.Status.Index != len(v.Spec.Steps):
		return Decision{Branch: "F2", DesiredWeight: v.CurrentSetWeight()}
	}
	return Decision{Branch: "F3", DesiredWeight: v.Spec.maxWeight()}
}

// promoteFullWeight returns the canary weight during promote --full. It keeps the last written
// weight, unless dynamicStableScale makes the weight follow the available pods.
// rollout/trafficrouting.go:233 (v1.8.2)
func promoteFullWeight(v View) Decision {
	d := Decision{Branch: "E"}
	if !v.Spec.DynamicStableScale {
		d.DesiredWeight = v.Status.Weights.Canary
		return d
	}
	if v.Spec.Replicas == 0 {
		d.Panics = true
		return d
	}
	d.DesiredWeight = v.Spec.maxWeight() * v.New.Available / v.Spec.Replicas
	return d
}

// rollingBackToStable models isDynamicallyRollingBackToStable. rollout/canary.go:259 (v1.8.2)
func (v View) rollingBackToStable() bool {
	return v.Status.FullyPromoted() && v.Spec.DynamicStableScale && v.Status.HasWeights &&
		v.New != nil && v.Status.Weights.CanaryVersion != v.New.Version &&
		v.New.Available < v.Spec.Replicas
}

// onAbort models calculateDesiredWeightOnAbortOrStableRollback.
func (r Rules) onAbort(v View, branch string) Decision {
	d := Decision{Branch: branch}
	if !v.Spec.DynamicStableScale {
		return d // the stable ReplicaSet is trusted to be full size
	}
	if v.Spec.Replicas == 0 || v.Stable == nil {
		d.Panics = !r.AbortLadder
		return d
	}
	maximum := v.Spec.maxWeight()
	served := maximum * v.Stable.Available / v.Spec.Replicas
	unserved := max(0, maximum-served)
	if !r.AbortLadder {
		d.DesiredWeight = unserved
		if v.Status.HasWeights {
			d.DesiredWeight = min(d.DesiredWeight, v.Status.Weights.Canary)
		}
		return d
	}
	d.DesiredWeight = r.ladderWeight(v, unserved, served)
	return d
}

// ladderWeight keeps the weight until enough stable pods are available for the next lower setWeight
// step. rollout/trafficrouting.go:360 (v1.9.2)
func (r Rules) ladderWeight(v View, unserved, served int) int {
	if v.New == nil {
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
func (r Rules) RequiredStablePods(spec Spec, want int) int {
	if !r.StableGuard {
		return 0
	}
	divisor := 100
	if r.StableGuardOfMaxWeight {
		divisor = spec.maxWeight()
	}
	return (spec.maxWeight() - want) * spec.Replicas / divisor
}

// stableReady reports whether enough stable pods are available for the canary weight want. If not,
// the controller skips routing without an error.
func (r Rules) stableReady(v View, want int) bool {
	if !r.StableGuard {
		return true
	}
	if v.Stable == nil {
		return false
	}
	needs := r.RequiredStablePods(v.Spec, want)
	if v.Stable.Available >= needs {
		return true
	}
	return r.ProgressThreshold && r.thresholdMet(v.Spec, v.Stable, needs)
}

// SubsetDecision describes whether a reconcile may update the DestinationRule subsets.
type SubsetDecision struct {
	Write bool
	// Blocking is the ReplicaSet whose unavailable pods block the update.
	Blocking string
	// Fails is true if the reconcile ends before scaling and before the status patch.
	Fails bool
}

// DecideSubsets models the availability check in the Istio router's UpdateHash.
// rollout/trafficrouting/istio/istio.go:323 (v1.8.2)
func (r Rules) DecideSubsets(v View, sets []ReplicaSet, canary, stable string) SubsetDecision {
	if v.Spec.Routing != RoutingSubsets || r.SubsetGuard == SubsetGuardNone {
		return SubsetDecision{Write: true}
	}
	exempt := r.SubsetGuard == SubsetGuardErrorStableCanary &&
		(v.Status.Abort || v.rollingBackTo(find(sets, stable)))
	for _, rs := range sets {
		if rs.Size == 0 || rs.fullyAvailable() {
			continue
		}
		if r.SubsetGuard != SubsetGuardErrorAny && rs.Version != canary && rs.Version != stable {
			continue
		}
		if exempt && rs.Version == canary {
			continue
		}
		return SubsetDecision{Blocking: rs.Version, Fails: r.SubsetGuard != SubsetGuardSkip}
	}
	return SubsetDecision{Write: true}
}

// rollingBackTo evaluates rollingBackToStable for rs, as AbortOrDynamicRollbackToStable does.
// utils/rollout/rolloututil.go:50 (v1.9.2)
func (v View) rollingBackTo(rs *ReplicaSet) bool {
	if rs == nil {
		return false
	}
	v.New = rs
	return v.rollingBackToStable()
}
