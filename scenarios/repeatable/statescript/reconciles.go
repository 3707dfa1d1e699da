package statescript

import (
	"encoding/json"
	"strings"
	"sync"
	"time"
)

// These parts of log lines are the same from v1.7 to v1.10 (rollout/controller.go and
// utils/controller/controller.go).
const (
	reconcileStarts = `"Started syncing rollout"`
	reconcileFailed = `"rollout syncHandler queue retries`
	childChanged    = `"Enqueueing parent of `
)

// reconciles is what the controller's log says about its reconciles of the Rollout. Its metrics do not
// show a reconcile that waits for its backoff.
type reconciles struct {
	// lines counts all lines.
	lines int
	// startedAt is when the latest reconcile began, and resourceVersion is the Rollout that it read.
	startedAt       time.Duration
	resourceVersion string
	// isRequested is set if a ReplicaSet, AnalysisRun or Experiment has queued another one since.
	isRequested bool
	// hasFailed is set if that reconcile failed. failures counts it, and those in a row before it.
	hasFailed bool
	failures  int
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
		r.isRequested = false
	case strings.Contains(line, childChanged) && strings.Contains(line, ": "+KindRollout+" "):
		r.isRequested = true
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

func (l *reconcileLog) read() reconciles {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.current
}
