package eviction

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	policyv1 "k8s.io/api/policy/v1"

	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/kubernetes/workload"
)

// Step names of the eviction scenario.
const (
	StepNode      = "make a node"
	StepBudget    = "add a budget"
	StepUnready   = "pods lose their readiness"
	StepCordon    = "cordon the node"
	StepEvict     = "evict"
	StepAskBudget = "ask the disruption controller for a sign of life"
)

// scriptRun holds the state of one run of the eviction script.
type run struct {
	*Params
	workload.Script
	st *driver.Stage
	// unreadyPods holds the names of the pods that the script made unready.
	refused map[string]bool
}

// Script deploys the pods, makes some of them unready, requests evictions, and waits for the result
// to settle.
func (s Scenario) Script(ctx context.Context, params any, st *driver.Stage) error {
	p := params.(*Params)
	r := &run{Params: p, Script: workload.Script{Deployment: p.workload(), Stage: st}, st: st, refused: map[string]bool{}}
	var acts []workload.Act
	if p.drains() {
		acts = append(acts, r.Step(StepNode, r.makeNode(drainedSuffix)))
	}
	acts = append(acts, r.Step(workload.StepDeploy, r.deploy))
	if p.Budget != None {
		acts = append(acts, r.Step(StepBudget, r.addBudgets))
	}
	if p.Unready > 0 {
		acts = append(acts, r.Step(StepUnready, r.unready))
	}
	if p.drains() {
		acts = append(acts, r.Step(StepCordon, r.cordon))
	}
	ask := map[string]func(context.Context) error{Evictions: r.evictions, Drain: r.drain, Kubectl: r.kubectlDrain}
	acts = append(acts, r.Step(StepEvict, ask[p.How]), r.Step(workload.StepSettle, r.settle), func(ctx context.Context) error { return r.Finish(ctx, p.Quiet.Std()) })
	if p.Budget != None {
		acts = append(acts, r.Step(StepAskBudget, r.askBudget))
	}
	return workload.InOrder(ctx, acts...)
}

// neverReady is a startup time longer than any run. With it, no new pod becomes ready, and ready
// pods stay ready.
const never = 1000 * time.Hour

// deploy creates the Deployment and waits until all its pods are available.
func (r *run) deploy(ctx context.Context) error {
	r.st.Readiness.Open(workload.V1)
	d, err := r.deployment(r.st.Namespace)
	if err != nil {
		return err
	}
	if err := r.st.Client.Create(ctx, d); err != nil {
		return fmt.Errorf("creating the Deployment: %w", err)
	}
	if err := r.Complete(ctx, workload.V1, workload.SetUpLimit); err != nil {
		return fmt.Errorf("the set-up failed: %v", err)
	}
	r.st.Readiness.After(workload.V1, never)
	return nil
}

func (r *run) addBudgets(ctx context.Context) error {
	for i := range r.Budgets {
		if err := r.st.Client.Create(ctx, r.budget(r.st.Namespace, i)); err != nil {
			return err
		}
	}
	return r.counted(ctx)
}

// makePodsUnready marks the first pods, in name order, as unready.
func (r *run) unready(ctx context.Context) error {
	for _, pod := range r.pods()[:r.Unready] {
		r.refused[pod.Name] = true
		r.st.Readiness.Refuse(pod.Name, true)
	}
	if err := r.readyPods(ctx, r.Replicas-r.Unready); err != nil {
		return err
	}
	return r.counted(ctx)
}

// evictSequentially evicts one pod at a time and retries a pod whose eviction was refused.
func (r *run) evictions(ctx context.Context) error {
	left := r.names()
	for n := 0; n < r.Evictions && len(left) > 0; n++ {
		if n > 0 {
			if err := r.st.Pass(ctx, r.Interval.Std()); err != nil {
				return err
			}
		}
		code, err := r.evict(ctx, left[0])
		if err != nil {
			return err
		}
		if code == created {
			left = left[1:]
		}
		if err := r.replaced(ctx); err != nil {
			return err
		}
	}
	return nil
}

// settle waits until the Deployment, its pods and the PDBs stop changing.
func (r *run) settle(ctx context.Context) error {
	if err := r.Still(ctx, workload.ControlLimit); err != nil || r.Budget == None {
		return err
	}
	return r.st.Still(ctx, workload.Budgets, 500*time.Millisecond, workload.ControlLimit)
}

// checkControllerLiveness changes the PDB's policy after the last eviction, and waits until the
// disruption controller has observed the change.
func (r *run) askBudget(ctx context.Context) error {
	policy := policyv1.AlwaysAllow
	if r.Policy == string(policy) {
		policy = policyv1.IfHealthyBudget
	}
	b := &policyv1.PodDisruptionBudget{}
	b.Namespace, b.Name = r.st.Namespace, workload.Name
	body := fmt.Sprintf(`{"metadata":{"labels":{%q:"yes"}},"spec":{"unhealthyPodEvictionPolicy":%q}}`, workload.AskedLabel, policy)
	if err := r.st.Client.Patch(ctx, b, client.RawPatch(types.MergePatchType, []byte(body))); err != nil {
		return err
	}
	return r.st.Until(ctx, "an answer", workload.Budgets, workload.ControlLimit, func(v *series.View) bool {
		return v.Metadata.Name == workload.Name && v.Metadata.Labels[workload.AskedLabel] != "" && workload.Observed(v)
	})
}
