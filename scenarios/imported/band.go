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
	// rare is how many standard deviations none of the thousands of readings of a day is off by chance.
	rare = 6
	// runs of the model tell a mean and a standard deviation.
	runs = 100
)

// A bound is between what the CoV must be at a reading, as ratios.
type bound struct {
	at        time.Duration
	low, high float64
}

// banded holds the CoV against bounds.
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

// byChance is the greatest CoV of connections that chose evenly.
func byChance(f connmodel.Fleet) float64 { return f.Floor() + rare*f.FloorSpread() }

// chance bounds the readings at which nothing but chance is left.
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

// course bounds all readings by the model's runs in which replicas went and came as early and as
// late as they can have, and in between.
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

// A moment is when something happened that shows first at a reading.
type moment func(reading int) time.Duration

// moments are those of what some replicas did. A pod's sample is up to a step older than its
// reading, it is read before it is Ready, and proxies may take as long to notice that it is gone.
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
