package rolloutspec

import (
	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// The two forms of a Rollout's spec that fieldTable maps to each other.
type (
	apiSpec   = v1alpha1.RolloutSpec
	modelSpec = rollouts.Spec
)

// Defaults of Argo Rollouts: utils/defaults/defaults.go:28, :30 and :32 (v1.8.2).
const (
	scaleDownDelay   = 30
	abortDelay       = 30
	progressDeadline = 600
)

// A Field is a setting of a Rollout that the model simulates. Its value is an int, a bool or an API
// struct, and nil if the field is unset. Steps, analyses and traffic routing have code of their own.
type Field struct {
	// param is the scenario parameter that sets the field.
	param string
	// path also determines the strategy that has the field. If parent is set, the field is the only
	// member of that object, and unsetting the field removes the object.
	path, parent string
	// byDefault is the value that a manifest need not state, because the controller assumes it.
	byDefault any
	// unsetParam is the parameter's value if the manifest omits the field. It is nil if the parameter
	// is not a plain copy of the field.
	unsetParam any
	// alwaysMatters reports that the field can change the outcome of any script. A run then has no
	// prediction if the manifest sets the field and the scenario does not pass it to the model.
	alwaysMatters bool

	api   accessor[apiSpec]
	model accessor[modelSpec]

	// excludedBy returns the parameter whose value makes the controller reject the field, or "".
	excludedBy func(*modelSpec) string
	// coversEdit reports whether the model can follow a change to this value during a script. If it is
	// nil, the field is fixed when the Rollout is created.
	coversEdit func(m *modelSpec, value any) bool
	// standIn returns the value that the simulation continues with after a change that it does not
	// cover. If standIn is nil, that is the new value.
	standIn func(m *modelSpec, value any) any
}

// fieldTable lists the fields in the order in which a run reports their substitutions.
var fieldTable = []Field{
	{
		param: "replicas", path: "spec.replicas", byDefault: 1,
		api:   optional(func(s *apiSpec) **int32 { return &s.Replicas }),
		model: withDefault(1, func(m *modelSpec) *int { return &m.Replicas }),
		coversEdit: func(m *modelSpec, value any) bool {
			n, _ := value.(int)
			return isCountOrUnset(m, value) && n <= moves.MaxReplicas
		},
	},
	{
		param: "rollbackWindow", path: "spec.rollbackWindow.revisions", parent: "spec.rollbackWindow", unsetParam: 0,
		api:        accessor[apiSpec]{getRollbackWindow, setRollbackWindow},
		model:      positive(func(m *modelSpec) *int { return &m.RollbackWindowRevisions }),
		coversEdit: isCountOrUnset,
	},
	{
		param: "progressDeadlineSeconds", path: "spec.progressDeadlineSeconds", byDefault: progressDeadline, unsetParam: progressDeadline,
		api:   optional(func(s *apiSpec) **int32 { return &s.ProgressDeadlineSeconds }),
		model: nonZero(func(m *modelSpec) *int { return &m.ProgressDeadlineSeconds }),
	},
	{
		param: "progressDeadlineAbort", path: "spec.progressDeadlineAbort", unsetParam: false,
		api:   flag(func(s *apiSpec) *bool { return &s.ProgressDeadlineAbort }),
		model: flag(func(m *modelSpec) *bool { return &m.ProgressDeadlineAbort }),
	},

	{
		param: "scaleDownDelaySeconds", path: blueGreenPath + ".scaleDownDelaySeconds", byDefault: scaleDownDelay, unsetParam: scaleDownDelay,
		api:        optional(func(s *apiSpec) **int32 { return &s.Strategy.BlueGreen.ScaleDownDelaySeconds }),
		model:      nonZero(func(m *modelSpec) *int { return &m.ScaleDownDelaySeconds }),
		coversEdit: coversScaleDownDelay, standIn: keepRemovedScaleDownDelay,
	},
	{
		param: "abortScaleDownDelaySeconds", path: blueGreenPath + ".abortScaleDownDelaySeconds", byDefault: abortDelay, unsetParam: abortDelay,
		api:        optional(func(s *apiSpec) **int32 { return &s.Strategy.BlueGreen.AbortScaleDownDelaySeconds }),
		model:      optional(func(m *modelSpec) **int { return &m.AbortScaleDownDelaySeconds }),
		coversEdit: isCountOrUnset,
	},
	{
		param: "scaleDownDelayRevisionLimit", path: blueGreenPath + ".scaleDownDelayRevisionLimit", unsetParam: -1, alwaysMatters: true,
		api:   optional(func(s *apiSpec) **int32 { return &s.Strategy.BlueGreen.ScaleDownDelayRevisionLimit }),
		model: optional(func(m *modelSpec) **int { return &m.BlueGreen.ScaleDownDelayRevisionLimit }),
	},
	{
		param: "previewReplicaCount", path: blueGreenPath + ".previewReplicaCount", unsetParam: 0,
		api:   optional(func(s *apiSpec) **int32 { return &s.Strategy.BlueGreen.PreviewReplicaCount }),
		model: optional(func(m *modelSpec) **int { return &m.BlueGreen.PreviewReplicas }),
	},
	{
		param: "approval", path: blueGreenPath + ".autoPromotionEnabled", byDefault: true,
		api: optionalFlag(func(s *apiSpec) **bool { return &s.Strategy.BlueGreen.AutoPromotionEnabled }),
		model: accessor[modelSpec]{
			get: func(m *modelSpec) any { return !m.BlueGreen.RequiresManualPromotion },
			set: func(m *modelSpec, value any) { m.BlueGreen.RequiresManualPromotion = value == false },
		},
	},
	{
		param: "approval", path: blueGreenPath + ".autoPromotionSeconds",
		api:   nonZero(func(s *apiSpec) *int32 { return &s.Strategy.BlueGreen.AutoPromotionSeconds }),
		model: nonZero(func(m *modelSpec) *int { return &m.BlueGreen.AutoPromotionSeconds }),
	},

	{
		param: "scaleDownDelaySeconds", path: canaryPath + ".scaleDownDelaySeconds", byDefault: scaleDownDelay, unsetParam: scaleDownDelay,
		api:        optional(func(s *apiSpec) **int32 { return &s.Strategy.Canary.ScaleDownDelaySeconds }),
		model:      nonZero(func(m *modelSpec) *int { return &m.ScaleDownDelaySeconds }),
		excludedBy: excludesScaleDownDelay, coversEdit: coversScaleDownDelay, standIn: keepRemovedScaleDownDelay,
	},
	{
		param: "abortScaleDownDelaySeconds", path: canaryPath + ".abortScaleDownDelaySeconds", unsetParam: -1,
		api:        optional(func(s *apiSpec) **int32 { return &s.Strategy.Canary.AbortScaleDownDelaySeconds }),
		model:      optional(func(m *modelSpec) **int { return &m.AbortScaleDownDelaySeconds }),
		coversEdit: isCountOrUnset,
	},
	{
		param: "minPodsPerReplicaSet", path: canaryPath + ".minPodsPerReplicaSet", unsetParam: 0,
		api:        optional(func(s *apiSpec) **int32 { return &s.Strategy.Canary.MinPodsPerReplicaSet }),
		model:      nonZero(func(m *modelSpec) *int { return &m.MinPodsPerReplicaSet }),
		coversEdit: isCountOrUnset,
	},
	{
		param: "dynamicStableScale", path: canaryPath + ".dynamicStableScale", unsetParam: false,
		api:   flag(func(s *apiSpec) *bool { return &s.Strategy.Canary.DynamicStableScale }),
		model: flag(func(m *modelSpec) *bool { return &m.DynamicStableScale }),
		// Turning it on is invalid while scaleDownDelaySeconds is set.
		coversEdit: func(_ *modelSpec, value any) bool { return value == nil || value == false },
		standIn:    func(*modelSpec, any) any { return false },
	},
	{
		param: "maxSurge", path: canaryPath + ".maxSurge",
		api:   podCount(func(s *apiSpec) **intstr.IntOrString { return &s.Strategy.Canary.MaxSurge }),
		model: optional(func(m *modelSpec) **int { return &m.MaxSurge }),
	},
	{
		param: "maxUnavailable", path: canaryPath + ".maxUnavailable",
		api:   podCount(func(s *apiSpec) **intstr.IntOrString { return &s.Strategy.Canary.MaxUnavailable }),
		model: optional(func(m *modelSpec) **int { return &m.MaxUnavailable }),
	},
	{
		param: "threshold", path: canaryPath + ".replicaProgressThreshold", alwaysMatters: true,
		api: object(func(s *apiSpec) **v1alpha1.ReplicaProgressThreshold {
			return &s.Strategy.Canary.ReplicaProgressThreshold
		}),
		model: accessor[modelSpec]{getThreshold, setThreshold},
	},
}

func isCountOrUnset(_ *modelSpec, value any) bool {
	n, isNumber := value.(int)
	return value == nil || isNumber && n >= 0
}

func excludesScaleDownDelay(m *modelSpec) string {
	switch {
	case m.Routing == rollouts.RoutingNone:
		return "routing"
	case m.DynamicStableScale:
		return "dynamicStableScale"
	}
	return ""
}

func coversScaleDownDelay(m *modelSpec, value any) bool {
	seconds, _ := value.(int)
	return seconds > 0 && excludesScaleDownDelay(m) == ""
}

func keepRemovedScaleDownDelay(m *modelSpec, value any) any {
	if seconds, isNumber := value.(int); isNumber {
		return seconds
	}
	return m.ScaleDownDelaySeconds
}

func getRollbackWindow(s *apiSpec) any {
	if s.RollbackWindow == nil {
		return nil
	}
	return int(s.RollbackWindow.Revisions)
}

func setRollbackWindow(s *apiSpec, value any) {
	s.RollbackWindow = nil
	if revisions, isSet := value.(int); isSet {
		s.RollbackWindow = &v1alpha1.RollbackWindowSpec{Revisions: int32(revisions)}
	}
}

func getThreshold(m *modelSpec) any {
	t := m.ReplicaProgressThreshold
	if t == nil {
		return nil
	}
	out := &v1alpha1.ReplicaProgressThreshold{Type: v1alpha1.ProgressTypePods, Value: int32(t.Value)}
	if t.Type == rollouts.ThresholdPercent {
		out.Type = v1alpha1.ProgressTypePercentage
	}
	return out
}

func setThreshold(m *modelSpec, value any) {
	m.ReplicaProgressThreshold = nil
	if t, isSet := value.(*v1alpha1.ReplicaProgressThreshold); isSet {
		m.ReplicaProgressThreshold = &rollouts.ReplicaProgressThreshold{Type: rollouts.ThresholdPods, Value: int(t.Value)}
		if t.Type == v1alpha1.ProgressTypePercentage {
			m.ReplicaProgressThreshold.Type = rollouts.ThresholdPercent
		}
	}
}
