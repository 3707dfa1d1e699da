package istiodthrottle

import (
	"fmt"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/model/istiod/connmodel"
	"reckon.dev/reckon/harness/model/istiod/cpumodel"
	"reckon.dev/reckon/harness/recording/series"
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

// row is one measurement in the results table.
type row struct {
	name  string
	value func(m *stepData) (string, error)
}

// stepData holds the samples of one script step.
type stepData struct {
	set     *series.Set
	in      series.Interval
	rs      []cpuSample
	all     cpumodel.CPUStats
	account cpumodel.Cgroup
}

// table returns the measurements of the quiet and push steps.
func (k claimBuilder) table(set *series.Set, account cpumodel.Cgroup) (*judge.Table, error) {
	t := &judge.Table{Title: fmt.Sprintf("what istiod used of its limit of %s on %d CPUs", account.Limit, account.CPUs),
		Head: []string{"what", StepQuietPeriod, StepPush}}
	rows := append(useRows(), append(throttleRows(), k.pushRows()...)...)
	for _, r := range rows {
		t.Rows = append(t.Rows, []string{r.name})
	}
	for _, step := range t.Head[1:] {
		m := &stepData{set: set, account: account}
		var ok bool
		if m.in, ok = set.ResolveWindow(series.Window{FirstStep: step, LastStep: step}); !ok {
			return nil, nil
		}
		why := ""
		var err error
		if m.rs, why, err = readCPUSamples(set, m.in); err != nil {
			return nil, err
		}
		if why == "" {
			m.all = totalCount(m.rs)
		}
		for i, r := range rows {
			text := "-"
			if why == "" {
				if text, err = r.value(m); err != nil {
					return nil, err
				}
			}
			t.Rows[i] = append(t.Rows[i], text)
		}
	}
	return t, nil
}

func plain(f func(m *stepData) string) func(m *stepData) (string, error) {
	return func(m *stepData) (string, error) { return f(m), nil }
}

func useRows() []row {
	return []row{
		{"seconds", plain(func(m *stepData) string { return fmt.Sprintf("%.1f", m.all.Span.Seconds()) })},
		{"cores used, mean", plain(func(m *stepData) string { return fmt.Sprintf("%.3f", m.rate(m.all)) })},
		{"of the limit, mean", plain(func(m *stepData) string {
			return fmt.Sprintf("%.0f %%", 100*m.rate(m.all)/m.account.Limit.Cores())
		})},
		{"cores used, most in a second", plain(func(m *stepData) string { return m.peakRate(time.Second) })},
		{"cores used, most in 100 ms", plain(func(m *stepData) string { return m.peakRate(cpumodel.CFSPeriod - cpumodel.SchedulerTick) })},
	}
}

func (m *stepData) rate(c cpumodel.CPUStats) float64 { return c.UsedTime.Seconds() / c.Span.Seconds() }

// peakRate returns the highest CPU use, in cores, over spans of about the given length. It returns
// "-" if the samples are too far apart.
func (m *stepData) peakRate(minimum time.Duration) string {
	maximum, n := 0.0, 0
	for _, s := range splitSpans(m.rs, minimum) {
		if c := between(s[0], s[1]); c.Span < minimum*3/2 {
			maximum, n = max(maximum, m.rate(c)), n+1
		}
	}
	if n == 0 {
		return "-"
	}
	return fmt.Sprintf("%.3f", maximum)
}

func throttleRows() []row {
	return []row{
		{"periods counted in a second, of 10", plain(func(m *stepData) string {
			return fmt.Sprintf("%.1f", float64(m.all.Periods)/m.all.Span.Seconds())
		})},
		{"of those, throttled", plain(func(m *stepData) string {
			return fmt.Sprintf("%.1f %%", percent(m.all.ThrottledPeriods, m.all.Periods))
		})},
		{"of all periods there were, throttled", plain(func(m *stepData) string {
			return fmt.Sprintf("%.1f %%", 100*float64(m.all.ThrottledPeriods)/(m.all.Span.Seconds()/cpumodel.CFSPeriod.Seconds()))
		})},
		{"throttled, by use and time lost", plain(func(m *stepData) string {
			return fmt.Sprintf("%.1f to %.1f %%", percent(m.account.MinThrottledPeriods(m.all), m.all.Periods),
				percent(m.account.MaxThrottledPeriods(m.all), m.all.Periods))
		})},
		{"time lost, in a second", plain(func(m *stepData) string {
			return fmt.Sprintf("%.0f ms", 1000*m.all.ThrottledTime.Seconds()/m.all.Span.Seconds())
		})},
		{"time lost, in a throttled period", plain(func(m *stepData) string {
			if m.all.ThrottledPeriods == 0 {
				return "-"
			}
			return fmt.Sprintf("%.1f ms", 1000*m.all.ThrottledTime.Seconds()/float64(m.all.ThrottledPeriods))
		})},
	}
}

func (k claimBuilder) pushRows() []row {
	of := func(h histogram, what string) []row {
		return []row{
			{what + ", mean", func(m *stepData) (string, error) { return h.mean(m.set, m.in) }},
			{what + ", 99 %", func(m *stepData) (string, error) {
				text, _, err := h.quantile(m.set, m.in, 0.99)
				return text, err
			}},
		}
	}
	return append(append([]row{{"pushes to all proxies", func(m *stepData) (string, error) {
		_, n, err := convergence().quantile(m.set, m.in, 0.99)
		return fmt.Sprintf("%.1f", n/float64(k.params.Connections)), err
	}}}, of(convergence(), "from a push's begin until a proxy has it")...),
		of(listeners(), "making a proxy's listeners and sending them")...)
}

// tables returns the prediction's explanatory tables.
func (p *Params) tables() []judge.Table {
	return []judge.Table{p.limitsTable(), p.burstsTable(), p.maxThrottlingTable()}
}

// limitsTable shows istiod's derived settings for this CPU limit and for 600m, 1 and 2 cores.
func (p *Params) limitsTable() judge.Table {
	t := judge.Table{Title: "what a limit makes of istiod",
		Head: []string{"limits.cpu", "in 100 ms", "GOMAXPROCS by the chart", "by Go, if the chart did not",
			"PushThrottle", "streams a second"}}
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
		Title: fmt.Sprintf("one push a second at a limit of %s with GOMAXPROCS %d, if nothing else runs", p.CPULimit, n),
		Head:  []string{"costs", "use, mean", "of the limit", "takes", "throttled periods of ten"},
	}
	for _, work := range []time.Duration{50, 100, 200, 300, 400} {
		work *= time.Millisecond
		b := p.CPULimit.PredictBurst(work, n)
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
	t := judge.Table{Title: "the most periods that can be throttled, by use; the least is 0", Head: []string{"of the limit, mean"}}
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

func admissionRateOn(p *Params, cpus int) float64 {
	return connmodel.DefaultRequestLimit(p.procs(cpus))
}
