package workload

import (
	"slices"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/deployment"
	"reckon.dev/reckon/harness/recording/series"
)

// ScalingStepsClaim claims that every change to a ReplicaSet's size is one that the Deployment
// controller would make, given a state that it could have observed.
func (k ClaimBuilder) ScalingStepsClaim(window series.Window, lower int) judge.Claim {
	of := []string{SeriesSpecReplicas, SeriesTemplateVersion}
	for _, v := range k.TemplateVersions {
		of = append(of, ReplicaSetCountSeries(v), DesiredReplicasSeries(v), StatusReplicasSeries(v), AvailablePodsSeries(v),
			desiredAnnotationOf(v), maxAnnotationOf(v))
	}
	running := k.Deployment.Strategy == Recreate && !k.NoPods
	if running {
		for _, v := range k.TemplateVersions {
			of = append(of, unfinishedOf(v))
		}
	}
	return judge.Claim{
		ID: "moves", Title: "ReplicaSet scaling steps",
		Sentence: "every change of a ReplicaSet's size is one that the simulated Deployment controller could make",
		Basis: k.SourceRefs(deployment.RuleNewReplicaSetSize, deployment.RuleCleanupUnhealthyPods,
			deployment.RuleScaleDownOldReplicaSets, deployment.RuleProportionalScaling),
		Check: judge.StateTransitionCheck{
			SeriesNames: of, ModelDescription: "only predicted scaling steps", MinTransitions: lower, Window: window,
			NewValidator: func() judge.StateValidator {
				return (&scalingChecker{spec: k.Deployment.ModelSpec(), versions: k.TemplateVersions, running: running}).next
			},
		},
	}
}

// scalingChecker checks that the Deployment model allows each recorded change of a ReplicaSet's
// size.
type scalingChecker struct {
	spec     deployment.Spec
	versions []string
	running  bool // each state ends with the running pod count of each version
	checker  *deployment.Checker
	last     []series.Value
}

// Offsets of one version's values within a recorded state. These values come after the Deployment's
// replicas and template.
const (
	atSets = iota
	atSpecReplicas
	atPods
	atAvailable
	atDesired
	atMax
	perVersion
)

func (w *scalingChecker) next(state []series.Value) error {
	w.spec.Replicas, w.spec.TemplateVersion = int(state[0].Num), state[1].Text
	before := w.last
	w.last = slices.Clone(state)
	if before == nil {
		w.begin(state)
		return nil
	}
	if err := w.checker.ObserveSpecChange(w.spec); err != nil {
		return err
	}
	for i := range w.versions {
		if w.running && w.runningPods(state, i) != w.runningPods(before, i) {
			w.checker.ObservePods(w.versions[i], w.runningPods(state, i))
		}
		now := values(state, i)
		if slices.Equal(now, values(before, i)) {
			continue
		}
		event := deployment.ReplicaSetEvent{ReplicaSet: w.replicaSet(state, i), Deleted: now[atSets].Num == 0}
		if err := w.checker.Observe(event); err != nil {
			return err
		}
	}
	return nil
}

func (w *scalingChecker) begin(state []series.Value) {
	var sets []deployment.ReplicaSet
	for i := range w.versions {
		if values(state, i)[atSets].Num > 0 {
			sets = append(sets, w.replicaSet(state, i))
		}
	}
	w.checker = deployment.NewChecker(w.spec, sets...)
	for i, v := range w.versions {
		if w.running {
			w.checker.ObservePods(v, w.runningPods(state, i))
		}
	}
}

func (w *scalingChecker) runningPods(state []series.Value, version int) int {
	return int(state[2+perVersion*len(w.versions)+version].Num)
}

func values(state []series.Value, version int) []series.Value {
	from := 2 + version*perVersion
	return state[from : from+perVersion]
}

// replicaSet extracts a version's ReplicaSet from state. Versions are indexed in creation order.
func (w *scalingChecker) replicaSet(state []series.Value, version int) deployment.ReplicaSet {
	v := values(state, version)
	return deployment.ReplicaSet{
		Name: w.versions[version], CreationTime: int64(version),
		Replicas: int(v[atSpecReplicas].Num), StatusReplicas: int(v[atPods].Num), Available: int(v[atAvailable].Num),
		DesiredReplicasAnnotation: int(v[atDesired].Num), MaxReplicasAnnotation: int(v[atMax].Num),
	}
}
