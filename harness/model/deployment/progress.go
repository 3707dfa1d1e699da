package deployment

import (
	"math"
	"time"
)

// DelayBounds holds the shortest and longest delay between a cause and its effect. NotAfter excludes
// processing latency.
type DelayBounds struct{ NotBefore, NotAfter time.Duration }

// timestampResolution is the precision to which the API truncates timestamps.
const timestampResolution = time.Second

// ProgressDeadlineBounds returns how long after the last progress the Progressing condition becomes False
// with the reason ProgressDeadlineExceeded.
//
// That happens once lastUpdateTime + deadline has passed. lastUpdateTime is truncated, so it can
// happen up to a second early. Without other events, the controller requeues itself a second after
// that moment. util/deployment_util.go:771, progress.go:186 (v1.37.2)
//
// No deadline applies if it is unset or the largest int32, while the Deployment is paused, or after
// the rollout completes. Resuming and creating the new ReplicaSet count as progress.
// util/deployment_util.go:906, sync.go:82 (v1.37.2)
func ProgressDeadlineBounds(deadlineSeconds int) (bounds DelayBounds, ok bool) {
	if deadlineSeconds < 0 || deadlineSeconds >= math.MaxInt32 {
		return DelayBounds{}, false
	}
	d := time.Duration(deadlineSeconds) * time.Second
	return DelayBounds{NotBefore: max(0, d-timestampResolution), NotAfter: d + time.Second}, true
}

// AvailabilityDelayBounds returns how long after becoming ready a pod counts as available.
//
// The Ready condition's timestamp is truncated, so a sync triggered by another event can count the
// pod up to a second early. The ReplicaSet controller requeues itself minReadySeconds after it saw
// the pod ready, or a second later in older releases. pkg/api/v1/pod/util.go:283,
// pkg/controller/replicaset/replica_set.go:560 (v1.37.2)
func (r ReleaseRules) AvailabilityDelayBounds(minReadySeconds int) DelayBounds {
	if minReadySeconds <= 0 {
		return DelayBounds{}
	}
	d := time.Duration(minReadySeconds) * time.Second
	b := DelayBounds{NotBefore: d - timestampResolution, NotAfter: d}
	if !r.RequeuesAtMinReadySeconds {
		b.NotAfter += time.Second
	}
	return b
}
