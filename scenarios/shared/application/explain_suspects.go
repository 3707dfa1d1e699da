package application

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/routers"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

const (
	// slack covers the 200 ms between direct requests to a pod, and the delay of a watch.
	slack = 500 * time.Millisecond
	// reach is how long before an event a request that it fails may have been sent, and how late the kubelet
	// may report the event.
	reach = 2 * time.Second
	// maxProxyLag is the longest that kube-proxy is taken to need on a busy machine.
	maxProxyLag = 4500 * time.Millisecond
)

var kubeProxy = routers.Of(routers.None)

// A suspect is something that one pod did, and that fails the requests of a period.
type suspect struct {
	judge.ApplicationCause
	from, to time.Duration
	// fails selects the kinds of failure that it can cause. nil selects all.
	fails func(recording.Failure) bool
	// isCaution is set if it is worth reporting without a loss.
	isCaution bool
	// isIndirect is set if a request fails only if the proxy or the response is slow, as on a starved machine.
	isIndirect bool
	// doubtful counts the further failures in its period that this machine may have caused.
	doubtful int64
	// badness compares the suspects of one kind.
	badness time.Duration
}

func (s suspect) explains(f recording.Failure, sent series.Interval) bool {
	return s.from <= sent.To && sent.From <= s.to && (s.fails == nil || s.fails(f))
}

// precedence orders the kinds of cause. A failure belongs to the first that explains it.
var precedence = []judge.CauseKind{judge.CauseOutOfMemory, judge.CauseRestarted, judge.CauseReadyEarly, judge.CauseNoReadyPod,
	judge.CauseHookFailed, judge.CauseShutdownStatus, judge.CauseStoppedEarly, judge.CauseKilled, judge.CauseCutAtExit, judge.CauseUnknown}

// suspects returns all that may have failed requests, in the order of precedence. The last explains any failure.
func (o observation) suspects() []suspect {
	out := []suspect{{to: never, ApplicationCause: judge.ApplicationCause{Kind: judge.CauseUnknown, Container: o.container.Name,
		Sentence: "No start, stop or restart of a pod explains the failures.", Fix: "read the containers' logs in the run's directory"}}}
	for _, in := range o.noneReady {
		out = append(out, suspect{from: in.From - slack, to: in.To + reach, badness: min(in.To, o.in.To) - in.From,
			fails: func(f recording.Failure) bool { return !isStatus(f) },
			ApplicationCause: judge.ApplicationCause{Kind: judge.CauseNoReadyPod,
				Sentence: fmt.Sprintf("No pod was ready for %s.", formatTime(min(in.To, o.in.To)-in.From)),
				Fix:      "run at least two replicas, and use a strategy and a PodDisruptionBudget that keep one of them ready"}})
	}
	for _, p := range o.pods {
		out = slices.Concat(out, o.startSuspects(p), o.exitSuspects(p), o.stopSuspects(p))
	}
	rank := func(s suspect) int {
		if s.Kind == judge.CauseReadyEarly && s.badness < slack { // too short to be certain, so it comes just before the unknown
			return 2*len(precedence) - 3
		}
		return 2 * slices.Index(precedence, s.Kind)
	}
	slices.SortStableFunc(out, func(a, b suspect) int { return cmp.Compare(rank(a), rank(b)) })
	return out
}

// startSuspects returns the period in which a pod was ready, but did not answer yet.
func (o observation) startSuspects(p *podLife) []suspect {
	end := min(p.answered, p.deleted, o.in.To)
	if len(p.outages) == 0 || p.outages[0].From > end || end <= max(p.ready, o.in.From) {
		return nil
	}
	probe, status := o.container.ReadinessProbe, p.outages[0].status
	what := fmt.Sprintf("Pods were ready %s before they answered", formatTime(end-p.ready))
	if end != p.answered {
		what = fmt.Sprintf("Pods were ready for %s, and still did not answer", formatTime(end-p.ready))
	}
	if status != 0 {
		what += fmt.Sprintf(" (they returned status %d)", status)
	}
	why := "the readiness probe does not test what the requests need"
	if probe == nil {
		why = "there is no readiness probe"
	} else if probe.TCPSocket != nil {
		why = "the readiness probe tests only that a port is open"
	}
	return []suspect{{from: p.ready - slack, to: min(p.answered, p.gone, o.in.To) + slack, badness: end - p.ready, isCaution: end-p.ready > time.Second,
		fails: func(f recording.Failure) bool { return isStatus(f) == (status != 0) || !isStatus(f) && probe == nil },
		ApplicationCause: judge.ApplicationCause{Kind: judge.CauseReadyEarly, Sentence: what + ", because " + why + ".", Status: status,
			Container: o.container.Name, Field: judge.FieldReadinessProbe,
			Fix: fmt.Sprintf("give container %s a readiness probe that passes only when it can answer, such as an httpGet of a real path", o.container.Name)}}}
}

// exitSuspects returns the restarts of a ready pod's containers, and their kills at the end of its grace period.
func (o observation) exitSuspects(p *podLife) (out []suspect) {
	for _, e := range p.exits {
		s := suspect{from: e.at - 2*reach, to: e.at + slack, ApplicationCause: judge.ApplicationCause{Container: e.container}}
		switch {
		case e.at <= p.ready:
			continue
		case e.reason == reasonOutOfMemory:
			s.Kind, s.Field, s.Fix = judge.CauseOutOfMemory, judge.FieldMemoryLimit, "raise its memory limit"
			s.Sentence = fmt.Sprintf("Container %s ran out of memory and was killed.", e.container)
		case e.at < p.deleted:
			s.Kind, s.Field, s.Fix = judge.CauseRestarted, judge.FieldLivenessProbe, "find in its log why it crashed or failed its liveness probe"
			s.Sentence = fmt.Sprintf("Container %s ended with exit code %d and was restarted.", e.container, e.code)
		case p.wasKilled(e) && o.in.Contains(p.deleted):
			s.Kind, s.fails, s.isCaution, s.isIndirect = judge.CauseKilled, isCut, true, true
			s.Sentence = fmt.Sprintf("Container %s did not exit on SIGTERM, and was killed at the end of its grace period of %s, "+
				"which cuts the requests in flight.", e.container, formatTime(p.grace))
			s.Fix = "make it finish its requests and exit on SIGTERM: process 1 ignores a signal for which it has no handler, and a shell " +
				"does not pass it on. If it only needs longer, raise terminationGracePeriodSeconds"
			if stop, wasServing := p.stop(e.container); wasServing && e.container == o.container.Name && stop.From < e.at-2*reach {
				s.Sentence = fmt.Sprintf("Container %s stopped accepting requests, but did not exit, and was killed at the end of its "+
					"grace period of %s, which cuts the requests in flight.", e.container, formatTime(p.grace))
				s.Fix = "make it close its kept-alive connections after SIGTERM, for example with the response header `Connection: close`. " +
					"If it only needs longer, raise terminationGracePeriodSeconds"
			}
		default:
			continue
		}
		for _, down := range p.outages {
			if e.at < p.deleted && down.From <= e.at && down.To >= e.at-reach {
				s.from, s.to = min(s.from, down.From-slack), max(s.to, min(down.To, p.deleted)+slack)
			}
		}
		out = append(out, s)
	}
	return out
}

// stopSuspects returns what a deleted pod can do to requests, apart from being killed.
func (o observation) stopSuspects(p *podLife) (out []suspect) {
	name := o.container.Name
	stop, wasServing := p.stop(name)
	served, exit := stop.From-p.deleted, p.finalExit(name)
	isEarly := wasServing && served < maxProxyLag
	for _, container := range slices.Sorted(maps.Keys(p.hookFailures)) {
		s := suspect{from: never, isCaution: o.in.Contains(p.deleted), ApplicationCause: o.hookFailure(p, container)}
		if isEarly && container == name {
			s.from, s.to = stop.From-reach, stop.From+maxProxyLag
		}
		out = append(out, s)
	}
	if !wasServing || !o.in.Contains(p.deleted) {
		return out
	}
	end := max(stop.From+reach, min(exit.at, p.gone)+slack)
	status := suspect{from: stop.From - reach, to: end, fails: isStatus, badness: -served,
		ApplicationCause: judge.ApplicationCause{Kind: judge.CauseShutdownStatus, Status: stop.status, Container: name,
			Sentence: fmt.Sprintf("Pods answered with an error status while they shut down, from %s after their deletion.", formatTime(served)),
			Fix:      "make it answer normally until it has closed its connections"}}
	if isEarly {
		status.Field, status.Fix = judge.FieldPreStop, judge.SleepFix(name, kubeProxy.Delay)
		_, hasHookFailed := p.hookFailures[name]
		out = append(out, suspect{from: stop.From - reach, to: stop.From + maxProxyLag, badness: -served,
			isCaution: served < kubeProxy.Delay && !hasHookFailed, isIndirect: served > kubeProxy.Delay+slack,
			// Even a clean exit resets the connections that wait to be accepted.
			fails: func(f recording.Failure) bool {
				if isStatus(f) {
					return o.probe == nil
				}
				return f.Cause != recording.CauseReset || f.Target == recording.NewConnection && exit.code == 0
			},
			ApplicationCause: judge.ApplicationCause{Kind: judge.CauseStoppedEarly, Container: name, Field: judge.FieldPreStop, Fix: status.Fix,
				Sentence: fmt.Sprintf("Pods stopped accepting requests %s after their deletion, when kube-proxy may still send them some.", formatTime(served))}})
	}
	switch {
	case o.probe == nil:
		status.Fix += ". If only its health check fails on purpose, name another request in the settings"
	case stop.status == 0: // its responses have been accepted, so those that remain are from another pod
		status.from = never
	default: // it failed before its deletion, which a starved machine may have recorded late
		status.isIndirect = true
	}
	return append(out, status, suspect{from: stop.From - reach, to: end, fails: isCut, isIndirect: true,
		ApplicationCause: judge.ApplicationCause{Kind: judge.CauseCutAtExit, Container: name,
			Sentence: fmt.Sprintf("Container %s cut the requests in flight when it exited.", name),
			Fix:      "make it stop listening on SIGTERM, finish its requests, and only then exit"}})
}

// hookFailure describes a failed hook, with the kubelet's reason if that was recorded.
func (o observation) hookFailure(p *podLife, container string) judge.ApplicationCause {
	const notFound = 127 // the exit code of a shell
	var why recording.HookFailure
	for _, e := range o.set.ApplicationEvents {
		if e.Hook != nil && e.Hook.PodUID == string(p.uid) && e.Hook.Container == container {
			why = *e.Hook
		}
	}
	what := "The preStop hook failed"
	if container != o.container.Name {
		what = fmt.Sprintf("The preStop hook of container %s failed", container)
	}
	switch {
	case why.MissingProgram != "":
		what += ", because the image has no " + why.MissingProgram
	case why.ExitCode == notFound:
		what += " with exit code 127, so the image lacks a program that it calls"
	case why.ExitCode != 0:
		what += fmt.Sprintf(" with exit code %d", why.ExitCode)
	}
	sleep, onlySleeps := p.hookSleep()
	fix := judge.SleepFix(container, max(kubeProxy.Delay, sleep-time.Second))
	if !onlySleeps {
		fix = "make the hook succeed in this image. If it only has to wait, " + fix
	}
	return judge.ApplicationCause{Kind: judge.CauseHookFailed, Container: container, Field: judge.FieldPreStop, Sentence: what + ".", Fix: fix}
}

func isStatus(f recording.Failure) bool { return f.Cause == recording.CauseStatus }

// isCut reports whether a request may have failed on a connection that a pod had accepted.
func isCut(f recording.Failure) bool {
	return f.Cause == recording.CauseReset || f.Cause == recording.CauseTimedOut || f.Target == recording.KeptAliveConnection && !isStatus(f)
}

func formatTime(d time.Duration) string { return judge.FormatMeasured(d.Seconds()) }
