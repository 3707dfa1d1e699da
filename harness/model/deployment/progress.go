package deployment

import (
	"math"
	"time"
)

// Bounds holds the shortest and longest delay between a cause and its effect. NotAfter excludes
// processing latency.
type Bounds struct{ NotBefore, By time.Duration }

// timestampResolution is the precision to which the API truncates timestamps.
const timestampResolution = time.Second

// DeadlineBounds returns how long after the last progress the Progressing condition becomes False
// with the reason ProgressDeadlineExceeded.
//
// That happens once lastUpdateTime + deadline has passed. lastUpdateTime is truncated, so it can
// happen up to a second early. Without other events, the controller requeues itself a second after
// that moment. util/deployment_util.go:771, progress.go:186 (v1.37.2)
//
// No deadline applies if it is unset or the largest int32, while the Deployment is paused, or after
// the rollout completes. Resuming and creating the new ReplicaSet count as progress.
// util/deployment_util.go:906, sync.go:82 (v1.37.2)
func DeadlineBounds(deadlineSeconds int) (bounds Bounds, ok bool) {
	if deadlineSeconds < 0 || deadlineSeconds >= math.MaxInt32 {
		return Bounds{}, false
	}
	d := time.Duration(deadlineSeconds) * time.Second
	return Bounds{NotBefore: max(0, d-timestampResolution), By: d + time.Second}, true
}

// AvailableBounds returns how long after becoming ready a pod counts as available.
//
// The Ready condition's timestamp is truncated, so a sync triggered by another event can count the
// pod up to a second early. The ReplicaSet controller requeues itself minReadySeconds after it saw
// the pod ready, or a second later in older releases. pkg/api/v1/pod/util.go:283,
// pkg/controller/replicaset/replica_set.go:560 (v1.37.2)
func (r Rules) AvailableBounds(minReadySeconds int) Bounds {
	if minReadySeconds <= 0 {
		return Bounds{}
	}
	d := time.Duration(minReadySeconds) * time.Second
	b := Bounds{NotBefore: d - timestampResolution, By: d}
	if !r.RequeuesAtMinReady {
		b.By += time.Second
	}
	return b
}
