package apiproxy

import (
	"fmt"
	"net/http"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/types"
	typedcore "k8s.io/client-go/kubernetes/typed/core/v1"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/cache"

	"reckon.dev/reckon/harness/util/testutil/await"
)

var secondUpdate = Write{Verb: "update", Resource: "pods", Ordinal: 2}

func TestOnlyTheControllersCertificateIsAccepted(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		other, err := newCredentials()
		f.must(err)
		for name, pair := range map[string]credentials{"no certificate": {}, "another proxy's certificate": *other} {
			config := rest.CopyConfig(f.config)
			config.CertData, config.KeyData = pair.certPEM, pair.keyPEM
			if _, err := typedcore.NewForConfigOrDie(config).Pods(namespace).Update(f.Context(), podAt(1), metav1.UpdateOptions{}); err == nil {
				f.Errorf("a client with %s was served", name)
			}
		}
		f.expect("version", f.server.currentVersion(), 1)
		f.expect("on loopback", strings.HasPrefix(f.config.Host, "https://127.0.0.1:"), true)
		info, err := os.Stat(f.proxy.kubeconfig)
		f.must(err)
		f.expect("mode of the kubeconfig", info.Mode(), os.FileMode(0o600))
		f.must(f.proxy.Close())
		_, err = os.Stat(f.proxy.kubeconfig)
		f.expect("kubeconfig removed", os.IsNotExist(err), true)
	})
}

func TestWritesAreRecorded(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		_, err := f.pods.Create(f.Context(), &corev1.Pod{ObjectMeta: metav1.ObjectMeta{GenerateName: "a"}}, metav1.CreateOptions{})
		f.must(err)
		_, err = f.pods.Patch(f.Context(), "a", types.MergePatchType, []byte("{}"), metav1.PatchOptions{}, "status")
		f.must(err)
		_, _ = f.pods.Update(f.Context(), podAt(1), metav1.UpdateOptions{})
		_, err = f.pods.Get(f.Context(), "a", metav1.GetOptions{})
		f.must(err)
		f.must(f.pods.Delete(f.Context(), "a", metav1.DeleteOptions{}))
		f.expect("writes", f.writes.all(), "[{create pods a 200 2} {patch pods/status a 200 3} {update pods a 409 0} {delete pods a 200 4}]")
	})
}

func TestOtherRequestsAreLeftAlone(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		log := f.inject(Fault{Type: ServerError})
		f.must(f.core.Pods("other").Delete(f.Context(), "a", metav1.DeleteOptions{}))
		f.must(f.core.Events(namespace).Delete(f.Context(), "a", metav1.DeleteOptions{}))
		f.must(f.renewLease())
		f.config.UserAgent = "test/replication-controller"
		f.must(typedcore.NewForConfigOrDie(f.config).Pods(namespace).Delete(f.Context(), "a", metav1.DeleteOptions{}))
		f.expect("effects", log.all(), "[]")
		f.expect("writes", f.writes.all(), "[]")
	})
}

func (f *fixture) renewLease() error {
	return f.core.RESTClient().Put().AbsPath("/apis/coordination.k8s.io/v1/namespaces", namespace, "leases/lock").Do(f.Context()).Error()
}

func TestOngoingFaultsFailAShareOfRequests(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		for fault, isExpected := range map[FaultType]func(error) bool{ServerError: apierrors.IsInternalError, Conflict: apierrors.IsConflict} {
			f.inject(Fault{Type: fault, Resource: "services"})
			f.inject(Fault{Type: fault, Resource: "pods"})
			var failed []int
			for i := 1; i < 15; i++ {
				if err := f.update(); isExpected(err) {
					failed = append(failed, i)
				} else {
					f.must(err)
				}
			}
			f.expect(string(fault), failed, []int{1, 3, 6, 10})
			f.proxy.Clear()
			f.must(f.update())
		}
	})
}

func TestFaultsDoNotMaskEachOther(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		f.inject(Fault{Type: Conflict})
		f.inject(Fault{Type: ServerError})
		f.inject(Fault{Type: LostResponse, At: Write{Verb: "update", Resource: "pods", Ordinal: 1}})
		for range 8 {
			_ = f.update()
		}
		var codes []int
		for _, w := range f.writes.all() {
			codes = append(codes, w.HTTPStatusCode)
		}
		f.expect("responses", codes, []int{200, 409, 500, 409, 200, 500, 409, 200})
	})
}

func TestInvalidFaultsAreRefused(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		f.inject(Fault{Type: Crash, At: secondUpdate})
		f.must(f.update())
		next := Write{Verb: "update", Resource: "pods", Ordinal: 1}
		for _, fault := range []Fault{{Type: Hold}, {Type: LeaseLoss, At: next}, {Type: ExpiredWatch}, {Type: Crash, At: next}} {
			if f.proxy.Inject(fault, &faultLog{}) == nil {
				f.Errorf("%v was accepted", fault)
			}
		}
	})
}

func TestAThrottledClientRetries(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		log := f.inject(Fault{Type: Throttling})
		f.must(f.update())
		f.expect("effects", log.all(), "[answered update pods a with 429]")
		f.expect("writes", f.writes.all(), "[{update pods a 429 0} {update pods a 200 2}]")
		f.expect("pending", f.proxy.Pending(), "")
	})
}

func TestLatencyLastsUntilCleared(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		f.inject(Fault{Type: Latency, Duration: time.Hour})
		done := make(chan error)
		go func() { done <- f.update() }()
		f.awaitPending("a request is delayed")
		f.expect("version", f.server.currentVersion(), 1)
		f.proxy.Clear()
		f.must(<-done)
	})
}

func TestAConflictNeedsAResourceVersionAndIsFollowedByAnEvent(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		w := f.watch()
		for _, c := range []struct {
			patchType types.PatchType
			body      string
			writes    int // 2 of them are the proxy's
		}{
			{types.MergePatchType, `{"spec":{}}`, 1},
			{types.MergePatchType, `{"metadata":{"resourceVersion":"1"}}`, 2},
			{types.JSONPatchType, `[{"op":"test","path":"/metadata/resourceVersion","value":"1"}]`, 1},
			{types.JSONPatchType, `[{"op":"replace","path":"/metadata/resourceVersion","value":"1"}]`, 3}, // apiServer does not apply patches,
		} {
			f.inject(Fault{Type: Conflict, At: Write{Verb: "patch", Resource: "pods", Ordinal: 1}})
			before := f.server.currentVersion()
			_, _ = f.pods.Patch(f.Context(), "a", c.patchType, []byte(c.body), metav1.PatchOptions{})
			f.expect("writes for "+c.body, f.server.currentVersion()-before, c.writes)
		}
		log := f.inject(Fault{Type: Conflict, At: secondUpdate})
		f.must(f.update())
		stale := f.server.currentVersion()
		f.expect("conflict", apierrors.IsConflict(f.update()), true)
		f.expect("effects", log.all(), "[update pods a failed with a conflict end]")
		for e := range w.ResultChan() {
			if e.Object.(*corev1.Pod).ResourceVersion == strconv.Itoa(stale+1) {
				break
			}
		}
	})
}

func TestALostResponseFollowsTheWrite(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		log := f.inject(Fault{Type: LostResponse, At: secondUpdate})
		f.must(f.update())
		if err := f.update(); err == nil || apierrors.ReasonForError(err) != metav1.StatusReasonUnknown {
			f.Errorf("got %v, want a connection error", err)
		}
		f.expect("version", f.server.currentVersion(), 3)
		f.expect("effects", log.all(), "[dropped the response to update pods a (status 200) end]")
		f.must(f.update())
	})
}

func TestAHoldBlocksLaterWrites(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		f.inject(Fault{Type: Hold, At: Write{Verb: "update", Resource: "pods", Ordinal: 1}})
		done := make(chan error, 2)
		go func() { done <- f.update() }()
		await.Until(f, "the hold", f.proxy.IsHolding)
		go func() { done <- f.update() }()
		f.expect("pending", f.proxy.Pending(), "the controller is held after update pods 1")
		time.Sleep(50 * time.Millisecond) // gives a write that is not held the time to show
		f.expect("version and responses", []int{f.server.currentVersion(), len(done)}, []int{2, 0})
		f.proxy.Release()
		f.must(<-done)
		f.must(<-done)
	})
}

func TestALaggingWatchKeepsTheOrder(t *testing.T) {
	for name, at := range map[string]Write{"ongoing": {}, "after a write": secondUpdate} {
		t.Run(name, func(t *testing.T) {
			forEachClient(t, func(f *fixture) {
				w := f.watch()
				expectEvent := func(version int) {
					f.expect("version", (<-w.ResultChan()).Object.(*corev1.Pod).ResourceVersion, version)
				}
				f.inject(Fault{Type: LaggingWatch, Resource: "services", Duration: time.Hour})
				log := f.inject(Fault{Type: LaggingWatch, Resource: "pods", Duration: time.Hour, At: at})
				first := 2
				f.must(f.update())
				if at == secondUpdate {
					expectEvent(2)
					first++
				}
				f.must(f.update())
				f.must(f.update())
				await.Until(f, "the events", func() bool { return len(log.all()) == 5-first })
				f.expect("pending", f.proxy.Pending(), "the watch on pods is lagging")
				f.proxy.Clear()
				for version := first; version <= 4; version++ {
					expectEvent(version)
				}
				f.expect("pending", f.proxy.Pending(), "")
			})
		})
	}
}

func TestAnExpiredWatchEndsWith410(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		w := f.watch()
		f.inject(Fault{Type: ExpiredWatch, Resource: "pods"})
		status := (<-w.ResultChan()).Object.(*metav1.Status)
		f.expect("status", fmt.Sprint(status.Code, status.Reason), fmt.Sprint(http.StatusGone, metav1.StatusReasonExpired))
		f.expect("pending", f.proxy.Pending(), "the controller has yet to watch pods")
	})
}

func TestAnInformerListsAgainAfterAnExpiredWatch(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		informer := cache.NewSharedInformer(cache.NewListWatchFromClient(f.core.RESTClient(), "pods", "", fields.Everything()), &corev1.Pod{}, 0)
		go informer.RunWithContext(f.Context())
		await.Until(f, "the first list", informer.HasSynced)
		f.inject(Fault{Type: ExpiredWatch, Resource: "pods"})
		f.awaitPending("")
		f.server.mu.Lock()
		defer f.server.mu.Unlock()
		f.expect("watch lists", f.server.lists, 2)
	})
}

func TestACrashFollowsTheWriteAndIsPendingUntilTheWatchesAreBack(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		f.watch()
		log := f.inject(Fault{Type: Crash, At: secondUpdate})
		f.must(f.update())
		f.expect("got a response", f.update() == nil, false)
		f.expect("version", f.server.currentVersion(), 3)
		f.expect("effects", log.all(), "[killed the controller after update pods a end]")
		processes := f.processes.all()
		f.expect("processes", []any{len(processes), processes[0].Err() != nil}, []any{2, true})
		f.expect("pending", f.proxy.Pending(), "the controller has yet to watch pods")
		f.watch()
		f.expect("pending", f.proxy.Pending(), "")
		f.must(f.update())
	})
}

func TestALeaseIsRefusedUntilTheControllerExits(t *testing.T) {
	forEachClient(t, func(f *fixture) {
		log := f.inject(Fault{Type: LeaseLoss})
		await.Until(f, "a refusal", func() bool { return f.renewLease() != nil })
		f.proxy.Clear()
		f.expect("refused after Clear", f.renewLease() != nil, true)
		f.expect("pending", f.proxy.Pending(), "the controller is restarting")
		f.processes.all()[0].exit()
		f.awaitPending("")
		f.expect("processes", len(f.processes.all()), 2)
		f.expect("effects", log.all(), "[the controller exited after 2 refused updates of its Lease end]")
		f.must(f.renewLease())
	})
}

func TestParseWrite(t *testing.T) {
	for text, want := range map[string]string{
		"update replicasets 2":   "update replicasets 2",
		"patch Rollout/status 1": "patch rollouts/status 1",
		"update replicasets":     "expected a verb, a resource and a number",
		"updat pods 1":           `unknown verb "updat"`,
		"create events 1":        `unknown resource "events"`,
		"delete pods 0":          `"0" is not a valid write number`,
	} {
		write, err := ParseWrite(text)
		got := write.String()
		if err != nil {
			got = err.Error()
		}
		if !strings.HasPrefix(got, want) {
			t.Errorf("ParseWrite(%q) = %s, want %s", text, got, want)
		}
	}
}
