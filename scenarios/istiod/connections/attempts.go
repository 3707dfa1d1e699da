package connections

import (
	"cmp"
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
)

// attempts converts the recorded connection attempts to the model's replica indexes and times.
func (f MeshParams) attempts(fleet *series.ConnectionHistory, replicas []readyPeriod, window series.Interval) []connmodel.ConnectionAttempt {
	var out []connmodel.ConnectionAttempt
	for i, r := range replicas {
		for _, a := range f.attemptsTo(r.name, fleet.Attempts) {
			a.Replica, a.StartedAt, a.AdmittedAt = i, a.StartedAt-window.From, a.AdmittedAt-window.From
			out = append(out, a)
		}
	}
	return out
}

// attemptsTo returns the attempts to one replica, in recording time. The model may admit an attempt
// that was rejected, or the reverse, so each attempt borrows the missing timings from the nearest
// one with the opposite result.
func (f MeshParams) attemptsTo(name string, all []series.ConnectionAttempt) []connmodel.ConnectionAttempt {
	var refused, admitted []connmodel.ConnectionAttempt
	for _, a := range all {
		one := connmodel.ConnectionAttempt{StartedAt: a.From, AcceptDelay: a.AcceptedAt - a.From}
		switch {
		case a.Replica != name:
		case a.Admitted:
			one.FirstResponseDelay = a.To - a.AcceptedAt
			admitted = append(admitted, one)
		default:
			one.RefusalDelay = a.To - a.AcceptedAt
			refused = append(refused, one)
		}
	}
	refusals := connmodel.SortByStart(refused)
	f.splitAdmissionDelay(admitted, refusals)
	admissions := connmodel.SortByStart(admitted)
	for i := range refused {
		a, like := &refused[i], admissions.Nearest(refused[i].StartedAt)
		a.LimiterDelay = min(like.LimiterDelay, a.RefusalDelay)
		a.RefusalDelay, a.AdmittedAt, a.FirstResponseDelay = a.RefusalDelay-a.LimiterDelay, like.AdmittedAt, like.FirstResponseDelay
	}
	for i, a := range admitted {
		admitted[i].RefusalDelay = max(0, refusals.Nearest(a.StartedAt).RefusalDelay-a.LimiterDelay)
	}
	return append(refused, admitted...)
}

// splitAdmissionDelay separates the delay caused by istiod's request limit from the machine's
// delays before and after it. The model simulates the limit itself: a replica admits one stream per
// interval. A CPU-starved replica handles streams in any order, so the nth admission is paired with
// the nth response. Such a replica also consults its rate limiter late. That delay is taken to be
// as long as the responses allow, but no longer than a rejection took at that time, because
// rejections wait only for the machine.
func (f MeshParams) splitAdmissionDelay(admitted []connmodel.ConnectionAttempt, refusals connmodel.SortedAttempts) {
	slices.SortStableFunc(admitted, func(a, b connmodel.ConnectionAttempt) int {
		return cmp.Compare(a.StartedAt+a.AcceptDelay, b.StartedAt+b.AcceptDelay)
	})
	interval := time.Duration(float64(time.Second) / f.EffectiveRequestLimit())
	answered, latest := responseTimes(admitted, interval)
	next := time.Duration(0)
	for i := range admitted {
		a := &admitted[i]
		accepted := a.StartedAt + a.AcceptDelay
		if like := refusals.Nearest(a.StartedAt); (like.StartedAt - a.StartedAt).Abs() < maxAdmissionDelay {
			a.LimiterDelay = max(0, min(like.RefusalDelay, latest[i]-accepted))
		}
		asked := accepted + a.LimiterDelay
		a.AdmittedAt = min(max(asked, next), asked+maxAdmissionDelay, answered[i])
		a.FirstResponseDelay = answered[i] - a.AdmittedAt
		next = a.AdmittedAt + interval
	}
}

// responseTimes returns the sorted response times and the latest possible admission time for each:
// before its response, and at least one interval before the next admission.
func responseTimes(admitted []connmodel.ConnectionAttempt, interval time.Duration) (answered, latest []time.Duration) {
	for _, a := range admitted {
		answered = append(answered, a.StartedAt+a.AcceptDelay+a.FirstResponseDelay)
	}
	slices.Sort(answered)
	latest = slices.Clone(answered)
	for i := len(latest) - 2; i >= 0; i-- {
		latest[i] = min(latest[i], latest[i+1]-interval)
	}
	return answered, latest
}
