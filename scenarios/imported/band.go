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
	rare = 6
	// simulationRuns is enough to estimate a mean and a standard deviation.
	runs = 100
)

// covBound is the allowed range of the CoV at one sample time, as a ratio.
type bound struct {
	at        time.Duration
	low, high float64
}

// covBandCheck checks that the observed CoV stays within its bounds.
type banded struct {
	predicted string
	bounds    func(*series.Set) ([]bound, error)
}

func (b banded) Predicted() string { return b.predicted }
func (b banded) Series() []string  { return []string{series.CoVName} }

func (b banded) Eval(set *series.Set) (judge.Finding, error) {
	cov, err := set.Get(series.CoVName)
	if err != nil {
		return judge.Finding{}, err
	}
	bounds, err := b.bounds(set)
	if err != nil {
		return judge.Finding{Status: judge.Inconclusive, Observed: "-", Why: err.Error()}, nil
	}
	f, most := judge.Finding{Status: judge.Held, Samples: len(bounds)}, 0.0
	for _, in := range bounds {
		p, ok := cov.At(in.at)
		if !ok {
			return judge.Finding{Status: judge.Inconclusive, Observed: "-", Why: fmt.Sprintf("nothing was read at %s", in.at)}, nil
		}
		most = max(most, p.Value.Num)
		if ratio := p.Value.Num / 100; f.Status == judge.Held && (ratio < in.low || ratio > in.high) {
			f.Status, f.At = judge.Broken, &in.at
			f.Why = fmt.Sprintf("a CoV of %.1f %% where the model has %.1f to %.1f %%: are connection age and request limit those of the time, and is each 0 a pod that ran?", p.Value.Num, 100*max(0, in.low), 100*in.high)
		}
	}
	f.Observed = fmt.Sprintf("CoV up to %.0f %% in %d readings", most, len(bounds))
	return f, nil
}

// maxRandomCoV returns the highest CoV that uniformly random replica choice explains.
func byChance(f connmodel.Fleet) float64 { return f.Floor() + rare*f.FloorSpread() }

// steadyStateBounds returns the bounds for the samples at which only random imbalance should
// remain.
func (f *Fleet) chance(set *series.Set) ([]bound, error) {
	connected, err := set.Get(series.ConnectedName)
	if err != nil {
		return nil, err
	}
	var out []bound
	for _, i := range f.settled() {
		p, _ := connected.At(f.Readings[i])
		out = append(out, bound{at: f.Readings[i], high: byChance(connmodel.Fleet{Connections: int(p.Value.Num), Replicas: f.there(i)})})
	}
	return out, nil
}

// simulatedBounds returns bounds for all samples from the connection model. The exact times of
// replica changes are unknown, so it simulates the earliest, the latest and some in between.
func (f *Fleet) course(*series.Set) ([]bound, error) {
	out := make([]bound, len(f.Readings))
	for i, at := range f.Readings {
		out[i] = bound{at, math.Inf(1), 0}
	}
	for _, went := range f.moments(func(r Replica) bool { return r.To+1 < len(f.Readings) }) {
		for _, came := range f.moments(func(r Replica) bool { return r.From > 0 }) {
			bands, err := connmodel.Simulate(context.Background(), f.plan(went, came), runs, 1)
			if err != nil {
				return nil, err
			}
			for i, b := range bands.Curve(connmodel.CoV) {
				out[i].low, out[i].high = min(out[i].low, b.Mean-rare*b.SD), max(out[i].high, b.Mean+rare*b.SD)
			}
		}
	}
	return out, nil
}

// eventTimeEstimate estimates the time of an event that first shows in the given sample.
type moment func(reading int) time.Duration

// eventTimeEstimates returns the candidate times for the replica changes selected by did. They
// extend one scrape interval either way: a pod's sample can be that old, a pod is scraped before it
// is Ready, and proxies can take that long to notice that it is gone.
func (f *Fleet) moments(did func(Replica) bool) []moment {
	if !slices.ContainsFunc(f.Replicas, did) {
		return []moment{nil}
	}
	return []moment{
		func(reading int) time.Duration { return max(time.Millisecond, f.Readings[reading-1]-f.Step) },
		func(reading int) time.Duration { return f.Readings[reading-1] + time.Millisecond },
		func(reading int) time.Duration { return f.Readings[reading] - time.Millisecond },
		func(reading int) time.Duration { return f.Readings[reading] + f.Step },
	}
}

func (f *Fleet) plan(went, came moment) connmodel.Plan {
	out := connmodel.Plan{
		Connections: f.First, Replicas: f.there(0), Lifetime: f.settings().Lifetime(), RequestLimit: f.settings().Limit(),
		Start: connmodel.Equilibrium, Gap: connmodel.EnvoyGap, Readings: f.Readings,
	}
	for i, r := range f.Replicas {
		ready := time.Duration(0)
		if r.From > 0 {
			ready = came(r.From)
			out.Events = append(out.Events, connmodel.Ready(ready)...)
		}
		if r.To+1 < len(f.Readings) {
			out.Events = append(out.Events, connmodel.Leave(max(ready+time.Millisecond, went(r.To+1)), connmodel.Cut(), i)...)
		}
	}
	return out
}
