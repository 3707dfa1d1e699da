package workload

import (
	"encoding/json"
	"strconv"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// ResourcePDBs is the name of PodDisruptionBudgets in a recording.
const ResourcePDBs = "poddisruptionbudgets.policy"

// Annotations that the Deployment controller maintains
// (pkg/controller/deployment/util/deployment_util.go:37-50, v1.37.2).
const (
	revisionAnnotation = "deployment.kubernetes.io/revision"
	desiredAnnotation  = "deployment.kubernetes.io/desired-replicas"
	maxAnnotation      = "deployment.kubernetes.io/max-replicas"
)

// LivenessCheckLabel is set on a workload together with a harmless spec change. If the controller
// then updates observedGeneration, it is still alive.
const LivenessCheckLabel = "reckon.dev/asked"

// Names of time series. Per-version series are named by functions, such as
// DesiredReplicasSeries("v1").
const (
	SeriesSpecReplicas          = "replicas"    // spec.replicas of the Deployment
	SeriesTemplateVersion       = "template"    // version of its pod template
	SeriesRevision              = "revision"    // its revision annotation
	SeriesProgressingCondition  = "progressing" // condition Progressing as status/reason
	seriesRolloutComplete       = "done"        // 1 while the last version's rollout is complete
	seriesControllerAlive       = "answered"    // 1 once the controller has observed the liveness check
	SeriesTotalDesiredPods      = "total"       // sum of spec.replicas of all ReplicaSets
	SeriesAvailablePods         = "available"   // sum of status.availableReplicas of all ReplicaSets
	SeriesNonTerminatingPods    = "live"        // pods that exist and are not terminating
	seriesTerminatingPods       = "terminating" // pods that are being deleted
	SeriesExistingPods          = "existing"    // all pods, including terminating ones
	seriesUnfinishedPods        = "unfinished"  // pods that have neither succeeded nor failed
	SeriesReadyPods             = "ready"       // pods that are Ready and not terminating
	SeriesMissingOldPods        = "missing"     // spec.replicas minus the non-terminating pods of v1
	SeriesAvailabilityShortfall = "short"       // available pods missing below replicas - maxUnavailable
	SeriesDisruptionsAllowed    = "allowed"     // status.disruptionsAllowed of the PDB
	SeriesCurrentHealthy        = "healthy"     // status.currentHealthy of the PDB
	seriesRoutablePods          = "routable"    // pods that are Ready, including terminating ones
	seriesInTransition          = "unsettled"   // 1 while a pod is terminating or no pod is ready
)

// DesiredReplicasSeries and the following functions each return the name of a time series about the
// ReplicaSet or the pods of one pod template version.
func DesiredReplicasSeries(version string) string    { return "wanted." + version }
func StatusReplicasSeries(version string) string     { return "pods." + version }
func AvailablePodsSeries(version string) string      { return "available." + version }
func desiredAnnotationOf(version string) string      { return "desired." + version }
func maxAnnotationOf(version string) string          { return "max." + version }
func NonTerminatingPodsSeries(version string) string { return "live." + version }
func ReadyPodsSeries(version string) string          { return "ready." + version }
func RevisionSeries(version string) string           { return "revision." + version }
func ReplicaSetCountSeries(version string) string    { return "sets." + version }
func routablePodsSeries(version string) string       { return "routable." + version }
func unfinishedOf(version string) string             { return "unfinished." + version }

// podCountSeries returns the series of a Deployment that count pods, directly or through a status.
func podCountSeries(versions []string) []string {
	out := []string{seriesTerminatingPods, SeriesExistingPods, seriesUnfinishedPods, SeriesReadyPods, seriesRoutablePods,
		SeriesCurrentHealthy, SeriesDisruptionsAllowed}
	for _, v := range versions {
		out = append(out, StatusReplicasSeries(v), AvailablePodsSeries(v), NonTerminatingPodsSeries(v), ReadyPodsSeries(v),
			routablePodsSeries(v), unfinishedOf(v))
	}
	return out
}

// PDBSeriesDefinitions defines the series of the drill's PodDisruptionBudget.
func PDBSeriesDefinitions() []series.Definition {
	budget := func(name, doc string, value func(*series.ObjectView) int) series.Definition {
		return series.Definition{Name: name, Unit: "pods", Description: doc,
			Object: &series.FromObject{Resource: ResourcePDBs, Value: func(v *series.ObjectView) (series.Value, bool) {
				return series.Number(float64(value(v))), v.Status.ObservedGeneration != nil
			}}}
	}
	return []series.Definition{
		budget(SeriesDisruptionsAllowed, "status.disruptionsAllowed",
			func(v *series.ObjectView) int { return v.Status.DisruptionsAllowed }),
		budget(SeriesCurrentHealthy, "status.currentHealthy", func(v *series.ObjectView) int { return v.Status.CurrentHealthy }),
	}
}

// DeploymentSeriesDefinitions defines the series of a Deployment whose pod template goes through these versions.
func DeploymentSeriesDefinitions(versions ...string) []series.Definition {
	defs := []series.Definition{
		ofDeployment(SeriesSpecReplicas, "spec.replicas of the Deployment", readSpecReplicas),
		ofDeployment(SeriesTemplateVersion, "version of the Deployment's pod template", readTemplateVersion),
		ofDeployment(SeriesRevision, "revision of the Deployment", func(v *series.ObjectView) (series.Value, bool) {
			text := v.Metadata.Annotations[revisionAnnotation]
			return series.Text(text), text != ""
		}),
		ofDeployment(SeriesProgressingCondition, "status and reason of the Progressing condition", ConditionReader("Progressing")),
		ofDeployment(seriesRolloutComplete, "1 while the rollout of the last version is complete",
			func(v *series.ObjectView) (series.Value, bool) {
				return BoolValue(IsRolloutComplete(v, versions[len(versions)-1])), true
			}),
		ofDeployment(seriesControllerAlive, "1 once the controller has responded to the liveness check", ReadLivenessCheck),
	}
	var desired, available, live []string
	for _, v := range versions {
		defs = append(defs,
			replicaSets(DesiredReplicasSeries(v), v, "spec.replicas",
				func(w *series.ObjectView) float64 { return number(w.Spec.Replicas) }),
			replicaSets(StatusReplicasSeries(v), v, "status.replicas",
				func(w *series.ObjectView) float64 { return float64(w.Status.Replicas) }),
			replicaSets(AvailablePodsSeries(v), v, "status.availableReplicas",
				func(w *series.ObjectView) float64 { return float64(w.Status.AvailableReplicas) }),
			replicaSets(desiredAnnotationOf(v), v, "desired-replicas annotation", annotation(desiredAnnotation)),
			replicaSets(maxAnnotationOf(v), v, "max-replicas annotation", annotation(maxAnnotation)),
			replicaSets(RevisionSeries(v), v, "revision annotation", annotation(revisionAnnotation)),
			replicaSets(ReplicaSetCountSeries(v), v, "count", func(*series.ObjectView) float64 { return 1 }),
			DefinePodCount(unfinishedOf(v), v, "pods that have not exited", isUnfinished),
			DefinePodCount(NonTerminatingPodsSeries(v), v, "non-terminating pods", IsNotTerminating),
			DefinePodCount(ReadyPodsSeries(v), v, "ready pods", isServing),
		)
		desired, available, live = append(desired, DesiredReplicasSeries(v)), append(available, AvailablePodsSeries(v)),
			append(live, NonTerminatingPodsSeries(v))
	}
	return append(defs,
		DefinePodSum(SeriesTotalDesiredPods, "sum of spec.replicas over all ReplicaSets", desired),
		DefinePodSum(SeriesAvailablePods, "sum of status.availableReplicas over all ReplicaSets", available),
		DefinePodSum(SeriesNonTerminatingPods, "non-terminating pods", live),
		DefinePodCount(seriesTerminatingPods, "", "terminating pods",
			(*series.ObjectView).IsTerminating),
		DefinePodCount(SeriesReadyPods, "", "ready pods", isServing),
		DefinePodCount(SeriesExistingPods, "", "all pods, including terminating ones", func(*series.ObjectView) bool { return true }),
		DefinePodCount(seriesUnfinishedPods, "", "pods that have not exited", isUnfinished),
		DefineMissingPods(SeriesMissingOldPods, "spec.replicas minus the non-terminating pods of v1", NonTerminatingPodsSeries(V1)),
	)
}

func ofDeployment(name, doc string, read ValueReader) series.Definition {
	return DefineWorkloadSeries(recording.ResourceDeployments, name, doc, read)
}

// ValueReader returns the value that a time series takes from an object, or false if it has none.
type ValueReader = func(*series.ObjectView) (series.Value, bool)

// DefineWorkloadSeries defines a time series that is read from the run's only object of the resource.
func DefineWorkloadSeries(resource, name, doc string, read ValueReader) series.Definition {
	return series.Definition{Name: name, Description: doc, Object: &series.FromObject{Resource: resource, Value: read}}
}

func readSpecReplicas(v *series.ObjectView) (series.Value, bool) {
	return series.Number(number(v.Spec.Replicas)), v.Spec.Replicas != nil
}

func readTemplateVersion(v *series.ObjectView) (series.Value, bool) {
	return series.Text(TemplateVersion(v)), true
}

// TemplateVersion returns the version label in the pod template of a workload or ReplicaSet.
func TemplateVersion(v *series.ObjectView) string {
	return v.Spec.Template.Metadata.Labels[recording.VersionLabel]
}

func number(n *int) float64 { return float64(ptr.Deref(n, 0)) }

// ConditionReader returns a function that reads an object's status condition as "status/reason".
func ConditionReader(conditionType string) ValueReader {
	return func(v *series.ObjectView) (series.Value, bool) {
		for _, c := range v.Status.Conditions {
			if c.Type == conditionType {
				return series.Text(c.Status + "/" + c.Reason), true
			}
		}
		return series.Value{}, false
	}
}

// ReadLivenessCheck returns 1 once the workload has LivenessCheckLabel and its controller has
// observed that generation.
func ReadLivenessCheck(v *series.ObjectView) (series.Value, bool) {
	return BoolValue(v.Metadata.Labels[LivenessCheckLabel] != "" && IsGenerationObserved(v)), true
}

// IsGenerationObserved reports whether status.observedGeneration has caught up with the spec. A
// stale status must never be read as success (kubernetes#49637).
func IsGenerationObserved(v *series.ObjectView) bool {
	var seen int
	return json.Unmarshal(v.Status.ObservedGeneration, &seen) == nil && seen >= v.Metadata.Generation
}

// BoolValue converts true to the series value 1, and false to 0.
func BoolValue(b bool) series.Value {
	if b {
		return series.Number(1)
	}
	return series.Number(0)
}

func replicaSets(name, version, doc string, value func(*series.ObjectView) float64) series.Definition {
	return series.Definition{Name: name, Unit: "pods", Description: doc + " of the ReplicaSets of " + version, Sum: &series.SumOfObjects{
		Resource: recording.ResourceReplicaSets, Value: func(v *series.ObjectView) (float64, bool) {
			return value(v), TemplateVersion(v) == version
		},
	}}
}

func annotation(name string) func(*series.ObjectView) float64 {
	return func(v *series.ObjectView) float64 {
		n, err := strconv.Atoi(v.Metadata.Annotations[name])
		if err != nil {
			return 0
		}
		return float64(n)
	}
}

// DefinePodCount defines a series that counts the matching pods of a version, or of all versions if version
// is empty. It ignores Reckon's helper pods.
func DefinePodCount(name, version, doc string, counts func(*series.ObjectView) bool) series.Definition {
	if version != "" {
		doc += " (" + version + ")"
	}
	return series.Definition{Name: name, Unit: "pods", Description: doc, Sum: &series.SumOfObjects{
		Resource: recording.ResourcePods, Value: func(v *series.ObjectView) (float64, bool) {
			labels := v.Metadata.Labels
			return 1, labels[driver.HelperPodLabel] == "" && (version == "" || labels[recording.VersionLabel] == version) && counts(v)
		},
	}}
}

// IsNotTerminating reports whether an object has no deletion timestamp.
func IsNotTerminating(v *series.ObjectView) bool { return !v.IsTerminating() }

// isUnfinished reports whether a pod has neither succeeded nor failed. The Recreate strategy waits
// only for such pods, although a finished pod exists until the kubelet removes it
// (pkg/controller/deployment/recreate.go:110, v1.37.2). Simulated pods are removed immediately.
func isUnfinished(v *series.ObjectView) bool {
	return v.Status.Phase != "Succeeded" && v.Status.Phase != "Failed"
}

// isServing reports whether a pod is ready and not terminating.
func isServing(v *series.ObjectView) bool { return v.IsReady() && !v.IsTerminating() }

// DefinePodSum defines a time series that adds up the given pod counts.
func DefinePodSum(name, doc string, inputs []string) series.Definition {
	return DerivePodCount(name, doc, inputs, func(in []float64) (sum float64) {
		for _, v := range in {
			sum += v
		}
		return sum
	})
}

// DefinePodsBelow defines a time series of how far the pod count named input is below minimum.
func DefinePodsBelow(name, doc, input string, minimum int) series.Definition {
	return DerivePodCount(name, doc, []string{input}, func(in []float64) float64 { return float64(minimum) - in[0] })
}

// DefineMissingPods defines a time series of how far the pod count named input is below spec.replicas.
func DefineMissingPods(name, doc, input string) series.Definition {
	return DerivePodCount(name, doc, []string{SeriesSpecReplicas, input}, func(in []float64) float64 { return in[0] - in[1] })
}

// DerivePodCount defines a pod count that is computed from other time series. It is never negative.
func DerivePodCount(name, doc string, inputs []string, compute func(inputs []float64) float64) series.Definition {
	return series.Definition{Name: name, Unit: "pods", Description: doc,
		Derive: &series.Derived{Inputs: inputs, Value: func(in []float64) float64 { return max(0, compute(in)) }}}
}
