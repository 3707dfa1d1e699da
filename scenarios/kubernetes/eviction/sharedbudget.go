package eviction

import (
	"context"
	"errors"
	"fmt"
	"time"

	policyv1 "k8s.io/api/policy/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// SharedBudgetParams holds the parameters of the shared-budget scenario.
type SharedBudgetParams struct {
	StatefulSetCount int `json:"sets" min:"1" max:"10" doc:"number of StatefulSets whose pods the PodDisruptionBudget selects"`
	Replicas         int `json:"replicas" min:"1" max:"10" doc:"spec.replicas of each StatefulSet"`
	MinAvailable     int `json:"minAvailable" min:"1" max:"100" doc:"minAvailable of the PodDisruptionBudget"`
}

// SharedBudgetScenario updates several StatefulSets that share one PodDisruptionBudget at the same
// time, and requests an eviction during the update.
var SharedBudgetScenario = scenario.Definition[*SharedBudgetParams]{
	Name:    "shared-budget",
	Summary: "update several StatefulSets that share a PodDisruptionBudget: do ready pods drop below minAvailable?",

	Guards:               sharedBudgetGuardDescriptions,
	Defaults:             defaultSharedBudgetParams,
	RequiredCapabilities: scenario.ConstantFunc[*SharedBudgetParams](cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
	Check:                (*SharedBudgetParams).validate,
	Predict:              (*SharedBudgetParams).predict,
	Script:               (*SharedBudgetParams).runScript,
	ExpectedDuration:     (*SharedBudgetParams).expectedDuration,
}

func defaultSharedBudgetParams() *SharedBudgetParams {
	return &SharedBudgetParams{StatefulSetCount: 2, Replicas: 1, MinAvailable: 1}
}

func (p *SharedBudgetParams) validate(map[string]string) error {
	if p.MinAvailable > p.pods() {
		return scenario.NewFieldError("minAvailable",
			"the PDB requires %d pods, but the StatefulSets have only %d; lower minAvailable, or raise sets or replicas",
			p.MinAvailable, p.pods())
	}
	return nil
}

func (p *SharedBudgetParams) expectedDuration() time.Duration {
	return 6*time.Second + time.Duration(p.Replicas)*time.Second
}

func (p *SharedBudgetParams) pods() int { return p.StatefulSetCount * p.Replicas }

// stepEvictDuringUpdate names the script step that requests an eviction while the first updated pod
// of each StatefulSet is running but not ready.
const stepEvictDuringUpdate = "evict a pod"

// sharedBudgetScript holds the state of one run of the shared-budget script.
type sharedBudgetScript struct {
	*SharedBudgetParams
	*workload.Script
}

// runScript updates all StatefulSets, requests an eviction partway through, and lets the updates
// finish.
func (p *SharedBudgetParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := &workload.Script{Driver: st, Timeout: workload.SetupTimeout}
	s := sharedBudgetScript{p, w}
	w.AddStep(workload.StepDeploy, w.ReadyAfter(workload.V1, 0), s.create,
		workload.InvalidateRunOnError(s.await(s.Replicas-1, workload.V1, s.pods())))
	w.AddStep(workload.StepUpdate, func(ctx context.Context) error { return s.apply(ctx, workload.V2) },
		s.await(s.Replicas-1, workload.V2, s.pods()-s.StatefulSetCount))
	w.AddStep(stepEvictDuringUpdate, s.evict)
	w.AddStep(workload.StepSettle, w.ReadyAfter(workload.V2, 0), s.await(0, workload.V2, s.pods()))
	return w.Run(ctx)
}

func statefulSetName(i int) string { return fmt.Sprintf("%s-%c", workload.ObjectName, 'a'+i) }

// apply creates or patches all StatefulSets at a version.
func (s sharedBudgetScript) apply(ctx context.Context, version string) error {
	for i := range s.StatefulSetCount {
		set, err := workload.DefaultStatefulSet(s.Replicas).BuildStatefulSet(s.Namespace, version)
		if err != nil {
			return err
		}
		set.Name = statefulSetName(i)
		set.Spec.Selector.MatchLabels["set"], set.Spec.Template.Labels["set"] = set.Name, set.Name
		if version == workload.V1 {
			err = s.Client.Create(ctx, set)
		} else {
			err = s.Client.Patch(ctx, set, client.Merge)
		}
		if err != nil {
			return fmt.Errorf("applying %s: %w", set.Name, err)
		}
	}
	return nil
}

// await waits until each StatefulSet's pod at ordinal is running at version, and the PDB reports
// the given number of healthy pods.
func (s sharedBudgetScript) await(ordinal int, version string, healthy int) workload.Action {
	var actions []workload.Action
	for i := range s.StatefulSetCount {
		name := fmt.Sprintf("%s-%d", statefulSetName(i), ordinal)
		actions = append(actions, s.WaitUntil(name+" at "+version, recording.ResourcePods, func(v *series.ObjectView) bool {
			return v.Metadata.Name == name && v.Metadata.Labels[recording.VersionLabel] == version && v.Status.Phase == "Running"
		}))
	}
	return workload.ChainActions(append(actions,
		func(ctx context.Context) error {
			return s.WaitUnchanged(ctx, recording.ResourcePods, time.Second, s.Timeout)
		},
		s.WaitUntil(fmt.Sprintf("a PDB status with %d healthy pods", healthy), workload.ResourcePDBs, func(v *series.ObjectView) bool {
			return workload.IsGenerationObserved(v) && v.Status.CurrentHealthy == healthy
		}))...)
}

func (s sharedBudgetScript) create(ctx context.Context) error {
	return errors.Join(s.apply(ctx, workload.V1), s.Client.Create(ctx, workload.NewPDB(s.Namespace, intstr.FromInt(s.MinAvailable))))
}

// evict requests a dry-run eviction, like `kubectl drain --dry-run=server`. The API server responds
// as it would to a real eviction but deletes no pod, so only the update affects availability.
func (s sharedBudgetScript) evict(ctx context.Context) error {
	err := s.TypedClient.PolicyV1().Evictions(s.Namespace).Evict(ctx, &policyv1.Eviction{
		ObjectMeta:    metav1.ObjectMeta{Namespace: s.Namespace, Name: statefulSetName(0) + "-0"},
		DeleteOptions: &metav1.DeleteOptions{DryRun: []string{metav1.DryRunAll}},
	})
	if _, answered := errors.AsType[*apierrors.StatusError](err); answered {
		return nil
	}
	return err
}
