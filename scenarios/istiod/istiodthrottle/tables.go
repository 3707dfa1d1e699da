package istiodthrottle

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/model/istiod/cpumodel"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/harness/util/plural"
)

// measured returns the names of the histogram series that the results table needs.
func (k claimBuilder) measured() []string {
	var out []string
	for _, h := range []histogram{convergence(), listeners()} {
		out = append(out, h.sum(), h.count())
		for _, b := range h.bounds {
			out = append(out, h.bucket(b))
		}
	}
	return out
}

// table returns the measurements of the quiet and push steps.
func (k claimBuilder) table(set *series.Set, cgroup cpumodel.Cgroup) (*judge.Table, error) {
	t := &judge.Table{Title: fmt.Sprintf("CPU use of istiod, with a limit of %s on a machine with %s", cgroup.Limit,
		plural.Count(cgroup.CPUs, "CPU")),
		Head: []string{"measurement", StepQuietPeriod, StepPush}}
	for _, step := range t.Head[1:] {
		in, ok := set.ResolveWindow(series.Window{FirstStep: step, LastStep: step})
		if !ok {
			return nil, nil
		}
		samples, unusable, err := readCPUSamples(set, in)
		if err != nil {
			return nil, err
		}
		if unusable != "" {
			samples = make([]cpuSample, 1) // only the labels of the rows are used
		}
		pushes, err := k.pushRows(set, in)
		if err != nil {
			return nil, err
		}
		for i, r := range append(cpuRows(samples, cgroup), pushes...) {
			if i == len(t.Rows) {
				t.Rows = append(t.Rows, []string{r.label})
			}
			if unusable != "" {
				r.value = "-"
			}
			t.Rows[i] = append(t.Rows[i], r.value)
		}
	}
	return t, nil
}

// row is one measurement of one script step in the results table.
type row struct{ label, value string }

// cpuRows returns the CPU use and throttling that the samples show.
func cpuRows(samples []cpuSample, cgroup cpumodel.Cgroup) []row {
	c := totalCount(samples)
	span := c.Span.Seconds()
	cores := c.UsedTime.Seconds() / span
	lostPerPeriod := "-"
	if c.ThrottledPeriods != 0 {
		lostPerPeriod = fmt.Sprintf("%.1f ms", 1000*c.ThrottledTime.Seconds()/float64(c.ThrottledPeriods))
	}
	return []row{
		{"duration in seconds", fmt.Sprintf("%.1f", span)},
		{"cores used, mean", fmt.Sprintf("%.3f", cores)},
		{"mean use / limit", fmt.Sprintf("%.0f %%", 100*cores/cgroup.Limit.Cores())},
		{"cores used, peak over 1 s", peakRate(samples, time.Second)},
		{"cores used, peak over 100 ms", peakRate(samples, cpumodel.CFSPeriod-cpumodel.SchedulerTick)},
		{"active CFS periods per second, of 10", fmt.Sprintf("%.1f", float64(c.Periods)/span)},
		{"throttled share of active periods", fmt.Sprintf("%.1f %%", percent(c.ThrottledPeriods, c.Periods))},
		{"throttled share of all periods",
			fmt.Sprintf("%.1f %%", 100*float64(c.ThrottledPeriods)/(span/cpumodel.CFSPeriod.Seconds()))},
		{"throttled share that CPU use and throttled time allow", fmt.Sprintf("%.1f to %.1f %%",
			percent(cgroup.MinThrottledPeriods(c), c.Periods), percent(cgroup.MaxThrottledPeriods(c), c.Periods))},
		{"throttled time per second", fmt.Sprintf("%.0f ms", 1000*c.ThrottledTime.Seconds()/span)},
		{"throttled time per throttled period", lostPerPeriod},
	}
}

// pushRows returns the number and the latency of istiod's pushes in an interval.
func (k claimBuilder) pushRows(set *series.Set, in series.Interval) ([]row, error) {
	n, err := increase(set, convergence().count(), in)
	rows := []row{{"pushes to all proxies", fmt.Sprintf("%.1f", n/float64(k.params.Connections))}}
	addLatency := func(h histogram, label string) error {
		mean, meanErr := h.mean(set, in)
		p99, p99Err := h.quantile(set, in, 0.99)
		rows = append(rows, row{label + ", mean", mean}, row{label + ", p99", p99})
		return cmp.Or(meanErr, p99Err)
	}
	err = cmp.Or(err, addLatency(convergence(), "proxy convergence time"),
		addLatency(listeners(), "LDS push time"))
	return rows, err
}

// peakRate returns the highest CPU use, in cores, over spans of about the given length. It returns
// "-" if the samples are too far apart.
func peakRate(samples []cpuSample, minimum time.Duration) string {
	maximum, n := 0.0, 0
	for _, s := range splitSpans(samples, minimum) {
		if c := between(s[0], s[1]); c.Span < minimum*3/2 {
			maximum, n = max(maximum, c.UsedTime.Seconds()/c.Span.Seconds()), n+1
		}
	}
	if n == 0 {
		return "-"
	}
	return fmt.Sprintf("%.3f", maximum)
}

// tables returns the prediction's explanatory tables.
func (p *Params) tables() []judge.Table {
	return []judge.Table{p.limitsTable(), p.burstsTable(), p.maxThrottlingTable()}
}

// limitsTable shows istiod's derived settings for this CPU limit and for 600m, 1 and 2 cores.
func (p *Params) limitsTable() judge.Table {
	t := judge.Table{Title: "istiod's settings by CPU limit",
		Head: []string{"limits.cpu", "quota per 100 ms", "GOMAXPROCS (chart)", "GOMAXPROCS (Go default)",
			"PushThrottle", "new streams/s"}}
	for _, l := range sorted(p.CPULimit, 600, cpumodel.OneCore, 2*cpumodel.OneCore) {
		n := l.ChartGOMAXPROCS()
		t.Rows = append(t.Rows, []string{
			l.String(), l.QuotaPerPeriod().String(), fmt.Sprint(n), fmt.Sprint(l.RuntimeGOMAXPROCS(maxCPUs)),
			fmt.Sprint(connmodel.DefaultPushThrottle(n)), fmt.Sprint(connmodel.DefaultRequestLimit(n)),
		})
	}
	return t
}

// sorted returns the limits in ascending order, without duplicates.
func sorted(limits ...cpumodel.Limit) []cpumodel.Limit {
	slices.Sort(limits)
	return slices.Compact(limits)
}

// burstsTable shows how one push per second is throttled, for several CPU costs per push.
func (p *Params) burstsTable() judge.Table {
	n := p.procs(maxCPUs)
	t := judge.Table{
		Title: fmt.Sprintf("Throttling with one push per second, a limit of %s and GOMAXPROCS %d, on an idle machine", p.CPULimit, n),
		Head:  []string{"CPU time per push", "mean use", "mean use / limit", "push duration", "throttled periods, of 10"},
	}
	for _, work := range []time.Duration{50, 100, 200, 300, 400} {
		work *= time.Millisecond
		b := p.CPULimit.PredictThrottledBurst(work, n)
		t.Rows = append(t.Rows, []string{
			work.String(), fmt.Sprintf("%.2f cores", work.Seconds()), fmt.Sprintf("%.0f %%", 100*work.Seconds()/p.CPULimit.Cores()),
			b.WallTime.String(), fmt.Sprint(b.ThrottledPeriods),
		})
	}
	return t
}

// maxThrottlingTable shows the maximum share of throttled periods by mean CPU use and machine size,
// over a long time in which every period is active.
func (p *Params) maxThrottlingTable() judge.Table {
	machines := []int{2, 4, 8, 16}
	t := judge.Table{Title: "Maximum share of throttled CFS periods, by mean CPU use and machine size",
		Head: []string{"mean use / limit"}}
	for _, m := range machines {
		t.Head = append(t.Head, fmt.Sprintf("%d CPUs", m))
	}
	const long = time.Hour
	for _, used := range []float64{0.1, 0.2, 0.29, 0.5, 0.8} {
		c := cpumodel.CPUStats{Span: long, UsedTime: time.Duration(used * p.CPULimit.Cores() * float64(long)),
			Periods: int64(long / cpumodel.CFSPeriod)}
		row := []string{fmt.Sprintf("%.0f %%", 100*used)}
		for _, m := range machines {
			row = append(row, fmt.Sprintf("%.0f %%",
				percent(cpumodel.Cgroup{Limit: p.CPULimit, CPUs: m}.MaxThrottledPeriods(c), c.Periods)))
		}
		t.Rows = append(t.Rows, row)
	}
	return t
}
