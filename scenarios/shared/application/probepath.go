package application

import (
	"slices"

	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/scenario/driver"
)

// A pod that stops in the recommended way fails its readiness probe and keeps serving. If the requests are those
// of the probe, its responses are therefore not failures. kube-proxy hides which pod sent a response, so the
// direct requests to each pod decide: a stopping pod must account for the response, and no other pod may.

// probeOf returns the readiness probe whose request the client sent, or nil.
func probeOf(set *series.Set) *recording.ProbeRequest {
	for _, e := range set.ApplicationEvents {
		if e.Probe != nil {
			return e.Probe
		}
	}
	return nil
}

// acceptStoppingPods counts the responses that stopping pods gave to the probe's request as good ones.
func (o observation) acceptStoppingPods() {
	if o.probe == nil {
		return
	}
	bins := o.set.Traffic[driver.HTTPClient]
	for i := range bins {
		bin := &bins[i]
		sent := series.Interval{From: bin.Span().From, To: bin.Span().To + bin.MaxSendDelay()}
		var failures []recording.Failure
		for _, f := range bin.Failures {
			if o.isFromStoppingPod(f, sent) {
				bin.Responses = append(bin.Responses, recording.PodResponses{Count: f.Count})
				bin.AcceptedStatus = f.Status
			} else {
				failures = append(failures, f)
			}
		}
		bin.Failures = failures
	}
}

func (o observation) isFromStoppingPod(f recording.Failure, sent series.Interval) bool {
	isStopping := func(p *podLife) bool { return p.maySendWhileStopping(f, sent, o.container.Name) }
	isRunning := func(p *podLife) bool { return p.maySendWhileRunning(f, sent) }
	return f.Status != 0 && slices.ContainsFunc(o.pods, isStopping) && !slices.ContainsFunc(o.pods, isRunning)
}

// maySendWhileStopping reports whether the pod was stopping, and either returned the same status to direct
// requests or no longer accepted them. It then still answers on the connections that it has, until it exits.
func (p *podLife) maySendWhileStopping(f recording.Failure, sent series.Interval, container string) bool {
	return p.isStoppingAt(sent.To) && slices.ContainsFunc(p.failures, func(direct outage) bool {
		end := min(direct.To, p.finalExit(container).at)
		if direct.status == 0 && f.Target == recording.NewConnection {
			end = direct.From
		}
		return p.ready != never && p.isStoppingAt(direct.From) && (direct.status == f.Status || direct.status == 0) &&
			direct.From-reach <= sent.To && sent.From <= end+slack
	})
}

// maySendWhileRunning reports whether the pod returned the same status to direct requests after it had become
// ready, and began to do so before it was stopping.
func (p *podLife) maySendWhileRunning(f recording.Failure, sent series.Interval) bool {
	return slices.ContainsFunc(p.failures, func(direct outage) bool {
		from := max(direct.From-reach, p.ready-slack)
		if p.answered > direct.From { // the client may have found the pod late
			from = p.ready - slack
		}
		// The kubelet may see a pod's first good response before the client does.
		wasReady := direct.From > p.ready || direct.To > p.ready+slack
		return direct.status == f.Status && wasReady && !p.isStoppingAt(direct.From) &&
			from <= sent.To && sent.From <= direct.To+slack
	})
}

// stoppingStatus returns a status that counted as a good response only because its pod was stopping, or 0.
func (o observation) stoppingStatus() int {
	for _, p := range o.pods {
		for _, direct := range p.failures {
			if o.probe != nil && direct.status != 0 && p.isStoppingAt(direct.From) {
				return direct.status
			}
		}
	}
	for _, bin := range o.set.Traffic[driver.HTTPClient] {
		if bin.AcceptedStatus != 0 {
			return bin.AcceptedStatus
		}
	}
	return 0
}
