package states

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/lists"
)

// A Run holds the steps of a repeatable run. A rerun has only some of them, and may have one several times.
type Run struct {
	Steps []Step
	// Failure says why the steps end early although the controller is not at fault.
	Failure string
	// IsRerun is set if the run repeats single steps.
	IsRerun bool
	// IsLegacy is set for a recording of a release whose runs could not be followed. Its steps are numbered as the
	// moves of the script, and it ends once the controller does not become idle.
	IsLegacy bool
	// legacyRequests counts the API requests of such a run, whose steps have none.
	legacyRequests map[string]int
}

// HasPods reports whether a pod exists after any step.
func (r Run) HasPods() bool {
	isPod := func(name string) bool { return Change{Object: name}.Kind() == kindPod }
	return slices.ContainsFunc(r.Steps, func(s Step) bool { return slices.ContainsFunc(KeysOf(s.After), isPod) })
}

// A Step is one move from one state.
type Step struct {
	recording.Move
	// Before holds the objects. After also has the pseudo-objects, and only ControllerObject unless
	// hasObjects is true.
	Before, After State
	// Outcome is the error of the step in the recording, or "".
	Outcome string
	// Conditions hold before the step, and LaterConditions after it.
	Conditions, LaterConditions []Condition
	Breaches                    []Breach
	// Requests counts the controller's API requests by verb, kind and result. It is nil if they were not counted.
	Requests map[string]int
	// Rewritten is the kind of object that a looping controller kept writing, if any. Unsettled names the objects
	// whose state depends on when the run has stopped that controller.
	Rewritten string
	Unsettled []string
}

// HasState reports whether the controller has become idle.
func (s Step) HasState() bool { return !recording.LeavesNoState(s.Outcome) }

// hasObjects reports whether the controller has done all that it would do about the move. One that loops only
// repeats itself.
func (s Step) hasObjects() bool { return s.HasState() || s.Outcome == recording.ControllerLoops }

// breachOf returns how the step breaks a guarantee, or the zero value.
func (s Step) breachOf(g Guarantee) Breach {
	found, _ := lists.Find(s.Breaches, func(b Breach) bool { return b.Guarantee == g })
	return found
}

// These pseudo-objects of a State hold what is not an API object.
const (
	// ControllerObject holds what the controller did during the move.
	ControllerObject = "controller"
	// EndpointObject holds the latest call of each kind to the metric provider and the plugins.
	EndpointObject = "scripted endpoint"
	// RequestsObject is the Change.Object of a difference in the number of API requests.
	RequestsObject = "API requests"
	// GuardsObject is the Change.Object of a guarantee that is broken.
	GuardsObject = "guards"
)

// Fields of ControllerObject, and the starts of those that have a name after them.
const (
	FieldPanic   = "panic"
	FieldOutcome = "outcome of the move"
	// FieldStepHash is set if the hash of a Rollout's steps has changed.
	FieldStepHash = "new hash of the steps"
	EventPrefix   = "event "
	// CreatedPrefix counts the pods that were created.
	CreatedPrefix = "created "
	// DelayPrefix holds the length of a scale-down delay that has begun, before the run has extended it.
	DelayPrefix = "scale-down delay of "
)
