package workload

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/intstr"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/intorpercent"
	"reckon.dev/reckon/harness/model/statefulset"
	"reckon.dev/reckon/harness/scenario"
)

// StatefulSetParams holds the scenario parameters that configure a StatefulSet.
type StatefulSetParams struct {
	StatefulSetSource
	Replicas            int                       `json:"replicas" min:"0" max:"50" doc:"spec.replicas of the StatefulSet"`
	Partition           int                       `json:"partition" min:"0" max:"1000" doc:"rolling update partition; pods with a lower ordinal are not updated"`
	PodManagementPolicy string                    `json:"policy" enum:"OrderedReady,Parallel" doc:"spec.podManagementPolicy of the StatefulSet"`
	MaxUnavailable      intorpercent.IntOrPercent `json:"maxUnavailable" unset:"0" doc:"pods that may be unavailable during an update: a number or percentage; 0 leaves it unset"`
	TerminationDelay    scenario.Duration         `json:"linger" doc:"how long a pod takes to terminate"`
}

// DefaultStatefulSet returns parameters with the Kubernetes API defaults.
func DefaultStatefulSet(replicas int) StatefulSetParams {
	return StatefulSetParams{Replicas: replicas, PodManagementPolicy: string(statefulset.OrderedReady)}
}

// ModelSpec converts the parameters to the spec that the StatefulSet model uses.
func (p StatefulSetParams) ModelSpec() statefulset.Spec {
	return statefulset.Spec{
		Replicas: p.Replicas, Policy: statefulset.PodManagementPolicy(p.PodManagementPolicy), Partition: p.Partition,
		MaxUnavailable: p.MaxUnavailable,
	}
}

// revisionHistoryLimit is the Kubernetes default for spec.revisionHistoryLimit.
const revisionHistoryLimit = 10

// BuildStatefulSet returns a sample StatefulSet with these parameters, with the given pod template
// version.
func (p StatefulSetParams) BuildStatefulSet(namespace, version string) (*appsv1.StatefulSet, error) {
	set := &appsv1.StatefulSet{}
	if err := readManifest("workload/statefulset.yaml", namespace, set); err != nil {
		return nil, err
	}
	rolling := &appsv1.RollingUpdateStatefulSetStrategy{Partition: new(int32(p.Partition))}
	if p.MaxUnavailable.Value > 0 {
		rolling.MaxUnavailable = new(intstr.Parse(p.MaxUnavailable.String()))
	}
	set.Spec.Replicas = new(int32(p.Replicas))
	set.Spec.PodManagementPolicy = appsv1.PodManagementPolicyType(p.PodManagementPolicy)
	set.Spec.RevisionHistoryLimit = new(int32(revisionHistoryLimit))
	set.Spec.UpdateStrategy = appsv1.StatefulSetUpdateStrategy{Type: appsv1.RollingUpdateStatefulSetStrategyType, RollingUpdate: rolling}
	configureTemplate(&set.Spec.Template, version, p.TerminationDelay.AsTimeDuration())
	return set, nil
}

// ModelRulesAndSpec returns the model rules for the run's kube-controller-manager version, and the spec as the
// run's API server would store it.
func (p StatefulSetParams) ModelRulesAndSpec(versions map[string]string) (rules statefulset.ReleaseRules, spec statefulset.Spec) {
	rules, _ = statefulset.RulesFor(scenario.ControllerManagerVersion(versions))
	spec = p.ModelSpec()
	if !StoresMaxUnavailable(versions) {
		spec.MaxUnavailable = intorpercent.IntOrPercent{}
	}
	return rules, spec
}

// StoresMaxUnavailable reports whether the API server keeps the maxUnavailable field. This depends
// on the API server's own feature gate.
func StoresMaxUnavailable(versions map[string]string) bool {
	server, _ := statefulset.RulesFor(versions[scenario.Kubernetes])
	return server.MaxUnavailableGateEnabled
}

// BasePrediction returns a prediction with the model name and notes, but no series or claims.
func (p StatefulSetParams) BasePrediction(versions map[string]string) judge.Prediction {
	rules, _ := p.ModelRulesAndSpec(versions)
	out := judge.Prediction{
		Workload: p.Origin.WorkloadName("StatefulSet", p.Replicas),
		Model:    "statefulset " + string(rules.Group), Notes: p.Origin.PredictionNotes(),
		Substitutions: p.Origin.Substitutions(nil),
		// The name of a revision is a hash, which differs between releases that behave the same.
		UncomparedSeries: []string{SeriesCurrentRevision, SeriesUpdateRevision},
	}
	out.Notes = append(out.Notes, p.featureGateNotes(rules, versions)...)
	return out
}

// featureGateNotes returns a note if maxUnavailable is dropped or ignored. The API server and the
// controller manager each have a feature gate for it, whose default depends on the version.
func (p StatefulSetParams) featureGateNotes(rules statefulset.ReleaseRules, versions map[string]string) []string {
	switch {
	case p.MaxUnavailable.Value == 0:
		return nil
	case !StoresMaxUnavailable(versions):
		return []string{fmt.Sprintf(
			"the API server of Kubernetes %s drops maxUnavailable, because the MaxUnavailableStatefulSet feature gate is off",
			versions[scenario.Kubernetes])}
	case !rules.MaxUnavailableGateEnabled:
		return []string{fmt.Sprintf(
			"kube-controller-manager %s ignores the stored maxUnavailable, because its MaxUnavailableStatefulSet feature gate is off",
			scenario.ControllerManagerVersion(versions))}
	}
	return nil
}
