package istiodthrottle

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/model/istiod/cpumodel"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// claimBuilder builds and evaluates the claims about istiod's CPU throttling for one set of
// parameters.
type claimBuilder struct {
	params *Params
	// pods is true if the CPU counters come from the kubelet instead of a local cgroup.
	pods bool
}

// checkProcs checks that GOMAXPROCS has the expected value throughout.
func (k claimBuilder) checkProcs(set *series.Set, in series.Interval) (judge.Finding, error) {
	s, err := set.Get(procs)
	if err != nil {
		return judge.Finding{}, err
	}
	machine, err := machineCPUs(set)
	if err != nil {
		return judge.Finding{}, err
	}
	if machine == 0 {
		return judge.Inconclusivef("the recording does not have the machine's CPU count"), nil
	}
	seen := s.Changes(in)
	if len(seen) == 0 {
		return judge.Inconclusivef("the recording has no sample of istiod's GOMAXPROCS"), nil
	}
	f := judge.Finding{Status: judge.StatusHeld, Observed: seen[0].Value.String(), Values: []series.Value{seen[0].Value},
		SampleCount: len(seen)}
	want := series.Number(float64(k.params.procs(machine)))
	if i := slices.IndexFunc(seen, func(p series.Point) bool { return p.Value != want }); i >= 0 {
		f.Status, f.Observed, f.DecidedAt = judge.StatusBroken, seen[i].Value.String(), &seen[i].Time
		f.Values[0] = seen[i].Value
		f.Reason = fmt.Sprintf("GOMAXPROCS is %s, expected %s on %d CPUs; check that istiod's CPU limit was applied",
			seen[i].Value, want, machine)
	}
	return f, nil
}

const (
	// These bounds choose the time span over which admitted connections are counted. It lasts at
	// most maxSpan and covers at most countedFraction of the proxies, because the last ones are in
	// backoff. minSpan is the shortest span that distinguishes adjacent GOMAXPROCS values, whose
	// rates differ by 20 to 25 %.
	maxSpan         = 5 * time.Second
	minSpan         = 3 * time.Second
	countedFraction = 0.6
	// admissionLag is how much the delay of first responses may vary while istiod is throttled;
	// real runs showed half a second. minRateFraction is the minimum share of the request limit
	// that must be used.
	admissionLag    = 800 * time.Millisecond
	minRateFraction = 0.95
)

// span returns the length of the sliding window in which the connections that istiod admits are
// counted.
func (k claimBuilder) span() time.Duration {
	maximum := time.Duration(countedFraction * float64(k.params.Connections) / k.params.admissionRate() * float64(time.Second))
	return min(maxSpan, maximum)
}

// admissionRange returns the expected number of admissions in a span: one immediately, then one per
// token of the rate limiter.
func (k claimBuilder) admissionRange(limit float64) (low, high float64) {
	return minRateFraction * limit * k.span().Seconds(), 1 + limit*(k.span()+admissionLag).Seconds()
}

func (k claimBuilder) admissionsText() string {
	low, high := k.admissionRange(k.params.admissionRate())
	return fmt.Sprintf("%.0f to %.0f in %s, for a limit of %.0f/s", low, high, k.span(), k.params.admissionRate())
}

func (k claimBuilder) checkAdmissions(set *series.Set, in series.Interval) (judge.Finding, error) {
	machine, err := machineCPUs(set)
	switch {
	case err != nil:
		return judge.Finding{}, err
	case set.ConnectionHistory == nil || machine == 0:
		return judge.Inconclusivef("the recording is missing the proxy connections or the machine's CPU count"), nil
	}
	for _, l := range set.SamplerDelaysIn(recording.SimulatedProxiesSampler, in) {
		if l.Duration() > admissionLag {
			return judge.Inconclusivef("the simulated proxies got no CPU for %s (until %s), "+
					"so their timing is unreliable; rerun on a less busy machine", l.Duration(), l.To),
				nil
		}
	}
	var at []time.Duration
	for i := range set.ConnectionHistory.Connections {
		if c := &set.ConnectionHistory.Connections[i]; in.Contains(c.From) {
			at = append(at, c.From)
		}
	}
	maximum := maxInSpan(at, k.span())
	limit := connmodel.DefaultRequestLimit(k.params.procs(machine))
	low, high := k.admissionRange(limit)
	f := judge.Finding{Status: judge.StatusHeld, SampleCount: len(at), Observed: fmt.Sprintf("%d in %s", maximum, k.span())}
	f.Values = judge.FloatValues(float64(maximum), k.span().Seconds())
	switch {
	case len(at) < k.params.Connections:
		return judge.Inconclusivef("only %d of %d proxies connected", len(at), k.params.Connections), nil
	case float64(maximum) < low || float64(maximum) > high:
		f.Status, f.Reason = judge.StatusBroken,
			fmt.Sprintf("istiod admitted %d proxies within %s; expected %.0f to %.0f, for its limit of %.0f per second",
				maximum, k.span(), low, high, limit)
	}
	return judge.InconclusiveIfHostSlow(f, set, in), nil
}

// maxInSpan returns the largest number of timestamps that fall within any one span.
func maxInSpan(at []time.Duration, span time.Duration) int {
	slices.Sort(at)
	maximum, from := 0, 0
	for i, t := range at {
		for t-at[from] > span {
			from++
		}
		maximum = max(maximum, i-from+1)
	}
	return maximum
}

// sampleSkew returns how much longer the interval between two CPU counter readings can be than
// their timestamps suggest. The kubelet refreshes them about every 10 s and is scraped every 5 s.
func (k claimBuilder) sampleSkew() time.Duration {
	if k.pods {
		return 15 * time.Second
	}
	return cpumodel.CFSPeriod / 2
}

// cpuCheck evaluates a claim on the CPU samples of istiod's cgroup.
type cpuCheck func(set *series.Set, samples []cpuSample, cgroup cpumodel.Cgroup) (judge.Finding, error)

// onCPUSamples returns a function that runs check on the CPU samples in an interval. Its finding is
// inconclusive if the samples or the machine's CPU count are missing.
func (k claimBuilder) onCPUSamples(check cpuCheck) func(*series.Set, series.Interval) (judge.Finding, error) {
	return func(set *series.Set, in series.Interval) (judge.Finding, error) {
		cpus, err := machineCPUs(set)
		if err != nil {
			return judge.Finding{}, err
		}
		samples, why, err := readCPUSamples(set, in)
		switch {
		case err != nil:
			return judge.Finding{}, err
		case cpus == 0:
			return judge.Inconclusivef("the recording does not have the machine's CPU count"), nil
		case why != "":
			return judge.Inconclusivef("%s", why), nil
		}
		return check(set, samples, cpumodel.Cgroup{Limit: k.params.CPULimit, CPUs: cpus})
	}
}

func (k claimBuilder) checkEnforced(_ *series.Set, rs []cpuSample, _ cpumodel.Cgroup) (judge.Finding, error) {
	c := totalCount(rs)
	maximum := cpumodel.MaxPeriods(c.Span + k.sampleSkew())
	f := judge.Finding{Status: judge.StatusHeld, SampleCount: len(rs), Observed: fmt.Sprintf("%d in %s", c.Periods, rounded(c.Span))}
	f.Values = judge.FloatValues(float64(c.Periods), rounded(c.Span).Seconds())
	if c.Periods < 1 || c.Periods > maximum {
		f.Status, f.Reason = judge.StatusBroken,
			fmt.Sprintf("the kernel counted %d CFS periods in %s; expected 1 to %d", c.Periods, rounded(c.Span), maximum)
	}
	return f, nil
}

func rounded(d time.Duration) time.Duration { return d.Round(10 * time.Millisecond) }

func (k claimBuilder) checkCapped(_ *series.Set, rs []cpuSample, account cpumodel.Cgroup) (judge.Finding, error) {
	all := splitSpans(rs, time.Second)
	if len(all) == 0 {
		return judge.Inconclusivef("the recording has less than one second of CPU samples"), nil
	}
	f := judge.Finding{Status: judge.StatusHeld, SampleCount: len(all)}
	worst := 0.0
	for _, s := range all {
		c := between(s[0], s[1])
		rate := c.UsedTime.Seconds() / c.Span.Seconds()
		if rate > worst {
			worst, f.DecidedAt = rate, &s[0].t
		}
		if maximum := account.MaxUsage(c.Span + k.sampleSkew()); c.UsedTime > maximum {
			f.Status, f.DecidedAt = judge.StatusBroken, &s[0].t
			f.Reason = fmt.Sprintf("istiod used %s of CPU time in %s, but its limit allows only %s", c.UsedTime.Round(time.Millisecond),
				rounded(c.Span), maximum.Round(time.Millisecond))
			break
		}
	}
	f.Observed, f.Values = fmt.Sprintf("%.3g cores", worst), judge.RoundToSignificantDigits(3, worst)
	return f, nil
}

func (k claimBuilder) checkThrottled(set *series.Set, rs []cpuSample, account cpumodel.Cgroup) (judge.Finding, error) {
	c := totalCount(rs)
	low, high := account.MinThrottledPeriods(c), account.MaxThrottledPeriods(c)
	f := judge.Finding{Status: judge.StatusHeld, SampleCount: len(rs),
		Values: judge.RoundToDecimals(1, float64(c.ThrottledPeriods), float64(c.Periods), percent(c.ThrottledPeriods, c.Periods),
			float64(low), float64(high)),
		Observed: fmt.Sprintf("%d of %d (%.1f %%); CPU use allows %d to %d", c.ThrottledPeriods, c.Periods,
			percent(c.ThrottledPeriods, c.Periods), low, high)}
	if c.ThrottledPeriods < low || c.ThrottledPeriods > high {
		f.Status = judge.StatusBroken
		f.Reason = fmt.Sprintf("%d of %d CFS periods were throttled; with %s of CPU time used and %s of throttled time, "+
			"expected %d to %d",
			c.ThrottledPeriods, c.Periods, c.UsedTime.Round(time.Millisecond), c.ThrottledTime.Round(time.Millisecond), low, high)
	}
	var err error
	f.Detail, err = k.table(set, account)
	return f, err
}
