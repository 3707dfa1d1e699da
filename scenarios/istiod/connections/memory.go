package connections

import (
	"cmp"
	"fmt"
	"math"
	"slices"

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

// defaultMemoryLimit, in MB, is about halfway between the memory that the model predicts for the default
// incident and for the same growth with a Sidecar resource.
const defaultMemoryLimit = 220

// mega is the number of bytes in a MB.
const mega = 1e6

// seriesHighestMemory is the resident memory of the largest replica, in MB.
const seriesHighestMemory = "memory.highest"

func replicaMemorySeries(replica string) string { return "memory.of." + replica }

// memoryWindow is the part of the run in which memory is checked.
var memoryWindow = series.Window{FirstStep: StepObserveSteadyState, LastStep: StepObserveAfterChange}

// memoryCheck compares each replica's peak memory with the memory model, for the highest number of
// connections that the replica had.
type memoryCheck struct {
	mesh       syntheticmesh.Mesh
	ramp, push memmodel.Regression
	// busiest is the predicted peak of one replica's connections.
	busiest     int
	maxReplicas int
	// limit is the guard's limit in MB.
	limit float64
}

func newMemoryCheck(mesh syntheticmesh.Mesh, busiest, maxReplicas int, limits map[string]float64) (c memoryCheck, err error) {
	c = memoryCheck{mesh: mesh, busiest: busiest, maxReplicas: maxReplicas, limit: judge.GuardLimit(limits, MemoryGuard, defaultMemoryLimit)}
	all, err := memmodel.Measurements()
	if err != nil {
		return c, err
	}
	if c.ramp, err = memmodel.FitMemoryMetric(memmodel.PeakRSSAfterRamp, all); err != nil {
		return c, err
	}
	c.push, err = memmodel.FitMemoryMetric(memmodel.PeakRSSAfterPush, all)
	return c, err
}

// predict returns a replica's peak memory in MB. The value and upper bound are those after a full
// push. The lower bound is that without a push, which the replica may get with few connections.
func (c memoryCheck) predict(connections int) memmodel.Interval {
	load := c.mesh.Load(connections)
	push := c.push.Predict(load, trafficcheck.DefaultConfidenceLevel)
	return memmodel.Interval{Value: math.Round(push.Value / mega), High: math.Ceil(push.High / mega),
		Low: math.Floor(c.ramp.Predict(load, trafficcheck.DefaultConfidenceLevel).Low / mega)}
}

func (c memoryCheck) claim() judge.Claim {
	return judge.Claim{ID: "peak-memory", Title: "Peak memory of one replica", Unit: "MB",
		Sentence: "each replica's peak memory is in the predicted range for its connections and the endpoints that its proxies see",
		Basis:    []string{"regression over the committed istiod-cost recordings (istiod 1.31), with the prediction interval for one new run"},
		Check:    c.check()}
}

func (c memoryCheck) guard() judge.Guard {
	return judge.Guard{
		ID: MemoryGuard, Title: "Memory of one replica", Unit: "MB", Sentence: memoryGuardDescription, Series: seriesHighestMemory,
		Limit: c.limit, PredictedWorst: new(c.predict(c.busiest).Value),
		Window: memoryWindow,
		Impact: func(peak judge.Peak) judge.Impact {
			return judge.Impact{Verb: judge.VerbRaise, Object: fmt.Sprintf("a replica's memory to %.0f MB", peak.Value)}
		},
	}
}

// definitions defines the memory series of every replica that the autoscaler can start.
func (c memoryCheck) definitions() []series.Definition {
	var out []series.Definition
	for i := range c.maxReplicas {
		replica := fmt.Sprintf("istiod-%d", i)
		raw, description := "memory.bytes."+replica, "resident memory of "+replica
		out = append(out,
			series.Definition{Name: raw, Unit: "B", Description: description,
				Sample: &series.FromSample{MetricName: recording.ResidentMemoryMetric, Labels: map[string]string{"replica": replica}}},
			series.Definition{Name: replicaMemorySeries(replica), Unit: "MB", Description: description,
				Derive: &series.Derived{Inputs: []string{raw}, Value: func(in []float64) float64 { return math.Round(in[0] / mega) }}})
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
		names, memory = append(names, r.Name), append(memory, s)
	}
	return names, memory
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

func (c memoryCheck) check() judge.Custom {
	want := c.predict(c.busiest)
	return judge.Custom{
		Text:   fmt.Sprintf("%.0f MB (%.0f to %.0f)", want.Value, want.Low, want.High),
		Values: judge.FloatValues(want.Value, want.Low, want.High),
		Window: memoryWindow, Judge: c.judge,
	}
}

func (c memoryCheck) judge(set *series.Set, in series.Interval) (judge.Finding, error) {
	names, memory := memoryByReplica(set)
	if len(names) == 0 {
		return judge.Inconclusivef("the recording is missing the memory samples of an istiod replica"), nil
	}
	f := judge.Finding{Status: judge.StatusHeld, SampleCount: len(names), Detail: &judge.Table{Title: "Connections and memory by replica",
		Head: []string{"replica", "peak connections", "final connections", "peak memory", "predicted for these connections"}}}
	highest, predicted := 0.0, 0.0
	for i, name := range names {
		connections, err := set.Get(series.ReplicaConnectionsSeriesName(name))
		if err != nil {
			return f, err
		}
		final, _ := connections.At(in.To)
		busiest, peak := peakOf(connections, in), peakOf(memory[i], in)
		want := c.predict(int(busiest))
		f.Detail.Rows = append(f.Detail.Rows, []string{name, fmt.Sprint(busiest), final.Value.String(), fmt.Sprintf("%.0f MB", peak),
			fmt.Sprintf("%.0f MB (%.0f to %.0f)", want.Value, want.Low, want.High)})
		highest, predicted = max(highest, peak), max(predicted, want.Value)
		if !want.Contains(peak) && f.Status == judge.StatusHeld {
			f.Status, f.Reason = judge.StatusBroken, fmt.Sprintf("%s peaked at %.0f MB with %.0f connections; expected %.0f to %.0f MB",
				name, peak, busiest, want.Low, want.High)
		}
	}
	f.Observed, f.Values, f.Unit = fmt.Sprintf("%.0f MB", highest), judge.FloatValues(highest), judge.UnitSeconds // depends on timing
	// A replica without CPU queues its responses, which alone can take it over the limit.
	if highest > c.limit && predicted <= c.limit {
		overLimit := f
		overLimit.Status, overLimit.Reason = judge.StatusBroken, fmt.Sprintf("a replica needed %.0f MB instead of %.0f MB", highest, predicted)
		overLimit = judge.InconclusiveIfHostSlow(overLimit, set, in)
		if overLimit.Status == judge.Inconclusive {
			overLimit.Detail = f.Detail
			return overLimit, nil
		}
	}
	return judge.InconclusiveIfHostSlow(f, set, in), nil
}

// peakOf returns the highest value of a series within an interval, or 0 if it has none.
func peakOf(s *series.Series, in series.Interval) (peak float64) {
	for _, p := range s.Changes(in) {
		peak = max(peak, p.Value.Num)
	}
	return peak
}
