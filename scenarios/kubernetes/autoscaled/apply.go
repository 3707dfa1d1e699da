package autoscaled

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
	"reckon.dev/reckon/scenarios/shared/autoscaling"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Values of the "field" parameter, which specifies whether the manifest keeps, never had, or drops
// spec.replicas.
const (
	replicasKept    = "kept"
	replicasAbsent  = "absent"
	replicasRemoved = "removed"
)

// ApplyParams holds the parameters of the autoscaled-apply scenario. Replicas is the value in the
// manifest.
type ApplyParams struct {
	workload.DeploymentSource
	Replicas          int               `json:"replicas" min:"1" max:"500" doc:"spec.replicas in the applied manifest"`
	ReplicasFieldMode string            `json:"field" enum:"kept,absent,removed" doc:"whether the applied manifest keeps spec.replicas, never had it, or removes it"`
	MinReplicas       int               `json:"minReplicas" min:"1" max:"500" doc:"minReplicas of the HPA"`
	MaxReplicas       int               `json:"maxReplicas" min:"1" max:"500" doc:"maxReplicas of the HPA; the simulated load needs this many pods"`
	QuietPeriod       scenario.Duration `json:"quiet" min:"10s" doc:"how long to watch for unexpected changes at the end; at least two HPA syncs"`
}

// ManifestApplyScenario applies a manifest to a Deployment that its HPA has scaled to maxReplicas, and
// checks how far the replica count drops and how it recovers.
var ManifestApplyScenario = scenario.Definition[*ApplyParams]{
	Name:    "autoscaled-apply",
	Summary: "apply a manifest to a Deployment that an HPA has scaled up: how far does the replica count drop?",

	Guards:               applyGuardDescriptions,
	Defaults:             defaultApplyParams,
	RequiredCapabilities: scenario.ConstantFunc[*ApplyParams](cluster.Capabilities{cluster.CapabilityScriptedReadiness}),
	Check:                (*ApplyParams).validate,
	Predict:              (*ApplyParams).predict,
	Script:               (*ApplyParams).runScript,
	ExpectedDuration:     (*ApplyParams).expectedDuration,
	ShortenTimes:         workload.Shortener(defaultApplyParams),
	// The CRD that stubs the metrics API is cluster-wide.
	NeedsDedicatedCluster: scenario.ConstantFunc[*ApplyParams](true),
}

func defaultApplyParams() *ApplyParams {
	return &ApplyParams{Replicas: 3, ReplicasFieldMode: replicasKept, MinReplicas: 3, MaxReplicas: 20,
		QuietPeriod: scenario.Duration(12 * time.Second)}
}

func (p *ApplyParams) validate(map[string]string) error {
	if p.MinReplicas > p.MaxReplicas {
		return scenario.NewFieldError("minReplicas",
			"the HPA's minimum (%d) exceeds maxReplicas (%d); lower minReplicas or raise maxReplicas",
			p.MinReplicas, p.MaxReplicas)
	}
	return nil
}

func (p *ApplyParams) expectedDuration() time.Duration {
	return 15*time.Second + 5*p.Origin.MinReady() +
		time.Duration(len(p.replicaSequence(newestRules)))*autoscaling.SyncPeriod + p.QuietPeriod.AsTimeDuration()
}

// deployment returns the Deployment as it is before the apply.
func (p *ApplyParams) deployment() workload.DeploymentParams {
	d := workload.DefaultDeployment(p.MaxReplicas)
	d.DeploymentSource = p.DeploymentSource
	return d
}

// AdaptObjects implements workload.ObjectAdapter.
func (p *ApplyParams) AdaptObjects(set *userobjects.Set) {
	set.Replace(set.Workload(), "spec.replicas", p.MaxReplicas,
		judge.DecidesNothing("the run starts where the HPA has scaled the Deployment to maxReplicas"))
	removeHPAs(set)
}

func removeHPAs(set *userobjects.Set) {
	for _, o := range set.OfKind("HorizontalPodAutoscaler") {
		set.Remove(o, judge.DecidesNothing("an HPA with the parameters minReplicas and maxReplicas and with simulated metrics takes its place"))
	}
}

// runScript waits for the HPA to stabilize, applies v2, and waits until all replicas are back.
func (p *ApplyParams) runScript(ctx context.Context, st *driver.Driver) error {
	w := p.deployment().NewScript(st, workload.ScriptTimeout(p.expectedDuration()))
	w.AddDeployStep()
	w.AddStep(stepAutoscale, func(ctx context.Context) error { return p.createHPA(ctx, st) })
	w.AddStep(workload.StepUpdate, w.ReadyAfter(workload.V2, 0), w.Patch("%s", p.patch()))
	back := w.WaitUntil("a complete rollout at maxReplicas", recording.ResourceDeployments, func(v *series.ObjectView) bool {
		return workload.IsRolloutComplete(v, workload.V2) && v.Status.Replicas == p.MaxReplicas
	})
	w.AddStep(workload.StepSettle, func(ctx context.Context) error { return cmp.Or(back(ctx), w.WaitUntilSettled(workload.V2)(ctx)) })
	w.AddFinalSteps(p.QuietPeriod.AsTimeDuration())
	return autoscaling.ExternalMetricsStub{Driver: st}.InstallAndRun(ctx, 100*p.MaxReplicas, w.Run)
}

func (p *ApplyParams) createHPA(ctx context.Context, st *driver.Driver) error {
	autoscaler, err := autoscaling.NewHPA("rollback/autoscaler.yaml", st.Namespace, p.MinReplicas, p.MaxReplicas)
	if err != nil {
		return err
	}
	autoscaler.Spec.ScaleTargetRef.APIVersion, autoscaler.Spec.ScaleTargetRef.Kind = "apps/v1", "Deployment"
	autoscaler.Spec.ScaleTargetRef.Name = p.Origin.ObjectName()
	if err := st.Client.Create(ctx, autoscaler); err != nil {
		return fmt.Errorf("creating the HPA: %w", err)
	}
	return st.WaitFor(ctx, "a stable HPA at maxReplicas", autoscaling.ResourceHPAs, autoscaling.DiscoveryTimeout,
		autoscaling.IsStableAt(p.MaxReplicas))
}

// patch returns what the three-way merge of kubectl apply or Helm would send: the fields that
// differ from the live object, and null for fields that only the previous manifest had.
func (p *ApplyParams) patch() string {
	replicas := map[string]string{replicasKept: fmt.Sprintf(`"replicas":%d,`, p.Replicas),
		replicasRemoved: `"replicas":null,`}[p.ReplicasFieldMode]
	return fmt.Sprintf(`{"spec":{%s"template":{"metadata":{"labels":{%q:%q}}}}}`, replicas, recording.VersionLabel, workload.V2)
}
