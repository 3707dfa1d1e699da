package recording

import "slices"

// These are the errors of the steps of a repeatable run, which a comparison reads. They must not change.
const (
	// MoveSkipped means that the move had nothing to act on.
	MoveSkipped = "there is nothing to do"
	// ControllerFails means that the controller changes nothing any more, and that its reconciles fail.
	ControllerFails = "the controller's reconciles keep failing"
	// The remaining ones end the script.
	RolloutRefused    = "the controller rejects the new Rollout as invalid"
	ControllerLoops   = "the controller keeps reconciling"
	ControllerHangs   = "the controller does not finish a reconcile"
	ControllerIgnores = "the controller does not reconcile after a change"
	ControllerExited  = "the controller exited"
)

// EndsScript reports whether the error of a step means that no move can follow.
func EndsScript(stepError string) bool {
	endings := []string{RolloutRefused, ControllerLoops, ControllerHangs, ControllerIgnores, ControllerExited}
	return slices.Contains(endings, stepError)
}

// EndpointComponent is the Log.Component of the calls to a run's scripted metric provider and plugins.
// The first word of a line names the call.
const EndpointComponent = "endpoint"

// ControllerRequestsMetric counts the API requests of one controller process, once at its end.
// RequestLabel holds the verb, the resource and whether the requests failed.
const (
	ControllerRequestsMetric = "controller_requests"
	RequestLabel             = "request"
)
