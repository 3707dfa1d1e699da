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
	stepCreateNode       = "make a node"
	stepCreatePDB        = "add a budget"
	stepMakePodsUnready  = "pods lose their readiness"
	stepCordon           = "cordon the node"
	StepEvict            = "evict"
	StepPDBLivenessCheck = "ask the disruption controller for a sign of life"
)

// scriptRun holds the state of one run of the eviction script.
type scriptRun struct {
	*Params
	*workload.DeploymentScript
	// unreadyPods holds the names of the pods that the script made unready.
	unreadyPods map[string]bool
}

// runScript deploys the pods, makes some of them unready, requests evictions, and waits for the
// result to settle.
func (p *Params) runScript(ctx context.Context, st *driver.Driver) error {
	r := &scriptRun{p, p.workload().NewScript(st, workload.ControllerTimeout), map[string]bool{}}
	if p.drains() {
		r.AddStep(stepCreateNode, r.makeNode(drainedSuffix))
	}
	r.AddStep(workload.StepDeploy, r.Create(r.pinToNodes), r.ReadyAfter(workload.V1, neverReady))
	if p.PDBLimitField != NoPDB {
		r.AddStep(stepCreatePDB, workload.InvalidateRunOnError(r.createPDBs))
	}
	if p.UnreadyPods > 0 {
		r.AddStep(stepMakePodsUnready, workload.InvalidateRunOnError(r.makePodsUnready))
	}
	if p.drains() {
		r.AddStep(stepCordon, r.cordon)
	}
	evict := map[string]workload.Action{MethodEvictions: r.evictSequentially, MethodDrain: r.drain, MethodKubectl: r.kubectlDrain}
	r.AddStep(StepEvict, evict[p.Method])
	r.AddStep(workload.StepSettle, r.settle)
	r.AddFinalSteps(p.QuietPeriod.AsTimeDuration())
	if p.PDBLimitField != NoPDB {
		r.AddStep(StepPDBLivenessCheck, r.checkControllerLiveness)
	}
	return r.Run(ctx)
}

// neverReady is a startup time longer than any run. With it, no new pod becomes ready, and ready
// pods stay ready.
const neverReady = 1000 * time.Hour

func (r *scriptRun) createPDBs(ctx context.Context) error {
	if r.UserObjects() != nil { // the PDBs were created with the Deployment
		return r.waitPDBsCurrent(ctx)
	}
	for i := range r.PDBCount {
		if err := r.Client.Create(ctx, r.buildPDB(r.Namespace, i)); err != nil {
			return err
		}
	}
	return r.waitPDBsCurrent(ctx)
}

// makePodsUnready marks the first pods, in name order, as unready.
func (r *scriptRun) makePodsUnready(ctx context.Context) error {
	for _, pod := range r.pods()[:r.UnreadyPods] {
		r.unreadyPods[pod.Name] = true
		r.Readiness.SetUnready(pod.Name, true)
	}
	if err := r.waitReadyPods(ctx, r.Replicas-r.UnreadyPods); err != nil {
		return err
	}
	return r.waitPDBsCurrent(ctx)
}

// evictSequentially evicts one pod at a time and retries a pod whose eviction was refused.
func (r *scriptRun) evictSequentially(ctx context.Context) error {
	left := r.pods()
	for n := 0; n < r.Evictions && len(left) > 0; n++ {
		if n > 0 {
			if err := r.Sleep(ctx, r.Interval.AsTimeDuration()); err != nil {
				return err
			}
		}
		code, err := r.evict(ctx, left[0].Name)
		if err != nil {
			return err
		}
		if code == created {
			left = left[1:]
		}
		if err := r.waitReplaced(ctx); err != nil {
			return err
		}
	}
	return nil
}

// settle waits until the Deployment, its pods and the PDBs stop changing.
func (r *scriptRun) settle(ctx context.Context) error {
	if err := r.WaitIdle(ctx); err != nil || r.PDBLimitField == NoPDB {
		return err
	}
	return r.WaitUnchanged(ctx, workload.ResourcePDBs, workload.IdleTime, workload.ControllerTimeout)
}

// checkControllerLiveness changes the PDB's policy after the last eviction, and waits until the
// disruption controller has observed the change.
func (r *scriptRun) checkControllerLiveness(ctx context.Context) error {
	policy := policyv1.AlwaysAllow
	if r.UnhealthyPodEvictionPolicy == string(policy) {
		policy = policyv1.IfHealthyBudget
	}
	b := &policyv1.PodDisruptionBudget{}
	b.Namespace, b.Name = r.Namespace, r.pdbName(0)
	body := fmt.Sprintf(`{"metadata":{"labels":{%q:"yes"}},"spec":{"unhealthyPodEvictionPolicy":%q}}`, workload.LivenessCheckLabel, policy)
	if err := r.Client.Patch(ctx, b, client.RawPatch(types.MergePatchType, []byte(body))); err != nil {
		return err
	}
	return r.WaitFor(ctx, "the controller's response to a liveness check", workload.ResourcePDBs, workload.ControllerTimeout,
		func(v *series.ObjectView) bool {
			return v.Metadata.Name == b.Name && v.Metadata.Labels[workload.LivenessCheckLabel] != "" &&
				workload.IsGenerationObserved(v)
		})
}
