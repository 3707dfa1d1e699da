package recording

import (
	"encoding/json"
	"slices"
	"time"
)

// These are the errors of the steps of a repeatable run, which a comparison reads. They must not change.
const (
	// MoveSkipped means that the move had nothing to act on.
	MoveSkipped = "there is nothing to do"
	// ControllerFails means that the controller changes nothing any more, and that its reconciles fail.
	ControllerFails = "the controller's reconciles keep failing"
	// After the remaining ones, the run has no state from which a move could start.
	RolloutRefused    = "the controller rejects the new Rollout as invalid"
	ControllerLoops   = "the controller keeps reconciling"
	ControllerHangs   = "the controller does not finish a reconcile"
	ControllerIgnores = "the controller does not reconcile after a change"
	ControllerExited  = "the controller exited"
	ControllerPanics  = "the controller panics"
)

// LeavesNoState reports whether the error of a step means that the controller has not become idle.
func LeavesNoState(stepError string) bool {
	return slices.Contains([]string{RolloutRefused, ControllerLoops, ControllerHangs, ControllerIgnores,
		ControllerExited, ControllerPanics}, stepError)
}

// IsControllerOutcome reports whether the error of a step is about the controller, and not about the move.
func IsControllerOutcome(stepError string) bool {
	return stepError == ControllerFails || LeavesNoState(stepError)
}

// A MoveKind is the name of a move, without its arguments.
type MoveKind string

// The kinds of moves on which a guarantee or a known change depends.
const (
	MoveCreate      MoveKind = "create"
	MoveUpdate      MoveKind = "update"
	MoveRollBack    MoveKind = "roll back"
	MovePromote     MoveKind = "promote"
	MovePromoteFull MoveKind = "promote full"
	MoveAbort       MoveKind = "abort"
	MoveRetry       MoveKind = "retry"
	MoveWait        MoveKind = "wait"
	MovePatch       MoveKind = "patch"
	MoveRevert      MoveKind = "revert"
	// MoveUpgrade hands the objects of the old version to the new one.
	MoveUpgrade MoveKind = "upgrade"
)

// A Move is what one step of a repeatable run does, and what it starts from apart from the objects.
type Move struct {
	// Number counts the steps of the run that made the script, from 1.
	Number int      `json:"number"`
	Kind   MoveKind `json:"kind"`
	// Phrase is the move with its arguments, for people. Script is the move as an entry of a script.
	Phrase string          `json:"phrase"`
	Script json.RawMessage `json:"script"`
	// Wait is the time by which the move advances the timers.
	Wait time.Duration `json:"waitNS,omitempty"`
	// IsFollowing is set if the step starts from the state that another run had before it.
	IsFollowing bool `json:"following,omitempty"`
	// CatchesUp is set if this version would not have left that state as it is.
	CatchesUp bool `json:"catchesUp,omitempty"`
	// PrecedesController is set if the move is made before the controller starts. A version that catches up then
	// still gets the same input.
	PrecedesController bool `json:"precedesController,omitempty"`
	// StartsFailing is set if the controller's reconciles kept failing in that state.
	StartsFailing bool `json:"failing,omitempty"`
	// Calls holds the arguments of the latest call of each kind to the scripted endpoint.
	Calls map[string]string `json:"calls,omitempty"`
	// Memory holds what the script remembers of its earlier moves.
	Memory json.RawMessage `json:"memory,omitempty"`
}

// A Checkpoint is the state of a repeatable run before one of its moves. Another run can start from it.
type Checkpoint struct {
	Move      Move      `json:"move"`
	At        time.Time `json:"at"`
	Namespace string    `json:"namespace"`
	Objects   []Object  `json:"objects"`
	// Outcome is the error with which the step has ended.
	Outcome string `json:"outcome,omitempty"`
}

// RestoreFinalizer marks a workload that looks deleted while a run restores a checkpoint, so that Kubernetes
// leaves its pods alone.
const RestoreFinalizer = "reckon.dev/restore"

// EndpointComponent is the Log.Component of the calls to a run's scripted metric provider and plugins.
// The first word of a line names the call.
const EndpointComponent = "endpoint"

// ControllerRequestsMetric counts the API requests that the controller has made since the previous sample.
// RequestLabel holds the verb, the resource and whether the requests failed.
const (
	ControllerRequestsMetric = "controller_requests"
	RequestLabel             = "request"
)

// AbortedTrafficSeries holds the percentage of production traffic that goes to an aborted version, and as its text
// the owner of those pods. It exists only if a Rollout is aborted.
const AbortedTrafficSeries = "routing.aborted-traffic"
