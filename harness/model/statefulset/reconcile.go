package statefulset

import (
	"fmt"
	"maps"
	"slices"
)

// PodVerb is the kind of API call that the StatefulSet controller makes on a pod: create or delete.
type PodVerb string

// The API calls that the controller makes on pods.
const (
	Create PodVerb = "create"
	Delete PodVerb = "delete"
)

// ActionReason explains why the controller takes a PodAction.
type ActionReason string

const (
	// ReasonPodMissing creates a pod for an ordinal that has none. stateful_set_control.go:439
	ReasonPodMissing ActionReason = "missing"
	// ReasonPodFailed deletes a pod that has failed or succeeded, so that it can be recreated.
	// stateful_set_control.go:429
	ReasonPodFailed ActionReason = "failed"
	// ReasonScaleDown deletes a pod whose ordinal is outside the desired range.
	// stateful_set_control.go:537
	ReasonScaleDown ActionReason = "scale down"
	// ReasonOutdatedRevision deletes the old-revision pod with the highest ordinal. stateful_set_control.go:752,
	// :899, :919
	ReasonOutdatedRevision ActionReason = "update"
	// ReasonOutdatedAndUnavailable removes an unavailable pod of an old revision before the healthy ones.
	// stateful_set_control.go:882
	ReasonOutdatedAndUnavailable ActionReason = "update of an unavailable pod"
)

// PodAction is one API call of the controller. A delete carries only the pod name, without a UID or
// resourceVersion precondition. stateful_pod_control.go:119
type PodAction struct {
	Verb    PodVerb
	Ordinal int
	// Revision is the revision of the created pod, or of the deleted pod as the controller saw it.
	Revision string
	Reason   ActionReason
	// Batch orders the calls of a reconcile. Calls in one batch are concurrent, and a batch starts
	// after the previous one succeeds. stateful_set_control.go:334
	Batch int
}

// String formats the action, such as "create 4 at v2" or "delete 4".
func (a PodAction) String() string {
	if a.Verb == Create {
		return fmt.Sprintf("create %d at %s", a.Ordinal, a.Revision)
	}
	return fmt.Sprintf("delete %d", a.Ordinal)
}

// ReconcileResult holds the actions and the status of one reconcile.
type ReconcileResult struct {
	Actions []PodAction
	// WaitingFor describes what blocks further progress, if anything.
	WaitingFor string
	// CurrentRevision and CurrentReplicas are the values of status.currentRevision and
	// status.currentReplicas that the reconcile writes.
	CurrentRevision string
	CurrentReplicas int
}

// slot is one ordinal of a StatefulSet with its existing pod, or the pod that would be created
// there.
type slot struct {
	ordinal int
	pod     Pod
	exists  bool
}

type reconciler struct {
	rules     ReleaseRules
	set       Set
	pods      map[int]Pod
	replicas  []slot // in range, ascending
	condemned []slot // out of range, descending
	batch     int
	updated   int // pods deleted for the update
	out       ReconcileResult
}

// Reconcile creates missing pods, deletes pods out of range and then updates pods. It models
// updateStatefulSet. stateful_set_control.go:564
func (r ReleaseRules) Reconcile(v View) ReconcileResult {
	p := &reconciler{rules: r, set: v.Set, pods: v.Pods}
	p.sort()
	first, second := p.fill, p.scaleDown
	if r.ScalesDownFirst && !v.Set.Spec.ordered() {
		first, second = second, first
	}
	if first() && second() && !v.Set.Spec.OnDelete {
		p.update()
	}
	p.status()
	return p.out
}

// sort splits the pods into those whose ordinal is in the desired range (replicas) and those to
// delete (condemned). stateful_set_control.go:604
func (p *reconciler) sort() {
	spec := p.set.Spec
	for ordinal := spec.Start; ordinal <= spec.end(); ordinal++ {
		pod, ok := p.pods[ordinal]
		if !ok {
			pod = Pod{Revision: p.set.RevisionForNewPod(ordinal)}
		}
		p.replicas = append(p.replicas, slot{ordinal, pod, ok})
	}
	for _, ordinal := range slices.Backward(slices.Sorted(maps.Keys(p.pods))) {
		if !spec.inRange(ordinal) {
			p.condemned = append(p.condemned, slot{ordinal, p.pods[ordinal], true})
		}
	}
}

func (p *reconciler) do(verb PodVerb, s slot, why ActionReason, batch int) {
	p.out.Actions = append(p.out.Actions, PodAction{verb, s.ordinal, s.pod.Revision, why, batch})
	p.batch = batch + 1
}

// wait records why the reconcile stops and returns false.
func (p *reconciler) wait(format string, args ...any) bool {
	p.out.WaitingFor = fmt.Sprintf(format, args...)
	return false
}

// fill creates missing pods. An OrderedReady set stops at the first unavailable pod, even if the
// update would replace that pod. stateful_set_control.go:421, :690
func (p *reconciler) fill() bool {
	ordered := p.set.Spec.ordered()
	batches := p.batches(len(p.replicas))
	for i, s := range p.replicas {
		if s.pod.Failed {
			if !s.pod.Terminating {
				p.do(Delete, s, ReasonPodFailed, batches[i])
			}
		} else if !s.exists {
			p.do(Create, s, ReasonPodMissing, batches[i])
		}
		if ordered && (!s.exists || s.pod.Failed || s.pod.unavailable()) {
			return p.wait("ordinal %d to be available", s.ordinal)
		}
	}
	p.batch = 1 + slices.Max(append(batches, p.batch-1))
	return true
}

// scaleDown deletes out-of-range pods, highest first. An OrderedReady set deletes one at a time,
// and an unavailable pod only if it is the lowest such pod. With two of them it waits forever.
// stateful_set_control.go:511, :720
func (p *reconciler) scaleDown() bool {
	if !p.set.Spec.ordered() {
		batches := p.batches(len(p.condemned))
		for i, s := range p.condemned {
			if !s.pod.Terminating {
				p.do(Delete, s, ReasonScaleDown, batches[i])
			}
		}
		p.batch = 1 + slices.Max(append(batches, p.batch-1))
		return true
	}
	if len(p.condemned) == 0 {
		return true
	}
	s, first := p.condemned[0], -1
	for _, c := range p.condemned {
		if p.rules.blocksProgress(c.pod) {
			first = c.ordinal
		}
	}
	switch {
	case s.pod.Terminating:
		return p.wait("ordinal %d to be gone", s.ordinal)
	case s.pod.unavailable() && s.ordinal != first:
		return p.wait("ordinal %d to be available before it is removed", s.ordinal)
	}
	p.do(Delete, s, ReasonScaleDown, p.batch)
	return false
}

// maxBatch is the maximum number of concurrent pod API calls in one batch (upstream's
// MaxBatchSize). stateful_set_control.go:45
const maxBatch = 500

// batches assigns n calls to slow-start batches of size 1, 2, 4 and so on. An OrderedReady set uses
// batches of 1. stateful_set_control.go:334, :540
func (p *reconciler) batches(n int) []int {
	out := make([]int, 0, n)
	for size, batch := 1, p.batch; len(out) < n; batch++ {
		for range min(size, n-len(out)) {
			out = append(out, batch)
		}
		if !p.set.Spec.ordered() {
			size = min(2*size, maxBatch)
		}
	}
	return out
}

// status computes the StatefulSet's status from the observed pods, minus those deleted for the
// update. It advances the current revision once all pods are updated and ready, even if not yet
// available. stateful_set_control.go:374, stateful_set_utils.go:645
func (p *reconciler) status() {
	updated, ready := 0, 0
	p.out.CurrentRevision = p.set.current()
	for _, pod := range p.pods {
		if pod.Ready {
			ready++
		}
		if !pod.Terminating && pod.Revision == p.out.CurrentRevision {
			p.out.CurrentReplicas++
		}
		if !pod.Terminating && pod.Revision == p.set.Template {
			updated++
		}
	}
	p.out.CurrentReplicas -= p.updated
	n := p.set.Spec.Replicas
	if (p.rules.CompletesWithAnyStrategy || !p.set.Spec.OnDelete) && updated == n && ready == n && len(p.pods) == n {
		p.out.CurrentRevision, p.out.CurrentReplicas = p.set.Template, updated
	}
}
