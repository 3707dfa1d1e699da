package imported

import (
	"context"
	"fmt"
	"math"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording/series"
)

const (
	// maxSigmas is the tolerance in standard deviations. It is wide enough that none of a day's
	// thousands of samples exceeds it by chance.
	maxSigmas = 6
	// simulationRuns is the number of random simulations used to estimate a mean and a standard
	// deviation.
	simulationRuns = 100
)

// covBound is the allowed range, at one sample time, of the coefficient of variation (CoV) of
// connections per istiod replica. low and high are ratios, not percentages.
type covBound struct {
	at        time.Duration
	low, high float64
}

// covBandCheck checks that the coefficient of variation of connections per istiod replica stays
// within the predicted range at each sample.
type covBandCheck struct {
	predicted string
	// settings holds the inputs from which the bounds follow.
	settings []series.Value
	bounds   func(*series.Set) ([]covBound, error)
}

func (b covBandCheck) check() judge.Custom {
	return judge.Custom{Text: b.predicted, Values: b.settings, Reads: []string{series.ConnectionCoVSeries}, Judge: b.judge}
}

func (b covBandCheck) judge(set *series.Set, _ series.Interval) (judge.Finding, error) {
	cov, err := set.Get(series.ConnectionCoVSeries)
	if err != nil {
		return judge.Finding{}, err
	}
	bounds, err := b.bounds(set)
	if err != nil {
		return judge.Inconclusivef("%v", err), nil
	}
	f, peak := judge.Finding{Status: judge.StatusHeld, SampleCount: len(bounds)}, 0.0
	for _, in := range bounds {
		p, ok := cov.At(in.at)
		if !ok {
			return judge.Inconclusivef("the imported data has no sample at %s", in.at), nil
		}
		peak = max(peak, p.Value.Num)
		if ratio := p.Value.Num / 100; f.Status == judge.StatusHeld && (ratio < in.low || ratio > in.high) {
			f.Status, f.DecidedAt = judge.StatusBroken, &in.at
			f.Reason = fmt.Sprintf("the connection imbalance (CoV) is %.1f %%, expected %.1f to %.1f %%; "+
				"check that --connection-age and "+
				"--request-limit match istiod's settings at the time, and that each 0 belongs to a running pod",
				p.Value.Num, 100*max(0, in.low), 100*in.high)
		}
	}
	f.Observed = fmt.Sprintf("imbalance up to %.0f %% in %d samples", peak, len(bounds))
	f.Values = judge.RoundToDecimals(0, peak, float64(len(bounds)))
	return f, nil
}

// maxRandomCoV returns the highest coefficient of variation of connections per replica that is
// plausible if each proxy picks an istiod replica at random.
func maxRandomCoV(f connmodel.ProxyPool) float64 {
	return f.BaselineCoV() + maxSigmas*f.BaselineCoVStdDev()
}

// steadyStateBounds returns the allowed connection imbalance for the samples taken long after the
// last change of istiod replicas, when only random imbalance should remain.
func (f *GaugeData) steadyStateBounds(set *series.Set) ([]covBound, error) {
	connected, err := set.Get(series.ConnectedProxiesSeries)
	if err != nil {
		return nil, err
	}
	var out []covBound
	for _, i := range f.settledSamples() {
		p, _ := connected.At(f.SampleTimes[i])
		out = append(out, covBound{at: f.SampleTimes[i],
			high: maxRandomCoV(connmodel.ProxyPool{Connections: int(p.Value.Num), Replicas: f.replicasAt(i)})})
	}
	return out, nil
}

// simulatedBounds returns the allowed connection imbalance at each sample, by simulating the
// proxies' connections. It is unknown when exactly between two samples a replica started or
// stopped, so it simulates the earliest time, the latest and some in between.
func (f *GaugeData) simulatedBounds(*series.Set) ([]covBound, error) {
	out := make([]covBound, len(f.SampleTimes))
	for i, at := range f.SampleTimes {
		out[i] = covBound{at, math.Inf(1), 0}
	}
	for _, went := range f.eventTimeEstimates(func(r ReplicaLifetime) bool { return r.LastSampleIndex+1 < len(f.SampleTimes) }) {
		for _, came := range f.eventTimeEstimates(func(r ReplicaLifetime) bool { return r.FirstSampleIndex > 0 }) {
			bands, err := connmodel.Simulate(context.Background(), f.plan(went, came), simulationRuns, 1)
			if err != nil {
				return nil, err
			}
			for i, b := range bands.BandsOverTime(connmodel.CoV) {
				out[i].low, out[i].high = min(out[i].low, b.Mean-maxSigmas*b.StdDev), max(out[i].high, b.Mean+maxSigmas*b.StdDev)
			}
		}
	}
	return out, nil
}

// eventTimeEstimate estimates the time of an event that first shows in the given sample.
type eventTimeEstimate func(reading int) time.Duration

// eventTimeEstimates returns the candidate times at which istiod replicas started or stopped, if
// any replica satisfies did. They extend one scrape interval in both directions, for three reasons:
// a pod's sample can be that old, a pod is scraped before it is Ready, and proxies can take that
// long to notice that it is gone.
func (f *GaugeData) eventTimeEstimates(did func(ReplicaLifetime) bool) []eventTimeEstimate {
	if !slices.ContainsFunc(f.Replicas, did) {
		return []eventTimeEstimate{nil}
	}
	return []eventTimeEstimate{
		func(reading int) time.Duration {
			return max(time.Millisecond, f.SampleTimes[reading-1]-f.SampleInterval)
		},
		func(reading int) time.Duration { return f.SampleTimes[reading-1] + time.Millisecond },
		func(reading int) time.Duration { return f.SampleTimes[reading] - time.Millisecond },
		func(reading int) time.Duration { return f.SampleTimes[reading] + f.SampleInterval },
	}
}

func (f *GaugeData) plan(went, came eventTimeEstimate) connmodel.SimulationPlan {
	out := connmodel.SimulationPlan{
		Connections: f.FirstConnectionTotal, Replicas: f.replicasAt(0), Lifetime: f.settings().ConnectionLifetime(),
		RequestLimit:        f.settings().EffectiveRequestLimit(),
		InitialDistribution: connmodel.AgesInEquilibrium, MaxReconnectDelay: connmodel.EnvoyMaxReconnectDelay, ReadingTimes: f.SampleTimes,
	}
	for i, r := range f.Replicas {
		ready := time.Duration(0)
		if r.FirstSampleIndex > 0 {
			ready = came(r.FirstSampleIndex)
			out.Events = append(out.Events, connmodel.ReplicaReadyEvents(ready)...)
		}
		if r.LastSampleIndex+1 < len(f.SampleTimes) {
			out.Events = append(out.Events,
				connmodel.ReplicaLeaveEvents(max(ready+time.Millisecond, went(r.LastSampleIndex+1)), connmodel.AbruptDeparture(), i)...)
		}
	}
	return out
}
