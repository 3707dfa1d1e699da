package connections

import (
	"cmp"
	"slices"
	"time"

	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
)

// attempts are those to the replicas, with the model's numbers.
func (f Fleet) attempts(fleet *series.Fleet, replicas []presence, window series.Interval) []connmodel.Attempt {
	var out []connmodel.Attempt
	for i, r := range replicas {
		for _, a := range f.attemptsTo(r.name, fleet.Attempts) {
			a.Replica, a.At, a.Admitted = i, a.At-window.From, a.Admitted-window.From
			out = append(out, a)
		}
	}
	return out
}

// attemptsTo are those to one replica, at times of the recording. What the nearest one of
// the other kind took makes each whole: the model may have admitted what was refused.
func (f Fleet) attemptsTo(name string, all []series.Attempt) []connmodel.Attempt {
	var refused, admitted []connmodel.Attempt
	for _, a := range all {
		one := connmodel.Attempt{At: a.From, Accepted: a.Accepted - a.From}
		switch {
		case a.Replica != name:
		case a.Admitted:
			one.Answer = a.To - a.Accepted
			admitted = append(admitted, one)
		default:
			one.Refusal = a.To - a.Accepted
			refused = append(refused, one)
		}
	}
	refusals := connmodel.ByBegin(refused)
	f.limit(admitted, refusals)
	admissions := connmodel.ByBegin(admitted)
	for i := range refused {
		a, like := &refused[i], admissions.Nearest(refused[i].At)
		a.Held = min(like.Held, a.Refusal)
		a.Refusal, a.Admitted, a.Answer = a.Refusal-a.Held, like.Admitted, like.Answer
	}
	for i, a := range admitted {
		admitted[i].Refusal = max(0, refusals.Nearest(a.At).Refusal-a.Held)
	}
	return append(refused, admitted...)
}

// limit parts the answers into what the request limit has made of them, which is taken out, and
// the machine's times before and after it. A replica admits one stream in each interval. One that
// is starved gets to them in any order, so the nth admission goes with the nth answer, whosever
// that is. And it asks the limit late: as late as the answers allow, but no later than a refusal
// came at that time, which waits for nothing but the machine.
func (f Fleet) limit(admitted []connmodel.Attempt, refusals connmodel.Timeline) {
	slices.SortStableFunc(admitted, func(a, b connmodel.Attempt) int { return cmp.Compare(a.At+a.Accepted, b.At+b.Accepted) })
	interval := time.Duration(float64(time.Second) / f.Limit())
	answered, latest := answers(admitted, interval)
	next := time.Duration(0)
	for i := range admitted {
		a := &admitted[i]
		accepted := a.At + a.Accepted
		if like := refusals.Nearest(a.At); (like.At - a.At).Abs() < admission {
			a.Held = max(0, min(like.Refusal, latest[i]-accepted))
		}
		asked := accepted + a.Held
		a.Admitted = min(max(asked, next), asked+admission, answered[i])
		a.Answer = answered[i] - a.Admitted
		next = a.Admitted + interval
	}
}

// answers are when the first, the second and so on came, and when the limit has admitted each at
// the latest: before its answer, and an interval before the next.
func answers(admitted []connmodel.Attempt, interval time.Duration) (answered, latest []time.Duration) {
	for _, a := range admitted {
		answered = append(answered, a.At+a.Accepted+a.Answer)
	}
	slices.Sort(answered)
	latest = slices.Clone(answered)
	for i := len(latest) - 2; i >= 0; i-- {
		latest[i] = min(latest[i], latest[i+1]-interval)
	}
	return answered, latest
}
