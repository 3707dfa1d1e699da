//go:build linux

package cli_test

import (
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/util/testutil/await"
)

// neighborManifest is a Deployment whose pods have all labels of the Rollout's stable pods, and names
// that sort before theirs.
const neighborManifest = `
apiVersion: apps/v1
kind: Deployment
metadata: {name: cart}
spec:
  replicas: 2
  selector: {matchLabels: {app: checkout, team: cart}}
  template:
    metadata: {labels: {app: checkout, team: cart, rollouts-pod-template-hash: "HASH"}}
    spec: {containers: [{name: app, image: "shop/cart:1"}]}
`

// budgetManifest forbids the eviction of every pod with the Rollout's label.
const budgetManifest = `
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: checkout}
spec: {minAvailable: 9, selector: {matchLabels: {app: checkout}}}
`

// testEvictions checks in the audit log that a drill evicts only what its plan and the trust file allow.
func testEvictions(t *testing.T, th *liveCluster) {
	s := th.newShop(t, "evict", manualPauseSteps)
	expect := func(c *command, code int, want string) {
		t.Helper()
		c.expectExit(code)
		if !strings.Contains(c.stdout.String()+c.stderrText(), want) {
			t.Errorf("expected %q:\n%s\n%s", want, c.stdout.String(), c.stderrText())
		}
	}
	own := s.podNames()
	// The ReplicaSet of the neighbor owns its pods from the start, so the Rollout's cannot adopt them.
	s.apply(strings.ReplaceAll(neighborManifest, "HASH", s.rollout().Status.StableRS))
	await.Until(t, "the neighbor is available", func() bool {
		d := &appsv1.Deployment{}
		return s.client.Get(t.Context(), client.ObjectKey{Namespace: "evict", Name: "cart"}, d) == nil && d.Status.AvailableReplicas == 2
	})
	before := s.podNames()
	once, twice := evictionDrill(t, "evict 50% stable"), evictionDrill(t, "evict 1, evict 1")
	s.grant("plan", once, "--rollout", "evict/checkout")

	s.start("trust", "-n", "evict", "--tier", "template").expectExit(0)
	p, hash := s.planDrill(once)
	if p.Evictions == nil || p.Evictions.Pods != 1 || p.Steps[0].EvictedPods != 1 {
		t.Fatalf("the plan does not evict one pod: %+v", p)
	}
	expect(s.startDrill(once, hash), 6, "--tier template,evict")
	s.start("trust", "-n", "evict", "--tier", "evict", "--max-evict-percent", "50").expectExit(0)
	_, twiceHash := s.planDrill(twice)
	expect(s.startDrill(twice, twiceHash), 6, "evicts 100 % of the pods of evict/checkout, but the trust file allows at most 50 %")
	expect(s.startDrill(evictionDrill(t, "evict 1, drain node"), hash), 2, "script[1]")
	if writes := s.writes(); len(writes) > 0 {
		t.Fatalf("refused drills wrote %v", writes)
	}

	c := s.startDrill(once, hash)
	expect(c, 0, "Evictions: 1 requested, 1 accepted")
	if !strings.Contains(c.stdout.String(), "evicted pod "+own[0]) {
		t.Errorf("the verdict does not list the fault:\n%s", c.stdout.String())
	}
	after := s.podNames()
	gone := slices.DeleteFunc(before, func(name string) bool { return slices.Contains(after, name) })
	if want := []string{"create pods/eviction evict/" + own[0]}; !slices.Equal(s.writes(), want) || !slices.Equal(gone, own[:1]) {
		t.Errorf("the writes are %v, want %v; these pods are gone: %v", s.writes(), want, gone)
	}

	s.apply(budgetManifest)
	await.Until(t, "the PodDisruptionBudget is in force", func() bool {
		b := &policyv1.PodDisruptionBudget{}
		return s.client.Get(t.Context(), client.ObjectKey{Namespace: "evict", Name: "checkout"}, b) == nil && b.Status.ObservedGeneration > 0
	})
	expect(s.startDrill(once, hash), 0, "was refused (429)")
	if writes := s.writes(); len(writes) != 2 || !strings.HasPrefix(writes[1], "create pods/eviction evict/checkout-") ||
		!slices.Equal(s.podNames(), after) {
		t.Errorf("after a refusal, the writes are %v and the pods %v, want the pods %v", writes, s.podNames(), after)
	}
}

// testEvictionDuringUpdate runs a script that ends by evicting the only canary pod. The guards must
// notice that, and the drill must restore the Rollout.
func testEvictionDuringUpdate(t *testing.T, th *liveCluster, namespace, script string) {
	s := th.newShop(t, namespace, manualPauseSteps)
	file, spec := evictionDrill(t, script), s.spec()
	s.grant("plan", file, "--rollout", namespace+"/checkout")
	s.start("trust", "-n", s.namespace, "--tier", "template,evict", "--max-evict-percent", "100").expectExit(0)
	_, hash := s.planDrill(file)
	c := s.startDrill(file, hash)
	c.expectExit(0)
	if !strings.Contains(c.stdout.String(), "Traffic with no ready pod reached 5 %") {
		t.Error(c.stdout.String())
	}
	s.expectSpec(spec)
	evicted := slices.DeleteFunc(s.writes(), func(w string) bool { return !strings.Contains(w, "pods") })
	if len(evicted) != strings.Count(script, "evict") || strings.Contains(evicted[len(evicted)-1], s.rollout().Status.StableRS) {
		t.Errorf("the writes to pods are %v", evicted)
	}
}

func evictionDrill(t *testing.T, script string) (file string) {
	file = t.TempDir() + "/drill.yaml"
	writeFile(t, file, "apiVersion: reckon/v1\nkind: Drill\nmetadata: {name: evict}\nspec:\n  scenarios:\n"+
		"  - {name: rollout, params: {script: ["+script+"]}}\n")
	return file
}

// podNames returns the sorted names of the namespace's pods that are not being deleted.
func (s *shop) podNames() (names []string) {
	s.t.Helper()
	pods := &corev1.PodList{}
	if err := s.client.List(s.t.Context(), pods, client.InNamespace(s.namespace)); err != nil {
		s.t.Fatal(err)
	}
	for _, pod := range pods.Items {
		if pod.DeletionTimestamp == nil {
			names = append(names, pod.Name)
		}
	}
	slices.Sort(names)
	return names
}
