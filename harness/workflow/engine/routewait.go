package engine

import (
	"context"
	"fmt"
	"time"

	"reckon.dev/reckon/harness/infra/traffic/delay"
	"reckon.dev/reckon/harness/recording"
)

// routeWait waits until a proxy that has just started reflects the cluster, so that neither its start nor
// the set-up of the workload counts as lost requests.
type routeWait struct {
	// probe sends one request, like load.Probe.
	probe func(context.Context) (pod string, failure recording.Failure)
	pods  interface {
		LastChange() time.Time
		HasReadyPod() bool
	}
	// settleTime is how long the proxy takes to apply a change.
	settleTime time.Duration
}

const (
	// routeTimeout is how long a proxy may take to load its route.
	routeTimeout  = time.Minute
	probeInterval = 50 * time.Millisecond
)

// run returns once a pod responds. A route may also lead to no pod, in which case run returns once its
// failures have outlasted the proxy's delay. It is an error if the proxy never loads the route.
func (w routeWait) run(ctx context.Context) error {
	start := time.Now()
	var loaded time.Time // when the route first existed
	for {
		pod, failure := w.probe(ctx)
		// A busy machine can make a probe time out before the route exists.
		hasRoute := pod != "" || failure.Cause != recording.CauseNoRoute && failure.Cause != recording.CauseTimedOut
		if hasRoute && loaded.IsZero() {
			loaded = time.Now()
		}
		isSteady := time.Since(w.pods.LastChange()) >= w.settleTime
		isLate := time.Since(start) >= routeTimeout+w.settleTime
		switch {
		case pod != "" && isSteady:
			return nil
		case hasRoute && (isLate || isSteady && time.Since(loaded) >= w.settleTime):
			return nil
		case !w.pods.HasReadyPod() && time.Since(start) >= 4*w.settleTime:
			return nil // a proxy may drop a route that has no endpoints
		case isLate:
			return fmt.Errorf("the proxy did not load the workload's route within %s: %s", routeTimeout, failure.FirstError)
		}
		if delay.Sleep(ctx, probeInterval) != nil {
			return context.Cause(ctx)
		}
	}
}
