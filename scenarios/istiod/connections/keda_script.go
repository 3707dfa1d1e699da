package connections

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/istiod/syntheticmesh"
)

// Steps specific to istiod-keda.
const (
	StepCreateMesh = "create the mesh"
	StepGrowMesh   = "grow the mesh"
)

// runScript creates the mesh and the ScaledObject, starts istiod and the proxies, and grows the mesh.
// From then on, the number of istiod processes follows the Deployment that KEDA's HPA scales.
func (p *KEDAParams) runScript(ctx context.Context, st *driver.Driver) error {
	f := p.fleet()
	err := st.Steps(ctx, []driver.Step{
		{Name: StepCreateMesh, Do: func(ctx context.Context) error { return p.meshAfter(0).Create(ctx, st.Client) }},
		{Name: StepAutoscale, Do: func(ctx context.Context) error {
			return f.createAutoscaler(ctx, st, p.scaledObject(st.Namespace, st.Prometheus.URL()))
		}},
	})
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	var following sync.WaitGroup
	defer following.Wait()
	defer stop(nil)
	return f.runWithChange(ctx, st, istiodChange{
		StepName: StepGrowMesh, SettleTime: p.settleTime(),
		Do: func(stepCtx context.Context, st *driver.Driver) error {
			following.Go(func() { stop(f.followDeployment(ctx, st)) })
			return p.grow(stepCtx, st)
		},
		AwaitReady: func(ctx context.Context) error { return p.awaitScaleOut(ctx, st) },
	})
}

// scaledObject returns the ScaledObject of istiod's placeholder Deployment.
func (p *KEDAParams) scaledObject(namespace, prometheusURL string) *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject",
		"metadata": map[string]any{"name": istiodApp, "namespace": namespace},
		"spec": map[string]any{
			"scaleTargetRef":  map[string]any{"name": istiodApp},
			"minReplicaCount": int64(p.fleet().Replicas), "maxReplicaCount": int64(p.MaxReplicas),
			"triggers": []any{map[string]any{"type": "prometheus", "metadata": map[string]any{
				"serverAddress": prometheusURL, "query": p.query(), "threshold": strconv.Itoa(p.Threshold),
			}}},
		},
	}}
}

// followDeployment keeps the number of istiod processes at the Deployment's replicas until ctx ends.
func (f MeshParams) followDeployment(ctx context.Context, st *driver.Driver) error {
	for size := f.Replicas; ; {
		if desired := f.desiredReplicas(st); desired != size {
			size = desired
			if err := st.ControlPlane.Scale(ctx, size); err != nil {
				return err
			}
		}
		if err := st.Sleep(ctx, scalePollInterval); err != nil {
			return err
		}
	}
}

// grow adds the proxies and Services. It ends with one configuration change that affects every proxy,
// because a real mesh has such pushes all the time.
func (p *KEDAParams) grow(ctx context.Context, st *driver.Driver) error {
	begin, over := st.Clock.Now(), p.GrowthDuration.AsTimeDuration()
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error { return st.ControlPlane.Grow(groupCtx, p.AddedProxies, over) })
	group.Go(func() error {
		for batch := range growthSteps {
			if err := st.Sleep(groupCtx, over*time.Duration(batch)/growthSteps-st.Clock.Since(begin)); err != nil {
				return err
			}
			mesh := p.meshAfter(batch + 1)
			if err := mesh.CreateServices(groupCtx, st.Client, p.meshAfter(batch).Services(), mesh.Services()); err != nil {
				return fmt.Errorf("adding Services: %w", err)
			}
		}
		return nil
	})
	if err := group.Wait(); err != nil {
		return err
	}
	return st.Client.Create(ctx, syntheticmesh.FullPushFilter())
}

// awaitScaleOut waits until the HPA has reacted to the final load and that many replicas are Ready.
func (p *KEDAParams) awaitScaleOut(ctx context.Context, st *driver.Driver) error {
	low, _ := p.finalReplicas()
	limit := st.AdjustTimeout(readyLimit)
	if err := st.WaitFor(ctx, fmt.Sprintf("waiting for the HPA to scale istiod to %d replicas", low), deployments, limit,
		func(v *series.ObjectView) bool { return v.Spec.Replicas != nil && *v.Spec.Replicas >= low }); err != nil {
		return err
	}
	// AwaitReady needs the exact count, which the HPA may still raise.
	for begin := st.Clock.Now(); ; {
		err := st.ControlPlane.AwaitReady(ctx, p.fleet().desiredReplicas(st), time.Second)
		if !errors.Is(err, driver.ErrNotReached) {
			return err
		}
		if st.Clock.Since(begin) > limit {
			return fmt.Errorf("waiting for istiod's new replicas to be Ready: %w within %s", driver.ErrNotReached, limit)
		}
	}
}
