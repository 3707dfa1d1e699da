package upgradeidle

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/argoproj/argo-rollouts/pkg/apis/rollouts/v1alpha1"
	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// objectCache caches decoded objects, so that each resourceVersion is decoded once.
type objectCache map[string]cachedObject

type cachedObject struct {
	rv   uint64
	view series.ObjectView
}

// of returns the latest recorded state of the Rollout with the given "namespace/name" key.
func (s objectCache) of(rec *recorder.Recorder, key string) (series.ObjectView, bool) {
	namespace, name, _ := strings.Cut(key, "/")
	for _, o := range rec.Objects(rolloutResource, namespace) {
		if o.Name == name {
			return s.read(rolloutResource, o), true
		}
	}
	return series.ObjectView{}, false
}

func (s objectCache) read(resource string, o recorder.ObjectState) series.ObjectView {
	id := resource + "/" + o.Namespace + "/" + o.Name
	if was, ok := s[id]; ok && was.rv == o.ResourceVersion {
		return was.view
	}
	now := cachedObject{rv: o.ResourceVersion}
	if err := json.Unmarshal(o.Body, &now.view); err != nil {
		return series.ObjectView{} // not cached, so the next call tries again
	}
	s[id] = now
	return now.view
}

// all returns the latest recorded state of each Rollout by "namespace/name".
func (s objectCache) all(rec *recorder.Recorder) map[string]series.ObjectView {
	out := map[string]series.ObjectView{}
	for _, o := range rec.Objects(rolloutResource, "") {
		out[o.Namespace+"/"+o.Name] = s.read(rolloutResource, o)
	}
	return out
}

// await polls until the predicate "is" holds for every given Rollout. If help is not nil, await calls
// it for each Rollout that is not there yet, for example to promote it. It skips untestable and
// rejected Rollouts.
func (s *upgradeScript) await(ctx context.Context, what string, members []InventoryEntry, is func(InventoryEntry,
	*series.ObjectView) bool, help func(InventoryEntry, *series.ObjectView) error) error {
	begin := s.st.Clock.Now()
	if err := s.st.Recorder.Sync(ctx, rolloutResource); err != nil {
		return err
	}
	missing := ""
	return s.st.Poll(ctx, driver.Polling{
		Interval: pollInterval, Deadline: begin.Add(s.limit()),
		Timeout: func() error {
			return fmt.Errorf("%s: %w within %s: %s", what, driver.ErrNotReached, s.limit(), missing)
		},
	}, func() (bool, error) {
		missing = ""
		now := s.states.all(s.st.Recorder)
		for _, m := range members {
			v, there := now[m.Key()]
			if !there || m.UntestableReason != "" || is(m, &v) {
				continue
			}
			missing = fmt.Sprintf("%s is %s: %s", m.Key(), v.Status.Phase, v.Status.Message)
			if help == nil {
				break
			}
			if err := help(m, &v); err != nil {
				return false, err
			}
		}
		return missing == "", nil
	})
}

// waitUntilIdle waits until every Rollout has settled and no Rollout, ReplicaSet or pod has changed
// for Params.IdlePeriod.
func (s *upgradeScript) waitUntilIdle(ctx context.Context) error {
	begin, since, newest := s.st.Clock.Now(), s.st.Clock.Now(), uint64(0)
	end := begin.Add(s.limit())
	if err := s.st.Recorder.Sync(ctx); err != nil {
		return err
	}
	return s.st.Poll(ctx, driver.Polling{
		Interval: pollInterval, Deadline: end, NoLateCheck: true,
		Timeout: func() error {
			return fmt.Errorf("waiting for all Rollouts to be idle: %w within %s", driver.ErrNotReached, s.limit())
		},
	}, func() (bool, error) {
		now := uint64(0)
		for _, resource := range []string{rolloutResource, setResource, podResource} {
			for _, o := range s.st.Recorder.Objects(resource, "") {
				now = max(now, o.ResourceVersion)
			}
		}
		// A ReplicaSet that the controller never scales down must not make the run invalid.
		patient := s.st.Clock.Since(begin) < s.limit()/2
		if now != newest || !s.isIdle(end) || patient && (s.hasPendingScaleDown() || s.hasPauseEndingBefore(begin.Add(s.limit()/2))) {
			newest, since = now, s.st.Clock.Now()
		}
		return s.st.Clock.Since(since) >= s.IdlePeriod.AsTimeDuration(), nil
	})
}

// isIdle reports whether every Rollout has settled and no ReplicaSet is due to scale down before
// end.
func (s *upgradeScript) isIdle(end time.Time) bool {
	now := s.states.all(s.st.Recorder)
	for _, m := range s.members {
		if v, there := now[m.Key()]; there && m.UntestableReason == "" && !isSettled(&v) {
			return false
		}
	}
	for _, o := range s.st.Recorder.Objects(setResource, "") {
		if v := s.states.read(setResource, o); scalesDownBefore(&v, end) {
			return false
		}
	}
	return true
}

// hasPendingScaleDown reports whether the controller has yet to handle the old ReplicaSet of a promoted
// Rollout. A busy controller can take longer for that than the idle period, and its successor would
// then be blamed for the deleted pods.
func (s *upgradeScript) hasPendingScaleDown() bool {
	rollouts := s.states.all(s.st.Recorder)
	return slices.ContainsFunc(s.st.Recorder.Objects(setResource, ""), func(o recorder.ObjectState) bool {
		set := s.states.read(setResource, o)
		return slices.ContainsFunc(set.Metadata.OwnerReferences, func(owner series.Owner) bool {
			rollout := rollouts[o.Namespace+"/"+owner.Name]
			return owner.Kind == "Rollout" && awaitsScaleDown(&set, &rollout)
		})
	})
}

// hasPauseEndingBefore reports whether a Rollout is at a timed pause step that ends before the given time.
// Such a Rollout looks settled, but continues by itself.
func (s *upgradeScript) hasPauseEndingBefore(end time.Time) bool {
	return slices.ContainsFunc(s.st.Recorder.Objects(rolloutResource, ""), func(o recorder.ObjectState) bool {
		var ro v1alpha1.Rollout
		if s.states.read(rolloutResource, o).Status.Phase != string(v1alpha1.RolloutPhasePaused) || json.Unmarshal(o.Body, &ro) != nil {
			return false
		}
		canary, index := ro.Spec.Strategy.Canary, int(ptr.Deref(ro.Status.CurrentStepIndex, 0))
		if canary == nil || ro.Spec.Paused || index >= len(canary.Steps) {
			return false
		}
		pause := canary.Steps[index].Pause
		return pause != nil && pause.Duration != nil && slices.ContainsFunc(ro.Status.PauseConditions, func(c v1alpha1.PauseCondition) bool {
			return c.StartTime.Add(time.Duration(pause.DurationSeconds()) * time.Second).Before(end)
		})
	})
}

// awaitsScaleDown reports whether set is an old ReplicaSet of a Healthy Rollout that still has pods and no
// scale-down deadline.
func awaitsScaleDown(set, rollout *series.ObjectView) bool {
	hash := set.Metadata.Labels[v1alpha1.DefaultRolloutUniqueLabelKey]
	return rollout.Status.Phase == string(v1alpha1.RolloutPhaseHealthy) && hash != rollout.Status.StableRS &&
		hash != rollout.Status.CurrentPodHash && ptr.Deref(set.Spec.Replicas, 0) > 0 && set.Metadata.Annotations[deadlineAnnotation] == ""
}

// scalesDownBefore reports whether a ReplicaSet with pods has a scale-down deadline before the
// given time. Later deadlines are not waited for, because scaleDownDelaySeconds can be hours.
func scalesDownBefore(v *series.ObjectView, before time.Time) bool {
	deadline := v.Metadata.Annotations[deadlineAnnotation]
	if deadline == "" || ptr.Deref(v.Spec.Replicas, 0) == 0 {
		return false
	}
	at, err := time.Parse(time.RFC3339, deadline)
	// the controller treats an invalid deadline as expired (rollout/replicaset.go:302, v1.8.3)
	return err != nil || at.Before(before)
}
