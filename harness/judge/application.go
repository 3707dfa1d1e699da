package judge

import (
	"fmt"
	"math"
	"time"
)

// ApplicationLogDir is the directory within a run's own that holds the logs of the user's containers.
const ApplicationLogDir = "logs/application"

// ApplicationResult describes how the user's own images started and stopped in a run. Each time is that of
// the worst pod, or nil if it was not measured.
type ApplicationResult struct {
	// NotStarted is a clause that says why the application did not start. If it is set, nothing was tested.
	NotStarted string `json:"notStarted,omitempty"`
	// Container is the one that serves requests.
	Container string `json:"container,omitempty"`
	// ReadySec and AnsweredSec count from the container's start, until the pod was ready and until its first
	// good response.
	ReadySec    *float64 `json:"readySeconds,omitempty"`
	AnsweredSec *float64 `json:"answeredSeconds,omitempty"`
	// ServedSec and ServedAfterSignalSec are for how long a pod answered after its deletion and after SIGTERM.
	// With IsStillServing they are lower bounds, because the requests ended first.
	ServedSec            *float64    `json:"servedSeconds,omitempty"`
	ServedAfterSignalSec *float64    `json:"servedAfterSignalSeconds,omitempty"`
	IsStillServing       bool        `json:"stillServing,omitempty"`
	Hook                 HookOutcome `json:"preStopHook,omitempty"`
	// ExitCode is that of Container in a deleted pod. WasKilled reports that its grace period ended first.
	ExitCode  *int32 `json:"exitCode,omitempty"`
	WasKilled bool   `json:"killed,omitempty"`
	// Shutdown is what became of requests in flight, as the settings name it. It is empty if the run does not show it.
	Shutdown string `json:"shutdown,omitempty"`
	// Causes has the largest loss first.
	Causes []ApplicationCause `json:"causes,omitempty"`
	// Caveats are phrases that say what the count of failed requests does not cover.
	Caveats []string `json:"caveats,omitempty"`
}

// A HookOutcome says whether a preStop hook ran. It is empty if there is no hook, or no pod was deleted.
type HookOutcome string

// The outcomes of a hook.
const (
	HookRan    HookOutcome = "ran"
	HookFailed HookOutcome = "failed"
)

// An ApplicationCause is one reason why requests failed, or can fail.
type ApplicationCause struct {
	Kind CauseKind `json:"kind"`
	// Failed is the number of requests that it lost. Without any, the cause is a caution.
	Failed   int64  `json:"failed,omitempty"`
	Sentence string `json:"sentence"`
	// Status is the error status with which the pods answered, if they did.
	Status int `json:"status,omitempty"`
	// Field is the field of Container to change. Without a Container, the cause is in the workload's own spec.
	Container string         `json:"container,omitempty"`
	Field     ContainerField `json:"field,omitempty"`
	Fix       string         `json:"fix,omitempty"`
}

// A CauseKind identifies an ApplicationCause.
type CauseKind string

// The kinds of cause.
const (
	CauseHookFailed     CauseKind = "hook-failed"
	CauseStoppedEarly   CauseKind = "stopped-early"
	CauseShutdownStatus CauseKind = "shutdown-status"
	CauseCutAtExit      CauseKind = "cut-at-exit"
	CauseKilled         CauseKind = "killed"
	CauseReadyEarly     CauseKind = "ready-early"
	CauseRestarted      CauseKind = "restarted"
	CauseOutOfMemory    CauseKind = "out-of-memory"
	CauseNoReadyPod     CauseKind = "no-ready-pod"
	CauseUnknown        CauseKind = "unknown"
)

// A ContainerField is a path within a container. The empty one stands for the whole container.
type ContainerField string

// The fields that causes refer to.
const (
	FieldPreStop        ContainerField = "lifecycle.preStop"
	FieldReadinessProbe ContainerField = "readinessProbe"
	FieldLivenessProbe  ContainerField = "livenessProbe"
	FieldMemoryLimit    ContainerField = "resources.limits.memory"
)

// HasNotStarted reports whether the run was for the user's own images, and they did not start. a may be nil.
func (a *ApplicationResult) HasNotStarted() bool { return a != nil && a.NotStarted != "" }

// DescribeNotStarted returns a clause with the reason, and the directory of the containers' logs.
func (a *ApplicationResult) DescribeNotStarted(logDir string) string {
	return fmt.Sprintf("the application did not start: %s; any container logs are in %s", a.NotStarted, logDir)
}

// SleepFix returns the fix that keeps a deleted pod serving until a proxy with the given delay has caught up.
func SleepFix(container string, proxyDelay time.Duration) string {
	return fmt.Sprintf("give container %s the preStop action `sleep: {seconds: %g}`, which needs no program in the image "+
		"(Kubernetes 1.30 or later), and keep terminationGracePeriodSeconds above that", container, SafeStopDelay(proxyDelay).Seconds())
}

// FormatMeasured formats seconds with the precision of an application's times: "0.2 s", "12 s".
func FormatMeasured(sec float64) string {
	if sec >= 10 {
		return fmt.Sprintf("%.0f s", sec)
	}
	return fmt.Sprintf("%g s", math.Round(10*sec)/10)
}
