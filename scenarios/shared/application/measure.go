package application

import (
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/podstop"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/lists"
)

// An observation is a recording as far as it concerns the application.
type observation struct {
	set *series.Set
	// in is the period of the requests.
	in series.Interval
	// container serves them.
	container corev1.Container
	// probe is nil unless they are those of its readiness probe.
	probe     *recording.ProbeRequest
	pods      []*podLife
	noneReady []series.Interval
	// stalls are the periods in which a pod was slow while the machine was starved.
	stalls []series.Interval
}

// result returns the measurements, the causes and the caveats.
func (o observation) result() *judge.ApplicationResult {
	out := &judge.ApplicationResult{Container: o.container.Name, Causes: o.causes()}
	var ready, answered []time.Duration
	for _, p := range o.pods {
		if p.started < o.in.From { // the client may not have seen it start
			continue
		}
		if p.ready != never {
			ready = append(ready, p.ready-p.started)
		}
		// The client finds a pod through DNS, so a late first request that succeeds shows nothing.
		switch probe := o.container.ReadinessProbe; {
		case p.answered == never:
		case len(p.outages) > 0 && p.outages[0].From < p.answered:
			answered = append(answered, p.answered-p.started)
		case probe != nil && probe.HTTPGet != nil && p.ready < p.answered: // it answered the probe earlier
			answered = append(answered, p.ready-p.started)
		case p.answered < p.started+reach:
			answered = append(answered, p.answered-p.started)
		}
	}
	out.ReadySec, out.AnsweredSec = worstSeconds(ready, slices.Max), worstSeconds(answered, slices.Max)
	o.measureStops(out)
	out.Caveats = o.caveats(out)
	// Requests are short, so a run can show that a pod drops those in flight, but not that it finishes them.
	if out.WasKilled || slices.ContainsFunc(out.Causes, func(c judge.ApplicationCause) bool { return c.Kind == judge.CauseCutAtExit }) {
		out.Shutdown = string(podstop.Exit)
	}
	return out
}

func worstSeconds(all []time.Duration, worst func([]time.Duration) time.Duration) *float64 {
	if len(all) == 0 {
		return nil
	}
	return new(judge.RoundSeconds(max(0, worst(all))))
}

// measureStops uses the pods that stopped during the requests. Without any, it uses those that still served.
func (o observation) measureStops(out *judge.ApplicationResult) {
	name := o.container.Name
	isStopped := func(p *podLife) bool { stop, _ := p.stop(name); return stop.From <= o.in.To }
	deleted := lists.Filter(o.pods, func(p *podLife) bool { _, ok := p.stop(name); return ok && o.in.Contains(p.deleted) })
	out.IsStillServing = len(deleted) > 0 && !slices.ContainsFunc(deleted, isStopped)
	var served, afterSignal []time.Duration
	for _, p := range deleted {
		stop, _ := p.stop(name)
		end, signal := min(stop.From, o.in.To), p.signalTime(name)
		if isStopped(p) || out.IsStillServing {
			served = append(served, end-p.deleted)
			if signal != never && (isStopped(p) || signal < end) {
				afterSignal = append(afterSignal, end-signal)
			}
		}
		exit := p.finalExit(name)
		if exit.at != never && !out.WasKilled && (out.ExitCode == nil || exit.code != 0) {
			out.ExitCode, out.WasKilled = &exit.code, p.wasKilled(exit)
		}
		if _, hasFailed := p.hookFailures[name]; hasFailed {
			out.Hook = judge.HookFailed
		} else if out.Hook == "" && exit.at != never && !slices.ContainsFunc(deleted, (*podLife).lacksHook) {
			out.Hook = judge.HookRan
		}
	}
	out.ServedSec, out.ServedAfterSignalSec = worstSeconds(served, slices.Min), worstSeconds(afterSignal, slices.Min)
}

// hookSleep returns how long the preStop hook takes. If isKnown is false, it may take longer.
func (p *podLife) hookSleep() (d time.Duration, isKnown bool) {
	return podstop.ServingTime(p.annotations, podstop.Settings{Shutdown: podstop.Exit})
}

func (p *podLife) lacksHook() bool {
	sleep, isKnown := p.hookSleep()
	return sleep == 0 && isKnown
}

// signalTime returns when the container of a deleted pod got SIGTERM, or never if that is unknown.
func (p *podLife) signalTime(container string) time.Duration {
	if at, hasFailed := p.hookFailures[container]; hasFailed {
		return at
	}
	switch sleep, isKnown := p.hookSleep(); {
	case !isKnown:
		return never
	case p.hookBegan < p.deleted+reach: // otherwise the Event itself is late
		return p.hookBegan + sleep
	default:
		return p.deleted + sleep
	}
}

func (o observation) hasResent() bool {
	return slices.ContainsFunc(o.set.ApplicationEvents, func(e recording.ApplicationEvent) bool { return e.Resent != nil && o.in.Contains(e.At()) })
}

func (o observation) caveats(r *judge.ApplicationResult) (out []string) {
	for _, e := range o.set.ApplicationEvents {
		if e.Steady != nil && len(e.Steady.Statuses) > 0 && slices.Max(e.Steady.Statuses) >= 400 {
			out = append(out, fmt.Sprintf("status %d counted as a good response, because the application returned it from the start; "+
				"the settings can name another request", slices.Max(e.Steady.Statuses)))
		}
	}
	if status := o.stoppingStatus(); status != 0 {
		out = append(out, fmt.Sprintf("only the readiness probe's path %s was asked, where status %d from a "+
			"stopping pod shows that it still serves; the settings can name another request", o.probe.Path, status))
	}
	if o.hasResent() {
		out = append(out, "pods closed kept-alive connections under requests, which the client sent again; a client that does not retry loses them, "+
			"unless pods first answer with `Connection: close`")
	}
	if r.IsStillServing {
		out = append(out, "the requests ended before any deleted pod had stopped")
	}
	return out
}
