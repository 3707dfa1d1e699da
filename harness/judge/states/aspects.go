package states

import (
	"regexp"
	"slices"

	"reckon.dev/reckon/harness/recording"
)

// An Aspect is the part of a controller's work that a field belongs to. One decision of a controller changes many
// fields, and their aspects tell it apart from what follows from it.
type Aspect string

// The aspects.
const (
	AspectInput    Aspect = "input"
	AspectValidity Aspect = "validation"
	AspectFailure  Aspect = "reconcile"
	AspectProgress Aspect = "progress"
	AspectAnalysis Aspect = "analysis"
	AspectSize     Aspect = "pod-count"
	AspectWeight   Aspect = "weight"
	AspectRoute    Aspect = "routing"
	AspectMetadata Aspect = "metadata"
	AspectOther    Aspect = "field"
	AspectPods     Aspect = "pods"
	AspectStatus   Aspect = "status"
	AspectEvent    Aspect = "event"
	AspectRequests Aspect = "api-requests"
	AspectWording  Aspect = "wording"
)

type aspectDefinition struct {
	name Aspect
	// consequence says what a difference means for users.
	consequence string
	// leadsTo lists the aspects in which a difference can follow from one in this aspect, within one step.
	leadsTo []Aspect
}

var (
	reports    = []Aspect{AspectStatus, AspectEvent, AspectWording}
	everything = slices.Concat([]Aspect{AspectFailure, AspectProgress, AspectAnalysis, AspectSize, AspectWeight,
		AspectRoute, AspectMetadata, AspectOther, AspectPods}, reports)
)

// aspects lists causes before their effects.
var aspects = []aspectDefinition{
	{AspectInput, "The API server takes the manifests differently",
		append([]Aspect{AspectInput, AspectValidity}, everything...)},
	{AspectValidity, "The controller validates the Rollout differently",
		append([]Aspect{AspectValidity}, everything...)},
	{AspectFailure, "Reconciles end differently", everything},
	{AspectProgress, "The update reaches another point", everything},
	{AspectAnalysis, "An analysis or Experiment goes differently", reports},
	{AspectSize, "The versions are scaled differently", append([]Aspect{AspectPods}, reports...)},
	{AspectWeight, "The versions get other shares of the traffic", append([]Aspect{AspectRoute}, reports...)},
	{AspectRoute, "Traffic is routed differently", reports},
	{AspectMetadata, "Labels or annotations differ", []Aspect{AspectEvent}},
	{AspectOther, "An object is written differently", []Aspect{AspectEvent}},
	{AspectPods, "Other pods run or are ready", append([]Aspect{AspectPods}, reports...)},
	{AspectStatus, "The status differs, which tools such as Argo CD read", []Aspect{AspectEvent, AspectWording}},
	{AspectEvent, "The events differ, from which notifications are sent", nil},
	{AspectRequests, "The load on the API server differs", nil},
	{AspectWording, "A message is worded differently", nil},
}

// A fieldGroup gives an aspect to the fields that start with a pattern, in the kinds that match another.
type fieldGroup struct {
	kinds, fields *regexp.Regexp
	aspect        Aspect
}

func group(kinds, fields string, aspect Aspect) fieldGroup {
	return fieldGroup{regexp.MustCompile("^(" + kinds + ")$"), regexp.MustCompile("^(" + fields + ")"), aspect}
}

const workloadKinds = "Rollout|Deployment|StatefulSet"

// fieldGroups is searched from the top. The field "$" is the existence of an object.
var fieldGroups = []fieldGroup{
	group(RequestsObject, "", AspectRequests),
	group(ControllerObject, EventPrefix, AspectEvent),
	group(ControllerObject, CreatedPrefix, AspectPods),
	group(ControllerObject, DelayPrefix, AspectSize),
	group(ControllerObject, FieldStepHash, AspectProgress),
	group(ControllerObject, "", AspectFailure),
	group(EndpointObject, "/plugin/router", AspectRoute),
	group(EndpointObject, "", AspectAnalysis),
	group("Deployment", `spec\.replicas`, AspectSize),
	group(workloadKinds, `$|spec\.`, AspectInput),
	group("(Cluster)?AnalysisTemplate", "", AspectInput),
	group("Rollout", `status\.conditions\[InvalidSpec\]\.status`, AspectValidity),
	group("Rollout", `status\.(currentStep|currentPodHash|stableRS|abort$|promoteFull|pauseConditions.*reason|`+
		`blueGreen\.(activeSelector|scaleUpPreview))`, AspectProgress),
	group("StatefulSet", `status\.(current|update)Revision`, AspectProgress),
	group("Rollout", `status\.(canary\.(current|stepPlugin)|blueGreen\.p(re|ost)Promotion)`, AspectAnalysis),
	group("AnalysisRun|Experiment|Job", `$|spec\.terminate|status\.`, AspectAnalysis),
	group("ReplicaSet", `$|spec\.replicas|metadata\.annotations\.`+recording.ScaleDownDeadlineAnnotation, AspectSize),
	group("ReplicaSet", `status\.|metadata\.annotations\..*/(desired|max)-replicas`, AspectPods),
	group("Rollout", `status\.canary\.weights`, AspectWeight),
	group("Rollout", `status\.(canary\.stablePingPong|blueGreen\.previewSelector|alb)`, AspectRoute),
	group("Service|Ingress|VirtualService|DestinationRule|TrafficSplit|TraefikService|Mapping|ApisixRoute|"+
		"VirtualRouter|VirtualNode", "", AspectRoute),
	group("Pod", `metadata\.labels\.(controller-revision-hash|reckon\.dev/version)`, AspectPods),
	group(".*", `(spec\.template\.)?metadata\.(labels|annotations)`, AspectMetadata),
	group("Pod|PersistentVolumeClaim", "", AspectPods),
	group(workloadKinds+"|PodDisruptionBudget", `status\.`, AspectStatus),
}

// Aspect returns the aspect of the change.
func (c Change) Aspect() Aspect {
	switch {
	case c.IsWording():
		return AspectWording
	case c.Field == FieldOutcome && !recording.IsControllerOutcome(c.Old) && !recording.IsControllerOutcome(c.New):
		return AspectInput // the API server has refused the move
	}
	kind := c.Kind()
	for _, g := range fieldGroups {
		if g.kinds.MatchString(kind) && g.fields.MatchString(c.Field) {
			return g.aspect
		}
	}
	return AspectOther
}

// Rank is lower for an aspect that is nearer to the cause of a difference.
func (a Aspect) Rank() int {
	return slices.IndexFunc(aspects, func(d aspectDefinition) bool { return d.name == a })
}

// Consequence says what a difference in the aspect means for users, as a sentence without a full stop.
func (a Aspect) Consequence() string { return aspects[a.Rank()].consequence }

// LeadsTo reports whether a difference in another aspect can follow from one in a, within one step.
func (a Aspect) LeadsTo(other Aspect) bool { return slices.Contains(aspects[a.Rank()].leadsTo, other) }

// DecidesNextMoves reports whether the same move can have any other effect after the change.
func (c Change) DecidesNextMoves() bool {
	aspect := c.Aspect()
	return aspect.LeadsTo(AspectPods) || aspect == AspectWeight ||
		aspect == AspectAnalysis && (c.Field == "" || c.Field == "status.phase")
}
