package workload

import (
	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/utils/ptr"
)

// A paramField is a workload field that a parameter is read from and written to.
type paramField struct {
	param, field string
	// unset is the parameter's value that stands for a manifest without the field.
	unset any
	// keepsParamDefault is true if such a manifest leaves the parameter at the scenario's default.
	keepsParamDefault bool
	// read returns the field's value, or nil if the manifest does not have it.
	read func(*typedWorkload) any
}

// typedWorkload holds a workload of either kind. The other one is empty.
type typedWorkload struct {
	deployment  appsv1.Deployment
	statefulSet appsv1.StatefulSet
}

// paramFields lists the fields by kind, with the defaults of the API (pkg/apis/apps/v1/defaults.go, v1.37.2).
var paramFields = map[string][]paramField{
	"Deployment": {
		{param: "replicas", field: "spec.replicas", unset: 1,
			read: func(w *typedWorkload) any { return intOrNil(w.deployment.Spec.Replicas) }},
		{param: "strategy", field: "spec.strategy.type", unset: RollingUpdate,
			read: (*typedWorkload).strategy},
		{param: "maxSurge", field: "spec.strategy.rollingUpdate.maxSurge", unset: "25%",
			read: func(w *typedWorkload) any { return valueOrNil(w.rollingUpdate().MaxSurge) }},
		{param: "maxUnavailable", field: "spec.strategy.rollingUpdate.maxUnavailable", unset: "25%",
			read: func(w *typedWorkload) any { return valueOrNil(w.rollingUpdate().MaxUnavailable) }},
		{param: "minReadySeconds", field: "spec.minReadySeconds", unset: 0,
			read: func(w *typedWorkload) any { return int(w.deployment.Spec.MinReadySeconds) }},
		{param: "progressDeadlineSeconds", field: "spec.progressDeadlineSeconds", unset: 600,
			read: func(w *typedWorkload) any { return intOrNil(w.deployment.Spec.ProgressDeadlineSeconds) }},
		{param: "revisionHistoryLimit", field: "spec.revisionHistoryLimit", unset: revisionHistoryLimit,
			read: func(w *typedWorkload) any { return intOrNil(w.deployment.Spec.RevisionHistoryLimit) }},
	},
	"StatefulSet": {
		{param: "replicas", field: "spec.replicas", unset: 1,
			read: func(w *typedWorkload) any { return intOrNil(w.statefulSet.Spec.Replicas) }},
		{param: "policy", field: "spec.podManagementPolicy", unset: appsv1.OrderedReadyPodManagement,
			read: (*typedWorkload).policy},
		{param: "partition", field: "spec.updateStrategy.rollingUpdate.partition", unset: 0, keepsParamDefault: true,
			read: (*typedWorkload).partition},
		{param: "maxUnavailable", field: "spec.updateStrategy.rollingUpdate.maxUnavailable", unset: 0, keepsParamDefault: true,
			read: (*typedWorkload).statefulMaxUnavailable},
	},
}

func (w *typedWorkload) strategy() any {
	if w.deployment.Spec.Strategy.Type == appsv1.RecreateDeploymentStrategyType {
		return Recreate
	}
	return RollingUpdate
}

func (w *typedWorkload) rollingUpdate() appsv1.RollingUpdateDeployment {
	return ptr.Deref(w.deployment.Spec.Strategy.RollingUpdate, appsv1.RollingUpdateDeployment{})
}

func (w *typedWorkload) policy() any {
	if policy := w.statefulSet.Spec.PodManagementPolicy; policy != "" {
		return policy
	}
	return nil
}

// partition is 0 for a rollingUpdate that omits it.
func (w *typedWorkload) partition() any {
	if r := w.statefulSet.Spec.UpdateStrategy.RollingUpdate; r != nil {
		return int(ptr.Deref(r.Partition, 0))
	}
	return nil
}

func (w *typedWorkload) statefulMaxUnavailable() any {
	if r := w.statefulSet.Spec.UpdateStrategy.RollingUpdate; r != nil {
		return valueOrNil(r.MaxUnavailable)
	}
	return nil
}

func intOrNil(n *int32) any {
	if n == nil {
		return nil
	}
	return int(*n)
}

func valueOrNil[T any](value *T) any {
	if value == nil {
		return nil
	}
	return *value
}
