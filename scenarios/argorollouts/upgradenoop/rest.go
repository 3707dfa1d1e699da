package upgradenoop

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	"reckon.dev/reckon/harness/recording/recorder"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// states are the last states of objects as they were received, each read once.
type states struct{ known map[string]known }

type known struct {
	rv   uint64
	view series.View
}

// of is the last state of an object.
func (s *states) of(rec *recorder.Recorder, resource, key string) (series.View, bool) {
	namespace, name, _ := strings.Cut(key, "/")
	for _, o := range rec.Objects(resource, namespace) {
		if o.Name == name {
			return s.read(resource, o), true
		}
	}
	return series.View{}, false
}

func (s *states) read(resource string, o recorder.State) series.View {
	id := resource + "/" + o.Namespace + "/" + o.Name
	if was, ok := s.known[id]; ok && was.rv == o.RV {
		return was.view
	}
	now := known{rv: o.RV}
	if err := json.Unmarshal(o.Body, &now.view); err != nil {
		return series.View{} // is asked for again with the next version
	}
	if s.known == nil {
		s.known = map[string]known{}
	}
	s.known[id] = now
	return now.view
}

// all are the last states of the Rollouts by "namespace/name".
func (s *states) all(rec *recorder.Recorder) map[string]series.View {
	out := map[string]series.View{}
	for _, o := range rec.Objects(rolloutResource, "") {
		out[o.Namespace+"/"+o.Name] = s.read(rolloutResource, o)
	}
	return out
}

// await waits until each of the Rollouts is as it is to be, and does what helps to
// those that are not yet; nil: nothing does. Those in doubt, and those that were
// rejected, are not waited for.
func (s *script) await(ctx context.Context, what string, members []Member, is func(Member, *series.View) bool, help func(Member, *series.View) error) error {
	begin := s.st.Clock.Now()
	if err := s.st.Recorder.Sync(ctx, rolloutResource); err != nil {
		return err
	}
	for {
		missing := ""
		now := s.states.all(s.st.Recorder)
		for _, m := range members {
			v, there := now[m.Key()]
			if !there || m.Doubt != "" || is(m, &v) {
				continue
			}
			missing = fmt.Sprintf("%s is %s: %s", m.Key(), v.Status.Phase, v.Status.Message)
			if help == nil {
				break
			}
			if err := help(m, &v); err != nil {
				return err
			}
		}
		if missing == "" {
			return nil
		}
		if s.st.Clock.Since(begin) > s.limit() {
			return fmt.Errorf("%s: %w within %s: %s", what, driver.ErrNotReached, s.limit(), missing)
		}
		if err := s.st.Pass(ctx, look); err != nil {
			return err
		}
	}
}

// calm waits until every Rollout is at rest and no Rollout, ReplicaSet or pod has
// changed for a while.
func (s *script) calm(ctx context.Context) error {
	begin, since, newest := s.st.Clock.Now(), s.st.Clock.Now(), uint64(0)
	end := begin.Add(s.limit())
	if err := s.st.Recorder.Sync(ctx); err != nil {
		return err
	}
	for s.st.Clock.Now().Before(end) {
		now := uint64(0)
		for _, resource := range []string{rolloutResource, setResource, podResource} {
			for _, o := range s.st.Recorder.Objects(resource, "") {
				now = max(now, o.RV)
			}
		}
		if now != newest || !s.atRest(end) {
			newest, since = now, s.st.Clock.Now()
		}
		if s.st.Clock.Since(since) >= s.Calm.Std() {
			return nil
		}
		if err := s.st.Pass(ctx, look); err != nil {
			return err
		}
	}
	return fmt.Errorf("the fleet at rest: %w within %s", driver.ErrNotReached, s.limit())
}

// atRest says whether no Rollout is under way to anything, and no ReplicaSet about to go
// before the end of the wait.
func (s *script) atRest(end time.Time) bool {
	now := s.states.all(s.st.Recorder)
	for _, m := range s.members {
		if v, there := now[m.Key()]; there && m.Doubt == "" && !settled(&v) {
			return false
		}
	}
	for _, o := range s.st.Recorder.Objects(setResource, "") {
		if v := s.states.read(setResource, o); leaves(&v, end) {
			return false
		}
	}
	return true
}

// leaves says whether a ReplicaSet has pods that its scale-down deadline ends before a
// time. Until then nothing changes: scaleDownDelaySeconds may be hours.
func leaves(v *series.View, before time.Time) bool {
	deadline := v.Metadata.Annotations[deadlineAnnotation]
	if deadline == "" || v.Spec.Replicas == nil || *v.Spec.Replicas == 0 {
		return false
	}
	at, err := time.Parse(time.RFC3339, deadline)
	return err != nil || at.Before(before) // one that cannot be read ends now: rollout/replicaset.go:302, v1.8.3
}
