package upgradenoop

import (
	"fmt"
	"regexp"
	"strings"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
	"reckon.dev/reckon/scenarios/shared/bulkapply"
)

// Series name prefixes. Each has one series per object.
const (
	seriesRevision   = "revision"
	seriesHash       = "pod hash"
	seriesStable     = "stable hash"
	seriesIndex      = "step index"
	seriesGeneration = "generation"
	seriesPhase      = "phase"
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
	// seriesLost holds the lines that the script logs.
	seriesLost = "lost"
	// seriesDisturbed and seriesLostSum are computed from the other series.
	seriesDisturbed = "rollouts disturbed"
	seriesLostSum   = "fields lost"
)

// Component names under which the script logs its findings.
const (
	logLost = "reckon/lost"
)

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
	gone := series.Text("")
	rollout := func(name string, value func(*series.ObjectView) series.Value) series.Definition {
		return series.Definition{Name: name, PerObject: &series.EachObject{Resource: rolloutResource, ValueWhenDeleted: &gone,
			Value: func(v *series.ObjectView) (series.Value, bool) { return value(v), true }}}
	}
	owned := func(name, resource, kind string, value func(*series.ObjectView, string) series.Value) series.Definition {
		return series.Definition{Name: name,
			PerObject: &series.EachObject{Resource: resource, ValueWhenDeleted: &gone,
				Value: func(v *series.ObjectView) (series.Value, bool) {
					owner := ownerOf(v, kind)
					return value(v, owner), owner != ""
				}}}
	}
	route := func(name, resource string, value func(*series.ObjectView) string) series.Definition {
		return series.Definition{Name: name,
			PerObject: &series.EachObject{Resource: resource, ValueWhenDeleted: &gone,
				Value: func(v *series.ObjectView) (series.Value, bool) {
					return series.Text(value(v)), true
				}}}
	}
	everything := regexp.MustCompile(`^(.*)$`)
	return []series.Definition{
		rollout(seriesRevision, func(v *series.ObjectView) series.Value {
			return series.Text(v.Metadata.Annotations[runner.RevisionAnnotation])
		}),
		rollout(seriesHash, func(v *series.ObjectView) series.Value { return series.Text(v.Status.CurrentPodHash) }),
		rollout(seriesStable, func(v *series.ObjectView) series.Value { return series.Text(v.Status.StableRS) }),
		rollout(seriesIndex, func(v *series.ObjectView) series.Value { return series.Text(index(v)) }),
		rollout(seriesGeneration, func(v *series.ObjectView) series.Value { return series.Number(float64(v.Metadata.Generation)) }),
		rollout(seriesPhase, func(v *series.ObjectView) series.Value { return series.Text(v.Status.Phase) }),
		{Name: seriesWrites, PerObject: &series.EachObject{Resource: rolloutResource, PointPerWrite: true,
			Value: func(*series.ObjectView) (series.Value, bool) { return series.Number(1), true }}},
		owned(seriesSet, setResource, "Rollout", func(_ *series.ObjectView, owner string) series.Value { return series.Text(owner) }),
		owned(seriesSetSpec, setResource, "Rollout", func(v *series.ObjectView, _ string) series.Value {
			return series.Number(float64(v.Metadata.Generation))
		}),
		owned(seriesSetSize, setResource, "Rollout", func(v *series.ObjectView, _ string) series.Value { return series.Number(size(v)) }),
		owned(seriesDeadline, setResource, "Rollout", func(v *series.ObjectView, _ string) series.Value {
			return series.Text(v.Metadata.Annotations[deadlineAnnotation])
		}),
		owned(seriesPod, podResource, "ReplicaSet", func(_ *series.ObjectView, owner string) series.Value { return series.Text(owner) }),
		owned(seriesRuns, "analysisruns.argoproj.io", "Rollout",
			func(_ *series.ObjectView, owner string) series.Value { return series.Text(owner) }),
		route(seriesSelector, "services", func(v *series.ObjectView) string { return string(v.Spec.Selector) }),
		route(seriesRoutes, "virtualservices.networking.istio.io", routes),
		route(seriesSubsets, "destinationrules.networking.istio.io", subsets),
		bulkapply.Rejections,
		{Name: seriesLost, Log: &series.FromLog{Component: logLost, Match: everything}},
		{Name: seriesDisturbed, Unit: "Rollouts", Description: disturbedDescription,
			Sample: &series.FromSample{MetricName: seriesDisturbed}},
		{Name: seriesLostSum, Unit: "fields", Description: lostFieldsDescription, Sample: &series.FromSample{MetricName: seriesLostSum}},
	}
}

func ownerOf(v *series.ObjectView, kind string) string {
	for _, o := range v.Metadata.OwnerReferences {
		if o.Controller && o.Kind == kind {
			return o.Name
		}
	}
	return ""
}

func index(v *series.ObjectView) string {
	if v.Status.CurrentStepIndex == nil {
		return ""
	}
	return fmt.Sprint(*v.Status.CurrentStepIndex)
}

func size(v *series.ObjectView) float64 {
	if v.Spec.Replicas == nil {
		return 1
	}
	return float64(*v.Spec.Replicas)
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
