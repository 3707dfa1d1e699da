package timescale

import (
	"time"

	"k8s.io/utils/ptr"

	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/scenario"
	"reckon.dev/reckon/scenarios/shared/userobjects"
)

// Margins by which a timer outlasts the proxy's delay. Controllers store times in whole seconds, so a
// timer can fire a second early, and on a busy machine Traefik takes up to 1.5 s longer than its throttle.
const (
	proxyMargin = 3 * time.Second
	// scaleDownMargin is longer, because requests fail as soon as a scale-down delay is too short.
	scaleDownMargin = 4 * time.Second
)

// MinForProxy returns the shortest timer of a kind during which the proxy catches up with the change that
// started the timer. A shorter one could lose requests that the real duration does not lose. It returns 0 if
// the run sends no requests and sets no delay.
func MinForProxy(kind Kind, s scenario.RequestSettings) time.Duration {
	if !s.UsesTraefik && s.ProxyDelay == nil {
		return 0
	}
	delay := ptr.Deref(s.ProxyDelay, 0)
	if s.UsesTraefik { // ProxyDelay changes only the prediction
		delay = max(delay, routers.Of(routers.Traefik).Delay)
	}
	delay = (delay + time.Second - 1).Truncate(time.Second)
	if kind == ScaleDownDelay {
		return delay + scaleDownMargin
	}
	return delay + proxyMargin
}

// withProxyMinimum returns ruleOf with the minimums that the requests of params need.
func withProxyMinimum(ruleOf func(Timer) Rule, params any) func(Timer) Rule {
	sender, ok := params.(scenario.RequestSender)
	if !ok {
		return ruleOf
	}
	return func(t Timer) Rule {
		rule := ruleOf(t)
		rule.Min = max(rule.Min, MinForProxy(t.Kind, sender.RequestSettings()))
		return rule
	}
}

// startupMargin is added to twice the stated start-up time, because a busy machine starts pods more slowly.
const startupMargin = 10 * time.Second

// withRealImages returns ruleOf with the progress deadline left as it is, if the pods run the user's own images.
// Nothing shortens their start. A probe's delay may be all that keeps requests from a starting application, so it
// is shortened only if the start-up time is known.
func withRealImages(ruleOf func(Timer) Rule, params any) func(Timer) Rule {
	if holder, ok := params.(userobjects.Holder); !ok || !holder.UserObjects().RunsRealImages() {
		return ruleOf
	}
	var startup time.Duration
	if starter, ok := params.(interface{ Startup() scenario.StartupParams }); ok {
		startup = starter.Startup().StartupTime.AsTimeDuration()
	}
	return func(t Timer) Rule {
		switch t.Kind {
		case ProgressDeadline, Termination, Startup:
			return Rule{Ignore: true}
		case ProbeDelay:
			limit := 2*startup + startupMargin
			return Rule{Min: limit, Ignore: startup == 0 || t.Duration <= limit}
		}
		return ruleOf(t)
	}
}
