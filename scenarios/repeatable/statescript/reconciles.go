package statescript

import (
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"time"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/scenario/driver"
)

// These parts of log lines are the same from v1.7 to v1.10 (rollout/controller.go and
// utils/controller/controller.go).
const (
	reconcileStarts = `"Started syncing rollout"`
	reconcileEnds   = `"Reconciliation completed"`
	reconcileFailed = `"rollout syncHandler queue retries`
	panicRecovered  = "Recovered from panic: "
	childChanged    = `"Enqueueing parent of `
)

// reconciles is what the controller's log says about its reconciles of the Rollout. Its metrics do not
// show a reconcile that waits for its backoff.
type reconciles struct {
	// lines counts all lines, and starts those with which a reconcile begins.
	lines, starts int
	isRunning     bool
	// startedAt is when the latest reconcile began, and resourceVersion is the Rollout that it read.
	startedAt       time.Duration
	resourceVersion string
	// isRequested is set if a ReplicaSet, AnalysisRun or Experiment has queued another one since.
	isRequested bool
	// hasFailed is set if that reconcile failed. failures counts it, and those in a row before it.
	hasFailed bool
	failures  int
	// hasPanicked is set once any reconcile has.
	hasPanicked bool
}

// lastingFailures is the number of failures in a row that no conflict explains.
const lastingFailures = 4

func (r *reconciles) add(line string, now time.Duration) {
	r.lines++
	switch {
	case strings.Contains(line, reconcileStarts):
		var entry struct{ ResourceVersion string }
		_ = json.Unmarshal([]byte(line), &entry) // without the version, isDue does not compare it
		if !r.hasFailed {
			r.failures = 0
		}
		r.startedAt, r.resourceVersion, r.hasFailed = now, entry.ResourceVersion, false
		r.isRequested, r.isRunning = false, true
		r.starts++
	case strings.Contains(line, reconcileEnds):
		r.isRunning = false
	case strings.Contains(line, childChanged) && strings.Contains(line, ": "+KindRollout+" "):
		r.isRequested = true
	case strings.Contains(line, panicRecovered):
		r.hasPanicked = true
	case strings.Contains(line, reconcileFailed):
		r.hasFailed = true
		r.failures++
	}
}

func (r reconciles) keepFailing() bool { return r.hasFailed && r.failures >= lastingFailures }

// hasJustRecovered reports whether the latest reconcile was the first to succeed after lasting failures.
func (r reconciles) hasJustRecovered() bool { return !r.hasFailed && r.failures >= lastingFailures }

// isDue reports whether a reconcile that could change something is still to come, given the Rollout's
// current version and the time of the latest change of any object.
func (r reconciles) isDue(resourceVersion string, changedAt time.Duration) bool {
	hasReadAll := r.resourceVersion == "" || r.resourceVersion == resourceVersion
	return !hasReadAll || r.isRequested || r.hasFailed && (!r.keepFailing() || r.startedAt < changedAt)
}

// A reconcileLog collects reconciles while the script runs.
type reconcileLog struct {
	mu      sync.Mutex
	current reconciles
}

func (l *reconcileLog) add(line string, now time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.current.add(line, now)
}

// reset forgets the reconciles of an earlier process.
func (l *reconcileLog) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.current = reconciles{}
}

func (l *reconcileLog) read() reconciles {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current
}

// missingSignal returns the error for a release that has renamed a metric or reworded a log message. A run then
// cannot tell when the controller is idle, which is no fault of the controller.
func missingSignal(name string) error {
	return fmt.Errorf("this version of the controller does not have %s, from which Reckon tells when it is idle; "+
		"use a newer release of Reckon", name)
}

// explainSilence returns the error of a step in which an expected reconcile has not come.
func (r reconciles) explainSilence(metrics driver.Activity) error {
	switch hasStarted := r.startedAt > 0; {
	case !hasStarted && metrics.Reconciles > 0:
		return missingSignal("the log message " + reconcileStarts)
	case hasStarted && metrics.Reconciles == 0:
		return missingSignal("the metric rollout_reconcile")
	}
	return observation(recording.ControllerIgnores)
}
