package deployment

import (
	"math"
	"time"
)

// Status is the part of a Deployment's status that its progress is estimated from.
type Status struct {
	Replicas, Updated, Ready, Available int
}

// StatusOf returns the status that a reconcile writes, treating available pods as ready.
// sync.go:493 (v1.37.2), :495 (v1.34.2)
func StatusOf(v View) Status {
	var s Status
	for i, r := range v.Sets {
		s.Replicas += r.Pods
		s.Available += r.Available
		if i == v.New {
			s.Updated = r.Pods
		}
	}
	s.Ready = s.Available
	return s
}

// Progressed reports whether a status change restarts the progress deadline: more updated, ready or
// available pods, or fewer old ones. A pod that fails and recovers counts each time, so a flapping
// version may never time out. util/deployment_util.go:752 (v1.37.2), :755 (v1.34.2)
func Progressed(before, after Status) bool {
	return after.Updated > before.Updated ||
		after.Replicas-after.Updated < before.Replicas-before.Updated ||
		after.Ready > before.Ready || after.Available > before.Available
}

// Complete reports whether a rollout has finished. The status must belong to the current
// generation. util/deployment_util.go:741 (v1.37.2), :744 (v1.34.2)
func Complete(replicas int, s Status) bool {
	return s.Updated == replicas && s.Replicas == replicas && s.Available == replicas
}

// Bounds holds the earliest and latest delay between a cause and its effect. By excludes processing
// latency.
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
