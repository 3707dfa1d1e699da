package connections

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"reckon.dev/reckon/harness/judge"
	"reckon.dev/reckon/harness/judge/trafficcheck"
	"reckon.dev/reckon/harness/model/istiod/memmodel"
	"reckon.dev/reckon/harness/recording"
	"reckon.dev/reckon/harness/recording/series"
	"reckon.dev/reckon/scenarios/istiod/syntheticmesh"
)

// MemoryGuard is the ID of the guard on any replica's resident memory, in MB.
const MemoryGuard = "memory"

const memoryGuardDescription = "resident memory of the largest istiod replica in MB; a pod with this memory limit could be OOM-killed"

// defaultMemoryLimit, in MB, lies between the peaks measured for the default incident (311 MB or more)
// and for the same growth with a Sidecar resource (191 MB or less).
const defaultMemoryLimit = 220

// slowHostMemoryFactor bounds how much a slow machine raises a replica's peak memory. The largest
// increase that was measured, at a load average of 13 to 40 on two cores, was 20 %.
const slowHostMemoryFactor = 1.25

// memoryNote explains why there is no prediction. gRPC puts every response between 32 KiB and 1 MiB
// into a buffer of 1 MiB (grpc-go v1.82.0, mem/buffer_pool.go:42), so the peak follows the number of
// responses that are in flight when the garbage collector runs.
const memoryNote = "Peak memory is observed, not predicted: it depends on how many responses istiod is sending at once, " +
	"and identical runs differed by up to 60 %. Use --repeat before you choose a limit."

// mega is the number of bytes in a MB.
const mega = 1e6

// seriesHighestMemory is the resident memory of the largest replica, in MB.
const seriesHighestMemory = "memory.highest"

func replicaMemorySeries(replica string) string { return "memory.of." + replica }

func replicaPeakSeries(replica string) string { return "memory.peak." + replica }

// memoryWindow is the part of the run in which memory is checked.
var memoryWindow = series.Window{FirstStep: StepObserveSteadyState, LastStep: StepObserveAfterChange}

// memoryCheck reports each replica's peak memory. It checks only a lower bound: the memory that the
// replica's connections need without any push.
type memoryCheck struct {
	mesh        syntheticmesh.Mesh
	ramp        memmodel.Regression
	maxReplicas int
	// limit is the guard's limit in MB.
	limit float64
}

func newMemoryCheck(mesh syntheticmesh.Mesh, maxReplicas int, limits map[string]float64) (c memoryCheck, err error) {
	c = memoryCheck{mesh: mesh, maxReplicas: maxReplicas, limit: judge.GuardLimit(limits, MemoryGuard, defaultMemoryLimit)}
	all, err := memmodel.Measurements()
	if err != nil {
		return c, err
	}
	c.ramp, err = memmodel.FitMemoryMetric(memmodel.PeakRSSAfterRamp, all)
	return c, err
}

// lowerBound returns the minimum memory in MB of a replica with that many connections.
func (c memoryCheck) lowerBound(connections int) float64 {
	return math.Floor(c.ramp.Predict(c.mesh.Load(connections), trafficcheck.DefaultConfidenceLevel).Low / mega)
}

func (c memoryCheck) claim() judge.Claim {
	return judge.Claim{ID: "peak-memory", Title: "Peak memory of one replica", Unit: "MB",
		Sentence: "the peak is observed and has no predicted upper bound; each replica uses at least what its connections need without a push",
		Basis:    []string{"lower bound: regression over the slow ramps of the committed istiod-cost recordings (istiod 1.31)"},
		Check:    judge.Custom{Text: "not predicted", Window: memoryWindow, Judge: c.judge}}
}

func (c memoryCheck) guard() judge.Guard {
	return judge.Guard{
		ID: MemoryGuard, Title: "Memory of one replica", Unit: "MB", Sentence: memoryGuardDescription, Series: seriesHighestMemory,
		Limit: c.limit, InconclusiveReason: c.slowHostReason,
		Window: memoryWindow,
		Impact: func(peak judge.Peak) judge.Impact {
			return judge.Impact{Verb: judge.VerbRaise, Object: fmt.Sprintf("a replica's memory to %.0f MB", peak.Value)}
		},
	}
}

// slowHostReason returns a reason if the limit was exceeded by so little that a slow machine can
// explain it: a replica without CPU holds its responses for longer.
func (c memoryCheck) slowHostReason(set *series.Set) string {
	in, ok := set.ResolveWindow(memoryWindow)
	if !ok {
		return ""
	}
	peak := peakOf(highestMemory(set), in)
	if peak <= c.limit || peak > c.limit*slowHostMemoryFactor {
		return ""
	}
	exceeded := judge.Finding{Status: judge.StatusBroken, Reason: fmt.Sprintf("a replica needed %.0f MB; the limit is %.0f MB", peak, c.limit)}
	if f := judge.InconclusiveIfHostSlow(exceeded, set, in); f.Status == judge.Inconclusive {
		return f.Reason
	}
	return ""
}

// definitions defines the memory series of every replica that the autoscaler can start.
func (c memoryCheck) definitions() []series.Definition {
	var out []series.Definition
	for i := range c.maxReplicas {
		replica := fmt.Sprintf("istiod-%d", i)
		define := func(name, metric, description string) {
			raw := "bytes." + name
			out = append(out,
				series.Definition{Name: raw, Unit: "B", Description: description,
					Sample: &series.FromSample{MetricName: metric, Labels: map[string]string{"replica": replica}}},
				series.Definition{Name: name, Unit: "MB", Description: description,
					Derive: &series.Derived{Inputs: []string{raw}, Value: func(in []float64) float64 { return math.Round(in[0] / mega) }}})
		}
		define(replicaMemorySeries(replica), recording.ResidentMemoryMetric, "resident memory of "+replica)
		define(replicaPeakSeries(replica), recording.PeakMemoryMetric, "highest resident memory of "+replica+" so far")
	}
	return out
}

// memoryByReplica returns the memory series of the replicas that were ever Ready. It returns nil if
// one has no samples, because that replica may have been the largest.
func memoryByReplica(set *series.Set) (names []string, memory []*series.Series) {
	if set.ConnectionHistory == nil {
		return nil, nil
	}
	for _, r := range set.ConnectionHistory.Replicas {
		if len(r.ReadyIntervals) == 0 {
			continue
		}
		s, err := set.Get(replicaMemorySeries(r.Name))
		if err != nil || len(s.Points) == 0 {
			return nil, nil
		}
		peaks, err := set.Get(replicaPeakSeries(r.Name))
		if err != nil {
			return nil, nil
		}
		names, memory = append(names, r.Name), append(memory, withMissedPeaks(s, peaks))
	}
	return names, memory
}

// withMissedPeaks adds to sampled memory the peaks that the kernel counted between two samples, so that
// a late sampler cannot hide one. Such a peak lasts for a millisecond before the sample that reports it.
func withMissedPeaks(sampled, peaks *series.Series) *series.Series {
	out := *sampled
	out.Points = slices.Clone(sampled.Points)
	for _, peak := range peaks.Points {
		now, ok := sampled.At(peak.Time)
		if !ok || peak.Value.Num <= now.Value.Num {
			continue
		}
		now.Time = peak.Time
		peak.Time -= time.Millisecond
		out.Points = append(out.Points, peak, now)
	}
	slices.SortStableFunc(out.Points, func(a, b series.Point) int { return cmp.Compare(a.Time, b.Time) })
	return &out
}

// highestMemory computes seriesHighestMemory.
func highestMemory(set *series.Set) *series.Series {
	type sample struct {
		series.Point
		replica int
	}
	_, memory := memoryByReplica(set)
	var samples []sample
	for i, s := range memory {
		for _, p := range s.Points {
			samples = append(samples, sample{p, i})
		}
	}
	slices.SortStableFunc(samples, func(a, b sample) int { return cmp.Compare(a.Time, b.Time) })
	out := &series.Series{Name: seriesHighestMemory, Unit: "MB", Description: "resident memory of the largest istiod replica"}
	now := make([]float64, len(memory))
	for _, s := range samples {
		now[s.replica] = s.Value.Num
		if len(out.Points) == 0 || out.Points[len(out.Points)-1].Value.Num != slices.Max(now) {
			out.Points = append(out.Points, series.Point{Time: s.Time, Value: series.Number(slices.Max(now)), SourceRef: s.SourceRef})
		}
	}
	return out
}

func (c memoryCheck) judge(set *series.Set, in series.Interval) (judge.Finding, error) {
	names, memory := memoryByReplica(set)
	if len(names) == 0 {
		return judge.Inconclusivef("the recording is missing the memory samples of an istiod replica"), nil
	}
	f := judge.Finding{Status: judge.StatusHeld, SampleCount: len(names), Detail: &judge.Table{Title: "Connections and memory by replica",
		Head: []string{"replica", "peak connections", "final connections", "peak memory"}}}
	highest := 0.0
	for i, name := range names {
		connections, err := set.Get(series.ReplicaConnectionsSeriesName(name))
		if err != nil {
			return f, err
		}
		final, _ := connections.At(in.To)
		busiest, peak := peakOf(connections, in), peakOf(memory[i], in)
		f.Detail.Rows = append(f.Detail.Rows, []string{name, fmt.Sprint(busiest), final.Value.String(), fmt.Sprintf("%.0f MB", peak)})
		highest = max(highest, peak)
		if low := c.lowerBound(int(busiest)); peak < low && f.Status == judge.StatusHeld {
			f.Status, f.Reason = judge.StatusBroken, fmt.Sprintf("%s peaked at %.0f MB with %.0f connections; expected at least %.0f MB",
				name, peak, busiest, low)
		}
	}
	f.Observed, f.Values, f.Unit = fmt.Sprintf("%.0f MB", highest), judge.FloatValues(highest), judge.UnitSeconds // depends on timing
	return f, nil
}

// peakOf returns the highest value of a series within an interval, or 0 if it has none.
func peakOf(s *series.Series, in series.Interval) (peak float64) {
	for _, p := range s.Changes(in) {
		peak = max(peak, p.Value.Num)
	}
	return peak
}
