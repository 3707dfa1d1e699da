package istiodthrottle

import (
	"fmt"
	"maps"
	"strconv"
	"time"

	"reckon.dev/reckon/harness/model/istiod/cpumodel"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
)

// Series that are read from a recording.
const (
	cpuUse       = "cpu.use"
	cpuPeriods   = "cpu.periods"
	cpuThrottled = "cpu.throttled"
	cpuLost      = "cpu.lost"
	cpus         = "cpus"
	procs        = "gomaxprocs"
)

// Series that are computed from the recorded series.
const (
	useRate        = "cpu.use.rate"
	throttledShare = "cpu.throttled.share"
)

// histogram describes an istiod histogram, read as series of its sum, count and buckets.
type histogram struct {
	name, metric string
	labels       map[string]string
	// bounds are the buckets' upper bounds, in seconds.
	bounds []float64
}

// convergence and listeners return istiod's push latency histograms, in seconds
// (pilot/pkg/xds/monitoring.go:72 and :89, 1.31).
func convergence() histogram {
	return histogram{"convergence", "pilot_proxy_convergence_time", nil, []float64{0.1, 0.5, 1, 3, 5, 10, 20, 30}}
}

func listeners() histogram {
	return histogram{"push.lds", "pilot_xds_push_time", map[string]string{"type": "lds"}, []float64{0.01, 0.1, 1, 3, 5, 10, 20, 30}}
}

func (h histogram) sum() string                 { return h.name + ".sum" }
func (h histogram) count() string               { return h.name + ".count" }
func (h histogram) bucket(bound float64) string { return h.name + ".le." + number(bound) }
func number(v float64) string                   { return strconv.FormatFloat(v, 'g', -1, 64) }
func seconds(v float64) string                  { return fmt.Sprintf("%.3g s", v) }
func sampled(name, unit, doc, metric string, labels map[string]string) series.Definition {
	return series.Definition{Name: name, Unit: unit, Description: doc, Sample: &series.FromSample{MetricName: metric, Labels: labels}}
}

func (h histogram) definitions() []series.Definition {
	out := []series.Definition{
		sampled(h.sum(), "s", h.metric+", sum", h.metric+"_sum", h.labels),
		sampled(h.count(), "", h.metric+", count", h.metric+"_count", h.labels),
	}
	for _, b := range h.bounds {
		labels := map[string]string{"le": number(b)}
		maps.Copy(labels, h.labels)
		out = append(out, sampled(h.bucket(b), "", h.metric+" up to "+seconds(b), h.metric+"_bucket", labels))
	}
	return out
}

func definitions() []series.Definition {
	istiod := map[string]string{recording.ContainerLabel: recording.IstiodContainer}
	out := []series.Definition{
		sampled(cpuUse, "s", "CPU time that istiod used", recording.CPUUsageSecondsMetric, istiod),
		sampled(cpuPeriods, "periods", "CFS periods in which istiod was active", recording.CPUPeriodsMetric, istiod),
		sampled(cpuThrottled, "periods", "CFS periods in which istiod was throttled", recording.CPUThrottledPeriodsMetric, istiod),
		sampled(cpuLost, "s", "time for which istiod was throttled", recording.CPUThrottledSecondsMetric, istiod),
		sampled(cpus, "CPUs", "CPUs of the machine", recording.MachineCPUsMetric, nil),
		sampled(procs, "", "GOMAXPROCS of istiod", "go_sched_gomaxprocs_threads", nil),
	}
	return append(append(out, convergence().definitions()...), listeners().definitions()...)
}

// cpuSample holds the CFS counters since istiod started.
type cpuSample struct {
	t time.Duration
	cpumodel.CPUStats
}

// readCPUSamples returns the CPU samples in an interval, in order. If they are unusable, why gives
// the reason.
func readCPUSamples(set *series.Set, in series.Interval) (out []cpuSample, why string, err error) {
	states, err := set.Join(in, cpuUse, cpuPeriods, cpuThrottled, cpuLost)
	if err != nil {
		return nil, "", err
	}
	for _, s := range states {
		value := func(i int) float64 { return s.Points[i].Value.Num }
		r := cpuSample{s.Points[0].Time,
			cpumodel.CPUStats{UsedTime: span(value(0)), Periods: int64(value(1)), ThrottledPeriods: int64(value(2)),
				ThrottledTime: span(value(3))}}
		if n := len(out); n > 0 {
			if c := between(out[n-1], r); c.UsedTime < 0 || c.Periods < 0 || c.ThrottledPeriods < 0 || c.ThrottledTime < 0 {
				return nil, "the CPU counters decreased, so the samples come from more than one container", nil
			}
			if out[n-1].t == r.t {
				out = out[:n-1]
			}
		}
		out = append(out, r)
	}
	if len(out) < 2 {
		return nil, fmt.Sprintf("the recording has %d samples of istiod's CPU counters; expected at least 2", len(out)), nil
	}
	return out, "", nil
}

func span(seconds float64) time.Duration { return time.Duration(seconds * float64(time.Second)) }

// between returns the counter increases from a to b.
func between(a, b cpuSample) cpumodel.CPUStats {
	return cpumodel.CPUStats{Span: b.t - a.t, UsedTime: b.UsedTime - a.UsedTime, ThrottledTime: b.ThrottledTime - a.ThrottledTime,
		Periods:          b.Periods - a.Periods,
		ThrottledPeriods: b.ThrottledPeriods - a.ThrottledPeriods}
}

func totalCount(rs []cpuSample) cpumodel.CPUStats { return between(rs[0], rs[len(rs)-1]) }

// splitSpans splits the samples into consecutive spans of at least the given length, and returns
// the first and last sample of each.
func splitSpans(rs []cpuSample, minimum time.Duration) [][2]cpuSample {
	var out [][2]cpuSample
	from := rs[0]
	for _, r := range rs[1:] {
		if r.t-from.t >= minimum {
			out = append(out, [2]cpuSample{from, r})
			from = r
		}
	}
	return out
}

// computed returns two series with one value per second: istiod's CPU use, and the percentage of
// throttled CFS periods.
func computed(set *series.Set) []*series.Series {
	use := &series.Series{Name: useRate, Unit: "cores", Description: "CPU use of istiod, averaged over 1 s"}
	share := &series.Series{Name: throttledShare, Unit: "%",
		Description: "percentage of active CFS periods that were throttled, over 1 s"}
	out := []*series.Series{use, share}
	in, ok := set.ResolveWindow(series.Window{FirstStep: StepQuietPeriod, LastStep: StepPush})
	if !ok {
		return out
	}
	rs, why, err := readCPUSamples(set, in)
	if why != "" || err != nil {
		return out
	}
	for _, s := range splitSpans(rs, time.Second) {
		c := between(s[0], s[1])
		add := func(of *series.Series, v float64) {
			of.Points = append(of.Points,
				series.Point{Time: s[0].t, Value: series.Number(v), SourceRef: "sample of " + recording.CPUUsageSecondsMetric})
		}
		add(use, c.UsedTime.Seconds()/c.Span.Seconds())
		add(share, percent(c.ThrottledPeriods, c.Periods))
	}
	return out
}

func percent(part, of int64) float64 {
	if of == 0 {
		return 0
	}
	return 100 * float64(part) / float64(of)
}

// quantile returns the bucket range that contains quantile q during the interval.
func (h histogram) quantile(set *series.Set, in series.Interval, q float64) (string, error) {
	n, err := increase(set, h.count(), in)
	if err != nil || n == 0 {
		return "-", err
	}
	below := 0.0
	for _, b := range h.bounds {
		upTo, err := increase(set, h.bucket(b), in)
		if err != nil {
			return "", err
		}
		if upTo >= q*n {
			return fmt.Sprintf("%s to %s", seconds(below), seconds(b)), nil
		}
		below = b
	}
	return "more than " + seconds(below), nil
}

// mean returns the formatted mean of the observations in the interval.
func (h histogram) mean(set *series.Set, in series.Interval) (string, error) {
	sum, err := increase(set, h.sum(), in)
	if err != nil {
		return "", err
	}
	n, err := increase(set, h.count(), in)
	if err != nil || n == 0 {
		return "-", err
	}
	return seconds(sum / n), nil
}

// increase returns a counter's increase over the interval. A counter that is not yet exported
// counts as 0.
func increase(set *series.Set, name string, in series.Interval) (float64, error) {
	s, err := set.Get(name)
	if err != nil {
		return 0, err
	}
	from, _ := s.At(in.From)
	to, _ := s.At(in.To)
	return to.Value.Num - from.Value.Num, nil
}

// machineCPUs returns the machine's CPU count, or 0 if it was not recorded.
func machineCPUs(set *series.Set) (int, error) {
	s, err := set.Get(cpus)
	if err != nil {
		return 0, err
	}
	p, _ := s.At(set.End)
	return int(p.Value.Num), nil
}
