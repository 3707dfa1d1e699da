//go:build linux

package engine_test

import (
	"context"
	"errors"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes"
	"k8s.io/utils/clock"

	"reckon.dev/reckon/drills"
	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/cluster/kind"
	"reckon.dev/reckon/harness/infra/cluster/providers"
	"reckon.dev/reckon/harness/infra/component/istio"
	"reckon.dev/reckon/harness/infra/toolchain"
	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/manifest/rolloutvalidation"
	"reckon.dev/reckon/harness/model/rollouts"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/engine"
	"reckon.dev/reckon/harness/workflow/plan"
)

// kindRig is an engine that uses kind clusters.
type kindRig struct {
	*engine.Engine
	t        *testing.T
	cell     plan.Cell
	parts    engine.Artifacts
	provider *kind.Provider
	messages *progress
}

// small configures a rollback that takes about a minute on a busy machine.
var small = []string{"replicas=3", "minPodsPerReplicaSet=1", "ramp=2s", "quiet=2s", "rate=50"}

func newKindRig(t *testing.T) *kindRig {
	t.Helper()
	tier.ReckonPathForKind(t)
	b := &toolchain.Builder{}
	r := &kindRig{t: t, messages: &progress{},
		provider: providers.NewKind(providers.Config{ClustersDir: filepath.Join(t.TempDir(), "clusters"), Builder: b,
			NodeImage: "build", OnProgress: func(string) {}})}
	r.Engine = &engine.Engine{
		ResultsDir: t.TempDir(), Builder: b, Clock: clock.RealClock{}, ReckonVersion: "test", OnProgress: r.messages.add,
		ProviderFor: func(plan.Cell, engine.Artifacts) (cluster.Provider, error) { return r.provider, nil },
	}
	d, err := drills.Find("rollback-window")
	if err != nil {
		t.Fatal(err)
	}
	p, err := plan.New(d, plan.Overrides{ParamAssignments: small, Provider: cluster.ProviderKind}, rolloutvalidation.Validator)
	if err != nil {
		t.Fatal(err)
	}
	r.cell = p.Cells[0]
	if r.parts, err = r.BuildComponents(t.Context(), r.cell); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { r.nothingLeft(t) })
	return r
}

func (r *kindRig) nothingLeft(t *testing.T) {
	ctx := context.WithoutCancel(t.Context())
	if err := r.Close(ctx); err != nil {
		t.Error(err)
	}
	left, err := r.provider.List(ctx)
	if err != nil || len(left) > 0 {
		t.Errorf("clusters left: %v, %v", left, err)
	}
	removed, err := r.provider.Clean(ctx, false)
	if err != nil || len(removed) > 0 {
		t.Errorf("there was something to clean: %v, %v", removed, err)
	}
}

func (r *kindRig) judged() *engine.RunResult {
	r.t.Helper()
	out, err := r.Run(r.t.Context(), r.cell, r.parts, 1)
	if err != nil {
		r.t.Fatalf("no verdict: %v", err)
	}
	r.t.Logf("%s, %d facts, %.1f s: %s", out.Run.Verdict.Outcome, out.Run.Verdict.RecordCount, out.Run.Verdict.DurationSec,
		strings.Join(out.Run.Verdict.Reasons, "; "))
	return out
}

// All subtests run in sequence on one cluster. None may see leftovers of an earlier one, even a
// failed one.
func TestRunsOnRealPods(t *testing.T) {
	r := newKindRig(t)
	for _, c := range []struct {
		name string
		play func(t *testing.T, r *kindRig)
	}{
		{"requests end in a verdict that is the same offline", passes},
		{"a client that is evicted makes the run invalid", clientGone},
		{"a controller that ends makes the run invalid", controllerGone},
		{"an interrupt leaves nothing", interrupted},
		{"a run after all of these passes", passes},
		{"an istiod that goes away leaves its claims open", istiodGone},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := *r // the copy shares the engine's clusters
			r.t, r.Disturbances = t, nil
			c.play(t, &r)
		})
	}
}

func passes(t *testing.T, r *kindRig) {
	out := r.judged()
	if out.Run.Verdict.Outcome != judge.Pass {
		t.Errorf("outcome %s", out.Run.Verdict.Outcome)
	}
	again, err := engine.Judge(out.Dir, engine.PredictFromHeader)
	if err != nil || again.Verdict.Outcome != out.Run.Verdict.Outcome ||
		!slices.EqualFunc(again.Verdict.Claims, out.Run.Verdict.Claims, sameClaim) {
		t.Errorf("judged again: %v, %v", again.Verdict.Outcome, err)
	}
	due := int64(0)
	for _, m := range out.Run.Verdict.Measures {
		for _, p := range m.Periods {
			due += p.ScheduledRequests
		}
	}
	if due < 500 {
		t.Errorf("only %d requests were reported", due)
	}
}

func sameClaim(a, b judge.ClaimResult) bool {
	return a.ID == b.ID && a.Status == b.Status && a.Observed == b.Observed
}

// disturb force-deletes the pods that match selector when the rollback starts. An empty namespace
// means all namespaces.
func (r *kindRig) disturb(name, namespace, selector string) {
	r.Disturbances = []engine.Disturbance{{
		Name: name, TriggerStep: rollouts.PhaseTitleRollBackToV1, SafeOnSharedCluster: true,
		Inject: func(ctx context.Context, c cluster.Cluster) error { return deletePods(ctx, c, namespace, selector) },
	}}
}

func deletePods(ctx context.Context, c cluster.Cluster, namespace, selector string) error {
	client, err := kubernetes.NewForConfig(c.RESTConfig())
	if err != nil {
		return err
	}
	list, err := client.CoreV1().Pods(namespace).List(ctx, metav1.ListOptions{LabelSelector: selector})
	if err == nil && len(list.Items) == 0 {
		err = errors.New("no such pod")
	}
	now := int64(0)
	for _, p := range list.Items {
		err = errors.Join(err, client.CoreV1().Pods(p.Namespace).Delete(ctx, p.Name, metav1.DeleteOptions{GracePeriodSeconds: &now}))
	}
	return err
}

// Clients keep their routes while istiod is down, but missed updates make the delivery claim
// inconclusive.
func istiodGone(t *testing.T, r *kindRig) {
	r.disturb("istiod is killed", istio.Namespace, "app=istiod")
	out := r.judged()
	if out.Run.Verdict.Outcome != judge.OutcomeInconclusive {
		t.Errorf("outcome %s, want inconclusive", out.Run.Verdict.Outcome)
	}
	for _, c := range out.Run.Verdict.Claims {
		if open := c.Status == judge.Inconclusive; c.ID == "delivered" && !open || c.Status == judge.StatusBroken {
			t.Errorf("claim %s is %s: %s", c.ID, c.Status, c.Why)
		}
	}
}

func clientGone(t *testing.T, r *kindRig) {
	r.disturb("the client is evicted", "", driver.HelperPodLabel)
	out := r.judged()
	if v := out.Run.Verdict; v.Outcome != judge.Invalid || !strings.Contains(strings.Join(v.Reasons, " "), "traffic") {
		t.Errorf("%s: %q", v.Outcome, v.Reasons)
	}
}

// A controller that is killed and replaced makes the run invalid.
func controllerGone(t *testing.T, r *kindRig) {
	r.disturb("the controller is killed", "", "app.kubernetes.io/name="+scenario.ArgoRollouts)
	out := r.judged()
	if v := out.Run.Verdict; v.Outcome != judge.Invalid || !strings.Contains(strings.Join(v.Reasons, " "), scenario.ArgoRollouts) {
		t.Errorf("%s: %q", v.Outcome, v.Reasons)
	}
}

func interrupted(t *testing.T, r *kindRig) {
	ctx, cancel := context.WithCancelCause(t.Context())
	why := errors.New("ctrl-c")
	r.OnProgress = func(p engine.Progress) {
		if p.Text == rollouts.PhaseTitleUpgradeToV2 {
			time.AfterFunc(time.Second, func() { cancel(why) })
		}
	}
	defer func() { r.OnProgress = r.messages.add }()
	_, err := r.Run(ctx, r.cell, r.parts, 1)
	if aborted, ok := errors.AsType[*engine.AbortError](err); !ok || !errors.Is(aborted, why) {
		t.Errorf("error %v", err)
	}
}
