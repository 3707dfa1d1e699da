package workload

import (
	"fmt"
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording/series"
)

// PodCountClaims claims that pods follow their ReplicaSet: no pod is created beyond spec.replicas,
// and none is deleted until spec.replicas decreases.
func (k ClaimBuilder) PodCountClaims(window series.Window) []judge.Claim {
	if k.NoPods {
		return nil
	}
	var of []string
	for _, v := range k.TemplateVersions {
		of = append(of, DesiredReplicasSeries(v), NonTerminatingPodsSeries(v))
	}
	return []judge.Claim{{
		ID: "pods-follow", Title: "Pod creations and deletions",
		Sentence: "pods are created and deleted only to match their ReplicaSet's spec.replicas",
		Basis:    []string{"pkg/controller/replicaset/replica_set.go, manageReplicas: compares the pod count with spec.replicas"},
		Check: judge.StateTransitionCheck{
			SeriesNames: of, ModelDescription: "pods follow spec.replicas", Window: window,
			NewValidator: func() judge.StateValidator { return (&podCountChecker{versions: k.TemplateVersions}).next },
		},
	}}
}

// podCountChecker compares each version's pod count with its ReplicaSet's size. The ReplicaSet
// controller may not have observed the latest size yet, so the previous size is also accepted until
// the pod count reaches the latest one.
type podCountChecker struct {
	versions []string
	before   []float64 // previous size of each version
	// mayOvershoot is true for a version whose pod count passes its latest size on the way to the previous one.
	mayOvershoot map[string]bool
	last         []series.Value
}

func (f *podCountChecker) next(state []series.Value) error {
	defer func() { f.last = slices.Clone(state) }()
	if f.last == nil {
		f.mayOvershoot = map[string]bool{}
		for i := range f.versions {
			f.before = append(f.before, state[2*i].Num)
		}
		return nil
	}
	for i, v := range f.versions {
		size, pods := state[2*i].Num, state[2*i+1].Num
		if was := f.last[2*i].Num; was != size {
			f.before[i], f.mayOvershoot[v] = was, (pods-size)*(was-size) < 0
		}
		lower, upper := min(size, f.before[i]), max(size, f.before[i])
		switch was := f.last[2*i+1].Num; {
		case pods > was && pods > upper:
			return fmt.Errorf("version %s has %g pods, more than its ReplicaSet's spec.replicas of %g", v, pods, size)
		case pods < was && pods < lower:
			return fmt.Errorf("a pod of %s was deleted, leaving %g, fewer than its ReplicaSet's spec.replicas of %g", v, pods, size)
		}
		if (pods-size)*(f.before[i]-size) > 0 {
			f.mayOvershoot[v] = false
		}
		if pods == size && !f.mayOvershoot[v] {
			f.before[i] = size
		}
	}
	return nil
}
