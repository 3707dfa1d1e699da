//go:build linux

package cli_test

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/util/testutil/await"
	"reckon.dev/reckon/harness/util/testutil/tier"
	"reckon.dev/reckon/harness/workflow/live/livedrill"
)

// timedPauseSteps are the canary steps that the drill staged-rollback is written for.
const timedPauseSteps = "[{setWeight: 5}, {pause: {duration: 5s}}, {setWeight: 100}]"

// manualPauseSteps have an indefinite pause, so that each move of the drill writes something.
const manualPauseSteps = "[{setWeight: 5}, {pause: {}}, {setWeight: 100}]"

func TestDrillsOnExistingCluster(t *testing.T) {
	tier.Long.SkipUnlessEnabled(t)
	th := newLiveCluster(t, "v1.8.2")
	t.Run("shops", func(t *testing.T) {
		t.Run("the guide", func(t *testing.T) { t.Parallel(); followsTheGuide(t, th) })
		t.Run("refusals", func(t *testing.T) { t.Parallel(); testRefusals(t, th) })
		t.Run("interference", func(t *testing.T) { t.Parallel(); testInterference(t, th) })
		t.Run("evictions", func(t *testing.T) { t.Parallel(); testEvictions(t, th) })
		t.Run("values", func(t *testing.T) { t.Parallel(); watchMarkedCluster(t, th) })
		steps, cuts := []int{3, 4}, []int{3}
		if tier.Wide.Enabled() {
			for name, script := range map[string]string{
				"evict-canary": "update, evict 100% canary", "evict-first": "evict 1 stable, update, evict 100% canary",
			} {
				t.Run(name, func(t *testing.T) { t.Parallel(); testEvictionDuringUpdate(t, th, name, script) })
			}
			steps = []int{1, 2, 3, 4, 5, 6, 7, 8}
			cuts = steps[:7] // the last write already restores the Rollout
		}
		for _, n := range cuts {
			t.Run(fmt.Sprintf("the wire is cut after write %d", n), func(t *testing.T) { t.Parallel(); testConnectionLost(t, th, n) })
		}
		for _, n := range steps {
			t.Run(fmt.Sprintf("killed after write %d", n), func(t *testing.T) { t.Parallel(); testKilled(t, th, n) })
		}
	})
}

// drillArgs returns the arguments that plan and run share.
func (s *shop) drillArgs(name string) []string {
	return []string{name, "--rollout", s.namespace + "/checkout"}
}

// planDrill runs `reckon plan` and returns the plan and its hash.
func (s *shop) planDrill(name string, flags ...string) (p livedrill.Plan, hash string) {
	s.t.Helper()
	c := s.start(slices.Concat([]string{"plan", "-o", "json"}, s.drillArgs(name), flags)...)
	c.expectExit(0)
	var out struct {
		livedrill.Plan
		Hash string
	}
	if err := json.Unmarshal([]byte(c.stdout.String()), &out); err != nil {
		s.t.Fatalf("%v: %s", err, c.stdout.String())
	}
	return out.Plan, out.Hash
}

func (s *shop) startDrill(name, hash string, flags ...string) *command {
	s.t.Helper()
	return s.start(slices.Concat([]string{"run", "--results", s.t.TempDir(), "-o", "json", "--plan", hash}, s.drillArgs(name), flags)...)
}

// grantAndTrust applies the RBAC objects that a command prints, and trusts the cluster at tier.
func (s *shop) grantAndTrust(tier string, command ...string) {
	s.t.Helper()
	s.grant(command...)
	s.revokePods() // reading pods is optional; the guide's test has that permission
	s.start("trust", "-n", s.namespace, "--tier", tier).expectExit(0)
}

// verdict holds the fields of the JSON output that these tests check.
type verdict struct {
	ExitCode int
	Runs     []struct {
		Outcome string
		Stopped bool
		Claims  []struct{ ID, Observed, Status string }
	}
}

func verdictOf(t *testing.T, c *command) verdict {
	t.Helper()
	var v verdict
	if err := json.Unmarshal([]byte(c.stdout.String()), &v); err != nil || len(v.Runs) != 1 {
		t.Fatalf("%v: %s", err, c.stdout.String())
	}
	return v
}

func testRefusals(t *testing.T, th *liveCluster) {
	s := th.newShop(t, "refused", manualPauseSteps)
	refused := func(want string, args ...string) {
		t.Helper()
		c := s.start(args...)
		c.expectExit(6)
		if !strings.Contains(c.stderrText(), want) || strings.Count(c.stderrText(), "\n") != 1 {
			t.Errorf("%v: expected one line with %q:\n%s", args, want, c.stderrText())
		}
	}
	drill := append([]string{"plan"}, s.drillArgs("staged-rollback")...)
	refused("may not get the namespace kube-system", "trust", "-n", "refused")
	s.grantAndTrust("template", "watch", "-n", "refused")
	refused("has no RBAC permission to", append([]string{"run", "--plan", func() string { _, hash := s.planDrill("staged-rollback"); return hash }()},
		s.drillArgs("staged-rollback")...)...)
	refused("namespace other on stage is not trusted", "watch", "-n", "other", "rollout/checkout")
	refused("--plan is missing", append([]string{"run"}, s.drillArgs("staged-rollback")...)...)
	_, old := s.planDrill("staged-rollback")
	s.edit("kubectl-scale", func(ro *v1alpha1.Rollout) { ro.Spec.Replicas = new(int32(3)) })
	s.until("it has three pods", func(ro *v1alpha1.Rollout) bool {
		return ro.Status.AvailableReplicas == 3 && ro.Status.Phase == v1alpha1.RolloutPhaseHealthy
	})
	refused("the plan has changed", append([]string{"run", "--plan", old}, s.drillArgs("staged-rollback")...)...)
	s.edit("argocd-controller", func(ro *v1alpha1.Rollout) {
		ro.Annotations = map[string]string{"argocd.argoproj.io/tracking-id": "shop:argoproj.io/Rollout:refused/checkout"}
	})
	refused(`write script[0] as "update by git"`, drill...)
}

// testInterference checks that a change by another client makes a run invalid. It runs behind a
// proxy whose path contains "/api/", on a Rollout that Argo CD manages.
func testInterference(t *testing.T, th *liveCluster) {
	s := th.newShop(t, "git", manualPauseSteps)
	s.loginThroughProxy("/api/endpoints/1/kubernetes")
	file := s.t.TempDir() + "/drill.yaml"
	writeFile(t, file, "apiVersion: reckon/v1\nkind: Drill\nmetadata: {name: drift}\nspec:\n  scenarios:\n  - {name: rollout, params: {script: [update, promote by you]}}\n")
	s.grantAndTrust("template", "plan", file, "--rollout", "git/checkout")
	s.edit("argocd-controller", func(ro *v1alpha1.Rollout) { ro.Labels = map[string]string{"team": "shop"} })
	template := s.rollout().Spec.Template
	_, hash := s.planDrill(file, "--allow-drift")
	c := s.startDrill(file, hash, "--allow-drift")
	c.await("waiting for you to promote")
	s.edit("kubectl-scale", func(ro *v1alpha1.Rollout) { ro.Spec.Replicas = new(int32(3)) })
	c.await("by kubectl-scale")
	c.expectExit(4)
	if v := verdictOf(t, c); v.Runs[0].Outcome != "invalid" || v.Runs[0].Stopped || v.ExitCode != 4 {
		t.Error(c.stdout.String())
	}
	if !strings.Contains(c.stderrText(), "Another client changed spec.replicas,") ||
		!reflect.DeepEqual(s.rollout().Spec.Template, template) {
		t.Errorf("%s\n%s", c.stderrText(), s.spec())
	}
}

// testKilled checks that a killed drill leaves the Rollout in the state that the plan announced,
// and that clean restores everything that another client has not changed since.
func testKilled(t *testing.T, th *liveCluster, after int) {
	s := th.newShop(t, fmt.Sprintf("killed-%d", after), manualPauseSteps)
	s.grantAndTrust("template", "plan", "staged-rollback", "--rollout", s.namespace+"/checkout")
	before, found := s.spec(), s.rollout().Status.StableRS
	p, hash := s.planDrill("staged-rollback")
	c := s.startDrill("staged-rollback", hash)
	c.runUntil(fmt.Sprintf("write %d", after), func() bool { return len(s.writes()) >= after })
	c.signal(syscall.SIGKILL)
	c.wait()
	after = s.awaitPlannedState(p, found)
	want := before
	const editedSteps = `[{"setWeight":40}]`
	if after == 4 { // the drill has changed the steps by now
		ro := s.rollout()
		patch := []byte(`{"spec":{"strategy":{"canary":{"steps":` + editedSteps + `}}}}`)
		if err := s.clientAs("kubectl-edit").Patch(t.Context(), ro, client.RawPatch(types.MergePatchType, patch)); err != nil {
			t.Fatal(err)
		}
	}
	again := s.start(append([]string{"run", "--plan", hash}, s.drillArgs("staged-rollback")...)...)
	again.expectExit(6)
	if !strings.Contains(again.stderrText(), "`reckon clean --context stage`") {
		t.Error(again.stderrText())
	}
	clean := s.start("clean")
	clean.expectExit(0)
	if after == 4 {
		if !strings.Contains(clean.stdout.String(), "Another client changed spec.strategy.canary.steps,") ||
			!strings.Contains(s.spec(), editedSteps) {
			t.Errorf("%s\n%s", clean.stdout.String(), s.spec())
		}
		return
	}
	if got := s.spec(); got != want || !strings.Contains(clean.stdout.String(), "has its original value") {
		t.Errorf("the spec was\n%s\nand is\n%s\n%s", want, got, clean.stdout.String())
	}
	if ro := s.rollout(); ro.Status.StableRS != found || ro.Status.CurrentPodHash != found {
		t.Errorf("stable is %s, wanted %s, found was %s", ro.Status.StableRS, ro.Status.CurrentPodHash, found)
	}
}

// awaitPlannedState waits for the state that the plan announces after the latest write, and returns
// the number of writes. On a slow machine the drill may get further than the test intended.
func (s *shop) awaitPlannedState(p livedrill.Plan, found string) (writes int) {
	s.t.Helper()
	s.until("it is left as announced", func(ro *v1alpha1.Rollout) bool {
		writes = min(len(s.writes()), len(p.Steps))
		return inPlannedState(ro, p.Steps[writes-1].StateIfInterrupted, found)
	})
	s.t.Logf("left after write %d", writes)
	return writes
}

// inPlannedState reports whether the Rollout is in the steady state that the plan announced.
func inPlannedState(ro *v1alpha1.Rollout, want livedrill.SteadyState, found string) bool {
	is := func(hash, named string) bool {
		return hash == named || hash != found && strings.HasPrefix(named, "new ")
	}
	weight := 100
	if ro.Status.StableRS != ro.Status.CurrentPodHash && ro.Status.Canary.Weights != nil {
		weight = int(ro.Status.Canary.Weights.Canary.Weight)
	}
	rest := ro.Status.Phase == v1alpha1.RolloutPhaseHealthy || ro.Status.Phase == v1alpha1.RolloutPhasePaused
	return rest && is(ro.Status.StableRS, want.StableHash) && is(ro.Status.CurrentPodHash, want.DesiredHash) &&
		weight == want.CanaryWeight && ro.Status.Abort == want.Aborted
}

// testConnectionLost checks that a drill that loses its connection exits and reports what remains,
// and that clean restores it.
func testConnectionLost(t *testing.T, th *liveCluster, after int) {
	s := th.newShop(t, fmt.Sprintf("cut-%d", after), manualPauseSteps)
	w := newTCPProxy(t, th.admin.Host)
	s.login(w.url())
	s.grantAndTrust("template", "plan", "staged-rollback", "--rollout", s.namespace+"/checkout")
	before, found := s.spec(), s.rollout().Status.StableRS
	p, hash := s.planDrill("staged-rollback")
	c := s.startDrill("staged-rollback", hash)
	c.runUntil(fmt.Sprintf("write %d", after), func() bool { return len(s.writes()) >= after })
	w.setDown(true)
	c.expectExit(7)
	s.awaitPlannedState(p, found)
	if !strings.Contains(c.stderrText(), "reckon clean --context stage") {
		t.Error(c.stderrText())
	}
	w.setDown(false)
	s.start("clean").expectExit(0)
	s.expectSpec(before)
}

// plainRollout is a template for further Rollouts without traffic routing.
const plainRollout = `
apiVersion: argoproj.io/v1alpha1
kind: Rollout
metadata: {name: NAME}
spec:
  replicas: 2
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec: {containers: [{name: app, image: "shop/NAME:1"}]}
  strategy: {canary: {STRATEGY}}
`

// controllerManifest is a placeholder Deployment of Argo Rollouts with simulated pods. The real
// controller runs as a process outside the cluster.
const controllerManifest = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: argo-rollouts, namespace: argo-rollouts}
spec:
  selector: {matchLabels: {app: argo-rollouts}}
  template:
    metadata: {labels: {app: argo-rollouts}}
    spec: {containers: [{name: argo-rollouts, image: "quay.io/argoproj/argo-rollouts:v1.8.3"}]}
`

// Of five Rollouts, the upgrade redeploys only the one with a preferred anti-affinity.
func TestWatchControllerUpgrade(t *testing.T) {
	tier.Wide.SkipUnlessEnabled(t) // compiles two more releases
	th := newLiveCluster(t, "v1.8.3")
	next := t.TempDir()
	th.start("build", "argo-rollouts@v1.9.2", "--into", next).expectExit(0)
	s := th.newShop(t, "fleet", timedPauseSteps)
	s.apply(controllerManifest)
	preferred := "antiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: {weight: 1}}"
	for name, strategy := range map[string]string{"cart": "", "search": "steps: [{setWeight: 50}]",
		"mail": "maxSurge: 1", "spread": preferred} {
		s.apply(strings.NewReplacer("NAME", name, "STRATEGY", strategy).Replace(plainRollout))
	}
	healthy := func(name, image string) {
		t.Helper()
		await.Until(t, name+" is healthy", func() bool {
			ro := &v1alpha1.Rollout{}
			err := s.client.Get(t.Context(), client.ObjectKey{Namespace: "fleet", Name: name}, ro)
			return err == nil && ro.Status.Phase == v1alpha1.RolloutPhaseHealthy && ro.Status.Replicas == 2 &&
				strings.HasSuffix(ro.Spec.Template.Spec.Containers[0].Image, image)
		})
	}
	for _, name := range []string{"cart", "search", "mail", "spread"} {
		healthy(name, ":1")
	}
	spread := &v1alpha1.Rollout{ObjectMeta: metav1.ObjectMeta{Namespace: "fleet", Name: "spread"}}
	update := []byte(`[{"op":"replace","path":"/spec/template/spec/containers/0/image","value":"shop/spread:2"}]`)
	if err := s.client.Patch(t.Context(), spread, client.RawPatch(types.JSONPatchType, update)); err != nil {
		t.Fatal(err)
	}
	healthy("spread", ":2")

	s.grant("watch", "-n", "fleet", "--all")
	s.start("trust", "-n", "fleet,argo-rollouts").expectExit(0)
	c := s.start("watch", "-n", "fleet", "--all", "--results", t.TempDir(), "-o", "json")
	c.await("watching 5 Rollouts in fleet")
	th.replaceController(t, filepath.Join(next, "rollouts-controller"))
	d := &appsv1.Deployment{ObjectMeta: metav1.ObjectMeta{Namespace: "argo-rollouts", Name: "argo-rollouts"}}
	image := []byte(`[{"op":"replace","path":"/spec/template/spec/containers/0/image","value":"quay.io/argoproj/argo-rollouts:v1.9.2"}]`)
	if err := s.client.Patch(t.Context(), d, client.RawPatch(types.JSONPatchType, image)); err != nil {
		t.Fatal(err)
	}
	c.expectExit(0)
	v := verdictOf(t, c).Runs[0]
	i := slices.IndexFunc(v.Claims, func(c struct{ ID, Observed, Status string }) bool { return c.ID == "fleet under v1.9.2" })
	if v.Outcome != "pass" || i < 0 || v.Claims[i].Observed != "4 untouched, 1 redeployed" {
		t.Error(c.stdout.String())
	}
	if writes := s.writes(); len(writes) > 0 {
		t.Errorf("a watch wrote %v", writes)
	}
}
