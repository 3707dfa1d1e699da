//go:build linux

package engine_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/dynamic"
	"k8s.io/client-go/kubernetes"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/component/argorollouts"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/scenarios/argorollouts/runner"
)

// drillNamespace is the workload's namespace on a dedicated cluster.
const drillNamespace = "drill"

// frozen returns a disturbance that stops the named process with SIGSTOP for a while and calls
// meddle meanwhile.
func frozen(name string, long time.Duration, meddle func(context.Context, cluster.Cluster) error) func(context.Context,
	cluster.Cluster) error {
	return func(ctx context.Context, c cluster.Cluster) error {
		if err := sendTo(c, name, syscall.SIGSTOP); err != nil {
			return err
		}
		meddled := make(chan error, 1)
		go func() { meddled <- meddle(ctx, c) }() // may block until the process resumes
		select {
		case <-time.After(long):
		case <-ctx.Done():
		}
		return errors.Join(sendTo(c, name, syscall.SIGCONT), <-meddled)
	}
}

// scaleUp makes a change that Argo Rollouts must react to.
func scaleUp(ctx context.Context, c cluster.Cluster) error {
	client, err := dynamic.NewForConfig(c.RESTConfig())
	if err != nil {
		return err
	}
	_, err = client.Resource(v1alpha1.RolloutGVR).Namespace(drillNamespace).
		Patch(ctx, runner.RolloutName, types.MergePatchType, []byte(`{"spec":{"replicas":3}}`), metav1.PatchOptions{})
	return err
}

// losePod deletes a pod that the controller manager must replace.
func losePod(ctx context.Context, c cluster.Cluster) error {
	kube, err := kubernetes.NewForConfig(c.RESTConfig())
	if err != nil {
		return err
	}
	pods := kube.CoreV1().Pods(drillNamespace)
	list, err := pods.List(ctx, metav1.ListOptions{LabelSelector: recording.VersionLabel + "=" + rollouts.V1})
	if err != nil || len(list.Items) == 0 {
		return fmt.Errorf("%d pods of v1: %w", len(list.Items), err)
	}
	return pods.Delete(ctx, list.Items[0].Name, metav1.DeleteOptions{})
}

// A frozen component cannot react to changes. A quiet period that is quiet only for that reason
// must not pass, however short it is.
func TestFrozenComponentDoesNotPassQuietClaim(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	for part, meddle := range map[string]func(context.Context, cluster.Cluster) error{
		argorollouts.ComponentName: scaleUp, cluster.APIServer: scaleUp, "etcd": scaleUp, cluster.ControllerManager: losePod,
	} {
		for _, quiet := range []time.Duration{2 * time.Second, 10 * time.Second} {
			t.Run(fmt.Sprintf("%s for %s", part, quiet), func(t *testing.T) {
				if quiet > 2*time.Second {
					tier.Wide.SkipUnlessEnabled(t)
				}
				t.Parallel()
				r := newRig(t, "quiet="+quiet.String())
				r.Disturbances = []engine.Disturbance{{Name: "freeze " + part, TriggerStep: runner.StepQuietPeriod,
					Inject: frozen(part, quiet+time.Second, meddle)}}
				v := r.judged().Run.Verdict
				if claim := claimOf(t, v, "quiet"); v.Outcome == judge.Pass || claim.Status == judge.StatusHeld {
					t.Errorf("%s, and the claim is %s: %s", v.Outcome, claim.Status, claim.Observed)
				}
			})
		}
	}
}

func TestPermanentlyFrozenComponentIsInconclusive(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	r := newRig(t)
	r.Disturbances = []engine.Disturbance{{Name: "freeze", TriggerStep: runner.StepQuietPeriod,
		Inject: func(_ context.Context, c cluster.Cluster) error {
			return sendTo(c, cluster.ControllerManager, syscall.SIGSTOP)
		}}}
	v := r.judged().Run.Verdict
	if claim := claimOf(t, v, "quiet"); v.Outcome != judge.OutcomeInconclusive ||
		!strings.HasPrefix(claim.Why, cluster.ControllerManager+" sent no heartbeat") {
		t.Errorf("%s: %+v", v.Outcome, claim)
	}
}

// The prediction holds even if a reconcile takes longer than the interval between pods becoming
// ready.
func TestSlowControllerPasses(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	t.Parallel()
	r := newRig(t, "replicas=3", "minPodsPerReplicaSet=2", "ramp=300ms")
	r.Disturbances = []engine.Disturbance{{Name: "hesitate", TriggerStep: rollouts.PhaseTitleRollBackToV1,
		Inject: func(ctx context.Context, c cluster.Cluster) error {
			if err := awaitSize(ctx, c, 2); err != nil {
				return err
			}
			return frozen(argorollouts.ComponentName, time.Second, func(context.Context, cluster.Cluster) error { return nil })(ctx, c)
		}}}
	wantPass(t, r.judged())
}

// awaitSize waits until the ReplicaSet of v1 has the given desired size.
func awaitSize(ctx context.Context, c cluster.Cluster, size int32) error {
	kube, err := kubernetes.NewForConfig(c.RESTConfig())
	if err != nil {
		return err
	}
	changes, err := kube.AppsV1().ReplicaSets(drillNamespace).Watch(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}
	defer changes.Stop()
	for change := range changes.ResultChan() {
		set, ok := change.Object.(*appsv1.ReplicaSet)
		if ok && set.Spec.Template.Labels[recording.VersionLabel] == rollouts.V1 && *set.Spec.Replicas == size {
			return nil
		}
	}
	return errors.New("the watch ended")
}

func claimOf(t *testing.T, v judge.Verdict, id string) judge.ClaimResult {
	t.Helper()
	for _, c := range v.Claims {
		if c.ID == id {
			return c
		}
	}
	t.Fatalf("no claim %s", id)
	return judge.ClaimResult{}
}
