package routing

import (
	"slices"
	"time"

	"reckon.dev/reckon/harness/recording/series"
)

// podLife is the history of a pod from the moment at which it first became ready.
type podLife struct {
	name string
	// readinessFlips holds the times at which it became unready and ready again, alternately.
	readinessFlips []time.Duration
	// stopsAt is when it stops accepting requests. It is valid if isDeleted is set.
	stopsAt   time.Duration
	isDeleted bool
	// isGone is set once its object is removed, so that another pod can have its name.
	isGone  bool
	outages []series.NodeOutage
}

func (p *podLife) setReady(at time.Duration, isReady bool) {
	if wasReady := len(p.readinessFlips)%2 == 0; wasReady != isReady {
		p.readinessFlips = append(p.readinessFlips, at)
	}
}

// changeTimes returns the times at which the pod starts or stops serving.
func (p *podLife) changeTimes() []time.Duration {
	out := slices.Clone(p.readinessFlips)
	if p.isDeleted {
		out = append(out, p.stopsAt)
	}
	for _, o := range p.outages {
		out = append(out, o.Begin, o.End)
	}
	return out
}

// addTo counts the pod in a pool, by its state at a time. If neverStops is set, deletion does not affect it.
func (p *podLife) addTo(to *pool, at time.Duration, neverStops bool) {
	flips, _ := slices.BinarySearch(p.readinessFlips, at+1)
	switch {
	case slices.ContainsFunc(p.outages, func(o series.NodeOutage) bool { return o.Contains(at) }):
		to.failing++
	case p.isDeleted && at >= p.stopsAt && !neverStops:
		to.refusing++
	case flips%2 == 1:
		to.failing++
	default:
		to.serving++
	}
}
