package requestmetrics

import (
	"maps"
	"time"

	"reckon.dev/reckon/harness/util/promql"
)

// A sample is the value of a series at one time.
type sample struct {
	labels labels
	value  float64
}

// with returns a copy of s that has further labels.
func (s sample) with(more ...labels) sample {
	all := labels{}
	maps.Copy(all, s.labels)
	for _, l := range more {
		maps.Copy(all, l)
	}
	return sample{all, s.value}
}

func named(name string) labels { return labels{promql.NameLabel: name} }

// gaugeSet holds series whose values are computed anew each time, by their encoded labels.
type gaugeSet map[string]*gauge

type gauge struct {
	series
	lastAt  time.Duration
	isStale bool
}

// update adds the samples to the batch, and marks the other series as stale. Of samples with equal
// labels, it takes the first.
func (g gaugeSet) update(b *batch, at time.Duration, samples []sample) {
	for _, s := range samples {
		key := string(encodeLabels(s.labels))
		if g[key] == nil {
			g[key] = &gauge{series: series{labels: []byte(key)}, lastAt: -1}
		}
		if one := g[key]; one.lastAt < at {
			b.add(&one.series, at, s.value)
			one.lastAt, one.isStale = at, false
		}
	}
	for _, one := range g {
		if one.lastAt < at && !one.isStale {
			b.add(&one.series, at, staleMarker)
			one.isStale = true
		}
	}
}
