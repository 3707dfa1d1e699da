package autoscaling

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/infra/cluster"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/harness/scenario/driver"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// scaleView holds the fields of a workload that its scale subresource has.
type scaleView struct {
	Spec struct{ Replicas *int }
	// Status.Selector is set only for a Rollout.
	Status struct{ Selector string }
}

func (l *KEDALoad) observeWorkload() (out scaleView) {
	body, _ := l.driver.Recorder.LatestObject(l.workload.Resource(), l.driver.Namespace, l.workload.Name)
	_ = json.Unmarshal(body, &out) // a workload that does not exist has no replicas
	return out
}

func (l *KEDALoad) replicas() int { return ptr.Deref(l.observeWorkload().Spec.Replicas, 0) }

// conditionsView holds the conditions of a ScaledObject or an HPA.
type conditionsView struct {
	Status struct{ Conditions []condition }
}

type condition struct{ Type, Status, Reason, Message string }

// get returns the zero condition if v is nil or has none of that type.
func (v *conditionsView) get(kind string) condition {
	if v != nil {
		if i := slices.IndexFunc(v.Status.Conditions, func(c condition) bool { return c.Type == kind }); i >= 0 {
			return v.Status.Conditions[i]
		}
	}
	return condition{}
}

// kedaState holds a ScaledObject and the HPA that KEDA created for it. Each is nil if it does not exist.
type kedaState struct {
	object, hpa *conditionsView
	replicas    int
}

func (l *KEDALoad) observe() kedaState {
	return kedaState{cmp.Or(driver.LatestObjects[*conditionsView](l.driver, recording.ResourceScaledObjects)...),
		cmp.Or(driver.LatestObjects[*conditionsView](l.driver, ResourceHPAs)...), l.replicas()}
}

// fault returns why KEDA cannot scale the workload, or nil. needsMetrics makes it a fault that the HPA has
// no metrics, which is normal while no pod is ready.
func (s kedaState) fault(needsMetrics bool) error {
	ready, able, active := s.object.get("Ready"), s.hpa.get("AbleToScale"), s.hpa.get("ScalingActive")
	switch {
	case s.object.get("Paused").Status == "True":
		return nil
	case ready.Status != "True":
		return errors.New(cmp.Or(ready.Message, "it is not ready"))
	case able.Status != "True":
		return errors.New(cmp.Or(able.Message, "its HPA has not synced"))
	case needsMetrics && s.replicas > 0 && active.Status != "True":
		return errors.New(cmp.Or(active.Message, "its HPA has no metrics"))
	}
	return nil
}

// isDelayed reports whether a cooldown, a stabilization window or a scaling policy holds back a change.
func (s kedaState) isDelayed() bool {
	if s.replicas == 0 {
		return false
	}
	limit := s.hpa.get("ScalingLimited")
	return s.object.get("Active").Reason == "ScalerCooldown" || s.hpa.get("ScalingActive").Status == "True" &&
		(slices.Contains([]string{"ScaleUpStabilized", "ScaleDownStabilized"}, s.hpa.get("AbleToScale").Reason) ||
			limit.Status == "True" && slices.Contains([]string{"ScaleUpLimit", "ScaleDownLimit"}, limit.Reason))
}

func (l *KEDALoad) faultError(fault error) error {
	return fmt.Errorf("KEDA cannot run %s: %w", userobjects.Title(l.object.Unstructured), fault)
}

// AwaitStart waits until the HPA reads the triggers through KEDA. Call it once the initial pods are ready.
func (l *KEDALoad) AwaitStart(ctx context.Context) error {
	if err := l.record(ctx, 100); err != nil || l.observeWorkload().Spec.Replicas == nil { // the first move creates it
		return err
	}
	return retry(ctx, l.driver, func() error {
		if fault := l.observe().fault(true); fault != nil {
			return l.faultError(fault)
		}
		return nil
	})
}

// ExpectChange makes the next Await wait for KEDA, as after a change of the ScaledObject.
func (l *KEDALoad) ExpectChange() { l.steadyReplicas = -1 }

// Await implements steady.Step.AwaitOtherClient. After a change of the load or the replica count, it waits
// until KEDA has nothing left to do. It returns true as soon as the replica count or a pod changes.
func (l *KEDALoad) Await(ctx context.Context) (bool, error) {
	replicas, pods, rec := l.replicas(), l.podRevisions(), l.driver.Recorder
	if replicas == l.steadyReplicas {
		return false, nil
	}
	reaction := l.object.reactionTime()
	begin := rec.Elapsed()
	for idleSince := begin; ; {
		state, now := l.observe(), rec.Elapsed()
		if state.replicas != replicas || !slices.Equal(pods, l.podRevisions()) {
			l.ExpectChange()
			return true, nil
		}
		fault := state.fault(false)
		// A policy that disables scaling looks like a delay that never ends.
		if fault != nil || state.isDelayed() && now-begin < l.object.longestDelay()+reaction {
			idleSince = now
		}
		if l.uptime(series.Interval{From: idleSince, To: now}) >= reaction {
			l.steadyReplicas = replicas
			return false, nil
		}
		if now-begin > l.object.longestDelay()+2*reaction+DiscoveryTimeout {
			return false, l.faultError(cmp.Or(fault, errors.New("KEDA or kube-controller-manager does not respond")))
		}
		if err := l.driver.Sleep(ctx, pollInterval); err != nil {
			return false, err
		}
	}
}

func (l *KEDALoad) podRevisions() (out []uint64) {
	for _, o := range l.driver.Recorder.Objects(recording.ResourcePods, l.driver.Namespace) {
		out = append(out, o.ResourceVersion)
	}
	slices.Sort(out)
	return out
}

// uptime returns for how long both KEDA and the HPA controller were responsive, so that a stalled one does
// not look idle.
func (l *KEDALoad) uptime(in series.Interval) time.Duration {
	heartbeats := l.driver.Recorder.Heartbeats()
	return min(series.Heartbeats(heartbeats[scenario.KEDA]).MinUptime(in),
		series.Heartbeats(heartbeats[cluster.ControllerManager]).MinUptime(in))
}
