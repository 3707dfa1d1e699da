package connections

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

const (
	// runs is the number of simulated runs per verdict. It is enough for clear passes and failures,
	// but too few to locate the 99.9 % limit, which is then the second largest value. For the claim
	// steady-rate, that limit was 3.7 to 3.9 standard deviations, compared with 4.3 from 30,000
	// runs.
	runs = 1000
	// preciseRuns is the number of simulated runs used to recheck a borderline result. Ten of them
	// lie beyond the 99.9 % limit.
	preciseRuns = 10_000
	// seed is fixed so that verdicts are reproducible.
	seed = 1
	// maxLateness is how late an event may be observed. At half the sample interval, a sample is
	// wrong by at most half an interval's events.
	maxLateness = sampleInterval / 2
	// timingTolerance is the usual delay in observing an admission or a replica's removal. A first
	// response takes 10 to 100 ms on a busy machine; longer delays are recorded as late ticks.
	timingTolerance = 100 * time.Millisecond
	// slowAttempt is the longest delay that the machine may add to a connection attempt. A slower
	// attempt ends in a different sample than it would on an idle machine.
	slowAttempt = sampleInterval
	// slowSync is the longest sync of kube-proxy whose rules count as known. If a sync that races with
	// a change takes longer, the rules are uncertain for most of a sample.
	slowSync = sampleInterval / 2
)

// replay runs the connection model with the replica and proxy start and stop times of one
// recording. All claims of a prediction share one, so the model runs once per recording.
type replay struct {
	fleet MeshParams

	once   sync.Once
	of     *series.Set
	window series.Interval
	bands  *connmodel.Bands
	err    error // why the recording cannot be simulated
	// preciseBands lazily computes the bands of preciseRuns.
	preciseBands func() (*connmodel.Bands, error)
}

// load runs the model for a recording on the first call. The error explains what the recording is
// missing.
func (r *replay) load(set *series.Set) error {
	r.once.Do(func() {
		r.of = set
		r.err = r.simulateRecording(set)
	})
	if r.of != set {
		return fmt.Errorf("internal error: one prediction was evaluated against two recordings")
	}
	return r.err
}

func (r *replay) simulateRecording(set *series.Set) error {
	var ok bool
	if r.window, ok = set.ResolveWindow(r.fleet.window()); !ok {
		return fmt.Errorf("the run ended before step %q finished", r.fleet.window().LastStep)
	}
	if set.ConnectionHistory == nil {
		return fmt.Errorf("the recording has no proxy connections")
	}
	for _, l := range set.SamplerDelaysIn(recording.SimulatedProxiesSampler, r.window) {
		if l.Duration() > maxLateness {
			return fmt.Errorf("the simulated proxies got no CPU for %s (until %s), so their timing is unreliable; "+
				"rerun on a less busy machine", l.Duration(), l.To)
		}
	}
	sources := []string{recording.ConnectionsGapResource}
	if set.ConnectionHistory.ServiceHistory != nil {
		sources = append(sources, series.EndpointSlices)
	}
	if gaps := set.GapsOf(sources, r.window); len(gaps) > 0 {
		return fmt.Errorf("the %s was interrupted from %s to %s: %s", gaps[0].Source(), gaps[0].From, gaps[0].To, gaps[0].Reason)
	}
	plan, err := r.fleet.plan(set.ConnectionHistory, r.window)
	if err != nil {
		return err
	}
	r.preciseBands = sync.OnceValues(func() (*connmodel.Bands, error) { return simulate(plan, preciseRuns) })
	r.bands, err = simulate(plan, runs)
	return err
}

func simulate(plan connmodel.SimulationPlan, runs int) (*connmodel.Bands, error) {
	bands, err := connmodel.Simulate(context.Background(), plan, runs, seed)
	if err != nil {
		return nil, err
	}
	bands.TimingTolerance = timingTolerance
	return bands, nil
}

// comparison is a function that compares a recording with the simulated runs. chance is true if a
// mismatch is small enough to be random.
type comparison func(*connmodel.Bands) (f judge.Finding, chance bool, err error)

// compareWithRecheck runs a comparison, and repeats it with more model runs if a mismatch may be
// random.
func (r *replay) compareWithRecheck(at comparison) (judge.Finding, error) {
	f, chance, err := at(r.bands)
	if err == nil && f.Status == judge.StatusBroken && chance {
		if closer, tooMany := r.preciseBands(); tooMany == nil { // on error, keep the first result
			f, chance, err = at(closer)
		}
	}
	if err == nil && f.Status == judge.StatusBroken {
		f.Status, f.Reason = r.mismatchStatus(chance, f.Reason)
	}
	return f, err
}

// mismatchStatus returns the status of a claim that does not match the model. The claim is broken,
// unless a slow machine or chance could explain the mismatch. A run has eight statistical claims,
// so up to 1 % of runs miss one even if the model is right. Chance is named before a slow sync,
// because the recording does not show whether that sync really missed a change.
func (r *replay) mismatchStatus(chance bool, why string) (judge.Status, string) {
	var longestAttempt, longestSync time.Duration
	for _, a := range r.bands.Plan.Attempts {
		longestAttempt = max(longestAttempt, a.MaxDuration())
	}
	if service := r.of.ConnectionHistory.ServiceHistory; service != nil {
		longestSync = service.LongestRacingSync(r.window.From, r.window.To)
	}
	switch {
	case longestAttempt > slowAttempt:
		return judge.Inconclusive, fmt.Sprintf("the machine was too slow for a reliable result (one connection attempt took %.1f s): %s",
			longestAttempt.Seconds(), why)
	case chance:
		return judge.Inconclusive, "the deviation is small enough to be random, so run the drill again: " + why
	case longestSync > slowSync:
		return judge.Inconclusive, fmt.Sprintf("the machine was too slow to tell which pods were in kube-proxy's rules (one sync took %.1f s): %s",
			longestSync.Seconds(), why)
	}
	return judge.StatusBroken, why
}

// at returns the time in the recording that corresponds to the simulation's reading with the given
// index.
func (r *replay) at(reading int) time.Duration {
	return r.window.From + r.bands.Plan.ReadingTimes[reading]
}

// observed samples a series at the model's sample times within an interval. It skips the first
// sample, for which the model has no preceding second, and times at which the series is undefined.
func (r *replay) observed(s *series.Series, in series.Interval, scale float64) []connmodel.Observation {
	var out []connmodel.Observation
	for _, p := range s.SampleEvery(r.window, sampleInterval) {
		isUndefined := slices.ContainsFunc(r.of.GapsOf(s.Resources, series.Interval{From: p.Time, To: p.Time}), series.Gap.Undefined)
		if p.Time > r.window.From && in.Contains(p.Time) && !isUndefined {
			out = append(out, connmodel.Observation{At: p.Time - r.window.From, Value: p.Value.Num * scale})
		}
	}
	return out
}

// outage is the time from the loss of a proxy's replica until the proxy reconnects, including the
// time it takes to notice.
type outage struct {
	proxy     string
	from, to  time.Duration
	recovered bool
}

// byLength returns the outages from shortest to longest. Those that never recovered sort last.
func byLength(all []outage) []outage {
	out := slices.Clone(all)
	slices.SortStableFunc(out, func(a, b outage) int {
		switch {
		case a.recovered && !b.recovered:
			return -1
		case b.recovered && !a.recovered:
			return 1
		}
		return cmp.Compare(a.to-a.from, b.to-b.from)
	})
	return out
}

// outages returns the outage of every connection whose replica went away during the window.
func (r *replay) outages(fleet *series.ConnectionHistory) []outage {
	left := map[string]time.Duration{}
	for _, x := range fleet.Replicas {
		if n := len(x.ReadyIntervals); n > 0 && r.window.Contains(x.ReadyIntervals[n-1].To) && x.ReadyIntervals[n-1].To < r.window.To {
			left[x.Name] = x.ReadyIntervals[n-1].To
		}
	}
	next := map[string]time.Duration{} // start of each proxy's next connection
	var out []outage
	for i := len(fleet.Connections) - 1; i >= 0; i-- {
		c := &fleet.Connections[i]
		if gone, ok := left[c.Replica]; ok && c.From <= gone && c.To >= gone {
			o := outage{proxy: c.Proxy, from: gone, to: r.window.To}
			if at, ok := next[c.Proxy]; ok && at <= r.window.To {
				o.to, o.recovered = at, true
			}
			out = append(out, o)
		}
		next[c.Proxy] = c.From
	}
	return out
}
