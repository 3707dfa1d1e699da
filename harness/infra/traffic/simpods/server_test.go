package simpods

import (
	"context"
	"errors"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/kubernetes/fake"
	clienttesting "k8s.io/client-go/testing"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/infra/traffic/echo"
	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/util/testutil/await"
)

// rig is a server whose watches the test feeds, and a client that keeps its connections like a proxy.
type rig struct {
	*Server
	t                     *testing.T
	kube                  *fake.Clientset
	podEvents, nodeEvents *watch.FakeWatcher
	client                *http.Transport
}

func newRig(t *testing.T, app echo.Config, stop podstop.Settings, pods ...runtime.Object) *rig {
	t.Parallel()
	r := &rig{t: t, kube: fake.NewClientset(pods...), podEvents: watch.NewFake(), nodeEvents: watch.NewFake()}
	r.kube.PrependWatchReactor("pods", clienttesting.DefaultWatchReactor(r.podEvents, nil))
	r.kube.PrependWatchReactor("nodes", clienttesting.DefaultWatchReactor(r.nodeEvents, nil))
	var err error
	r.Server, err = Start(t.Context(), Config{Client: r.kube.CoreV1(), Namespace: "drill", Stop: stop, App: func(p *corev1.Pod) echo.Config {
		app.Pod = string(p.UID)
		return app
	}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(r.Close)
	r.client = &http.Transport{Proxy: http.ProxyURL(&url.URL{Scheme: "socks5", Host: r.Address()})}
	return r
}

// newPod returns a pod. All pods have the same name and status.podIP, as successive ones may.
func newPod(uid types.UID, ready corev1.ConditionStatus) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "drill", Name: "app-0", UID: uid}, Spec: corev1.PodSpec{NodeName: "node"},
		Status: corev1.PodStatus{PodIP: "10.244.0.1", Conditions: []corev1.PodCondition{{Type: corev1.ContainersReady, Status: ready}}}}
}

// send returns the status and the responding pod, or "refused", "closed" or "no response".
func (r *rig) send(ctx context.Context, host string) string {
	req, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+host+":8080/", io.NopCloser(strings.NewReader("x")))
	resp, err := r.client.RoundTrip(req)
	op, isOp := errors.AsType[*net.OpError](err)
	switch {
	case err != nil && ctx.Err() != nil:
		return "no response"
	case isOp && strings.HasPrefix(op.Op, "socks"):
		return "refused"
	case err != nil:
		return "closed"
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, resp.Body)
	return strconv.Itoa(resp.StatusCode) + " " + resp.Header.Get(echo.PodKey)
}

func (r *rig) sendTo(p *corev1.Pod) string { return r.send(r.t.Context(), r.AddressOf(p.Name, p.UID)) }

func (r *rig) expect(p *corev1.Pod, want string) {
	r.t.Helper()
	if got := r.sendTo(p); got != want {
		r.t.Fatalf("pod %s: got %q, want %q", p.UID, got, want)
	}
}

func (r *rig) eventually(p *corev1.Pod, want string) {
	r.t.Helper()
	await.Until(r.t, want, func() bool { return r.sendTo(p) == want })
}

func (r *rig) setNodeLost(isLost bool) {
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "node"}}
	if isLost {
		node.Labels = map[string]string{cluster.NodeLostLabel: "true"}
	}
	r.nodeEvents.Modify(node)
	await.Until(r.t, "the node's change", func() bool {
		r.mu.Lock()
		defer r.mu.Unlock()
		return r.lostNodes["node"] == isLost
	})
}

func TestAPodFollowsItsReadiness(t *testing.T) {
	starting, ready := newPod("a", corev1.ConditionFalse), newPod("a", corev1.ConditionTrue)
	r := newRig(t, echo.Config{}, podstop.Settings{}, starting)
	r.expect(starting, "refused")
	if r.HasReadyPod() || !r.LastChange().IsZero() {
		t.Errorf("a pod is ready (%t) or changed at %s", r.HasReadyPod(), r.LastChange())
	}
	r.podEvents.Modify(ready)
	r.eventually(ready, "200 a")
	if !r.HasReadyPod() || r.LastChange().IsZero() {
		t.Errorf("no pod is ready (%t) or has changed", r.HasReadyPod())
	}
	r.podEvents.Modify(starting)
	r.eventually(ready, "500 a")
	r.podEvents.Modify(ready)
	r.eventually(ready, "200 a")
}

func TestOnlyANewPodRefusesDuringItsStart(t *testing.T) {
	old, starting, started := newPod("a", corev1.ConditionTrue), newPod("b", corev1.ConditionTrue),
		newPod("c", corev1.ConditionTrue)
	r := newRig(t, echo.Config{}, podstop.Settings{}, old)
	for pod, d := range map[*corev1.Pod]time.Duration{starting: time.Hour, started: time.Millisecond} {
		r.cfg.RefusalTime = d
		r.observePod(pod, false)
	}
	r.expect(old, "200 a")
	r.eventually(started, "200 c")
	r.expect(starting, "refused")
}

func TestAPodAnswersBeforeTheWatchShowsIt(t *testing.T) {
	r, pod := newRig(t, echo.Config{}, podstop.Settings{}), newPod("a", corev1.ConditionTrue)
	if err := r.kube.Tracker().Add(pod); err != nil {
		t.Fatal(err)
	}
	r.expect(pod, "200 a")
	r.expect(newPod("b", corev1.ConditionTrue), "refused")
}

func TestASuccessorNeverAnswersForADeletedPod(t *testing.T) {
	for _, c := range []struct {
		preStop, want string
		isEventMissed bool
	}{{"", "refused", false}, {"", "refused", true}, {"100ms", "refused", false}, {"1h", "200 old", false}} {
		t.Run(c.preStop, func(t *testing.T) {
			old, successor := newPod("old", corev1.ConditionTrue), newPod("new", corev1.ConditionTrue)
			old.Annotations = map[string]string{podstop.PreStopAnnotation: c.preStop}
			r := newRig(t, echo.Config{}, podstop.Settings{}, old)
			r.expect(old, "200 old") // leaves a connection open
			if !c.isEventMissed {
				r.podEvents.Delete(old)
			}
			r.podEvents.Add(successor)
			r.eventually(successor, "200 new")
			r.eventually(old, c.want)
		})
	}
}

func TestShutdownDecidesAboutRequestsInFlight(t *testing.T) {
	for shutdown, want := range map[podstop.Shutdown]string{podstop.Drain: "no response", podstop.Exit: "closed"} {
		t.Run(string(shutdown), func(t *testing.T) {
			pod := newPod("a", corev1.ConditionTrue)
			r := newRig(t, echo.Config{MaxConcurrentRequests: 1, RequestDuration: time.Hour}, podstop.Settings{Shutdown: shutdown}, pod)
			ctx, giveUp := context.WithCancel(t.Context())
			defer giveUp()
			results := make(chan string, 2)
			for range 2 {
				go func() { results <- r.send(ctx, r.AddressOf(pod.Name, pod.UID)) }()
			}
			if got := <-results; got != "503 a" { // so the other request is in flight
				t.Fatalf("an overloaded pod: got %q", got)
			}
			terminating := pod.DeepCopy()
			terminating.DeletionTimestamp = new(metav1.Now())
			r.podEvents.Modify(terminating)
			await.Until(t, "the stop", func() bool {
				process, _ := r.processOf(r.find(target{host: r.AddressOf(pod.Name, pod.UID)}))
				return process == nil
			})
			if shutdown == podstop.Drain {
				r.eventually(pod, "refused")
				giveUp()
			}
			if got := <-results; got != want {
				t.Errorf("the request in flight: got %q, want %q", got, want)
			}
		})
	}
}

func TestALostNodeHangsUntilItReturns(t *testing.T) {
	pod := newPod("a", corev1.ConditionTrue)
	r := newRig(t, echo.Config{}, podstop.Settings{}, pod)
	r.expect(pod, "200 a")
	r.setNodeLost(true)
	for _, connection := range []string{"open", "new"} {
		ctx, giveUp := context.WithCancel(t.Context())
		ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
			WroteRequest: func(httptrace.WroteRequestInfo) { time.AfterFunc(200*time.Millisecond, giveUp) }})
		if got := r.send(ctx, r.AddressOf(pod.Name, pod.UID)); got != "no response" {
			t.Errorf("%s connection: got %q", connection, got)
		}
	}
	r.setNodeLost(false)
	r.expect(pod, "200 a")
}

func TestOtherTargetsAreRefusedAndCounted(t *testing.T) {
	r := newRig(t, echo.Config{}, podstop.Settings{}, newPod("a", corev1.ConditionTrue))
	for _, host := range []string{"127.0.0.1", "localhost", "localhost"} {
		if got := r.send(t.Context(), host); got != "refused" {
			t.Errorf("%s: got %q", host, got)
		}
	}
	if got, want := r.Rejected(), map[string]int{"127.0.0.1:8080": 1, "localhost:8080": 2}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
