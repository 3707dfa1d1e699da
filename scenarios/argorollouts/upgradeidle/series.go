package upgradeidle

import (
	"fmt"
	"regexp"
	"strings"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/upgrades"
)

// Prefixes of time series names. Each object has its own series, named PREFIX/NAMESPACE/NAME.
const (
	seriesRevision   = "revision"
	seriesHash       = "pod hash"
	seriesStable     = "stable hash"
	seriesIndex      = "step index"
	seriesGeneration = "generation"
	seriesPhase      = "phase"
	seriesMessage    = "status message"
	seriesWrites     = "rollout writes"
	seriesSet        = "replicaset"
	seriesSetSpec    = "replicaset generation"
	seriesSetSize    = "replicaset size"
	seriesDeadline   = "scale-down deadline"
	seriesPod        = "pod"
	seriesSelector   = "selector"
	seriesRoutes     = "routes"
	seriesSubsets    = "subsets"
	seriesRuns       = "analysis run"
	// seriesLost has one entry for each spec field that the new CRDs pruned.
	seriesLost = "lost"
	// seriesDisturbed and seriesLostSum are computed from the other series.
	seriesDisturbed = "rollouts disturbed"
	seriesLostSum   = "fields lost"
)

// logLost is the log component under which the script records the spec fields that new CRDs prune.
const logLost = "reckon/lost"

// Resources that the series are read from.
const (
	rolloutResource = "rollouts.argoproj.io"
	setResource     = "replicasets.apps"
	podResource     = "pods"
)

// deadlineAnnotation marks a ReplicaSet in its scale-down delay
// (pkg/apis/rollouts/v1alpha1/types.go, DefaultReplicaSetScaleDownDeadlineAnnotationKey, v1.8.3).
const deadlineAnnotation = "scale-down-deadline"

// definitions returns the scenario's series.
func definitions() []series.Definition {
	type view = *series.ObjectView
	each := func(name, resource string, value func(view) (series.Value, bool)) series.Definition {
		return series.Definition{Name: name,
			PerObject: &series.EachObject{Resource: resource, ValueWhenDeleted: new(series.Text("")), Value: value}}
	}
	text := func(name, resource string, value func(view) string) series.Definition {
		return each(name, resource, func(v view) (series.Value, bool) { return series.Text(value(v)), true })
	}
	owner := func(name, resource, kind string) series.Definition {
		return each(name, resource, func(v view) (series.Value, bool) {
			owner := runner.ControllerOwnerName(v.Metadata.OwnerReferences, kind)
			return series.Text(owner), owner != ""
		})
	}
	replicaSet := func(name string, value func(view) series.Value) series.Definition {
		return each(name, setResource, func(v view) (series.Value, bool) {
			return value(v), runner.ControllerOwnerName(v.Metadata.OwnerReferences, "Rollout") != ""
		})
	}
	generation := func(v view) series.Value { return series.Number(float64(v.Metadata.Generation)) }
	return []series.Definition{
		text(seriesRevision, rolloutResource, func(v view) string { return v.Metadata.Annotations[runner.RevisionAnnotation] }),
		text(seriesHash, rolloutResource, func(v view) string { return v.Status.CurrentPodHash }),
		text(seriesStable, rolloutResource, func(v view) string { return v.Status.StableRS }),
		text(seriesIndex, rolloutResource, index),
		each(seriesGeneration, rolloutResource, func(v view) (series.Value, bool) { return generation(v), true }),
		text(seriesPhase, rolloutResource, func(v view) string { return v.Status.Phase }),
		text(seriesMessage, rolloutResource, func(v view) string { return v.Status.Message }),
		{Name: seriesWrites, PerObject: &series.EachObject{Resource: rolloutResource, PointPerWrite: true,
			Value: func(view) (series.Value, bool) { return series.Number(1), true }}},
		owner(seriesSet, setResource, "Rollout"),
		replicaSet(seriesSetSpec, generation),
		replicaSet(seriesSetSize, func(v view) series.Value { return series.Number(float64(ptr.Deref(v.Spec.Replicas, 1))) }),
		replicaSet(seriesDeadline, func(v view) series.Value { return series.Text(v.Metadata.Annotations[deadlineAnnotation]) }),
		owner(seriesPod, podResource, "ReplicaSet"),
		owner(seriesRuns, recording.ResourceAnalysisRuns, "Rollout"),
		text(seriesSelector, recording.ResourceServices, func(v view) string { return string(v.Spec.Selector) }),
		text(seriesRoutes, recording.ResourceVirtualServices, routes),
		text(seriesSubsets, recording.ResourceDestinationRules, subsets),
		upgrades.RejectedObjectsSeries,
		{Name: seriesLost, Log: &series.FromLog{Component: logLost, Match: regexp.MustCompile(`^(.*)$`)}},
		{Name: seriesDisturbed, Unit: "Rollouts", Description: disturbedDescription,
			Sample: &series.FromSample{MetricName: seriesDisturbed}},
		{Name: seriesLostSum, Unit: "fields", Description: lostFieldsDescription, Sample: &series.FromSample{MetricName: seriesLostSum}},
	}
}

func index(v *series.ObjectView) string {
	if v.Status.CurrentStepIndex == nil {
		return ""
	}
	return fmt.Sprint(*v.Status.CurrentStepIndex)
}

// routes formats a VirtualService's routes and weights, such as "primary: stable 100, canary 0".
func routes(v *series.ObjectView) string {
	var out []string
	for _, r := range v.Spec.HTTP {
		var to []string
		for _, d := range r.Route {
			to = append(to, strings.TrimSuffix(fmt.Sprintf("%s %s", d.Destination.Host, d.Destination.Subset), " ")+
				fmt.Sprintf(" %d", d.Weight))
		}
		out = append(out, r.Name+": "+strings.Join(to, ", "))
	}
	return strings.Join(out, "; ")
}

// subsets formats a DestinationRule's subsets with the hashes that they select.
func subsets(v *series.ObjectView) string {
	var out []string
	for _, s := range v.Spec.Subsets {
		out = append(out, s.Name+" "+s.Labels["rollouts-pod-template-hash"])
	}
	return strings.Join(out, ", ")
}
