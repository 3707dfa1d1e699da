package livedrill

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/util/lists"
	"reckon.dev/reckon/harness/workflow/live/livewatch"
	"reckon.dev/reckon/harness/workflow/live/trust"
	"reckon.dev/reckon/scenarios/argorollouts/rolloutscript"
	"reckon.dev/reckon/scenarios/shared/moves"
)

// podReader serves a Rollout with the UID "ro" and 4 replicas. Its ReplicaSets have the UIDs "stable"
// and "canary". The ReplicaSet "other" has the same names and labels, but another owner.
type podReader struct {
	client.Client
	// pods holds names of the form "OWNER-N".
	pods      []string
	isStopped func() bool
}

func controlledBy(owner, name string) metav1.ObjectMeta {
	return metav1.ObjectMeta{Namespace: "shop", Name: name, UID: types.UID(name),
		Labels:          map[string]string{v1alpha1.DefaultRolloutUniqueLabelKey: strings.Replace(owner, "other", "stable", 1)},
		OwnerReferences: []metav1.OwnerReference{{Name: "checkout", UID: types.UID(owner), Controller: new(true)}}}
}

func (c podReader) Get(_ context.Context, _ client.ObjectKey, o client.Object, _ ...client.GetOption) error {
	ro := o.(*v1alpha1.Rollout)
	ro.Spec.Replicas, ro.Status.StableRS, ro.Status.CurrentPodHash = new(int32(4)), "stable", "canary"
	if c.isStopped != nil && c.isStopped() {
		ro.Annotations = map[string]string{StopAnnotation: "demo"}
	}
	return nil
}

func (c podReader) List(_ context.Context, list client.ObjectList, _ ...client.ListOption) error {
	switch list := list.(type) {
	case *appsv1.ReplicaSetList:
		list.Items = []appsv1.ReplicaSet{{ObjectMeta: controlledBy("ro", "stable")}, {ObjectMeta: controlledBy("ro", "canary")},
			{ObjectMeta: controlledBy("earlier-ro", "other")}}
	case *corev1.PodList:
		for _, name := range c.pods {
			owner, _, _ := strings.Cut(name, "-")
			list.Items = append(list.Items, corev1.Pod{ObjectMeta: controlledBy(owner, name)})
		}
	}
	return nil
}

func evictionTarget(site livewatch.Site, pods podReader) *target {
	t := &target{Run: livewatch.Run{Site: site, Logf: func(string, ...any) {}}, client: pods, original: &unstructured.Unstructured{}}
	t.original.SetUID("ro")
	t.Access.MaxEvictPercent = 50
	return t
}

func TestPodsToEvict(t *testing.T) {
	t.Parallel()
	all := []string{"other-1", "other-2", "stable-1", "stable-2", "stable-3", "stable-4", "canary-1", "canary-2"}
	for name, c := range map[string]struct {
		pods             []string
		selection        moves.PodSelection
		planned, earlier int
		want             []string // nil if the drill must stop
	}{
		"stable":                    {all, moves.PodSelection{Percent: 50, Role: "stable"}, 2, 0, []string{"stable-1", "stable-2"}},
		"canary":                    {all, moves.PodSelection{Count: 3, Role: "canary"}, 3, 0, []string{"canary-1", "canary-2"}},
		"more pods than planned":    {all, moves.PodSelection{Percent: 50}, 1, 0, []string{"canary-1"}},
		"fewer pods than planned":   {all[:5], moves.PodSelection{Count: 2}, 2, 0, nil},
		"earlier evictions count":   {all, moves.PodSelection{Count: 1}, 1, 2, nil},
		"surge pods are not shares": {all, moves.PodSelection{Count: 3}, 3, 0, nil},
	} {
		target := evictionTarget(livewatch.Site{Access: &trust.Access{}}, podReader{pods: c.pods})
		target.evicted.requested = c.earlier
		pods, err := target.podsToEvict(t.Context(), c.selection, c.planned)
		got := lists.Map(pods, func(p corev1.Pod) string { return p.Name })
		if !slices.Equal(got, c.want) || IsDeliberateStop(err) != (c.want == nil) {
			t.Errorf("%s: pods %v and error %v, want %v", name, got, err, c.want)
		}
	}
}

func TestKillSwitchIsCheckedBeforeEachEviction(t *testing.T) {
	t.Parallel()
	server := newAPIServer(t)
	w, err := recording.NewWriter(io.Discard, recording.Header{})
	if err != nil {
		t.Fatal(err)
	}
	rec, err := recorder.New(recorder.Config{Writer: w, StartTime: time.Now()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = rec.Stop(t.Context()) })
	target := evictionTarget(server.site(t), podReader{pods: []string{"stable-1", "stable-2", "stable-3", "stable-4"},
		isStopped: func() bool {
			server.mu.Lock()
			defer server.mu.Unlock()
			return len(server.writes) > 0
		}})
	target.recorder = &livewatch.NamespaceRecorder{Recorder: rec}
	err = target.evict(t.Context(), rolloutscript.MoveWith(moves.Arguments{Evict: &moves.PodSelection{Count: 2}}), 2)
	server.mu.Lock()
	defer server.mu.Unlock()
	if !IsDeliberateStop(err) || !slices.Equal(server.writes, []string{"POST /api/v1/namespaces/shop/pods/stable-1/eviction"}) {
		t.Errorf("error %v, writes %v", err, server.writes)
	}
	if !strings.Contains(server.lastBody, `"preconditions":{"uid":"stable-1"}`) {
		t.Errorf("the eviction has no UID precondition: %s", server.lastBody)
	}
}

func TestRequiredTier(t *testing.T) {
	t.Parallel()
	for text, want := range map[string]trust.Tier{
		`["evict 1"]`:                    "evict",
		`["update by git", "evict 1"]`:   "evict",
		`["evict 1", "update", "abort"]`: "template,evict",
		`["update"]`:                     "template",
		`["evict 1 by you"]`:             "",
	} {
		var script rolloutscript.Script
		if err := json.Unmarshal([]byte(text), &script); err != nil {
			t.Fatal(err)
		}
		got, _ := RequiredTier(script)
		mayEvict := slices.ContainsFunc(RequiredPermissions("shop", "checkout", script),
			func(p trust.Permission) bool { return p.Resource == evictions })
		if got != want || want != "" && mayEvict != want.Allows(trust.TierEvict) {
			t.Errorf("%s: tier %q, want %q; the Role allows evictions: %t", text, got, want, mayEvict)
		}
	}
}

// A new move must not become possible on an existing cluster by accident.
func TestOnlyTheseSharedMovesRunOnAnExistingCluster(t *testing.T) {
	t.Parallel()
	allowed := []string{moves.Update, moves.RollBack, "scale 20", "wait 30s", "evict 3"}
	for _, d := range moves.Table {
		if (d.Writes != moves.NotOnExistingCluster) != slices.Contains(allowed, cmp.Or(d.Example, d.Name)) {
			t.Errorf("%s: Writes is %d", d.Name, d.Writes)
		}
	}
}
