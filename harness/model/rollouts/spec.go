package rollouts

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
)

// Routing selects how traffic is split between the canary and stable pods.
type Routing string

const (
	// RoutingServices routes traffic through a canary Service and a stable Service.
	RoutingServices Routing = "services"
	// RoutingSubsets routes traffic through DestinationRule subsets, without separate Services.
	RoutingSubsets Routing = "subsets"
	// RoutingNone is the basic canary: pod counts determine the traffic split.
	RoutingNone Routing = "none"
)

// A Pause is a pause step of a canary. An indefinite pause lasts until the Rollout is promoted.
type Pause struct {
	Seconds    int
	Indefinite bool
}

// A CanaryScale is a setCanaryScale step.
type CanaryScale struct {
	Replicas           *int
	Weight             *int
	MatchTrafficWeight bool
}

// CanaryStep is one step of the canary strategy. SetCanaryScale may accompany SetWeight or Pause.
// Otherwise exactly one field is set.
type CanaryStep struct {
	SetWeight      *int
	Pause          *Pause
	SetCanaryScale *CanaryScale
	Analysis       bool
	Experiment     *Experiment
	// Header is a setHeaderRoute step. Like setMirrorRoute it completes at once, whether
	// or not the route was written. rollout/canary.go:348 (v1.8.2)
	Header HeaderRoute
}

// A HeaderRoute is what a setHeaderRoute step does to its managed route.
type HeaderRoute string

const (
	// HeaderSet creates the route.
	HeaderSet HeaderRoute = "set"
	// HeaderRemoved deletes the route, as a step without a match does.
	HeaderRemoved HeaderRoute = "removed"
)

// SetWeight returns a setWeight step.
func SetWeight(weight int) CanaryStep { return CanaryStep{SetWeight: &weight} }

// PauseFor returns a pause step that lasts the given number of seconds.
func PauseFor(seconds int) CanaryStep { return CanaryStep{Pause: &Pause{Seconds: seconds}} }

// PauseForever returns an indefinite pause.
func PauseForever() CanaryStep { return CanaryStep{Pause: &Pause{Indefinite: true}} }

// ScaleTo returns a setCanaryScale step with a number of replicas.
func ScaleTo(replicas int) CanaryStep {
	return CanaryStep{SetCanaryScale: &CanaryScale{Replicas: &replicas}}
}

// ScaleToWeight returns a setCanaryScale step with a weight.
func ScaleToWeight(weight int) CanaryStep {
	return CanaryStep{SetCanaryScale: &CanaryScale{Weight: &weight}}
}

// ScaleMatchWeight returns a setCanaryScale step with matchTrafficWeight.
func ScaleMatchWeight() CanaryStep {
	return CanaryStep{SetCanaryScale: &CanaryScale{MatchTrafficWeight: true}}
}

// AnalysisStep returns an analysis step.
func AnalysisStep() CanaryStep { return CanaryStep{Analysis: true} }

// String formats the step in the syntax of the *.test corpus files.
func (s CanaryStep) String() string {
	switch {
	case s.SetCanaryScale != nil && (s.SetWeight != nil || s.Pause != nil):
		return CanaryStep{SetWeight: s.SetWeight, Pause: s.Pause}.String() + "+" + CanaryStep{SetCanaryScale: s.SetCanaryScale}.String()
	case s.SetWeight != nil:
		return strconv.Itoa(*s.SetWeight)
	case s.Pause != nil && s.Pause.Indefinite:
		return "pause=forever"
	case s.Pause != nil:
		return "pause=" + strconv.Itoa(s.Pause.Seconds) + "s"
	case s.SetCanaryScale != nil && s.SetCanaryScale.Replicas != nil:
		return fmt.Sprintf("scale=%d", *s.SetCanaryScale.Replicas)
	case s.SetCanaryScale != nil && s.SetCanaryScale.Weight != nil:
		return fmt.Sprintf("scale=%d%%", *s.SetCanaryScale.Weight)
	case s.SetCanaryScale != nil:
		return "scale=match"
	case s.Analysis:
		return "analysis"
	case s.Experiment != nil:
		return s.Experiment.String()
	case s.Header == HeaderRemoved:
		return "header=off"
	case s.Header == HeaderSet:
		return "header"
	}
	return "empty"
}

// ThresholdType is the unit of a ReplicaProgressThreshold.
type ThresholdType string

const (
	// ThresholdPercent is a percentage of the desired pods.
	ThresholdPercent ThresholdType = "percent"
	// ThresholdPods is an absolute number of available pods.
	ThresholdPods ThresholdType = "pods"
)

// A ReplicaProgressThreshold is a Rollout's replicaProgressThreshold: how many canary pods must be available for a
// step to complete.
type ReplicaProgressThreshold struct {
	Type  ThresholdType
	Value int
}

// A Spec holds the fields of a Rollout's spec that determine traffic weights and ReplicaSet sizes.
type Spec struct {
	Replicas int
	// MinPodsPerReplicaSet is minPodsPerReplicaSet; 0 means unset.
	MinPodsPerReplicaSet int
	Steps                []CanaryStep
	Routing              Routing
	// RollbackWindowRevisions is rollbackWindow.revisions; 0 means no rollbackWindow.
	RollbackWindowRevisions int
	// ScaleDownDelaySeconds defaults to 30 if it is 0.
	ScaleDownDelaySeconds int
	// AbortScaleDownDelaySeconds defaults to 30 if it is nil. 0 means never scale down.
	AbortScaleDownDelaySeconds *int
	DynamicStableScale         bool
	// MaxTrafficWeight defaults to 100 if it is 0. Istio supports only 100.
	MaxTrafficWeight         int
	ReplicaProgressThreshold *ReplicaProgressThreshold
	// BackgroundAnalysisFromStep is the startingStep of the background analysis, or nil if there is none.
	BackgroundAnalysisFromStep *int
	// RoutesOmitted is true if the Rollout lists no routes and its VirtualService has one named
	// route.
	RoutesOmitted bool
	// HasSecondVirtualService is true if the Rollout has a second, identical VirtualService.
	HasSecondVirtualService bool
	// PingPong is true if the two Services swap their canary and stable roles at each promotion.
	PingPong bool
	// BlueGreen selects the blue-green strategy; nil means canary. If it is set, the canary fields
	// are ignored.
	BlueGreen *BlueGreen
	// ProgressDeadlineSeconds defaults to 600 if it is 0.
	ProgressDeadlineSeconds int
	ProgressDeadlineAbort   bool
	// MaxSurge and MaxUnavailable are in pods. They default to 25 % if nil.
	MaxSurge, MaxUnavailable *int
	// MaxSurgePercent and MaxUnavailablePercent are their alternatives that follow spec.replicas.
	MaxSurgePercent, MaxUnavailablePercent *int
	// TrafficEntersStableService is true for a canary without traffic routing whose clients use its
	// stableService. The controller pins that Service to the stable pods, so they get all traffic.
	TrafficEntersStableService bool
	// TemplateFromWorkloadRef is true if the pod template is in another object, so that no single
	// write can change both it and spec.replicas.
	TemplateFromWorkloadRef bool
}

// BlueGreen holds the fields specific to the blue-green strategy. The model assumes both an active
// and a preview Service.
type BlueGreen struct {
	// PreviewReplicas is previewReplicaCount, nil for unset.
	PreviewReplicas *int
	// HasPrePromotionAnalysis and HasPostPromotionAnalysis are true if the strategy has that analysis.
	HasPrePromotionAnalysis, HasPostPromotionAnalysis bool
	// RequiresManualPromotion is true if the strategy sets autoPromotionEnabled to false.
	RequiresManualPromotion bool
	// AutoPromotionSeconds is how long an update waits before it is promoted by itself, 0
	// for unset.
	AutoPromotionSeconds int
	// ScaleDownDelayRevisionLimit is the maximum number of old ReplicaSets that get a scale-down
	// delay, nil for no limit. rollout/bluegreen.go:254 (v1.8.2)
	ScaleDownDelayRevisionLimit *int
}

// pauses reports whether a blue-green update pauses before promotion (upstream's
// needsBlueGreenControllerPause). rollout/bluegreen.go:189 (v1.8.2)
func (b BlueGreen) pauses() bool { return b.RequiresManualPromotion || b.AutoPromotionSeconds > 0 }

// Upstream defaults, in seconds. utils/defaults/defaults.go:28, :30 and :32,
// controller/controller.go:65 (v1.8.2)
const (
	defaultScaleDownDelay = 30
	defaultResync         = 900
	defaultDeadline       = 600
)

func (s *Spec) maxWeight() int { return cmp.Or(s.MaxTrafficWeight, 100) }

func (s *Spec) progressDeadline() int { return cmp.Or(s.ProgressDeadlineSeconds, defaultDeadline) }

func (s *Spec) scaleDownDelay() int { return cmp.Or(s.ScaleDownDelaySeconds, defaultScaleDownDelay) }

// abortDelay returns abortScaleDownDelaySeconds or its default (upstream's
// GetAbortScaleDownDelaySecondsOrDefault). never means that the canary stays up, and set that the
// user specified the field. utils/defaults/defaults.go:208 (v1.8.2)
func (s *Spec) abortDelay() (seconds int, never, set bool) {
	switch d := s.AbortScaleDownDelaySeconds; {
	case d == nil:
		return defaultScaleDownDelay, false, false
	case *d == 0:
		return 0, true, true
	default:
		return *d, false, true
	}
}

// StepsString formats the steps in the syntax of the *.test corpus files.
func (s Spec) StepsString() string {
	if len(s.Steps) == 0 {
		return "none"
	}
	parts := make([]string, len(s.Steps))
	for i, step := range s.Steps {
		parts[i] = step.String()
	}
	return strings.Join(parts, ",")
}
