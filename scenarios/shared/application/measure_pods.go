package application

import (
	"cmp"
	"encoding/json"
	"math"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/harness/util/lists"
)

// never is the time of what did not happen. Adding a margin to it does not overflow.
const never = time.Duration(math.MaxInt64 / 4)

// A podLife holds what happened to one pod. Its times are those of receipt, because the timestamps of
// Kubernetes have whole seconds.
type podLife struct {
	uid         types.UID
	ip          string
	annotations map[string]string
	// started is about the container that serves requests, and hookBegan is when the kubelet began to stop it.
	created, started, ready, deleted, hookBegan, gone time.Duration
	grace                                             time.Duration
	// hookFailures is keyed by container.
	hookFailures map[string]time.Duration
	exits        []containerExit
	// answered is the time of the first good response to a direct request. outages are the periods without any.
	answered time.Duration
	outages  []outage
	// failures has a period for each result of the direct requests other than a good response. With the probe's
	// request, not all of them are outages.
	failures []outage
}

type containerExit struct {
	container string
	// instance counts the container's earlier restarts.
	instance, code int32
	reason         string
	at             time.Duration
}

type outage struct {
	series.Interval
	// status is the last error status, or 0 if the pod did not respond at all.
	status int
}

// decodeLifeChange returns a pod of the workload under test, an Event about a container's stop, or nil.
func decodeLifeChange(o *recording.Object, view *series.ObjectView) (any, error) {
	var out any
	switch labels := view.Metadata.Labels; {
	case o.Resource == recording.ResourcePods && labels[recording.VersionLabel] != "" && labels[driver.HelperPodLabel] == "":
		out = new(corev1.Pod)
	case view.Reason == reasonKilling, view.Reason == reasonHookFailed:
		out = new(corev1.Event)
	default:
		return nil, nil
	}
	return out, json.Unmarshal(o.Body, out)
}

// The kubelet's reasons for two Events and an exit. It reports Killing before it runs the hook.
const reasonKilling, reasonHookFailed, reasonOutOfMemory = "Killing", "FailedPreStopHook", "OOMKilled"

// readPods returns the pods in the order of their creation, and the periods in which none was ready.
func readPods(changes []series.ObjectChange, container string) (pods []*podLife, noneReady []series.Interval) {
	byUID, ready := map[types.UID]*podLife{}, map[types.UID]bool{}
	for _, c := range changes {
		switch o := c.Decoded.(type) {
		case *corev1.Event:
			if p := byUID[o.InvolvedObject.UID]; p != nil && p.deleted != never {
				p.addEvent(c.Time, o, container)
			}
		case *corev1.Pod:
			if byUID[o.UID] == nil {
				byUID[o.UID] = &podLife{uid: o.UID, created: c.Time, started: never, ready: never, deleted: never, hookBegan: never, gone: never,
					answered: never, annotations: o.Annotations, hookFailures: map[string]time.Duration{}}
				pods = append(pods, byUID[o.UID])
			}
			p, before := byUID[o.UID], len(ready)
			p.addState(c, o, container)
			delete(ready, o.UID)
			if cluster.IsPodReady(*o) && p.deleted == never {
				p.ready, ready[o.UID] = min(p.ready, c.Time), true
			}
			if before > 0 && len(ready) == 0 {
				noneReady = append(noneReady, series.Interval{From: c.Time, To: never})
			} else if before == 0 && len(ready) > 0 && len(noneReady) > 0 {
				noneReady[len(noneReady)-1].To = c.Time
			}
		}
	}
	return pods, noneReady
}

func (p *podLife) addEvent(at time.Duration, e *corev1.Event, serving string) {
	_, container, _ := strings.Cut(strings.TrimSuffix(e.InvolvedObject.FieldPath, "}"), "{") // "spec.containers{app}"
	if e.Reason == reasonHookFailed {
		p.hookFailures[container] = cmp.Or(p.hookFailures[container], at)
	} else if container == serving {
		p.hookBegan = min(p.hookBegan, at)
	}
}

func (p *podLife) addState(c series.ObjectChange, pod *corev1.Pod, serving string) {
	p.ip = cmp.Or(pod.Status.PodIP, p.ip)
	if c.Type == recording.Deleted {
		p.gone = c.Time
	}
	if p.deleted == never && (pod.DeletionTimestamp != nil || c.Type == recording.Deleted) {
		p.deleted, p.grace = c.Time, time.Duration(ptr.Deref(pod.DeletionGracePeriodSeconds, 0))*time.Second
	}
	for _, s := range slices.Concat(pod.Status.ContainerStatuses, pod.Status.InitContainerStatuses) {
		if s.Name == serving && s.State.Running != nil {
			p.started = min(p.started, c.Time)
		}
		end, instance := cmp.Or(s.State.Terminated, s.LastTerminationState.Terminated), s.RestartCount
		if s.State.Running != nil {
			instance--
		}
		isKnown := func(e containerExit) bool { return e.container == s.Name && e.instance == instance }
		// With this reason, the kubelet makes up the exit code of a container that it no longer finds.
		if end != nil && end.Reason != "ContainerStatusUnknown" && !slices.ContainsFunc(p.exits, isKnown) {
			p.exits = append(p.exits, containerExit{s.Name, instance, end.ExitCode, end.Reason, c.Time})
		}
	}
}

// addResponses reads the results of the direct requests. Another pod may have the address before or after this one.
// Timeouts of a running pod on a starved machine say nothing about it, so their periods are returned instead.
func (p *podLife) addResponses(set *series.Set, isProbe bool) (stalls []series.Interval) {
	for _, e := range set.ApplicationEvents {
		if e.Pod == nil || e.Pod.IP != p.ip || e.At() < p.created || e.At() > p.gone {
			continue
		}
		if n := len(stalls); n > 0 {
			stalls[n-1].To = min(stalls[n-1].To, e.At())
		}
		if n := len(p.failures); n > 0 {
			p.failures[n-1].To = min(p.failures[n-1].To, e.At())
		}
		if e.Pod.Failure != "" {
			p.failures = append(p.failures, outage{series.Interval{From: e.At(), To: p.gone}, e.Pod.Status})
		}
		isStarved := set.StarvedTime(series.Interval{From: e.At(), To: e.At() + reach}) >= reach/2
		if e.Pod.Failure == recording.CauseTimedOut && isStarved && e.At() < p.deleted && p.ready < e.At()+reach {
			stalls = append(stalls, series.Interval{From: e.At(), To: p.gone})
			continue
		}
		switch last := p.lastingOutage(); {
		case e.Pod.Failure == "":
			p.answered = min(p.answered, e.At())
			fallthrough
		case isProbe && e.Pod.Status != 0 && p.isStoppingAt(e.At()):
			if last != nil {
				last.To = e.At()
			}
		case last == nil:
			p.outages = append(p.outages, outage{series.Interval{From: e.At(), To: never}, e.Pod.Status})
		default:
			last.status = cmp.Or(e.Pod.Status, last.status)
		}
	}
	return stalls
}

// isStoppingAt reports whether the pod had been deleted. It may learn that before the recorder does.
func (p *podLife) isStoppingAt(at time.Duration) bool { return at >= p.deleted-slack }

// lastingOutage returns the outage after which the pod did not answer again, or nil.
func (p *podLife) lastingOutage() *outage {
	if n := len(p.outages); n > 0 && p.outages[n-1].To == never {
		return &p.outages[n-1]
	}
	return nil
}

// finalExit returns how a container ended after the pod's deletion.
func (p *podLife) finalExit(container string) containerExit {
	exit, _ := lists.Find(p.exits, func(e containerExit) bool { return e.container == container && e.at >= p.deleted })
	return cmp.Or(exit, containerExit{at: never})
}

// wasKilled reports whether the kubelet ended a container with SIGKILL, because the grace period was over.
func (p *podLife) wasKilled(e containerExit) bool {
	const sigkill = 128 + 9
	return e.code == sigkill && e.reason != reasonOutOfMemory && e.at >= p.deleted+max(0, p.grace-reach)
}

// stop returns when a deleted pod stopped answering. ok is false if it did not answer at its deletion.
func (p *podLife) stop(container string) (out outage, ok bool) {
	out.From = min(p.finalExit(container).at, p.gone)
	if last := p.lastingOutage(); last != nil {
		out.From, out.status = min(out.From, last.From), last.status
	}
	ok = p.deleted != never && p.answered < p.deleted && out.From > p.deleted-reach
	out.From = max(out.From, p.deleted)
	return out, ok
}
