package engine

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"reckon.dev/reckon/harness/recording"
)

type fixedPods struct {
	lastChange time.Time
	hasReady   bool
}

func (p fixedPods) LastChange() time.Time { return p.lastChange }
func (p fixedPods) HasReadyPod() bool     { return p.hasReady }

func TestRequestsStartOnceTheProxyHasCaughtUp(t *testing.T) {
	t.Parallel()
	const never = time.Hour
	for name, c := range map[string]struct {
		routeAt, podAt       time.Duration
		isChanging, hasNoPod bool
		want                 time.Duration
		fails                bool
	}{
		"slow start":              {routeAt: 20 * time.Second, podAt: 20 * time.Second, want: 20 * time.Second},
		"endpoints follow":        {routeAt: time.Second, podAt: 2 * time.Second, want: 2 * time.Second},
		"a pod has just changed":  {isChanging: true, want: 2 * time.Second},
		"empty Service":           {routeAt: time.Second, podAt: never, want: 3 * time.Second},
		"no pods, so no route":    {routeAt: never, podAt: never, hasNoPod: true, want: 8 * time.Second},
		"ready pods but no route": {routeAt: never, podAt: never, want: routeTimeout + 2*time.Second, fails: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			start, pods := time.Now(), fixedPods{hasReady: !c.hasNoPod}
			if c.isChanging {
				pods.lastChange = start
			}
			err := routeWait{pods: pods, settleTime: 2 * time.Second, probe: func(context.Context) (string, recording.Failure) {
				switch at := time.Since(start); {
				case at < c.routeAt:
					return "", recording.Failure{Cause: recording.CauseNoRoute}
				case at < c.podAt:
					return "", recording.Failure{Cause: recording.CauseNoEndpoint}
				}
				return "app-1", recording.Failure{}
			}}.run(t.Context())
			if got := time.Since(start); got != c.want || (err != nil) != c.fails {
				t.Errorf("%s: returned %v after %s, want %s", name, err, got, c.want)
			}
		})
	}
}
